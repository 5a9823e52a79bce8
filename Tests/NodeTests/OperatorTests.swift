// What operators do to machines, with real nodes: copied images, moved disks, silent web servers, missing languages, keys that
// were changed meanwhile, wrong addresses (docs/operating/cluster.md).

import Foundation
import Glibc
import NodeObservation
import TestHarness
import Testing

@Suite(.waits)
struct OperatorTests {
    private static let samples = TestPaths.repository + "/Samples"

    private func work(_ node: RunningNode) -> [String: Any] {
        node.status()["work"] as? [String: Any] ?? [:]
    }

    private func problems(_ node: RunningNode) -> String {
        let list = node.status()["troubles"] as? [[String: Any]] ?? []
        return list.compactMap { $0["text"] as? String }.joined(separator: "; ")
    }

    private func id(_ node: RunningNode) -> String? {
        RunningCluster.members(node).first {
            $0["data_dir"] as? String == node.dataDirectory
        }?["id"] as? String
    }

    /// Copies a data directory as an image of its machine would: without the socket, which cannot be copied.
    private func copy(_ from: String, _ to: String) throws {
        for name in try FileManager.default.contentsOfDirectory(atPath: from) where name != "node.sock" {
            do {
                try FileManager.default.copyItem(atPath: from + "/" + name, toPath: to + "/" + name)
            } catch {
                // A node that runs has files that it writes and renames.
                if FileManager.default.fileExists(atPath: from + "/" + name) { throw error }
            }
        }
    }

    // MARK: Copied and moved

    @Test(.systemTier)
    func `a copy of a running node becomes a node of its own, and the original keeps all`() throws {
        let cluster = try RunningCluster()
        let original = try cluster.add("original")
        #expect(original.command("submit", Self.samples, "--batch", "first").exitCode == 0)
        #expect(original.command("wait", "--timeout", "300s").exitCode == 0)
        let before = original.command("export", "--batch", "first", "--format", "jsonl").output
        let identity = try #require(id(original))
        let clone = try cluster.add("clone") { try copy(original.dataDirectory, $0) }
        #expect(clone.log.contains("the data directory was copied from node \(identity)"))
        #expect(id(clone) != identity && id(original) == identity)
        try original.wait("both are there") {
            RunningCluster.states(original) == ["original": "alive", "clone": "alive"]
        }
        #expect(!original.log.contains("the ledger was moved"))
        try original.wait("all is there") { work(original)["complete"] as? Bool == true }
        #expect(original.command("export", "--batch", "first", "--format", "jsonl").output == before)
    }

    @Test(.systemTier)
    func `a copy that was started while nobody answered gives way when it meets the original`() throws {
        let cluster = try RunningCluster()
        let original = try cluster.add("original")
        let identity = try #require(id(original))
        original.kill(SIGKILL)
        let clone = try cluster.add("clone", seeds: []) { try copy(original.dataDirectory, $0) }
        #expect(id(clone) == identity)
        #expect(clone.command("submit", Self.samples + "/eng_letter.png", "--batch", "alone").exitCode == 0)
        #expect(clone.command("wait", "--timeout", "300s").exitCode == 0)
        #expect(clone.end(SIGTERM) == 0)
        original.words = ["start"]
        try original.start()
        #expect(id(original) == identity)
        // It had been there, and has no doubt any more: the two have to meet.
        clone.words = ["join", try cluster.address(of: original)]
        try clone.start(waits: false)
        #expect(clone.exitCode() == 3)
        #expect(clone.log.contains("restart it: this machine then gets a new node ID"))
        try clone.start()
        #expect(id(clone) != identity && id(original) == identity)
        try original.wait("both are there, with what the copy did alone") {
            RunningCluster.states(original) == ["original": "alive", "clone": "alive"]
                && work(original)["complete"] as? Bool == true && work(original)["done"] as? Int == 1
        }
        #expect(original.command("export", "--batch", "alone", "--format", "jsonl").output.contains("Harbour"))
    }

    @Test(.systemTier)
    func `a disk that was moved makes the same node`() throws {
        let cluster = try RunningCluster()
        let old = try cluster.add("a")
        #expect(old.command("submit", Self.samples, "--batch", "first").exitCode == 0)
        #expect(old.command("wait", "--timeout", "300s").exitCode == 0)
        let identity = try #require(id(old))
        old.kill(SIGKILL)
        let moved = try cluster.add("a", seeds: []) { try copy(old.dataDirectory, $0) }
        #expect(id(moved) == identity && work(moved)["done"] as? Int == 7)
        #expect(moved.log.contains("copied or moved since it was last used"))
    }

    // MARK: What a node cannot do

    /// Takes connections and never says anything.
    private final class SilentServer {
        let port: Int
        private let descriptor: CInt

        init() throws {
            descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue), 0)
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
            var length = socklen_t(MemoryLayout<sockaddr_in>.size)
            let descriptor = descriptor
            let isBound = withUnsafeMutablePointer(to: &address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    bind(descriptor, $0, length) == 0 && listen(descriptor, 128) == 0
                        && getsockname(descriptor, $0, &length) == 0
                }
            }
            try #require(isBound)
            port = Int(UInt16(bigEndian: address.sin_port))
        }

        deinit { close(descriptor) }
    }

    @Test(.systemTier)
    func `a web server that says nothing stops nobody, and its jobs can be cancelled`() throws {
        let server = try SilentServer()
        let node = try RunningNode()
        let urls = (0..<30).map { "http://127.0.0.1:\(server.port)/\($0).png" }
        #expect(node.command(["submit", "--batch", "silent"] + urls).exitCode == 0)
        #expect(node.command("submit", Self.samples, "--batch", "local").exitCode == 0)
        #expect(node.command("wait", "--batch", "local", "--timeout", "300s").exitCode == 0)
        #expect(node.rows("silent").allSatisfy { $0["outcome"] as? String == "pending" })
        try node.wait("the status names it") { problems(node).contains("http://127.0.0.1:\(server.port)") }
        #expect(node.command("cancel", "--batch", "silent").exitCode == 0)
        #expect(node.command("wait", "--batch", "silent", "--timeout", "300s").exitCode != 2)
        try node.wait("no worker has one") {
            let slots = RunningCluster.members(node).first?["slots"] as? [[String: Any]] ?? []
            return !slots.isEmpty && slots.allSatisfy { $0["job"] is NSNull }
        }
    }

    /// A model directory with some of the languages.
    private func models(_ names: [String], in directory: String) throws -> String {
        let models = try #require(TestPaths.models)
        let path = directory + "/models-" + names.joined()
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        for name in names + ["osd"] {
            try FileManager.default.copyItem(
                atPath: models + "/\(name).traineddata", toPath: path + "/\(name).traineddata")
        }
        return path
    }

    @Test(.systemTier)
    func `a node without a language leaves its pages to those that have it`() throws {
        let cluster = try RunningCluster()
        let (unequipped, equipped) = (
            try models(["eng"], in: cluster.directory), try models(["eng", "fra"], in: cluster.directory)
        )
        let a = try cluster.add("a", configuration: "[ocr]\ntessdata = \"\(unequipped)\"\n")
        let b = try cluster.add("b", configuration: "[ocr]\ntessdata = \"\(equipped)\"\n")
        try a.wait("both are there") { RunningCluster.states(a) == ["a": "alive", "b": "alive"] }
        // Through the one that cannot read it.
        let submitted = a.command("submit", Self.samples, "--batch", "french", "--language", "fra")
        #expect(submitted.exitCode == 0, "\(submitted.errors)")
        #expect(a.command("wait", "--batch", "french", "--timeout", "300s").exitCode == 0)
        #expect(work(a)["failed"] as? Int == 0 && work(a)["done"] as? Int == 7)
        let refused = a.command("submit", Self.samples, "--batch", "x", "--language", "ita")
        #expect(refused.exitCode == 3 && refused.errors.contains("install fast ita"), "\(refused.errors)")
        // Nobody has it any more: the jobs wait, with the reason, and go on when it is there again.
        #expect(a.command("pause", "--cluster").exitCode == 0)
        // In another mode, so that the results of the first batch are not theirs.
        let later = a.command("submit", Self.samples, "--batch", "later", "--language", "fra", "--psm", "6")
        #expect(later.exitCode == 0, "\(later.errors)")
        try FileManager.default.moveItem(atPath: equipped + "/fra.traineddata", toPath: cluster.directory + "/fra")
        try a.wait("both have seen it") {
            RunningCluster.members(a).allSatisfy {
                ($0["languages"] as? [String]) == ["eng"]
            }
        }
        #expect(a.command("resume", "--cluster").exitCode == 0)
        try a.wait("the status says so") { problems(a).contains("no node has the language fra") }
        try FileManager.default.moveItem(atPath: cluster.directory + "/fra", toPath: equipped + "/fra.traineddata")
        #expect(b.command("wait", "--batch", "later", "--timeout", "300s").exitCode == 0)
        #expect(work(b)["failed"] as? Int == 0)
    }

    // MARK: Going

    @Test(.systemTier)
    func `a dry run says what exists only here, by what others say now`() throws {
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] { try cluster.add(name, configuration: "[cluster]\nreplicas = 2\n") }
        let (a, b, c) = (cluster.nodes[0], cluster.nodes[1], cluster.nodes[2])
        try a.wait("all are alive, and agree") {
            RunningCluster.states(a).count == 3 && work(a)["complete"] as? Bool == true
        }
        #expect(a.command("submit", Self.samples, "--batch", "first").exitCode == 0)
        #expect(a.command("wait", "--timeout", "300s").exitCode == 0)
        let safe = a.command("drain", "--dry-run")
        #expect(safe.exitCode == 0 && safe.output.contains("safe to terminate"), "\(safe.output)\(safe.errors)")
        #expect(!safe.output.contains("NOT"))
        // Jobs whose files only this machine has.
        #expect(a.command("pause", "--cluster").exitCode == 0)
        let scans = cluster.directory + "/scans"
        try FileManager.default.createDirectory(atPath: scans, withIntermediateDirectories: true)
        try FileManager.default.copyItem(
            atPath: Self.samples + "/eng_letter.png", toPath: scans + "/one.png")
        #expect(a.command("submit", scans, "--batch", "second").exitCode == 0)
        // Cut off: nobody who stays says anything.
        for other in [b, c] { other.signal(SIGSTOP) }
        let alone = a.command("drain", "--dry-run")
        for other in [b, c] { other.signal(SIGCONT) }
        #expect(alone.exitCode == 3 && alone.output.contains("NOT safe to terminate"), "\(alone.output)")
    }

    @Test(.systemTier)
    func `a node whose ledger was damaged while it ran still listens to SIGTERM`() throws {
        let cluster = try RunningCluster()
        for name in ["a", "b"] { try cluster.add(name, configuration: "[cluster]\nreplicas = 2\n") }
        let (a, b) = (cluster.nodes[0], cluster.nodes[1])
        try b.wait("both are there") { RunningCluster.states(b) == ["a": "alive", "b": "alive"] }
        #expect(a.command("submit", Self.samples, "--batch", "first").exitCode == 0)
        #expect(a.command("wait", "--timeout", "300s").exitCode == 0)
        let process = b.processID
        let path = b.dataDirectory + "/ledger.sqlite"
        for suffix in ["", "-wal"] {
            let size = try FileManager.default.attributesOfItem(atPath: path + suffix)[.size] as? Int ?? 0
            let file = try #require(FileHandle(forWritingAtPath: path + suffix))
            try file.write(contentsOf: Data(repeating: 0xA5, count: size))
            try file.close()
        }
        // Damage is found when something new is read.
        #expect(a.command("submit", Self.samples + "/fra_typescript.jpg", "--batch", "second").exitCode == 0)
        try b.wait("it has begun anew") { b.log.contains("the ledger was moved to") }
        try b.wait("it answers, as the same process") {
            !b.status().isEmpty && b.processID == process
        }
        b.signal(SIGTERM)
        #expect(b.exitCode() == 0)
    }

    // MARK: Starting

    @Test func `too few files are refused at the start`() throws {
        let process = Process()
        let directory = NSTemporaryDirectory() + "files-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        process.executableURL = URL(fileURLWithPath: "/bin/sh")
        process.environment = TestEnvironment.inherited
        process.arguments = ["-c", "ulimit -n 64; exec \"$0\" start --data-dir \"$1\"", TestPaths.binary, directory]
        let errors = Pipe()
        process.standardError = errors
        try process.run()
        let text = String(decoding: errors.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        #expect(process.terminationStatus == 78 && text.contains("the open file limit is 64"), "\(text)")
    }

    @Test(.systemTier)
    func `a node that was off while the key was changed takes part with its old one`() throws {
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] { try cluster.add(name, configuration: "[cluster]\nreplicas = 2\n") }
        let (a, c) = (cluster.nodes[0], cluster.nodes[2])
        try a.wait("all are alive") { RunningCluster.states(a).values.filter { $0 == "alive" }.count == 3 }
        c.kill(SIGKILL)
        let new = try cluster.makeKey("new.key")
        #expect(a.command("keys", "add", new, "--force").exitCode != 1)
        let digests = a.command("keys", "list", "--json").json["keys"] as? [[String: Any]] ?? []
        let added = try #require(digests.first { $0["used_by"] as? Int == 0 }?["digest"] as? String)
        #expect(a.command("keys", "use", added, "--force").exitCode != 1)
        c.words = ["start"]
        try c.start()
        for node in cluster.nodes {
            try node.wait("all work together") {
                RunningCluster.states(node) == ["a": "alive", "b": "alive", "c": "alive"]
                    && work(node)["complete"] as? Bool == true
            }
        }
        #expect(c.command("submit", Self.samples, "--batch", "first").exitCode == 0)
        #expect(c.command("wait", "--timeout", "300s").exitCode == 0)
        // Shut out with its key, it comes back with the new one.
        let old = try #require(
            digests.first { $0["digest"] as? String != added }?["digest"] as? String)
        c.kill(SIGKILL)
        #expect(a.command("keys", "remove", old, "--force").exitCode != 1)
        try FileManager.default.removeItem(atPath: cluster.key)
        try FileManager.default.copyItem(atPath: new, toPath: cluster.key)
        try c.start()
        try a.wait("it is back") { RunningCluster.states(a)["c"] == "alive" && work(a)["complete"] as? Bool == true }
    }

    @Test(.systemTier)
    func `a join that fails says so, and so do the status and the doctor`() throws {
        let cluster = try RunningCluster()
        let a = try cluster.add("a")
        let data = cluster.directory + "/wrong"
        let flags = ["--data-dir", data, "--listen", "127.0.0.1:0", "--key", cluster.key]
        let joined = CommandResult.run(
            ["join", "127.0.0.1:1", "--detach", "--timeout", "3s"] + flags, files: cluster.directory)
        #expect(joined.exitCode != 0 && joined.output.isEmpty, "\(joined.output)")
        #expect(joined.errors.contains("127.0.0.1:1"), "\(joined.errors)")
        let doctor = CommandResult.run(["doctor", "--data-dir", data], files: cluster.directory)
        #expect(doctor.output.contains("127.0.0.1:1"), "\(doctor.output)")
        // Others are told an address that leads nowhere.
        let lost = try cluster.add("lost", flags: ["--advertise", "127.0.0.1:1"])
        try a.wait("the status names the address") { problems(lost).contains("cannot reach this node at 127.0.0.1:1") }
    }
}
