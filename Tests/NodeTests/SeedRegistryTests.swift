// Real nodes that find each other through a shared folder or a bucket, without any fixed address.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.waits)
struct SeedRegistryTests {
    private func configuration(_ seed: String, name: String = "ocr") -> String {
        "[cluster]\nname = \"\(name)\"\nseeds = [\"\(seed)\"]\n"
    }

    private func awaitAlive(_ count: Int, at nodes: [RunningNode]) throws {
        for node in nodes {
            try node.wait("\(count) nodes are alive") {
                RunningCluster.states(node).values.count { $0 == "alive" } == count
            }
        }
    }

    private func problems(_ node: RunningNode) -> String { "\(node.status()["troubles"] ?? "")" }

    @Test(.systemTier)
    func `nodes that started apart merge once the folder exists, by name and key`() throws {
        let cluster = try RunningCluster()
        let folder = cluster.directory + "/seeds"
        let a = try cluster.add("a", seeds: [], configuration: configuration(folder))
        let b = try cluster.add("b", seeds: [], configuration: configuration(folder))
        try a.wait("the missing folder is reported") { problems(a).contains("is unavailable") }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        let other = try cluster.add("other", seeds: [], configuration: configuration(folder, name: "archive"))
        try awaitAlive(2, at: [a, b])
        #expect(!problems(a).contains("is unavailable"))

        let key = try cluster.makeKey("wrong.key")
        let wrong = try cluster.add("wrong", seeds: [], key: key, configuration: configuration(folder))
        try wrong.wait("the wrong key is reported") { problems(wrong).contains("different cluster key") }
        #expect(RunningCluster.states(other) == ["other": "alive"])
        #expect(RunningCluster.states(a) == ["a": "alive", "b": "alive"])

        for node in [a, b, wrong] { #expect(node.end(SIGTERM) == 0) }
        let left = try FileManager.default.contentsOfDirectory(atPath: folder)
        #expect(left.allSatisfy { $0.hasPrefix("archive.") }, "a node that exits deletes its entry: \(left)")
    }

    @Test(.systemTier)
    func `nodes meet in a bucket and keep working when it is down`() throws {
        let store = try MotoServer(checksSignatures: false)
        try store.makeBucket("fleet")
        let cluster = try RunningCluster()
        let nodes = try ["a", "b"].map {
            try cluster.add(
                $0, seeds: [], configuration: configuration("s3://fleet/seeds"), environment: store.environment)
        }
        try awaitAlive(2, at: nodes)
        store.stop()
        #expect(nodes[0].command("submit", try cluster.blankPages(4), "--batch", "s").exitCode == 0)
        #expect(nodes[1].command("wait").exitCode == 0)
        // A restart needs no bucket either.
        nodes[1].kill(SIGKILL)
        try nodes[1].start()
        try awaitAlive(2, at: nodes)
    }
}
