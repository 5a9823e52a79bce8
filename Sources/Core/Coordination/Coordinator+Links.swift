// The coordinator's part in passing over unhealthy nodes (docs/internals/coordination.md#unhealthy-nodes): it watches its
// links, and gives no work to a node that has stepped aside. Whether a node steps aside is decided by `NodeHealth`.

import ClusterModel

extension Coordinator {
    /// How much longer a submission waits when a primary has stopped answering: enough for it to be passed over.
    private static let passOverTimeout: Duration = .seconds(30)

    // MARK: Watching links

    /// A node that does not serve holds up nobody.
    private func isWatched(_ peer: NodeID) -> Bool {
        guard !configuration.isReadOnly, let member = members[peer] else { return false }
        return member.isAlive && member.serviceState == .serving
    }

    mutating func watchLink(sending message: CoordinationMessage, to peer: NodeID, at now: Instant) {
        guard let exchange = LinkExchange(request: message), isWatched(peer) else { return }
        let allowance: Duration = answerDelay(of: message) + timing.linkAllowance
        links.noteRequest(exchange, to: peer, at: now + allowance)
    }

    mutating func watchLink(receiving message: CoordinationMessage, from peer: NodeID) {
        if let exchange = LinkExchange(answer: message) { links.noteAnswer(exchange, from: peer) }
    }

    mutating func handleProbe(_ probe: LinkProbe, from peer: NodeID, in step: inout Step<some Ledger>) {
        links.noteProbe(probe, from: peer)
        if probe == .request { send(.linkProbe(.answer), to: peer, in: &step) }
    }

    mutating func probeLinks(in step: inout Step<some Ledger>) {
        guard let due = links.nextRound, due <= step.now else { return }
        for peer in links.runRound(among: members.alivePeers.filter(isWatched), at: step.now, using: &generator) {
            send(.linkProbe(.request), to: peer, in: &step)
        }
        submissions.extendDeadlines(by: Self.passOverTimeout) { [links] in links.isUnresponsive($0) }
    }

    // MARK: Nodes that are passed over

    /// Whether a member has stepped aside. When all have, they hold the shards nevertheless.
    func isPassedOver(_ id: NodeID) -> Bool { members[id]?.serviceState == .failing && !servingNodes.contains(id) }

    /// Whether jobs may be leased to a member.
    func mayHoldJobs(_ id: NodeID) -> Bool { members.isAlive(id) && !isPassedOver(id) }

    /// Whether a request for work to a peer is likely to be answered.
    func isWorthAsking(_ peer: NodeID) -> Bool { peer != node && mayHoldJobs(peer) && !links.isUnresponsive(peer) }

    /// Called with every list of members, after the placement has followed it.
    mutating func noteHealth(of list: [ClusterMember], in step: inout Step<some Ledger>) {
        let passedOver = Set(list.lazy.map(\.id).filter(isPassedOver))
        let added = passedOver.subtracting(passedOverMembers)
        passedOverMembers = passedOver
        let accusers = list.filter { $0.reportsSilence && $0.id != node && isWatched($0.id) }.map(\.id)
        links.noteAccusations(
            accusers: accusers, isPassedOver: passedOver.contains(node) && !configuration.isReadOnly, at: step.now)
        guard !added.isEmpty, !configuration.isReadOnly else { return }
        leases.end { added.contains($0.thief) }
        for id in added {
            links.forget(id)
            thief.forget(id)
        }
        if added.contains(node) { giveBackHeld(in: &step) }
        submissions.resendSoon(at: step.now)
    }

    /// The node that admits a job: its primary. A node that is passed over may not reach that one, and asks a replica.
    func admitter(of key: JobKey) -> NodeID? {
        guard let primary = placement.primary(of: key) else { return nil }
        guard passedOverMembers.contains(node), links.isUnresponsive(primary) else { return primary }
        return placement.replicas(of: key).first(where: isWorthAsking) ?? primary
    }
}

extension Submissions {
    /// Extends, once, the deadline of each submission that waits for an unresponsive primary.
    fileprivate mutating func extendDeadlines(by time: Duration, where isUnresponsive: (NodeID) -> Bool) {
        for (request, pending) in byRequest where !pending.isExtended {
            guard pending.parts.values.contains(where: { isUnresponsive($0.primary) }) else { continue }
            byRequest[request]?.deadline = pending.deadline + time
            byRequest[request]?.isExtended = true
        }
    }

    fileprivate mutating func resendSoon(at now: Instant) {
        for request in byRequest.keys {
            byRequest[request]?.nextCheck = now
            byRequest[request]?.postponementsLeft = 0
        }
    }
}
