// Checks whether this machine can be terminated without a drain, by counting the records that no other node holds. Only
// fresh answers count, because a partitioned node still sees every member as alive for some seconds.
//
// Each remaining node is offered the digests of the shards that it replicates, as in anti-entropy. Equal digests prove
// that it holds the records. Where digests differ, only the records that it has acknowledged count.

import ClusterModel

extension Coordinator {
    /// The most records that a proof examines individually. Beyond that, it counts whole buckets.
    private static let exactCount = 2_000
    private static let namedCount = 500

    mutating func beginProof(_ request: RequestID, in step: inout Step<some Ledger>) throws(LedgerError) {
        var proof = CopyProof(deadline: step.now + timing.proof)
        var shards: [NodeID: [ShardDigest]] = [:]
        let staying = Set(members.staying)
        for index in 0..<layout.count where try step.ledger.counts(ShardIndex(index)).total > 0 {
            let shard = ShardIndex(index)
            let digest = try total(shard, ledger: step.ledger)
            proof.offered[shard] = digest
            for replica in placement.replicas(of: shard) where staying.contains(replica) {
                shards[replica, default: []].append(ShardDigest(shard: shard, digest: digest))
            }
        }
        // Those too that hold nothing of this: they could take it.
        for peer in staying.sorted() {
            let number = takeNumber()
            proof.asked[number] = peer
            send(.digests(DigestOffer(number: number, shards: shards[peer] ?? [])), to: peer, in: &step)
        }
        proofs[request] = proof
    }

    /// Takes an answer that belongs to a proof. Returns false for that of a comparison.
    mutating func noteProof(_ answer: DigestComparison, from peer: NodeID) -> Bool {
        guard let request = proofs.first(where: { $0.value.asked[answer.number] == peer })?.key else { return false }
        var answers: [ShardIndex: CopyProof.Answer] = [:]
        for shard in answer.equal {
            if let offered = proofs[request]?.offered[shard] { answers[shard] = .equal(offered) }
        }
        for theirs in answer.differing where theirs.buckets.count == ShardLayout.bucketCount {
            answers[theirs.shard] = .buckets(theirs.buckets)
        }
        proofs[request]?.answers[peer] = answers
        return true
    }

    /// Replies to the proofs that are complete or have timed out.
    mutating func continueProofs(in step: inout Step<some Ledger>) throws(LedgerError) {
        for (request, proof) in proofs.inOrder
        where proof.isComplete || step.now >= proof.deadline {
            proofs[request] = nil
            step.reply(.proof(try outcome(of: proof, ledger: step.ledger)), to: request)
        }
    }

    private func outcome(of proof: CopyProof, ledger: some Ledger) throws(LedgerError) -> CopyProof.Outcome {
        var outcome = CopyProof.Outcome()
        outcome.answered = proof.answers.keys.sorted()
        outcome.silent = proof.asked.values.filter { proof.answers[$0] == nil }.sorted()
        if isBroken(by: .proveFromMemory), !proof.asked.isEmpty { return outcome }
        var examined = 0
        for index in 0..<layout.count {
            let shard = ShardIndex(index)
            let counts = try ledger.counts(shard)
            guard counts.total > 0 else { continue }
            let holders = placement.replicas(of: shard).filter { proof.answers[$0]?[shard] != nil }
            let total = try total(shard, ledger: ledger)
            if holders.contains(where: { proof.answers[$0]?[shard] == .equal(total) }) { continue }
            let digests = try ledger.digests(shard)
            for bucket in digests.indices where digests[bucket].count > 0 {
                let isProven = holders.contains { holder in
                    guard case .buckets(let theirs)? = proof.answers[holder]?[shard] else { return false }
                    return theirs[bucket] == digests[bucket]
                }
                if isProven { continue }
                let count = Int(digests[bucket].count)
                guard !holders.isEmpty, examined + count <= Self.exactCount else {
                    // A part of the shard: how many of it have ended is not worth a walk.
                    let pending = min(counts.pending, count)
                    outcome.jobs += pending
                    outcome.results += count - pending
                    continue
                }
                examined += count
                for stamp in try ledger.stamps(in: layout.keyRange(shard: shard, bucket: bucket), limit: .max)
                where try !isConfirmed(stamp.key, in: shard, by: holders, ledger: ledger) {
                    let isPending = try ledger.record(stamp.key)?.outcome == .pending
                    if isPending { outcome.jobs += 1 } else { outcome.results += 1 }
                    if outcome.stamps.count < Self.namedCount { outcome.stamps[stamp] = isPending }
                }
            }
        }
        return outcome
    }

    /// Whether one of these replicas, who are there, has confirmed the latest state of a record.
    private func isConfirmed(
        _ key: JobKey, in shard: ShardIndex, by holders: [NodeID], ledger: some Ledger
    ) throws(LedgerError) -> Bool {
        guard ownShards.replica.contains(shard) else { return false }
        let pendingRecipients = try ledger.pendingRecipients(of: key)
        return holders.contains { !pendingRecipients.contains($0) && comparisons.unsynced[shard]?[$0] == nil }
    }
}
