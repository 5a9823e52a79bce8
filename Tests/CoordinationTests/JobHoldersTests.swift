// `Coordinator.takeOut` removes a job from exactly the holders that are named, such as the queue or a lease.

import ClusterModel
@testable import Coordination
import TestHarness
import Testing

@Suite("Holders of a job", .computes)
struct JobHoldersTests {
    private let key = World.key(1)
    private let other = NodeID(Bits128(high: 2, low: 2))

    @Test(
        "A job leaves the holders that are named, and stays in the others",
        arguments: [.queue, .lease, .speculativeRun, .mark, .held, [.queue, .lease, .speculativeRun, .mark, .held]]
            as [JobHolders])
    func leavesWhatIsNamed(holders: JobHolders) throws {
        var core = try crowded()
        #expect(self.holders(of: core) == all)
        core.takeOut(key, of: holders)
        #expect(self.holders(of: core) == all.subtracting(holders))
    }

    @Test("Taking a job out of the queue ends the fetch of its file")
    func endsFetch() throws {
        var core = try World().coordinator
        let assignment = Assignment(
            key: key, epoch: 0, attempt: 1, specification: World.submission(1).specification, profile: .standard)
        core.fetches.begin(
            Fetches.Fetch(
                assignment: assignment, entry: entry, origin: .node(other), since: .origin, isSuspect: false))
        core.claims[key] = Claim(
            slot: nil, epoch: 0, attempt: 1, position: entry.position, batch: World.batch)
        core.takeOut(key, of: .queue)
        #expect(core.fetches.isEmpty)
        #expect(core.claims.isEmpty)
        #expect(core.fetches.abandoned == [assignment])
    }

    @Test("A job of another primary that a slot runs goes on, as one that was lost")
    func runningGoesOn() throws {
        var core = try crowded()
        _ = core.held.takeNext(preferring: nil, where: { _ in true })
        core.takeOut(key, of: .held)
        #expect(core.held[key]?.isLost == true)
    }

    private let all: JobHolders = [.queue, .lease, .speculativeRun, .mark, .held]

    private var entry: QueueEntry {
        QueueEntry(
            key: key, position: QueuePosition(priority: 0, sequence: 1), language: "eng", models: .fast, origin: nil)
    }

    /// A core that has one job in all holders at once, which never happens in practice.
    private func crowded() throws -> Coordinator {
        var core = try World().coordinator
        core.queue.refill([entry], lastPosition: entry.position, reachedEnd: true)
        core.deferred.insert(entry, due: .origin)
        _ = core.setAside.insert(entry, lacking: .language("eng", .fast), at: .origin)
        let lease = Lease(
            thief: other, epoch: 0, attempt: 1, batch: World.batch, expiresAt: .origin)
        core.leases[key] = lease
        core.leases.speculativeRuns[key] = lease
        core.unusedMarks[key] = UnusedMark(epoch: 0, attempt: 1)
        let record = Record(key: key, specification: World.submission(1).specification)
        core.held.add(HeldJobs.Job(record: record, profile: .standard))
        return core
    }

    /// The queue counts as left only when the job is in none of its parts.
    private func holders(of core: Coordinator) -> JobHolders {
        var holders: JobHolders = []
        let isQueued = core.queue.entries.contains { $0.key == key }
        if isQueued || core.deferred.contains(key) || core.setAside.contains(key) { holders.insert(.queue) }
        if core.leases[key] != nil { holders.insert(.lease) }
        if core.leases.speculativeRuns[key] != nil { holders.insert(.speculativeRun) }
        if core.unusedMarks[key] != nil { holders.insert(.mark) }
        if core.held[key] != nil { holders.insert(.held) }
        return holders
    }
}
