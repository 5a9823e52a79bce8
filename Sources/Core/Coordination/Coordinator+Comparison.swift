// Anti-entropy: replicas of a shard compare digests, then the keys of buckets that differ, then send what is missing
// (docs/internals/coordination.md#replication; Merkle trees as in Dynamo, SOSP 2007, §4.7, with two fixed levels).

import ClusterModel

extension Coordinator {
    /// Key lists to one peer that are not answered yet; more of them while they are short.
    private static let listWindow = 64
    private static let shortListWindow = 512
    private static let listedKeyWindow = 8_192
    /// How often the coordinator checks whether the records that a comparison found missing have been sent.
    private static let bulkInterval = Duration.milliseconds(100)

    /// With more peers than this that share shards with a node, routine comparisons become rarer.
    private static let fewPartners: Int = 8

    /// Unanswered offers of a node in a large cluster. Most need a new connection, and a fleet that starts all of them at once
    /// on busy machines times out instead of finishing any.
    private static let offerWindow: Int = 2
    /// Per member: how long a large cluster without batches waits for more arrivals before its replicas compare.
    private static let formationPause: Duration = .milliseconds(150)

    // MARK: Asking

    /// Schedules the comparisons after a change of placement. While a new cluster forms, partners keep changing and have
    /// nothing to exchange.
    mutating func scheduleComparisons(at now: Instant) {
        comparisons.isDeferred = !isSmallCluster && catalogue.isEmpty
        timers[.comparison] = comparisons.isDeferred ? now + Self.formationPause * members.alivePeers.count : now
    }

    /// Offers digests to the peers with whom this node shares shards: at once where something has to be found out, else
    /// now and then, one of each two nodes.
    mutating func compareWithPeers(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard timers.isDue(.comparison, at: step.now) || (comparisons.isDeferred && !catalogue.isEmpty) else { return }
        comparisons.isDeferred = false
        for (number, list) in comparisons.lists where list.until <= step.now { _ = comparisons.remove(number) }
        var nextDue = step.now + timing.comparison
        let partners = sharedShards()
        let unanswered = max(comparisons.offers.values.count { $0.until > step.now }, links.congestion)
        var room = isSmallCluster ? Int.max : Self.offerWindow - unanswered
        for (peer, shared) in partners {
            if let offer = comparisons.offers[peer] {
                if offer.until > step.now {
                    nextDue = min(nextDue, offer.until)
                    continue
                }
                comparisons.offers[peer] = nil
                // Peers that do not answer must not keep the window from the others.
                comparisons.next[peer] =
                    isSmallCluster
                    ? comparisons.next[peer].map { min($0, step.now + timing.comparison) }
                    : step.now + timing.resend / 2
            }
            let isUrgent = shared.contains {
                comparisons.unsynced[$0]?[peer] != nil || comparisons.lacking[$0]?.contains(peer) == true
            }
            var time = comparisons.next[peer] ?? (isUrgent ? step.now : step.now + routinePause(partners.count))
            if isUrgent { time = min(time, step.now + timing.resend / 2) }
            comparisons.next[peer] = time
            guard time <= step.now, isUrgent || node < peer else {
                nextDue = min(nextDue, isUrgent || node < peer ? time : nextDue)
                continue
            }
            if comparisons.listCounts[peer, default: 0] > 0 || peers[peer].map({ !$0.repairs.isEmpty }) == true {
                // What was found to be missing is on its way.
                comparisons.next[peer] = step.now + Self.bulkInterval
                nextDue = min(nextDue, step.now + Self.bulkInterval)
                continue
            }
            guard room > 0 else {
                nextDue = min(nextDue, step.now + timing.resend / 4)
                continue
            }
            room -= 1
            comparisons.next[peer] = step.now + (isUrgent ? jittered(timing.resend / 4) : routinePause(partners.count))
            try offer(shared, to: peer, in: &step)
            nextDue = min(nextDue, comparisons.next[peer] ?? nextDue)
        }
        timers[.comparison] = nextDue
    }

    /// The time until two replicas compare again without a reason. A node with many partners starts one such comparison
    /// every two intervals on average, however large the cluster is.
    private mutating func routinePause(_ partnerCount: Int) -> Duration {
        guard partnerCount > Self.fewPartners else { return jittered(timing.comparison) }
        return timing.comparison * Double.random(in: 1...Double(2 * partnerCount - 1), using: &generator)
    }

    /// A node has died, perhaps after it had sent records to only some of their replicas: the next routine comparisons are
    /// not put off.
    mutating func noteDeath(at now: Instant) {
        for (peer, time) in comparisons.next.inOrder {
            comparisons.next[peer] = min(time, now + jittered(timing.comparison))
        }
    }

    /// Live peers that are replicas of a shard of this node, with those shards. The order starts after this node, so that not
    /// all nodes turn to the same peer first.
    mutating func sharedShards() -> [(peer: NodeID, shards: [ShardIndex])] {
        if let known = comparisons.shared { return known }
        var shared: [NodeID: [ShardIndex]] = [:]
        for shard in ownShards.replica.shards {
            for replica in placement.replicas(of: shard) where replica != node && placement.alive.contains(replica) {
                shared[replica, default: []].append(shard)
            }
        }
        let all = shared.inOrder.map { (peer: $0.key, shards: $0.value) }
        let sorted = all.filter { $0.peer > node } + all.filter { $0.peer < node }
        comparisons.shared = sorted
        return sorted
    }

    /// Offers the digests of some shards to a peer.
    mutating func offer(_ shards: [ShardIndex], to peer: NodeID, in step: inout Step<some Ledger>) throws(LedgerError) {
        try releaseBatch(to: peer, in: &step)
        var digests: [ShardIndex: RecordDigest] = [:]
        var offered: [ShardDigest] = []
        for shard in shards {
            let digest = try total(shard, ledger: step.ledger)
            digests[shard] = digest
            offered.append(ShardDigest(shard: shard, digest: digest))
        }
        let number = takeNumber()
        comparisons.offers[peer] = Comparisons.Offer(number: number, until: step.now + timing.resend, digests: digests)
        send(.digests(DigestOffer(number: number, shards: offered)), to: peer, in: &step)
    }

    /// The digest of all that this node has of a shard.
    func total(_ shard: ShardIndex, ledger: some Ledger) throws(LedgerError) -> RecordDigest {
        try ledger.digests(shard).reduce(into: RecordDigest(), +=)
    }

    /// The answer to an offer of this node.
    mutating func handleComparison(
        _ answer: DigestComparison, from peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        if noteProof(answer, from: peer) || noteFinalConfirmation(answer, from: peer, at: step.now) { return }
        guard let offer = comparisons.offers[peer], offer.number == answer.number else { return }
        comparisons.offers[peer] = nil
        for shard in offer.digests.keys { handOver.shards[shard]?.hasCompared[peer] = false }
        for shard in answer.equal {
            guard let offered = offer.digests[shard] else { continue }
            handOver.shards[shard]?.hasCompared[peer] = true
            comparisons.noteEqual(shard, with: peer)
            comparisons.noteComplete(shard, at: peer)
            if handOver.shards[shard] != nil, try total(shard, ledger: step.ledger) == offered {
                handOver.confirm(shard, try step.ledger.digests(shard), by: peer)
            }
        }
        var differs = false
        for theirs in answer.differing {
            guard offer.digests[theirs.shard] != nil, theirs.buckets.count == ShardLayout.bucketCount else { continue }
            if theirs.buckets.allSatisfy({ $0.count == 0 }) { comparisons.noteEqual(theirs.shard, with: peer) }
            let isHandOver = !ownShards.replica.contains(theirs.shard)
            handOver.shards[theirs.shard]?.hasCompared[peer] = true
            let mine = try step.ledger.digests(theirs.shard)
            for bucket in mine.indices where mine[bucket] == theirs.buckets[bucket] {
                comparisons.noteEqual(theirs.shard, bucket: bucket, with: peer)
                if isHandOver { handOver.confirm(theirs.shard, bucket, mine[bucket], by: peer) }
            }
            if mine == theirs.buckets { comparisons.noteComplete(theirs.shard, at: peer) } else { differs = true }
            let gap: Int = zip(theirs.buckets, mine).reduce(0) { $0 + Int($1.0.count) - Int($1.1.count) }
            if isHandOver {
                guard try handsOverNow(theirs.shard, to: peer, in: &step) else { continue }
            } else {
                guard comparisons.admits(peer, to: theirs.shard, gap: gap, at: step.now) else { continue }
            }
            for bucket in mine.indices where mine[bucket] != theirs.buckets[bucket] {
                if isHandOver, mine[bucket].count == 0 { continue }
                try sendKeys(theirs.shard, bucket, to: peer, isHandOver: isHandOver, in: &step)
            }
        }
        // Not everything fits the window: the next comparison comes soon.
        if differs { comparisons.next[peer] = step.now + Self.bulkInterval }
        timers[.comparison] = step.now
    }

    private func hasRoomForList(to peer: NodeID) -> Bool {
        let count = comparisons.listCounts[peer, default: 0]
        if count < Self.listWindow { return true }
        return count < Self.shortListWindow && comparisons.listedKeys[peer, default: 0] < Self.listedKeyWindow
    }

    /// Sends the keys of a bucket, unless too many lists are on their way to that peer: a later comparison finds it.
    private mutating func sendKeys(
        _ shard: ShardIndex, _ bucket: Int, to peer: NodeID, isHandOver: Bool, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let range = layout.keyRange(shard: shard, bucket: bucket)
        var first = range.lowerBound
        while hasRoomForList(to: peer) {
            var stamps = try step.ledger.stamps(in: first...range.upperBound, limit: Limits.keyListCount + 1)
            let isLast = stamps.count <= Limits.keyListCount
            if !isLast { stamps.removeLast() }
            let last = isLast ? range.upperBound : stamps.last?.key ?? range.upperBound
            let number = takeNumber()
            comparisons.lists[number] = Comparisons.SentList(
                peer: peer, shard: shard, bucket: bucket, until: step.now + timing.resend,
                keyCount: stamps.count, stamps: isHandOver ? stamps : nil)
            comparisons.listCounts[peer, default: 0] += 1
            comparisons.listedKeys[peer, default: 0] += stamps.count
            send(
                .keys(
                    KeyList(
                        number: number, shard: shard, bucket: bucket, first: first, last: last, stamps: stamps,
                        isHandOver: isHandOver)),
                to: peer, in: &step)
            // A hand-over of a bucket that is so large goes on when its first keys are gone.
            guard !isLast, !isHandOver, let next = last.next else { return }
            first = next
        }
    }

    /// What a peer wants of a list.
    mutating func handleKeyAnswer(_ answer: KeyAnswer, from peer: NodeID) {
        guard let list = comparisons.lists[answer.number], list.peer == peer else { return }
        _ = comparisons.remove(answer.number)
        if !isBroken(by: .compareOnly) { repair(answer.wanted, to: peer) }
        if !answer.wanted.isEmpty, list.stamps == nil, placement.replicas(of: list.shard).contains(peer) {
            comparisons.lacking[list.shard, default: []].insert(peer)
        }
        if let stamps = list.stamps { handOver.note(list.shard, list.bucket, stamps, wanted: answer.wanted, by: peer) }
    }

    /// What a replica gets that nobody's outbox owes (from a comparison, from a node that goes) the others may lack as well.
    mutating func noteUnowed(_ shard: ShardIndex, from sender: NodeID, at now: Instant) {
        guard ownShards.replica.contains(shard) else { return }
        noteLacking(shard, except: sender, due: now + Self.bulkInterval)
    }

    /// Nodes have left: what they still owed, or had given to one replica only, the others find by comparison.
    mutating func noteDepartures(at now: Instant) {
        for shard in ownShards.replica.shards { noteLacking(shard, due: now) }
    }

    private mutating func noteLacking(_ shard: ShardIndex, except sender: NodeID? = nil, due: Instant) {
        for id in placement.replicas(of: shard) where id != node && id != sender && placement.alive.contains(id) {
            comparisons.noteLacking(shard, at: id, due: due)
            timers.bringForward(.comparison, to: due)
        }
    }

    mutating func repair(_ keys: [JobKey], to peer: NodeID) {
        var state = peers[peer] ?? PeerState()
        for key in keys where !state.addRepair(key) { break }
        peers[peer] = state
        peers.wake(peer)
    }

    // MARK: Answering

    /// Compares a peer's digests with the own ones.
    mutating func handleDigests(
        _ offer: DigestOffer, from peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        try releaseBatch(to: peer, in: &step)
        var answer = DigestComparison(number: offer.number, equal: [], differing: [])
        for theirs in offer.shards.prefix(layout.count) where theirs.shard.rawValue < layout.count {
            // Only a replica can say that something is in safe hands.
            guard ownShards.replica.contains(theirs.shard) else { continue }
            let mine = try step.ledger.digests(theirs.shard)
            let sum: RecordDigest = mine.reduce(into: RecordDigest(), +=)
            let gap: Int = Int(theirs.digest.count) - Int(sum.count)
            guard comparisons.admits(peer, to: theirs.shard, gap: gap, at: step.now) else { continue }
            if sum == theirs.digest {
                answer.equal.append(theirs.shard)
                comparisons.noteEqual(theirs.shard, with: peer)
                comparisons.noteComplete(theirs.shard, at: peer)
            } else {
                answer.differing.append(ShardBuckets(shard: theirs.shard, buckets: mine))
                if theirs.digest.count == 0 { comparisons.noteEqual(theirs.shard, with: peer) }
            }
        }
        send(.comparison(answer), to: peer, in: &step)
    }

    /// Compares a peer's keys of a bucket with the own ones: asks for what is missing here, sends what is missing there.
    mutating func handleKeys(_ list: KeyList, from peer: NodeID, in step: inout Step<some Ledger>) throws(LedgerError) {
        let range = layout.keyRange(shard: list.shard, bucket: list.bucket)
        guard list.first >= range.lowerBound, list.last <= range.upperBound, list.first <= list.last,
            ownShards.replica.contains(list.shard)
        else { return }
        let mine = try step.ledger.stamps(in: list.first...list.last, limit: .max)
        let theirs = list.stamps.prefix(Limits.keyListCount)
        let shared = Set(mine).intersection(theirs)
        let wanted = theirs.filter { !shared.contains($0) }.map(\.key)
        let missing = mine.filter { !shared.contains($0) }.map(\.key)
        if !list.isHandOver, !isBroken(by: .compareOnly) { repair(missing, to: peer) }
        send(.keyAnswer(KeyAnswer(number: list.number, wanted: wanted)), to: peer, in: &step)
    }
}

extension JobKey {
    /// The key that follows; nil after the last.
    var next: JobKey? {
        let (low, overflow) = bits.low.addingReportingOverflow(1)
        if !overflow { return JobKey(Bits128(high: bits.high, low: low)) }
        let (high, isLast) = bits.high.addingReportingOverflow(1)
        return isLast ? nil : JobKey(Bits128(high: high, low: 0))
    }
}
