// When a node may go, without a cluster: what the core, the files and the members say decides.

import ClusterModel
import NodeCore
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

    private static let noFiles = {
        var progress = SpoolingProgress(uncounted: nil)
        progress.models = .proved("none")
        return progress
    }()

    /// Makes one whole pass over the files.
    private static func pass(_ departure: Departure, _ begun: Departure.DrainStart, _ found: SpoolingProgress) throws {
        departure.note(found, of: try #require(departure.beginPass(of: begun.number)))
    }

    @Test func `a drain ends when the core has nothing left and all files are handed over`() async throws {
        let departure = Departure()
        let begun = departure.begin(Self.parameters(), remaining: 2)
        #expect(begun.isNew && departure.stage == .draining)
        departure.note(Self.core(.safe))
        #expect(departure.stage == .draining && departure.claim.originals.state == .unknown)
        try Self.pass(departure, begun, SpoolingProgress(filesLeft: 1, uncounted: nil))
        #expect(departure.stage == .draining && departure.claim.originals.state == .refuted)
        try Self.pass(departure, begun, SpoolingProgress(uncounted: nil))
        #expect(departure.end == nil, "its models were not checked")
        var short: SpoolingProgress = Self.noFiles
        short.shortCount = 1
        try Self.pass(departure, begun, short)
        #expect(departure.stage == .draining && departure.claim.originals.state == .refuted)
        try Self.pass(departure, begun, SpoolingProgress(uncounted: "a replica is silent"))
        #expect(departure.stage == .draining && departure.claim.originals.state == .unknown)
        try Self.pass(departure, begun, Self.noFiles)
        #expect(departure.stage == .finishing && departure.end == .safe && Verdict(departure.claim).isProved)
        #expect(departure.leftBehind == nil && departure.beginPass(of: begun.number) == nil)
        await departure.requested()
    }

    @Test func `a pass over the files proves nothing if jobs were running during it`() throws {
        let departure = Departure()
        let begun = departure.begin(Self.parameters(), remaining: 2)
        departure.note(Self.core(.finishing))
        let early = try #require(departure.beginPass(of: begun.number))
        departure.note(Self.core(.safe))
        departure.note(Self.noFiles, of: early)
        let disturbed = try #require(departure.beginPass(of: begun.number))
        departure.note(Self.core(.pushing, jobsLeft: 1))
        departure.note(Self.core(.safe))
        departure.note(Self.noFiles, of: disturbed)
        #expect(departure.stage == .draining)
        try Self.pass(departure, begun, Self.noFiles)
        #expect(departure.end == .safe)
    }

    @Test func `a drain waits for running requests, admits no new one, and checks the files afterwards`() throws {
        let departure = Departure()
        var request: Departure.RunningRequest? = departure.beginRequest()
        let begun = departure.begin(Self.parameters(), remaining: 2)
        #expect(request != nil && departure.beginRequest() == nil)
        departure.note(Self.core(.safe))
        try Self.pass(departure, begun, Self.noFiles)
        withExtendedLifetime(request) { #expect(departure.claim.requests.state == .refuted) }
        request = nil
        #expect(departure.stage == .draining && departure.claim.requests.state == .proved)
        try Self.pass(departure, begun, Self.noFiles)
        #expect(departure.end == .safe)
    }

    @Test func `before its cluster stops, a node counts the commands that it has admitted and refuses others`() throws {
        let departure = Departure()
        let earlier: Departure.RunningRequest = try departure.beginSubmission()
        withExtendedLifetime(earlier) { #expect(departure.refuseWork(for: .seconds(3_600), by: "a") == 1) }
        departure.refuseWork(for: .zero, by: "b")
        #expect(departure.beginRequest() == nil, "another node cannot end the refusal")
        #expect(throws: OperationError.self) { try departure.beginSubmission() }
        departure.refuseWork(for: .zero, by: "a")
        #expect(departure.beginRequest() != nil)
        _ = try departure.beginSubmission()
    }

    @Test func `a deadline that comes before the counts proves nothing`() {
        let departure = Departure()
        _ = departure.begin(Self.parameters(.zero, endsAtDeadline: true), remaining: 2)
        departure.note(Self.core(.pushing))
        #expect(departure.end == .forced)
        #expect(departure.claim.records.state == .unknown && departure.claim.originals.state == .unknown)
    }

    @Test func `one that has something left at its deadline ends only if somebody wants that`() {
        let departure = Departure()
        _ = departure.begin(Self.parameters(.zero), remaining: 2)
        departure.note(Self.core(.pushing, jobsLeft: 3))
        #expect(departure.stage == .draining && departure.isOverdue)
        let begun = departure.begin(Self.parameters(.zero, endsAtDeadline: true), remaining: 2)
        #expect(!begun.isNew)
        departure.checkAtDeadline()
        #expect(departure.stage == .finishing && departure.end == .forced && !departure.isOverdue)
        #expect(departure.leftBehind == "3 jobs")
    }

    @Test func `a node alone stops, and hands nothing over`() {
        let departure = Departure()
        _ = departure.begin(Self.parameters(), remaining: 0)
        #expect(departure.request(within: .seconds(600)))
        #expect(departure.stage == .finishing && departure.end == .stopped)
        #expect(!departure.request(within: .zero), "the first request decides")
        #expect(departure.finishingTime > .zero)
    }

    @Test func `a drain that was called off leaves nothing for the next one`() throws {
        let departure = Departure()
        let first = departure.begin(Self.parameters(reason: "a test"), remaining: 2)
        departure.note(Self.core(.pushing, jobsLeft: 3))
        let pass = try #require(departure.beginPass(of: first.number))
        #expect(departure.cancel() && departure.wasCancelled && departure.stage == .serving)
        #expect(!departure.cancel(), "there is none")
        #expect(departure.progress == nil && departure.remainingSeconds == nil && departure.reason.isEmpty)
        let second = departure.begin(Self.parameters(), remaining: 2)
        #expect(second.isNew && second.number > first.number && !departure.wasCancelled)
        #expect(departure.beginPass(of: first.number) == nil)
        departure.note(Self.core(.safe))
        departure.note(Self.noFiles, of: pass)
        #expect(departure.stage == .draining, "the files of the second one are not handed over")
    }

    @Test func `the deadline of a machine that is taken away is moved by nobody`() {
        let departure = Departure()
        _ = departure.begin(
            Self.parameters(.seconds(30), endsAtDeadline: true, isFinal: true), remaining: 2)
        let later = departure.begin(Self.parameters(.seconds(600)), remaining: 2)
        #expect(later.parameters.deadline <= .seconds(30) && later.parameters.endsAtDeadline)
    }

    @Test func `an end that nobody drained for cannot be called off`() {
        let departure = Departure()
        _ = departure.begin(Self.parameters(), remaining: 2)
        #expect(departure.request(within: .zero))
        #expect(!departure.cancel() && departure.end == nil)
    }

    @Test func `who follows is told of a change that came before it asked`() async {
        let departure = Departure()
        let version = departure.version
        _ = departure.begin(Self.parameters(), remaining: 2)
        departure.note(Self.core(.finishing))
        await departure.change(since: version, within: .seconds(600))
        #expect(departure.version > version)
    }
}
