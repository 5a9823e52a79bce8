// After a failure that may be the machine's, the job's next attempt is made on another node
// (docs/internals/workers.md#machine-faults). The primary runs it itself if it can. Otherwise it refers the job to a peer
// with a grant that the peer did not ask for, because busy peers do not steal.

import ClusterModel

extension Coordinator {
    /// How long a job is left to others after a node lacked its language or source.
    private static let lackTime: Duration = .seconds(10)
    /// After so many nodes have failed or declined a job, any node may run it again.
    private static let triedNodeCount: Int = 8
    /// Referred jobs of one primary that peers may hold at a time.
    private static let referralCount: Int = 32
    static let referralInterval: Duration = .milliseconds(250)

    /// Whether a job that fails here could get an attempt elsewhere.
    var hasOtherRunner: Bool { members.alivePeers.contains(where: members.isServing) && !isBroken(by: .retryAnywhere) }

    /// The node on which the latest attempt failed, if the machine may have been the cause.
    private func blamedNode(_ record: Record) -> NodeID? {
        guard let last = record.lastFailure, last.attempt == record.attempts, last.failure.code.mayBeMachineFault else {
            return nil
        }
        return record.runner
    }

    /// Remembers that a job could not be done at a node, perhaps for reasons of that node.
    mutating func noteUnsuited(_ record: Record, at now: Instant) {
        guard hasPeers, !isBroken(by: .retryAnywhere) else { return }
        if let blamed = blamedNode(record) {
            unsuited.noteTried(record.key, at: blamed)
            timers.start(.referrals, at: now + Self.referralInterval)
        } else if let runner = record.runner, let last = record.lastFailure, last.attempt == record.attempts,
            last.failure.code.maySucceedElsewhere
        {
            unsuited.noteLack(record.key, at: runner, until: now + configuration.unreachableWait + Self.lackTime)
        }
    }

    /// The jobs that a node must leave to others now.
    func jobsLeft(by runner: NodeID, at now: Instant) -> (JobKey) -> Bool {
        let (unsuited, others) = (unsuited, unsuited.tried.isEmpty ? nil : Runners(self))
        return { key in
            if unsuited.isLacking(key, at: runner, now: now) { return true }
            guard let tried = unsuited.tried[key], tried.contains(runner) else { return false }
            return others?.hasOne(for: key, besides: tried) ?? false
        }
    }

    /// Whether a record alone says that a node must leave its job to others: the cache was full, or is another primary's.
    ///
    /// - Parameter entry: the job's entry, which was just taken from the queue or a lane.
    func mustLeave(_ record: Record, _ entry: QueueEntry, by runner: NodeID) -> Bool {
        guard hasPeers, blamedNode(record) == runner, !isBroken(by: .retryAnywhere) else { return false }
        let tried: [NodeID] = unsuited.tried[record.key] ?? []
        let unable: [NodeID] = lacking(entry) == nil ? [runner] : [runner, node]
        return !tried.contains(runner) && Runners(self).hasOne(for: record.key, besides: tried + unable)
    }

    /// Refers waiting jobs that have failed elsewhere, and that this node must not or cannot run, to peers.
    mutating func referJobs(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard timers.isDue(.referrals, at: step.now) else { return }
        var room: Int = isPausedForAll ? 0 : Self.referralCount - unsuited.tried.keys.count { leases[$0] != nil }
        let runners = Runners(self)
        for (key, tried) in unsuited.tried.inOrder {
            guard queue.contains(key) || setAside.contains(key) else {
                if !deferred.contains(key), claims[key] == nil, leases[key] == nil { unsuited.forgetTried(key) }
                continue
            }
            guard room > 0, runners.hasOne(for: key, besides: tried), !runners.isLocal(key, besides: tried) else {
                continue
            }
            // The shard's replicas come first: there are connections to them, and the result goes there anyway.
            let preferred: [NodeID] = placement.table.replicas(of: layout.shard(of: key)) + runners.peers
            guard let peer = preferred.first(where: { !tried.contains($0) && runners.peers.contains($0) }) else {
                continue
            }
            let hasSuspect: Bool = leases.byKey.values.contains { $0.isSuspect && $0.thief == peer }
            guard
                let next = try takeNext(
                    for: peer, preferring: nil, allowsSuspect: !hasSuspect, where: { $0.key == key }, in: &step)
            else { continue }
            unsuited.noteTried(key, at: peer)
            let job = GrantedJob(record: try lease(next, to: peer, in: &step).record, isSpeculative: false)
            // The top bit keeps the number apart from those of the peer's own requests.
            try sendGrant([job], number: generator.next() | 1 << 63, to: peer, in: &step)
            room -= 1
        }
        timers[.referrals] = unsuited.tried.isEmpty ? nil : step.now + Self.referralInterval
    }

    /// Begins and ends the rests of a machine that fails jobs which others finish.
    mutating func restIfFaulty(in step: inout Step<some Ledger>) {
        if let end = circuitBreaker.beginRest(at: step.now), let failure = circuitBreaker.fault(at: step.now) {
            timers[.rest] = end
            giveBackHeld(in: &step)
            step.report(.resting(end - step.now, failure))
        }
        if let end = timers[.rest], end <= step.now || !hasOtherRunner { timers[.rest] = nil }
    }

    /// The nodes that may get the next attempt of a job.
    private struct Runners {
        let peers: [NodeID]
        /// This node, if it takes jobs.
        private let node: NodeID?
        private let setAside: SetAsideJobs

        init(_ core: Coordinator) {
            peers = core.members.staying.filter(core.mayHoldJobs)
            node = core.takesWork && core.slots.all.contains { !$0.isClosed } ? core.node : nil
            setAside = core.setAside
        }

        func isLocal(_ key: JobKey, besides tried: [NodeID]) -> Bool {
            node.map { !tried.contains($0) && !setAside.contains(key) } ?? false
        }

        func hasOne(for key: JobKey, besides tried: [NodeID]) -> Bool {
            tried.count < Coordinator.triedNodeCount
                && (isLocal(key, besides: tried) || peers.contains { !tried.contains($0) })
        }
    }
}
