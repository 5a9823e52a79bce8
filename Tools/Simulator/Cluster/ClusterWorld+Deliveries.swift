// Messages between coordinators as `PeerSender` carries them: one call to a peer at a time, with everything that has gathered
// meanwhile. A call that hangs therefore holds up the messages behind it, which matters when a link half works.

internal import ClusterModel
internal import Coordination
internal import Membership

/// The messages that wait for one peer.
struct SimulatedOutbox {
    var messages: [CoordinationMessage] = []
    var isDelivering: Bool = false
}

extension ClusterWorld {
    /// How long the shell waits for one delivery.
    private static let deliveryTimeout: Duration = .seconds(10)

    func post(_ message: CoordinationMessage, from node: ClusterNode, to target: ClusterNode) {
        node.outboxes[target.index, default: SimulatedOutbox()].messages.append(message)
        if node.outboxes[target.index]?.isDelivering == false { deliverNext(from: node, to: target) }
    }

    private func deliverNext(from node: ClusterNode, to target: ClusterNode) {
        let messages = node.outboxes[target.index]?.messages ?? []
        node.outboxes[target.index] = SimulatedOutbox(isDelivering: !messages.isEmpty)
        guard !messages.isEmpty else { return }
        let (life, targetLife) = (node.life, target.life)
        let arrives =
            reaches(target, from: node)
            && world.cuts.carries(messages.reduce(0) { $0 + MessageSize.of($1) }, node.index, target.index)
        if !arrives, reaches(target, from: node) { firstOversizeLoss = firstOversizeLoss ?? now }
        let isRefused =
            node.member.core.view(of: target.id) == nil
            || refusesConnections && !world.cuts.connects(node.index, target.index)
        after(arrives || isRefused ? .nanoseconds(world.latency()) : Self.deliveryTimeout) { world in
            if arrives, target.life == targetLife {
                for message in messages { world.take(.message(message, from: node.id), by: target) }
            } else if world.settings.hasTransientDegradation {
                // Those that have waited behind the call may come too late as well.
                for message in messages + (node.outboxes[target.index]?.messages ?? []) { world.noteLost(message) }
            }
            if node.life == life { world.deliverNext(from: node, to: target) }
        }
    }

    /// Whether a call to the address that `node` knows arrives at `target`.
    func reaches(_ target: ClusterNode, from node: ClusterNode) -> Bool {
        target.isRunning && world.cuts.connects(node.index, target.index)
            && node.member.core.view(of: target.id)?.facts.endpoint == target.member.endpoint
    }
}
