// Spreads members' health reports. A report is part of `MemberFacts`, and spreads like the service state: in an update
// with a raised incarnation.

internal import ClusterModel

extension Membership {
    /// Announces this node's health report.
    mutating func changeHealth(to health: MemberHealth) {
        let before = own
        guard !isLeaving, before.facts.health != health else { return }
        table.update(identity.id) { $0.facts.health = health }
        announce(above: own.incarnation)
        noticeHealth(of: before)
    }

    /// Reports the changes that this node acts on. Silence between two other members is not among them.
    ///
    /// - Parameter before: the member's entry before an update.
    mutating func noticeHealth(of before: MemberView) {
        let old = before.facts.health
        guard let new = table[before.id]?.facts.health,
            new.symptom != old.symptom || new.silentPeers.contains(identity.id) != old.silentPeers.contains(identity.id)
        else { return }
        effects.append(.event(.healthChanged(before.id)))
    }
}
