// When a node may go, without a cluster: what the core, the files and the members say decides.

import ClusterModel
import TestHarness
import Testing

@testable import Coordination
@testable import NodeSupport

@Suite(.computes) struct DepartureTests {
    private static func core(_ phase: DrainPhase, jobsLeft: Int = 0) -> DrainProgress {
        DrainProgress(
            phase: phase, mode: .leave, deadline: .origin, running: 0, jobsLeft: jobsLeft, resultsLeft: 0,
            outboxLeft: 0, remainingNodes: 2)
    }

    private static func parameters(
        _ deadline: Duration = .seconds(600), endsAtDeadline: Bool = false, isFinal: Bool = false, reason: String = ""
    ) -> DrainParameters {
        DrainParameters(deadline: deadline, endsAtDeadline: endsAtDeadline, isFinal: isFinal, reason: reason)
    }

    @Test func `a drain ends when the core has nothing left and all files are handed over`() async {
        let departure = Departure()
        let begun = departure.begin(Self.parameters(), remaining: 2, spools: true)
        #expect(begun.isNew && departure.stage == .draining)
        departure.note(Self.core(.safe))
        #expect(departure.stage == .draining, "the files are not there yet")
        let file = SpoolingProgress(filesLeft: 1, examples: [])
        #expect(!departure.note(file, isLast: true, of: begun.number))
        #expect(departure.stage == .draining)
        #expect(departure.note(SpoolingProgress(), isLast: true, of: begun.number))
        #expect(departure.stage == .finishing && departure.end == .safe)
        #expect(departure.leftBehind == nil)
        await departure.requested()
    }

    @Test func `one that has something left at its deadline ends only if somebody wants that`() {
        let departure = Departure()
        _ = departure.begin(Self.parameters(.zero), remaining: 2, spools: false)
        departure.note(Self.core(.pushing, jobsLeft: 3))
        #expect(departure.stage == .draining && departure.isOverdue)
        let begun = departure.begin(Self.parameters(.zero, endsAtDeadline: true), remaining: 2, spools: false)
        #expect(!begun.isNew)
        departure.checkAtDeadline()
        #expect(departure.stage == .finishing && departure.end == .forced && !departure.isOverdue)
        #expect(departure.leftBehind == "3 jobs")
    }

    @Test func `a node alone stops, and hands nothing over`() {
        let departure = Departure()
        _ = departure.begin(Self.parameters(), remaining: 0, spools: true)
        #expect(departure.request(within: .seconds(600)))
        #expect(departure.stage == .finishing && departure.end == .stopped)
        #expect(!departure.request(within: .zero), "the first request decides")
        #expect(departure.finishingTime > .zero)
    }

    @Test func `a drain that was called off leaves nothing for the next one`() {
        let departure = Departure()
        let first = departure.begin(Self.parameters(reason: "a test"), remaining: 2, spools: true)
        departure.note(Self.core(.pushing, jobsLeft: 3))
        #expect(departure.cancel() && departure.wasCancelled && departure.stage == .serving)
        #expect(!departure.cancel(), "there is none")
        #expect(departure.progress == nil && departure.remainingSeconds == nil && departure.reason.isEmpty)
        let second = departure.begin(Self.parameters(), remaining: 2, spools: true)
        #expect(second.isNew && second.number > first.number && !departure.wasCancelled)
        #expect(departure.note(SpoolingProgress(), isLast: true, of: first.number), "its files are nobody's business")
        departure.note(Self.core(.safe))
        #expect(departure.stage == .draining, "the files of the second one are not handed over")
    }

    @Test func `the deadline of a machine that is taken away is moved by nobody`() {
        let departure = Departure()
        _ = departure.begin(
            Self.parameters(.seconds(30), endsAtDeadline: true, isFinal: true), remaining: 2, spools: false)
        let later = departure.begin(Self.parameters(.seconds(600)), remaining: 2, spools: false)
        #expect(later.parameters.deadline <= .seconds(30) && later.parameters.endsAtDeadline)
    }

    @Test func `an end that nobody drained for cannot be called off`() {
        let departure = Departure()
        _ = departure.begin(Self.parameters(), remaining: 2, spools: false)
        #expect(departure.request(within: .zero))
        #expect(!departure.cancel() && departure.end == nil)
    }

    @Test func `who follows is told of a change that came before it asked`() async {
        let departure = Departure()
        let version = departure.version
        _ = departure.begin(Self.parameters(), remaining: 2, spools: false)
        departure.note(Self.core(.finishing))
        await departure.change(since: version, within: .seconds(600))
        #expect(departure.version > version)
    }
}
