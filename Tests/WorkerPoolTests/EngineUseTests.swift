// When the fast functions recognise, when the library's own do, and who decides.

import ClusterModel
import TestHarness
import Testing
import WorkerPool

@Suite(.waits) struct EngineUseTests {
    /// The reason for which a pool has turned the fast functions off.
    private static func offReason(_ content: Mailbox.Content) -> String? {
        content.events.lazy.compactMap { if case .fastEngineTurnedOff(let reason) = $0 { reason } else { nil } }.first
    }

    private static func engines(_ content: Mailbox.Content) -> [EngineReport] {
        content.events.compactMap { if case .started(_, _, _, let engine) = $0 { engine } else { nil } }
    }

    @Test(arguments: [(0, "fast"), (1, "library")] as [(UInt32, String)])
    func `a second attempt is read by the library only after a failure`(failures: UInt32, use: String) throws {
        let harness = try PoolHarness { $0.comparedJobInterval = 0 }
        #expect(try harness.report("engine", 1)["use"] == "fast")
        harness.pool.assign(
            PoolHarness.assignment("engine", 2, source: harness.folder.image, attempt: 2, failures: failures),
            to: SlotIndex(0))
        guard case .recognised(let result) = try harness.outcome(of: 2) else {
            throw Failure(.engineError, "no result")
        }
        #expect(String(decoding: result.body, as: UTF8.self).hasPrefix("use=\(use)"))
    }

    @Test func `a job now and then is read both ways, and a difference ends the fast functions for all`() throws {
        let harness = try PoolHarness(slots: 2) { $0.comparedJobInterval = 100 }
        #expect(try harness.report("engine", 99)["use"] == "fast")
        #expect(try harness.report("engine", 200)["use"] == "both")
        #expect(harness.mailbox.now.differences == [200: Array("image bytes".utf8)])
        #expect(try #require(Self.offReason(harness.mailbox.now)).contains("differently"))
        let assignment = PoolHarness.assignment("engine", 300, source: harness.folder.image)
        harness.pool.assign(assignment, to: SlotIndex(1))
        guard case .recognised(let result) = try harness.outcome(of: 300) else {
            throw Failure(.engineError, "no result")
        }
        #expect(String(decoding: result.body, as: UTF8.self).hasPrefix("use=library"))
    }

    @Test func `a worker that dies of the fast functions at its start is followed by one without them`() throws {
        let harness = try PoolHarness(arguments: ["worker-without-fast-engine"])
        #expect(try harness.run("ok", 1).isRecognised)
        #expect(try #require(Self.offReason(harness.mailbox.now)).contains("a worker exited while testing"))
        #expect(Self.engines(harness.mailbox.now).allSatisfy { !$0.isFast })
    }

    @Test func `slow starts do not turn the fast engine off, and the next worker tries it again`() throws {
        let harness = try PoolHarness(arguments: ["worker-slow-with-fast-engine"]) {
            $0.startDeadline = .seconds(1)
            $0.recycleAfterJobs = 1
        }
        #expect(try harness.run("ok", 1).isRecognised)
        try harness.mailbox.await("a start that hangs after the first worker was recycled") { content -> Void? in
            let later = content.events.drop { if case .recycled = $0 { false } else { true } }
            return later.contains { if case .startFailed = $0 { true } else { false } } ? () : nil
        }
        #expect(Self.offReason(harness.mailbox.now) == nil)
    }

    @Test func `what the configuration turns off is never tried`() throws {
        let harness = try PoolHarness(arguments: ["worker-without-fast-engine"]) {
            $0.fastEngineOff = "the configuration says so"
        }
        #expect(try harness.report("engine", 1)["use"] == "library")
        #expect(Self.engines(harness.mailbox.now) == [.library(because: "the configuration says so")])
        #expect(Self.offReason(harness.mailbox.now) == nil)
        #expect(Self.engines(harness.mailbox.now).first?.text == "library's own, because the configuration says so")
    }

    @Test func `where nothing can start, the fast functions are not to blame`() throws {
        let harness = try PoolHarness(arguments: ["cannot-start"])
        _ = try harness.mailbox.await("three failed starts") { content -> Bool? in
            let failures = content.events.filter { if case .startFailed = $0 { true } else { false } }
            return failures.count >= 3 ? true : nil
        }
        #expect(Self.offReason(harness.mailbox.now) == nil)
    }
}
