// How a fleet of real nodes ends: several drains at once, `stop`, `drain --cluster` and `[work] exit_when_idle`.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.waits)
struct WindDownTests {
    /// Nodes "a", "b", … with these configurations, once they all see each other.
    private func cluster(_ configurations: (_ directory: String) -> [String]) throws -> RunningCluster {
        let cluster = try RunningCluster()
        for (name, text) in zip(["a", "b", "c", "d"], configurations(cluster.directory)) {
            try cluster.add(name, configuration: text)
        }
        for node in cluster.nodes {
            try node.wait("all are alive, and agree") {
                RunningCluster.states(node).values.count { $0 == "alive" } == cluster.nodes.count
                    && work(node)["complete"] as? Bool == true
            }
        }
        return cluster
    }

    private func work(_ node: RunningNode) -> [String: Any] { node.status()["work"] as? [String: Any] ?? [:] }

    private func submit(_ count: Int, to cluster: RunningCluster, hasSink: Bool) throws {
        let sink = cluster.directory + "/sink"
        try FileManager.default.createDirectory(atPath: sink, withIntermediateDirectories: true)
        let result = cluster.nodes[0].command(
            ["submit", try cluster.blankPages(count), "--batch", "s"] + (hasSink ? ["--sink", sink] : []))
        try #require(result.exitCode == 0, "\(result.errors)")
    }

    private func idle(marking file: String) -> String {
        "[work]\nexit_when_idle = \"2s\"\nidle_command = [\"touch\", \"\(file)\"]\n"
    }

    @Test(.systemTier)
    func `several nodes drain at once, the asking one included, and their replicas are counted together`() throws {
        let cluster = try cluster { _ in ["", "", "", ""] }
        let (a, d) = (cluster.nodes[0], cluster.nodes[3])
        try submit(12, to: cluster, hasSink: false)
        #expect(a.command("wait").exitCode == 0)
        let forecast = a.command("drain", "a", "b", "--dry-run")
        #expect(forecast.exitCode == 3 && forecast.output.hasPrefix("NOT safe to terminate: a drain would be refused"))
        let refused = a.command("drain", "a", "b")
        #expect(refused.exitCode == 3 && refused.errors.contains("--allow-fewer-replicas"), "\(refused.errors)")
        #expect(a.command("drain", "a", "b", "c", "d", "--allow-fewer-replicas").exitCode == 3)
        #expect(a.command("drain", "b", "nobody").exitCode == 1)
        #expect(RunningCluster.states(d).values.allSatisfy { $0 == "alive" })

        let drained = a.command("drain", "a", "b", "c", "--allow-fewer-replicas", "--deadline", "120s")
        #expect(drained.exitCode == 0, "\(drained.output) \(drained.errors)")
        #expect(drained.output.hasSuffix("3 nodes drained; safe to terminate\n"))
        for node in cluster.nodes.prefix(3) { #expect(node.exitCode() == 0) }
        try d.wait("d has everything") { work(d)["complete"] as? Bool == true && work(d)["done"] as? Int == 12 }
    }

    @Test(.systemTier)
    func `a stopped node raises no alarm, and a dry run gives one verdict`() throws {
        let cluster = try cluster { _ in ["", "", ""] }
        let (a, c) = (cluster.nodes[0], cluster.nodes[2])
        let refused = a.command("drain", "c", "--dry-run", "--json")
        #expect(refused.exitCode == 3 && refused.json["safe"] as? Bool == false)
        #expect(!refused.output.contains("; safe to terminate"))
        #expect(a.command("drain", "c", "--dry-run", "--allow-fewer-replicas").exitCode == 0)

        #expect(a.command("stop", "c").exitCode == 0)
        #expect(c.exitCode() == 0)
        try a.wait("c is shown as stopped") {
            let screen = a.command("status").output
            return screen.contains("1 stopped") && !screen.contains("DEAD")
        }
        try c.start()
        try a.wait("c is back") { RunningCluster.states(a)["c"] == "alive" }
    }

    @Test(.systemTier, arguments: [true, false])
    func `drain --cluster releases the disks only if every result is in a sink`(hasSink: Bool) throws {
        let cluster = try cluster { _ in ["", ""] }
        let a = cluster.nodes[0]
        #expect(a.command("pause", "--cluster").exitCode == 0)
        try submit(4, to: cluster, hasSink: hasSink)
        let early = a.command("drain", "--cluster", "--dry-run")
        #expect(early.exitCode == 3 && early.output.contains("KEEP THE DISKS: unfinished jobs: 4"))
        #expect(a.command("resume", "--cluster").exitCode == 0)
        #expect(a.command("wait").exitCode == 0)
        let result = a.command("drain", "--cluster", "--deadline", "120s")
        #expect(result.exitCode == (hasSink ? 0 : 2), "\(result.output) \(result.errors)")
        #expect(result.output.contains(hasSink ? "safe to terminate" : "KEEP THE DISKS: some results belong"))
        for node in cluster.nodes { #expect(node.exitCode() == 0) }
    }

    @Test(.systemTier)
    func `a fleet waits for its work, then exits to the last node and runs its command`() throws {
        let cluster = try cluster { directory in (0..<3).map { idle(marking: "\(directory)/off-\($0)") } }
        try submit(6, to: cluster, hasSink: true)
        for (index, node) in cluster.nodes.enumerated() {
            #expect(node.exitCode() == 0, "\(node.log)")
            #expect(FileManager.default.fileExists(atPath: "\(cluster.directory)/off-\(index)"), "\(node.log)")
        }
        let export = CommandResult.run(
            ["export", "--from", cluster.directory + "/sink", "--batch", "s", "--format", "jsonl"],
            files: cluster.directory)
        #expect(export.exitCode == 0 && export.lines.count == 6, "\(export.errors)")
    }

    @Test(.systemTier)
    func `without a sink, idle nodes leave the results on the node that stays`() throws {
        let cluster = try cluster { directory in
            (0..<2).map { "[cluster]\nreplicas = 1\n" + idle(marking: "\(directory)/off-\($0)") }
        }
        try submit(8, to: cluster, hasSink: false)
        func hasExited(_ index: Int) -> Bool {
            FileManager.default.fileExists(atPath: "\(cluster.directory)/off-\(index)")
        }
        try cluster.nodes[0].wait("one node exits") { hasExited(0) || hasExited(1) }
        let keeper = cluster.nodes[hasExited(0) ? 1 : 0]
        try keeper.wait("the other has all results") { keeper.rows("s").count == 8 }
        #expect(hasExited(0) != hasExited(1))
    }

    @Test(.systemTier)
    func `a stalled fleet runs its command, exits with status 2 and leaves the reason in its sink`() throws {
        let cluster = try cluster { directory in
            (0..<2).map { idle(marking: "\(directory)/off-\($0)") + "exit_when_stalled = \"1s\"\n" }
        }
        let sink: String = cluster.directory + "/sink"
        try FileManager.default.createDirectory(atPath: sink, withIntermediateDirectories: true)
        let submit = cluster.nodes[0].command("submit", "http://127.0.0.1:9/a.png", "--batch", "s", "--sink", sink)
        try #require(submit.exitCode == 0, "\(submit.errors)")
        for (index, node) in cluster.nodes.enumerated() {
            #expect(node.exitCode() == 2 && node.log.contains("made no progress: batch s:"), "\(node.log)")
            #expect(FileManager.default.fileExists(atPath: "\(cluster.directory)/off-\(index)"), "\(node.log)")
        }
        let export = CommandResult.run(
            ["export", "--from", sink, "--batch", "s", "--format", "jsonl"], files: cluster.directory)
        #expect(export.exitCode == 2 && export.errors.contains("127.0.0.1:9"), "\(export.errors)")
    }

    @Test func `a machine that never gets work exits after wait_for_work`() throws {
        let node = try RunningNode(
            workers: 1, configuration: "[work]\nexit_when_idle = \"1h\"\nwait_for_work = \"1s\"\n",
            flags: ["--listen", "127.0.0.1:0"], waits: false)
        #expect(node.exitCode() == 0 && node.log.contains("no work is left"), "\(node.log)")
    }

    @Test func `an idle command that does not exist is refused at the start`() throws {
        let node = try RunningNode(
            configuration: "[work]\nexit_when_idle = \"1h\"\nidle_command = [\"no-such-program --now\"]\n", waits: false
        )
        #expect(node.exitCode() == 78 && node.log.contains("is not an executable program"), "\(node.log)")
    }

    @Test(.systemTier)
    func `a node that reaches its deadline with unreplicated jobs exits with status 2`() throws {
        let cluster = try cluster { _ in
            Array(
                repeating: "[cluster]\nreplicas = 1\n[work]\nstop_deadline = \"2s\"\n" + RunningCluster.timeout,
                count: 2)
        }
        let (a, b) = (cluster.nodes[0], cluster.nodes[1])
        #expect(a.command("pause", "--cluster").exitCode == 0)
        try submit(30, to: cluster, hasSink: false)
        a.signal(SIGSTOP)
        defer { a.signal(SIGCONT) }
        #expect(b.end(SIGTERM) == 2, "\(b.log)")
        #expect(b.log.firstMatch(of: #/no other node has confirmed [1-9]\d* jobs/#) != nil, "\(b.log)")
    }
}
