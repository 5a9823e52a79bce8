// `node verify` with real nodes: the same everywhere is equal; where a model is another one, it says so, and on which nodes.

import Foundation
import Glibc
import NodeObservation
import TestHarness
import Testing

@Suite(.waits)
struct VerifyTests {
    private static let samples = TestPaths.repository + "/Samples"

    private static func jobs(_ report: CommandResult) -> [[String: Any]] {
        report.json["jobs"] as? [[String: Any]] ?? []
    }

    private static func count(_ report: CommandResult, _ name: String) -> Int? { report.json[name] as? Int }

    /// A directory of models in which `eng` is another language's.
    private static func otherModels(in directory: String) throws -> String {
        let installed = try #require(TestPaths.models)
        let other = directory + "/other-models"
        try FileManager.default.createDirectory(atPath: other, withIntermediateDirectories: true)
        // Copies: a worker may read nothing else.
        for (name, model) in [("eng", "fra"), ("deu", "deu")] {
            try FileManager.default.copyItem(
                atPath: "\(installed)/\(model).traineddata", toPath: "\(other)/\(name).traineddata")
        }
        return other
    }

    private static func awaitAll(_ cluster: RunningCluster) throws {
        for node in cluster.nodes {
            try node.wait("all are alive, and agree about who holds what") {
                let status = node.status()
                return RunningCluster.states(node).values.filter { $0 == "alive" }.count == cluster.nodes.count
                    && (status["cluster"] as? [String: Any])?["under_replicated_shards"] as? Int == 0
            }
        }
    }

    @Test(.systemTier)
    func `three equal nodes agree, and one with another model under the same name is found out`() throws {
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] { try cluster.add(name) }
        try Self.awaitAll(cluster)
        let (a, c) = (cluster.nodes[0], cluster.nodes[2])
        // What c reads differently later, others have to have read now.
        #expect(c.command("pause").exitCode == 0)
        let submitted = a.command("submit", Self.samples, "--language", "eng", "--batch", "s")
        #expect(submitted.exitCode == 0, "\(submitted.errors)")
        #expect(a.command("wait", "--batch", "s", "--timeout", "300s").exitCode == 0)
        #expect(c.command("resume").exitCode == 0)
        let ledgers = cluster.nodes.map { $0.rows("s").count }

        let equal = cluster.nodes[1].command("verify", "--sample", "100%", "--json")
        #expect(equal.exitCode == 0, "\(equal.output) \(equal.errors)")
        #expect(Self.count(equal, "equal") == 7 && Self.count(equal, "sample") == 7 && Self.count(equal, "done") == 7)
        #expect(Self.count(equal, "same_node") == 0 && Self.jobs(equal).isEmpty)
        let nodes = try #require(equal.json["nodes"] as? [[String: Any]])
        #expect(Set(nodes.compactMap { $0["name"] as? String }) == ["a", "b", "c"])
        #expect(nodes.allSatisfy { $0["instruction_set"] is String })
        // Neither the queue nor the ledger has heard of it.
        #expect(cluster.nodes.map { $0.rows("s").count } == ledgers)
        let one = a.command("verify", "--sample", "1%")
        #expect(one.exitCode == 0 && one.output == "1 of 7 done jobs recognised again: 1 equal\n", "\(one.output)")

        c.kill(SIGKILL)
        let models = try Self.otherModels(in: cluster.directory)
        try "[ocr]\ntessdata = \"\(models)\"\n".write(
            toFile: c.directory + "/test.conf", atomically: true, encoding: .utf8)
        c.words = ["start"]
        try c.start()
        try Self.awaitAll(cluster)
        let divergent = a.command("verify", "--sample", "7", "--batch", "s", "--json")
        #expect(divergent.exitCode == 1, "\(divergent.output) \(divergent.errors)")
        let found = Self.jobs(divergent)
        #expect(!found.isEmpty && Self.count(divergent, "divergent") == found.count)
        #expect(Self.count(divergent, "equal") == 7 - found.count)
        for job in found {
            #expect(job["verdict"] as? String == "divergent" && job["causes"] as? [String] == ["models"])
            let (first, second) = (job["first"] as? [String: Any], job["second"] as? [String: Any])
            #expect(["a", "b"].contains(first?["node"] as? String) && second?["node"] as? String == "c")
            #expect(first?["digest"] as? String != second?["digest"] as? String)
            #expect(first?["models"] as? String != second?["models"] as? String)
            #expect((second?["models"] as? String)?.hasPrefix("eng:") == true)
        }
        let text = a.command("verify", "--sample", "7")
        #expect(text.output.contains("because of the models\n") && text.output.contains("\n    c: models eng:"))
    }

    @Test func `one node alone says that it compares with itself, and what cannot be compared is no divergence`() throws
    {
        let node = try RunningNode(workers: 1)
        let nothing = node.command("verify")
        #expect(nothing.exitCode == 2 && nothing.errors.contains("no job is done"), "\(nothing.errors)")
        let folder = node.directory + "/scans"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let image = Self.samples + "/eng_notice.webp"
        for name in ["a", "copy"] { try FileManager.default.copyItem(atPath: image, toPath: "\(folder)/\(name).webp") }
        #expect(node.command("submit", folder, "--batch", "s", "--language", "eng").exitCode == 0)
        #expect(node.command("wait", "--batch", "s", "--timeout", "300s").exitCode == 0)

        let alone = node.command("verify", "--sample", "100%", "--json")
        #expect(alone.exitCode == 0, "\(alone.output) \(alone.errors)")
        #expect(Self.count(alone, "equal") == 1 && Self.count(alone, "same_node") == 1)
        #expect(Self.count(alone, "reused") == 1 && Self.count(alone, "sample") == 1)
        #expect(alone.errors.contains("there was no other node") && alone.errors.contains("1 result was skipped"))

        // The one that was recognised: which of both is chance.
        let row = try #require(node.rows("s").first { $0["reused"] is NSNull })
        let source = try #require(row["source"] as? String)
        try FileManager.default.removeItem(atPath: source)
        let missing = node.command("verify", "--json")
        #expect(missing.exitCode == 2 && Self.count(missing, "unreadable") == 1, "\(missing.output)")
        #expect((Self.jobs(missing).first?["reason"] as? String)?.contains("source-missing") == true)
        let names = try FileManager.default.contentsOfDirectory(atPath: Self.samples).sorted()
        let other = try #require(names.first { $0.hasSuffix(".png") })
        try FileManager.default.copyItem(atPath: Self.samples + "/" + other, toPath: source)
        let changed = node.command("verify")
        #expect(changed.exitCode == 2 && changed.output.contains("0 equal, 1 changed"), "\(changed.output)")
        #expect(changed.output.contains("the file has changed"))
    }

    @Test(.systemTier)
    func `a sample ends with the command that asked for it`() throws {
        let node = try RunningNode(workers: 1, configuration: "[work]\nreuse = \"off\"\n")
        #expect(node.command("submit", Self.samples, "--batch", "s", "--language", "eng").exitCode == 0)
        #expect(node.command("wait", "--batch", "s", "--timeout", "300s").exitCode == 0)
        func workers() -> Int {
            let own = try? FileManager.default.contentsOfDirectory(atPath: "/proc").filter { name in
                let status = (try? String(contentsOfFile: "/proc/\(name)/status", encoding: .utf8)) ?? ""
                return status.contains("\nPPid:\t\(node.processID)\n")
            }
            return own?.count ?? 0
        }
        let before = workers()
        let command = Process()
        command.executableURL = URL(fileURLWithPath: TestPaths.binary)
        command.environment = TestEnvironment.inherited
        command.arguments = ["verify", "--sample", "100%", "--data-dir", node.dataDirectory]
        command.standardOutput = FileHandle.nullDevice
        command.standardError = FileHandle.nullDevice
        try command.run()
        try node.wait("a worker beside the node's own") { workers() > before }
        kill(command.processIdentifier, SIGKILL)
        command.waitUntilExit()
        // What it was at is given up; the worker goes when nobody has asked for a while.
        try node.wait("it is gone") { workers() == before }
    }
}
