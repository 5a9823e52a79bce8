// A real node that gossips, but that no other node can call.

import Foundation
import TestHarness
import Testing

@Suite(.waits)
struct PassOverTests {
    @Test(.systemTier)
    func `a node that cannot be called is passed over and named, and the others do all the work`() async throws {
        let cluster = try RunningCluster()
        let port = try LoopbackPort.free()
        let asked = try cluster.add("a", configuration: RunningCluster.timeout, flags: ["--http", "\(port)"])
        try cluster.add("b", configuration: RunningCluster.timeout)
        // Like a stateful firewall: only answers to its own datagrams reach it.
        let degraded = try cluster.add(
            "c", configuration: RunningCluster.timeout, flags: ["--advertise", "127.0.0.1:\(try LoopbackPort.free())"])
        try asked.wait("c is passed over") {
            let member = RunningCluster.members(asked).first { $0["name"] as? String == "c" }
            let health = member?["health"] as? [String: Any]
            return health?["passed_over"] as? Bool == true && health?["symptom"] as? String == "broken-links"
        }

        #expect(asked.command("submit", try cluster.blankPages(12), "--batch", "after").exitCode == 0)
        let waited = asked.command("wait", "--batch", "after")
        #expect(waited.exitCode == 0 && waited.output.contains("12 done"), "\(waited.output)")
        #expect(waited.errors.contains("c gossips over UDP"), "\(waited.errors)")
        let problems = asked.status()["troubles"] as? [[String: Any]] ?? []
        #expect(problems.contains { $0["nodes"] as? [String] == ["c"] }, "\(problems)")
        #expect(degraded.command("doctor").output.contains("it is passed over"))
        let overview = try await WebPageTests.json(port, "/api/overview")["overview"] as? [String: Any]
        #expect((overview?["troubles"] as? [[String: Any]])?.contains { $0["nodes"] as? [String] == ["c"] } == true)
        let metrics = try await WebPageTests.metrics(port)
        #expect(metrics.contains(#"ocr_member_unhealthy{node="c",symptom="broken-links"} 1"#), "\(metrics)")

        #expect(asked.command("drain", "b", "--allow-fewer-replicas").exitCode == 0)
        #expect(asked.rows("after").count == 12)
    }
}
