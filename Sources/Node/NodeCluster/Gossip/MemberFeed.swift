// From the membership core to the coordination core: who is there, and how busy they are; and to everybody else where a
// member is reached.
//
// Changes are told at once, loads once a second while any member has work. A node that may find others tells nothing before it has joined them, or
// has looked for them in vain for a while: its coordinator claims nothing until then (what it remembers as its own may
// long be somebody else's).

import ClusterModel
import Coordination
import Dispatch
import Membership
import NodeCore
import NodeSupport
import Synchronization

/// Feeds a coordinator with what membership knows.
package final class MemberFeed: Sendable {
    private struct State {
        var views: [NodeID: MemberView] = [:]
        var isOpen: Bool
        var memberChanges = MemberChangeTracker()
        /// The membership core's digest and count of load updates at the latest refresh, and the time of that refresh.
        var refreshed: (digest: UInt64, loadUpdates: UInt64, at: Instant)?
        var isStopped = false
    }

    /// How often the members of an idle cluster are read, for their costs.
    private static let idleInterval: Duration = .seconds(10)
    /// How long a node searches for other members before it assumes that it is alone.
    private static let joinTimeout = DispatchTimeInterval.seconds(5)

    private let state: Mutex<State>
    private let costs: CostTracker
    private let tell: @Sendable (CoordinatorInput) -> Void
    private let departure: Departure
    /// The time of the membership core.
    private let now: @Sendable () -> Instant

    /// - Parameters:
    ///   - isAlone: there is nobody to look for.
    ///   - costs: told what the machines cost.
    ///   - departure: told how many nodes stay.
    ///   - tell: hands an input to the step loop; must not wait.
    ///   - now: the time of the membership core.
    init(
        isAlone: Bool, costs: CostTracker, departure: Departure, now: @escaping @Sendable () -> Instant,
        tell: @escaping @Sendable (CoordinatorInput) -> Void
    ) {
        self.now = now
        state = Mutex(State(isOpen: isAlone))
        self.costs = costs
        self.departure = departure
        self.tell = tell
    }

    /// Begins to tell loads, and counts the time that is given to joining.
    package func start(_ gossip: GossipLoop) {
        gossip.add { [self] core in refresh(core) }
        DispatchQueue.global().asyncAfter(deadline: .now() + Self.joinTimeout) { [self] in open() }
    }

    package func stop() { state.withLock { $0.isStopped = true } }

    /// Reading all members costs time in proportion to their number, so it is skipped while nothing has changed.
    private func refresh(_ core: Membership) {
        let time = now()
        let isDue = state.withLock { state in
            if let last = state.refreshed, last.digest == core.digest, last.loadUpdates == core.loadUpdateCount,
                time - last.at < Self.idleInterval, !state.memberChanges.isHoldingBack
            {
                return false
            }
            state.refreshed = (core.digest, core.loadUpdateCount, time)
            return !state.isStopped
        }
        guard isDue else { return }
        let members = core.members
        take(members)
        for member in members {
            guard let metrics = member.load?.metrics else { continue }
            costs.note(MachineCost(perHour: metrics.costPerHour, spent: metrics.costSoFar), of: member.identity.id)
        }
        tell(.loads(MemberChangeTracker.loads(members, at: time), stretch: core.gossipStretch))
    }

    /// Starts reporting members to the coordinator, because the first join has succeeded or timed out.
    package func open() {
        state.withLock { $0.isOpen = true }
        takeAgain()
    }

    /// Takes the members as they are now. Called on the gossip thread after a change.
    package func take(_ members: [MemberView]) {
        state.withLock { state in
            state.views = Dictionary(members.map { ($0.identity.id, $0) }, uniquingKeysWith: { first, _ in first })
        }
        departure.note(remaining: members.remainingCount)
        takeAgain()
    }

    private func takeAgain() {
        // Posted under the lock, so that two threads post changes in the order in which they read them.
        state.withLock { state in
            guard state.isOpen, !state.views.isEmpty else { return }
            if let input = state.memberChanges.take(Array(state.views.values), at: now()) {
                tell(input)
            }
        }
    }

    // MARK: Where members are

    /// Whether it is a node that has not left, so that its messages count.
    package func knows(_ id: NodeID) -> Bool { state.withLock { $0.views[id].map { $0.status != .left } ?? false } }

    /// Including those that are dead or have left.
    package var memberCount: Int { state.withLock { $0.views.count } }

    package func endpoint(of id: NodeID) -> Endpoint? { state.withLock { $0.views[id]?.facts.endpoint } }

    func view(of id: NodeID) -> MemberView? { state.withLock { $0.views[id] } }

    /// Its label; the beginning of its id where it is not known.
    package func name(of id: NodeID) -> String {
        state.withLock { $0.views[id]?.facts.name } ?? String(id.description.prefix(8))
    }
}

extension [MemberView] {
    /// Others that stay and could take over.
    package var remainingCount: Int {
        count { !$0.isSelf && $0.status.isPresent && $0.facts.serviceState == .serving }
    }
}
