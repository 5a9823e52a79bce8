// What the shell of a node watches besides its cores: its health and its address.

internal import ClusterModel
internal import Coordination
internal import Membership
internal import NodeCore

extension ClusterWorld {
    /// How often the shell polls the machine's interfaces.
    private static let addressInterval: Duration = .seconds(5)

    /// Runs the health core and announces its verdict. Call once a second.
    func reviewHealth(of node: ClusterNode, links: LinkReport) {
        guard !settings.sabotage.contains(.keepDegradedPrimaries) else { return }
        let isInStep = node.stalledStep != nil || node.busyUntil > now
        var signs = HealthObservations(runningStep: isInStep ? node.stepNumber : nil, links: links)
        signs.isStarved = node.member.core.isStarved
        if !links.silent.isEmpty, settings.sabotage.contains(.blameOwnLinks) { signs.symptom = .brokenLinks }
        let member = node.member
        guard let verdict = node.health.review(signs, members: member.core.members, at: member.local(now)) else {
            return
        }
        trace(node, "health: \(verdict)")
        world.deliver(.health(verdict.health), to: member)
        world.change(member, to: node.serviceState)
    }

    /// The commit that hung returns.
    func unstallDisk(of node: ClusterNode) {
        node.isDiskStalled = false
        guard let effects = node.stalledStep else { return }
        node.stalledStep = nil
        finish(node, effects)
    }

    /// The shell finds its new address at its next check.
    func noticeAddress(of node: ClusterNode) {
        guard !settings.sabotage.contains(.keepOldAddress) else { return }
        after(chance.uniform(.zero, Self.addressInterval)) {
            $0.world.deliver(.address(node.member.endpoint), to: node.member)
        }
    }
}
