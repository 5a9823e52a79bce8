// Decides how a node uses a seed registry: a bucket prefix or shared folder in which a few nodes of each cluster
// publish their addresses.
//
// The request rate does not depend on the cluster's size. Only `holderCount` members stay registered; they refresh their
// entries and list the registry once an `interval`. All other members together list it about every `listingGap`, and register
// when too few holders are left. Ages are measured against the node's own entry, so no two clocks are ever compared.

package import ClusterModel

/// An authenticated entry of a seed registry.
package struct SeedEntry: Hashable, Sendable {
    /// Its name in the registry.
    package let name: String
    package let member: NodeID
    package let endpoint: Endpoint
    /// When it was last written, in seconds on the registry's own clock.
    package let writtenSeconds: Int64

    package init(name: String, member: NodeID, endpoint: Endpoint, writtenSeconds: Int64) {
        self.name = name
        self.member = member
        self.endpoint = endpoint
        self.writtenSeconds = writtenSeconds
    }
}

/// Decides when a node visits one registry and what it changes there. A visit is: write the own entry if `isRegistered`, list,
/// then carry out what `review` returns.
package struct SeedRegistration: Sendable {
    /// What follows from a listing.
    package struct Review: Hashable, Sendable {
        /// Other registered nodes, most recently written first.
        package var contacts: [SeedContact]
        /// Names of entries to delete.
        package var obsolete: [String]
    }

    /// Members of one cluster that stay registered.
    package static let holderCount = 8
    /// Time between two visits of a registered node.
    package static let interval = Duration.seconds(30)
    /// An entry that was not refreshed for this long belongs to a node that is gone.
    package static let expirySeconds: Int64 = 300
    /// Mean time between two listings by any of the unregistered members.
    package static let listingGap = Duration.seconds(3)
    /// Entries that one visit deletes at most.
    package static let deletionCount = 32
    /// The first visits follow each other after 2, 4, 8 and 16 s: machines that boot together find each other quickly.
    private static let earlyVisitCount = 4

    /// Whether the next visit writes this node's entry.
    package private(set) var isRegistered = true
    private let node: NodeID
    private var generator: SeededGenerator
    private var visitCount = 0
    private var lastVisit: Instant?
    /// Spreads the visits of unregistered members; 0...2.
    private var spread = 1.0

    package init(node: NodeID, seed: UInt64) {
        self.node = node
        generator = SeededGenerator(seed: seed)
    }

    /// Whether a visit is due; if so, it counts as begun.
    ///
    /// - Parameter presentCount: live members, this node included.
    package mutating func beginVisit(presentCount: Int, at now: Instant) -> Bool {
        if presentCount <= 1 { isRegistered = true }
        if let lastVisit, now - lastVisit < wait(presentCount: presentCount) { return false }
        lastVisit = now
        visitCount += 1
        spread = Double.random(in: 0...2, using: &generator)
        return true
    }

    private func wait(presentCount: Int) -> Duration {
        if visitCount <= Self.earlyVisitCount { return .seconds(1 << visitCount) }
        return isRegistered ? Self.interval : max(Self.interval, (Self.listingGap * presentCount).scaled(by: spread))
    }

    /// Takes in a listing.
    ///
    /// - Parameters:
    ///   - ownName: the name that this node's entry has now; it changes with the address and the cluster key.
    ///   - statuses: of all known members.
    package mutating func review(_ entries: [SeedEntry], ownName: String, statuses: [NodeID: MemberStatus]) -> Review {
        let ownTime = isRegistered ? entries.first { $0.name == ownName }?.writtenSeconds : nil
        let latest = ownTime ?? entries.map(\.writtenSeconds).max() ?? 0
        func isGone(_ entry: SeedEntry) -> Bool {
            statuses[entry.member] == .left || latest - entry.writtenSeconds > Self.expirySeconds
        }
        let others = entries.filter { $0.member != node }
        let current = others.filter { !isGone($0) }
        let holders = Set(current.map(\.member).filter { statuses[$0]?.isPresent == true })
        let precedingCount = holders.count { $0 < node }
        let wasRegistered = isRegistered
        isRegistered = (wasRegistered ? precedingCount : holders.count) < Self.holderCount
        // Too few are registered: this node writes its entry without delay.
        if isRegistered, !wasRegistered { lastVisit = nil }

        var obsolete = entries.filter { $0.member == node && ($0.name != ownName || !isRegistered) }
        // One member cleans up for all, and only when its own fresh entry tells the registry's time.
        if ownTime != nil, precedingCount == 0 { obsolete += others.filter(isGone) }
        let newestFirst = current.sorted { ($1.writtenSeconds, $0.name) < ($0.writtenSeconds, $1.name) }
        return Review(
            contacts: newestFirst.prefix(Limits.seedCount).map { SeedContact($0.endpoint, member: $0.member) },
            obsolete: obsolete.prefix(Self.deletionCount).map(\.name))
    }
}
