// Degraded machines in a large cluster. Every node runs the real health core; the oracle spreads its verdicts.

internal import ClusterModel
internal import Coordination
internal import Membership
internal import NodeCore

extension ScaleWorld {
    /// Runs a node's health core. Call once a second.
    func reviewHealth(of node: ScaleNode) {
        guard plan.passesOver else { return }
        let signs = HealthObservations(
            runningStep: node.isStepping ? node.stepNumber : nil, links: node.withCoordinator { $0.snapshot.links })
        let wasPassedOver = node.health.verdict.isPassedOver
        let views = node.views
        guard let verdict = node.health.review(signs, members: views, at: now) else { return }
        if node.serviceState != .draining { node.serviceState = verdict.isPassedOver ? .failing : .serving }
        if verdict.isPassedOver, !wasPassedOver {
            if node.machine.degradation == nil { metrics.evictions += 1 } else { metrics.passedOver += 1 }
            metrics.lastPassedOver = now - ScalePlan.start
        }
        spread(ScalePlan.propagationTime)
    }

    /// A node hears the current list of members.
    func hearMembers(_ node: ScaleNode) throws(LedgerError) {
        node.views = memberViews
        var members = memberList
        for index in members.indices where memberViews[index].facts.health.silentPeers.contains(node.id) {
            members[index].reportsSilence = true
        }
        try hand(.members(members), to: node)
    }

    /// A node as membership would show it to the others.
    func view(of node: ScaleNode) -> MemberView {
        var facts = MemberFacts(name: "", endpoint: World.endpoint(node.index), zone: "", version: "")
        facts.serviceState = node.serviceState
        facts.health = node.health.verdict.health
        return MemberView(
            identity: MemberIdentity(id: node.id, boot: Boot(1), session: 0), facts: facts, since: .origin)
    }
}
