// When the record of a watch counts as finished, without a node.

import ClusterModel
import Coordination
@testable import NodeServices
import TestHarness
import Testing
import Wire

@Suite(.computes) struct WatchRecordTests {
    private static let (node, other) = (NodeID(Bits128(high: 1, low: 1)), NodeID(Bits128(high: 2, low: 2)))

    private func watch(_ number: UInt64 = 1, batch: BatchID = BatchID(name: "b"), state: Watch.State = .running)
        -> Watch
    {
        Watch(
            id: WatchID(Bits128(high: number << 8, low: 0)), batch: batch, source: SourceReference(path: "/in"),
            language: "eng", intervalSeconds: 5, origin: Self.node, state: state, writer: Self.node, createdSeconds: 0)
    }

    private var records: WatchRecords { WatchRecords(watch(), among: []) }

    private func written(_ state: SubmissionRecord.State, after known: SubmissionRecord? = nil) -> SubmissionRecord {
        records.record(state, after: known, owner: Self.node, boot: Boot(1))
    }

    private func report(_ change: (inout WatchMetrics) -> Void = { _ in }) -> WatchRecords.Runner {
        var metrics = WatchMetrics(scanCount: 1)
        change(&metrics)
        return .reporting(Self.node, Boot(1), metrics.message(watch().id))
    }

    @Test func `no stored record proves a running watch without a report that it has caught up`() throws {
        let runners: [(runner: WatchRecords.Runner, isFailing: Bool)] = [
            (.silent, false), (.absent("gone"), true), (report { $0.scanCount = 0 }, false),
            (report { $0.unsettled = 1 }, false), (report { $0.error = "denied" }, true),
            (report { $0.submissionError = "refused" }, true),
        ]
        for stored in [nil, written(.open), written(.interrupted), written(.finished), written(.accepted)] {
            for (runner, isFailing) in runners {
                let record: SubmissionRecord = try #require(records.current(stored, runner: runner))
                #expect(record.isWatch && record.isActive(ownerBoot: nil), "\(runner)")
                #expect((record.problem != nil) == isFailing, "\(runner)")
            }
        }
    }

    @Test func `only its runner finishes a record that the runner has opened`() {
        #expect(records.current(written(.open), runner: report())?.state == .open)
        #expect(records.current(written(.finished), runner: report())?.state == .finished)
        // A runner of an earlier release writes nothing.
        let started: SubmissionRecord = records.nextRun(after: nil, owner: Self.node, boot: Boot(1))
        let former: SubmissionRecord = records.record(.open, after: nil, owner: Self.other, boot: Boot(1))
        for stored in [started, former] { #expect(records.current(stored, runner: report())?.state == .finished) }
    }

    @Test func `a watch that is stopped while its record is open is interrupted`() {
        let stopped = WatchRecords(watch(state: .stopped), among: [])
        #expect(stopped.current(written(.open), runner: .silent)?.state == .interrupted)
        #expect(stopped.current(written(.finished), runner: .silent)?.state == .finished)
        #expect(written(.open).command == "node submit --watch --interval 5s --batch b --language eng /in")
    }

    @Test func `a record that waits for its sink stays open, whether or not the stop has arrived`() {
        var waiting: SubmissionRecord = records.nextRun(after: nil, owner: Self.other, boot: Boot(1))
        waiting.kind = .listing
        #expect(records.current(waiting, runner: report()) == waiting)
        #expect(WatchRecords(watch(state: .stopped), among: []).current(waiting, runner: .silent) == waiting)
    }

    @Test func `the last scan of a drain counts only until its node runs the watch again`() {
        var last: SubmissionRecord = records.nextRun(after: nil, owner: Self.node, boot: Boot(1))
        last.state = .finished
        last.position.drained = true
        #expect(records.isDrained(last, serving: [Self.other]) && !records.isDrained(last, serving: [Self.node]))
        #expect(!records.isDrained(written(.finished, after: last), serving: [Self.other]))
    }

    @Test func `each record that a runner writes supersedes the one before, in a form that all releases read`() {
        var known: SubmissionRecord = records.nextRun(after: nil, owner: Self.other, boot: Boot(1))
        for state in [SubmissionRecord.State.open, .finished, .open, .interrupted, .open, .finished] {
            let next: SubmissionRecord = written(state, after: known)
            #expect(SubmissionRecord.merge(known, next) == next && next.state == state && next.kind == .client)
            #expect(written(state, after: next) == next)
            known = next
        }
    }

    @Test func `a watch has the same record in another cluster, and one path on two machines has two`() {
        #expect(WatchRecords(watch(7, batch: BatchID(name: "b", generation: 9)), among: []).id == records.id)
        let both: [Watch] = [watch(1), watch(2)]
        #expect(Set(both.map { WatchRecords($0, among: both).id }).count == 2)
    }

    @Test func `a record stays open while its runner is busy, and known files do not open it`() {
        let busy = WatchMetrics(scanCount: 1, unsettled: 1, isBusy: true)
        #expect([nil, .open, .finished].map(busy.state(after:)) == [.open, .open, .finished])
        #expect(WatchMetrics(scanCount: 1).state(after: .open) == .finished)
        for metrics in [
            WatchMetrics(), WatchMetrics(scanCount: 1, unsettled: 1), WatchMetrics(scanCount: 1, needsScan: true),
        ] {
            #expect(metrics.state(after: .finished) == .open)
        }
    }
}
