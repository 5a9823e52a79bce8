// Converts the membership core's view into inputs for the coordinator: the list of members and their loads. Real nodes
// and the simulator's whole nodes share this code, so that simulation results hold for a real cluster.

package import ClusterModel
package import Coordination
package import Membership

/// Remembers the member list that the coordinator last received, so that it gets a new one only after a change.
package struct MemberChangeTracker: Sendable {
    /// Each change recomputes the placement and starts comparisons with new partners. While a large cluster forms, arrivals
    /// are therefore collected for this long per member. Other changes are never held back.
    private static let arrivalPausePerMember: Duration = .milliseconds(20)

    private var told: [ClusterMember] = []
    private var lastTold: Instant = .origin
    /// Whether arrivals wait for a later `take`.
    package private(set) var isHoldingBack: Bool = false

    package init() {}

    /// What the core has to be told of the members as they are now; nil when it knows it all.
    ///
    /// - Parameter now: the time of the membership core.
    package mutating func take(_ views: [MemberView], at now: Instant) -> CoordinatorInput? {
        let members = Self.members(views, at: now).steady(since: told)
        isHoldingBack =
            told.count >= Coordinator.smallClusterCount && members.count > told.count
            && now - lastTold < Self.arrivalPausePerMember * members.count && Set(members).isSuperset(of: told)
        guard members != told, !isHoldingBack else { return nil }
        told = members
        lastTold = now
        return .members(members)
    }

    /// In order of their ids; those that have left are not among them.
    private static func members(_ views: [MemberView], at now: Instant) -> [ClusterMember] {
        let own = views.first(where: \.isSelf)?.identity.id
        return views.filter { $0.status != .left }.map { view in
            ClusterMember(
                id: view.identity.id, boot: view.identity.boot, isAlive: view.status.isPresent,
                serviceState: view.facts.isPassedOver && !view.isSelf ? .failing : view.facts.serviceState,
                zone: view.facts.zone,
                absence: view.status.isPresent ? .zero : max(.zero, now - view.since),
                reportsSilence: view.facts.health.silentPeers.contains { $0 == own })
        }.sorted { $0.id < $1.id }
    }

    /// How busy the others are, as far as they have said.
    package static func loads(_ views: [MemberView], at now: Instant) -> [MemberLoad] {
        views.compactMap { view in
            guard !view.isSelf, view.status.isPresent, let load = view.load, let received = view.loadReceived
            else { return nil }
            let age = (now - received) + .milliseconds(Int64(load.ageMilliseconds))
            return MemberLoad(id: view.identity.id, metrics: load.metrics, age: age)
        }
    }
}
