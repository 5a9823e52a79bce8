// No path that a user names may make a node lose SQLite's locks on its own databases.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.waits) struct DatabaseLockTests {
    private static let sample = TestPaths.repository + "/Samples/eng_notice.webp"
    private static let lockedFiles = ["ledger", "search", "confidence"].flatMap {
        ["\($0).sqlite", "\($0).sqlite-shm"]
    }

    /// The files of the data directory on which the node holds a lock, as another program sees it.
    private func locked(_ node: RunningNode) -> [String] {
        Self.lockedFiles.filter { name in
            let file = open(node.dataDirectory + "/" + name, O_RDONLY | O_CLOEXEC)
            defer { close(file) }
            var lock = flock()
            lock.l_type = Int16(F_WRLCK)
            return fcntl(file, F_GETLK, &lock) == 0 && lock.l_pid == node.processID
        }
    }

    /// Gives every locked file a hard link and a symbolic link, with and without the extension of an image.
    private func links(to node: RunningNode) throws -> [String] {
        let folder = node.directory + "/links"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        return try (Self.lockedFiles + ["lock"]).flatMap { name in
            try ["", ".png"].flatMap { suffix in
                let (hard, soft) = ("\(folder)/hard-\(name)\(suffix)", "\(folder)/soft-\(name)\(suffix)")
                try #require(link(node.dataDirectory + "/" + name, hard) == 0)
                try #require(symlink(node.dataDirectory + "/" + name, soft) == 0)
                return [hard, soft]
            }
        }
    }

    private func startNode() throws -> RunningNode {
        let node = try RunningNode(workers: 1)
        try node.wait("the databases are open") { locked(node) == Self.lockedFiles }
        return node
    }

    @Test func `a watch leaves out the data directory and links to the databases`() throws {
        let node = try startNode()
        _ = try links(to: node)
        try FileManager.default.copyItem(atPath: Self.sample, toPath: node.directory + "/scan.webp")
        try FileManager.default.copyItem(atPath: Self.sample, toPath: node.dataDirectory + "/internal.webp")
        let watch = node.command("submit", "--watch", node.directory, "--batch", "w", "--json")
        #expect(watch.json["submitted"] as? Int == 1, "\(watch.output)\(watch.errors)")
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
        #expect(node.rows("w").map { $0["source"] as? String } == [node.directory + "/scan.webp"])
        #expect(locked(node) == Self.lockedFiles)

        let refused = node.command("submit", "--watch", node.dataDirectory, "--batch", "d")
        #expect(refused.exitCode != 0 && refused.errors.contains("data directory"), "\(refused.errors)")
    }

    @Test func `a job whose source is a database of the node fails, and says why`() throws {
        let node = try startNode()
        let sources = try links(to: node).filter { $0.hasSuffix(".png") }
        let submitted = node.command(["submit", "--batch", "b"] + sources)
        #expect(submitted.exitCode == 0, "\(submitted.errors)")
        node.command("wait", "--timeout", "300s")
        let failed = node.command("jobs", "--batch", "b", "--outcome", "failed", "--json").output
        #expect(failed.ranges(of: "belongs to the node's own database").count == sources.count, "\(failed)")
        #expect(locked(node) == Self.lockedFiles)
    }

    @Test func `a sink does not read a database of the node`() throws {
        let node = try startNode()
        let sink = node.directory + "/sink"
        try FileManager.default.createDirectory(atPath: sink + "/b", withIntermediateDirectories: true)
        try #require(symlink(node.dataDirectory + "/ledger.sqlite", sink + "/b/batch.json") == 0)
        let refused = node.command("submit", Self.sample, "--batch", "b", "--sink", sink)
        #expect(refused.exitCode != 0 && refused.errors.contains("own database"), "\(refused.errors)")
        #expect(locked(node) == Self.lockedFiles)
    }
}
