// Spreads members' health reports. A report is part of `MemberFacts`, and spreads like the service state: in an update
// with a raised incarnation.

internal import ClusterModel

extension Membership {
    /// Announces this node's health report.
    mutating func changeHealth(to health: MemberHealth, at now: Instant, into effects: inout [MembershipEffect]) {
        let before = own
        guard !isLeaving, before.facts.health != health else { return }
        _ = table.update(identity.id) { $0.facts.health = health }
        announce(above: own.incarnation, at: now, into: &effects)
        noticeHealth(of: before, into: &effects)
    }

    /// Reports the changes that this node acts on. Silence between two other members is not among them.
    ///
    /// - Parameter before: the member's entry before an update.
    func noticeHealth(of before: Member, into effects: inout [MembershipEffect]) {
        let old = before.facts.health
        guard let new = table[before.id]?.facts.health,
            new.symptom != old.symptom || new.silentPeers.contains(identity.id) != old.silentPeers.contains(identity.id)
        else { return }
        effects.append(.event(.healthChanged(before.id)))
    }
}
