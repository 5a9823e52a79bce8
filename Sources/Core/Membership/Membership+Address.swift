// Handles a change of a running member's address. The new address spreads like a refutation, in an alive update with a
// raised incarnation, so nodes of all releases accept it.

internal import ClusterModel

extension Membership {
    /// Announces this node's new address.
    mutating func changeAddress(to endpoint: Endpoint) {
        let previous = own.facts.endpoint
        guard !isLeaving, endpoint != previous else { return }
        table.update(identity.id) { $0.facts.endpoint = endpoint }
        announce(above: own.incarnation)
        // Gossip may miss a member, and that member cannot call this node: every probe carries the new address until it
        // is answered.
        table.forgetIntroductions()
        effects.append(.event(.moved(identity.id, from: previous)))
        gossip()
        // Seeds and members that did not answer may have been cut off only by the old address.
        seeds.failures = 0
        if seeds.nextTry != nil { seeds.nextTry = now }
        if table.deadCount > 0 { nextReconnect = now }
    }

    /// Called after an update about another member was merged.
    ///
    /// - Parameter before: its entry before the update.
    mutating func noticeMove(of before: MemberView) {
        guard let after = table[before.id], after.identity == before.identity, after.status.isPresent,
            after.facts.endpoint != before.facts.endpoint
        else { return }
        // Silence at the old address is no evidence against the member.
        probes.removeAll { $0.target == before.id }
        remembered.isStale = true
        effects.append(.event(.moved(before.id, from: before.facts.endpoint)))
    }
}
