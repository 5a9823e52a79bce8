// How members appear in `node status` (docs/reference/json.md#status).

import ClusterModel
import Membership
import Wire

extension Ocr_V1_NodeStatus {
    /// A member as it is known here without asking it: what it said in gossip.
    package init(_ member: MemberView, at now: Instant) {
        self.init()
        id = member.identity.id.description
        note(member, at: now)
        guard let load = member.load, member.status.isPresent else { return }
        workers = UInt64(load.metrics.workers)
        busy = UInt64(load.metrics.busy)
        pending = load.metrics.backlog
    }

    /// Takes over what this node, and not the member itself, knows about the member.
    package mutating func note(_ member: MemberView, at now: Instant) {
        name = member.facts.name
        address = member.facts.endpoint.description
        version = member.facts.version
        if !member.facts.zone.isEmpty { zone = member.facts.zone }
        state = Self.state(member)
        stopped = member.isStopped
        boot = member.identity.boot.rawValue
        incarnation = UInt64(member.incarnation)
        if member.isSelf {
            ageSeconds = 0
        } else if let load = member.load, let received = member.loadReceived, member.status.isPresent {
            ageSeconds = (now - received).inSeconds + Double(load.ageMilliseconds) / 1_000
        } else {
            // For one that has gone: how long ago.
            ageSeconds = max(0, (now - member.since).inSeconds)
        }
        if !member.hasDatagrams { datagramsBlocked = true }
        if let metrics = member.load?.metrics, member.status.isPresent {
            if let seconds = metrics.secondsToDrain { secondsToDrain = Double(seconds) }
            if let deadline = metrics.drainDeadlineSeconds, !hasDrainDeadline { drainDeadline = Double(deadline) }
        }
    }

    /// Takes over the member's health report.
    ///
    /// - Parameter nameOf: the label of another member.
    package mutating func noteHealth(of member: MemberView, nameOf: (NodeID) -> String) {
        let report = member.facts.health
        guard member.status.isPresent, member.facts.isPassedOver || !report.isEmpty else { return }
        health.passedOver = member.facts.isPassedOver
        health.symptom = report.symptom?.name ?? ""
        health.silentPeers = report.silentPeers.map(nameOf).sorted()
        health.silentCount = UInt32(report.silentCount)
        health.cutOff = report.reach != .partial
    }

    private static func state(_ member: MemberView) -> String {
        switch member.status {
        case .alive:
            member.facts.serviceState == .draining || member.load?.metrics.isDraining ?? false ? "draining" : "alive"
        case .suspect: "suspect"
        case .dead: "dead"
        case .left: "left"
        }
    }
}
