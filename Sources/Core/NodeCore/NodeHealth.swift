// Decides when this node steps aside, so that its replicas take over its work, and when it returns
// (docs/internals/coordination.md#unhealthy-nodes).
//
//     serving ──own symptom, or the worse end of a broken link──▶ passed over ──clean period──▶ serving
//
// Only a node itself changes its service state, so no node can evict another. The shell runs this core beside gossip,
// which continues while the step loop is stuck.
//
// Invariants:
// - At most half of the nodes are passed over for their links. A symptom of the machine exceeds that only after a minute.
// - The last node that could serve does not stay aside.

package import ClusterModel
package import Coordination
package import Membership

/// What the shell observes of its own node.
package struct HealthObservations: Hashable, Sendable {
    /// Any number that identifies the step that the step loop is running; nil while it waits for inputs.
    package var runningStep: UInt64?
    /// From the coordinator's latest snapshot.
    package var links: LinkReport
    /// A fault that another part of the node has found, for as long as it lasts.
    package var symptom: MemberSymptom?
    /// See `Membership.isStarved`.
    package var isStarved: Bool

    package init(
        runningStep: UInt64? = nil, links: LinkReport = LinkReport(), symptom: MemberSymptom? = nil,
        isStarved: Bool = false
    ) {
        self.isStarved = isStarved
        self.runningStep = runningStep
        self.links = links
        self.symptom = symptom
    }
}

/// What a node announces about itself.
package struct HealthVerdict: Hashable, Sendable {
    package var health = MemberHealth()
    /// Whether the node's service state is to be `failing`.
    package var isPassedOver = false

    package init() {}
}

/// The health core of one node.
package struct NodeHealth: Sendable {
    /// How often the shell calls `review`.
    package static let reviewInterval: Duration = .seconds(1)
    /// How long one step may run before it is a symptom.
    package static let stallLimit: Duration = .seconds(12)
    /// The same on a starved node, whose steps mostly wait for the CPU.
    private static let starvedStallLimit: Duration = .seconds(120)
    /// The most that one review counts: a longer gap is time in which the process did not run.
    private static let longestGap: Duration = .seconds(3)
    /// How long the other nodes' reports get to arrive before this node acts on a symptom, and on a link.
    private static let symptomHold: Duration = .seconds(3)
    private static let linkHold: Duration = .seconds(5)
    /// A node that has heard no gossip for so long reports no silent peers. The others are declaring it dead, and a report
    /// would revive it.
    private static let deafness: Duration = .seconds(4)
    /// Peers that each miss more nodes than this are probably overloaded themselves, whatever they say about this node.
    private static let crowdedCount: UInt16 = 4
    /// After this long, a node's symptom is no longer attributed to an overload of the whole cluster.
    private static let overloadTimeout: Duration = .seconds(60)
    /// The time without any fault before a return. It doubles with each relapse within `probation` of a return.
    private static let shortestCleanPeriod: Duration = .seconds(20)
    private static let longestCleanPeriod: Duration = .seconds(600)
    private static let probation: Duration = .seconds(600)

    private let node: NodeID
    /// The latest result of `review`.
    package private(set) var verdict = HealthVerdict()
    /// Time during which reviews have run. All other times are on this clock.
    private var clock = Instant.origin
    private var lastReview: Instant?
    private var step: (number: UInt64, since: Instant)?
    private var symptomSince: Instant?
    private var worseEndSince: Instant?
    private var cleanSince: Instant?
    private var returnedAt: Instant?
    private var cleanPeriod = Self.shortestCleanPeriod

    package init(node: NodeID) { self.node = node }

    /// Takes the current observations. Returns the verdict if it has changed.
    ///
    /// - Parameter members: the membership view, this node included. It is not evaluated while the node is healthy.
    package mutating func review(
        _ signs: HealthObservations, members: @autoclosure () -> [MemberView], at now: Instant
    ) -> HealthVerdict? {
        clock = clock + min(now - (lastReview ?? now), Self.longestGap)
        lastReview = now
        if signs.runningStep != step?.number { step = signs.runningStep.map { ($0, clock) } }
        let stallLimit = signs.isStarved ? Self.starvedStallLimit : Self.stallLimit
        let isStalled = step.map { clock - $0.since >= stallLimit } ?? false
        let symptom = isStalled ? .stalledLedger : signs.symptom
        symptomSince = symptom == nil ? nil : symptomSince ?? clock
        guard symptom != nil || !signs.links.silent.isEmpty || verdict != HealthVerdict() else { return nil }

        let before = verdict
        let peers = PeerHealth(members(), node: node)
        // A peer with a symptom of its own explains its silence.
        let silent = signs.links.silent.filter { peers.sound[$0] != nil }
        if verdict.isPassedOver {
            considerReturn(symptom, isClean: symptom == nil && silent.isEmpty, peers)
        } else if let symptom {
            consider(symptom, peers)
        } else if signs.isStarved, peers.reportCount(about: node) < PeerHealth.sufficientReports {
            // In an overloaded cluster no node begins the reports. A node that alone is starved is named by the others.
            considerLinks(to: [], signs.links, peers)
        } else if silent.isEmpty || peers.lastGossip.map({ now - $0 < Self.deafness }) ?? true {
            considerLinks(to: silent, signs.links, peers)
        }
        return verdict == before ? nil : verdict
    }

    private mutating func consider(_ symptom: MemberSymptom, _ peers: PeerHealth) {
        verdict.health = MemberHealth(symptom: symptom)
        worseEndSince = nil
        let duration = clock - (symptomSince ?? clock)
        guard duration >= Self.symptomHold, !peers.sound.isEmpty else { return }
        let ahead = peers.symptomatic.count { $0 > node }
        if ahead < peers.vacancies || duration >= Self.overloadTimeout { stepAside() }
    }

    /// Steps aside if this node is the worse end of every link that both ends report. Repeated by all nodes, this is the
    /// greedy vertex cover of the broken links.
    private mutating func considerLinks(to silent: [NodeID], _ links: LinkReport, _ peers: PeerHealth) {
        let named = peers.worthNaming(silent, named: verdict.health.silentPeers)
        verdict.health =
            named.isEmpty
            ? MemberHealth()
            : MemberHealth(silentPeers: named, silentCount: UInt16(clamping: silent.count), reach: links.reach)
        let own = LinkRank(node, verdict.health)
        let rivals = silent.compactMap { id in
            peers.sound[id].flatMap { $0.facts.health.mayInclude(node) ? LinkRank(id, $0.facts.health) : nil }
        }
        let ahead = peers.sound.count { LinkRank($0.key, $0.value.facts.health) > own }
        let isWorseEnd = !rivals.isEmpty && rivals.allSatisfy { $0 < own } && ahead < peers.vacancies
        worseEndSince = isWorseEnd && peers.isServing ? worseEndSince ?? clock : nil
        // Gossip may have missed this node with a rival's latest report: more nodes then name the rival than it admits to.
        let isOutdated = rivals.contains { 1 + peers.reportCount(about: $0.id) > $0.silentCount }
        let isCrowded = rivals.allSatisfy { $0.silentCount > Self.crowdedCount }
        let hold = isOutdated || isCrowded ? Self.overloadTimeout : Self.linkHold
        guard let since = worseEndSince, clock - since >= hold,
            rivals.contains(where: { links.broken.contains($0.id) })
        else { return }
        verdict.health.symptom = .brokenLinks
        stepAside()
    }

    private mutating func stepAside() {
        let isRelapse = returnedAt.map { clock - $0 < Self.probation } ?? false
        cleanPeriod = isRelapse ? min(cleanPeriod * 2, Self.longestCleanPeriod) : Self.shortestCleanPeriod
        verdict.isPassedOver = true
        worseEndSince = nil
        cleanSince = nil
    }

    private mutating func considerReturn(_ symptom: MemberSymptom?, isClean: Bool, _ peers: PeerHealth) {
        if let symptom { verdict.health = MemberHealth(symptom: symptom) }
        cleanSince = isClean ? cleanSince ?? clock : nil
        let hasRecovered = cleanSince.map { clock - $0 >= cleanPeriod } ?? false
        let isNeeded = symptom == nil && peers.sound.isEmpty
        // Nodes that stepped aside at the same moment may be too many: those with the greatest ids stay aside.
        let isSurplus =
            verdict.health.symptom == .brokenLinks && peers.asideForLinks.count { $0 > node } >= peers.asideLimit
        guard hasRecovered || isNeeded || isSurplus else { return }
        verdict = HealthVerdict()
        returnedAt = clock
    }
}

/// Orders the two ends of a broken link: the greater one steps aside.
private struct LinkRank: Comparable {
    let reach: LinkReach
    let silentCount: UInt16
    let id: NodeID

    init(_ id: NodeID, _ health: MemberHealth) {
        self.id = id
        reach = health.reach
        silentCount = health.silentCount
    }

    static func < (left: LinkRank, right: LinkRank) -> Bool {
        (left.reach, left.silentCount, left.id) < (right.reach, right.silentCount, right.id)
    }
}

/// What the other live members report.
private struct PeerHealth {
    /// Reports about one peer that are enough to make it examine its links.
    static let sufficientReports: Int = 2

    private let node: NodeID
    /// Whether this node's own service state is `serving`.
    private(set) var isServing = true
    /// Serving members without a symptom, and those with one.
    private(set) var sound: [NodeID: MemberView] = [:]
    private(set) var symptomatic: [NodeID] = []
    private(set) var asideForLinks: [NodeID] = []
    private var asideCount = 0
    /// When the latest load report of any peer arrived. Every gossip packet carries one.
    private(set) var lastGossip: Instant?

    init(_ members: [MemberView], node: NodeID) {
        self.node = node
        for member in members where member.status.isPresent {
            let (id, symptom) = (member.identity.id, member.facts.health.symptom)
            guard id != node else {
                isServing = member.facts.serviceState == .serving
                continue
            }
            if let received = member.loadReceived { lastGossip = max(lastGossip ?? received, received) }
            switch member.facts.serviceState {
            case .serving: if symptom == nil { sound[id] = member } else { symptomatic.append(id) }
            case .draining: break
            case .failing:
                asideCount += 1
                if symptom == .brokenLinks { asideForLinks.append(id) }
            }
        }
    }

    /// Half of the members that are not draining, this node included.
    var asideLimit: Int { (1 + sound.count + symptomatic.count + asideCount) / 2 }

    /// How many more nodes may step aside.
    var vacancies: Int { asideLimit - asideCount }

    /// How many other members without a symptom name this one as silent.
    func reportCount(about id: NodeID) -> Int { sound.values.count { $0.facts.health.silentPeers.contains(id) } }

    /// The silent peers to name in this node's report. Every change is gossiped to the whole cluster, so it leaves out those
    /// that are about to be declared dead or that others have named, unless they name this node.
    ///
    /// - Parameter named: those in the current report, which stay in it.
    func worthNaming(_ silent: [NodeID], named: [NodeID]) -> [NodeID] {
        var reports: [NodeID: Int] = [:]
        for peer in sound.values.lazy.flatMap(\.facts.health.silentPeers) { reports[peer, default: 0] += 1 }
        let added = silent.filter { id in
            guard !named.contains(id), let peer = sound[id] else { return false }
            if peer.facts.health.silentPeers.contains(node) { return true }
            let mayBeDead = peer.status == .suspect && peer.facts.health.isEmpty
            return !mayBeDead && reports[id, default: 0] < Self.sufficientReports
        }
        // A node with many silent peers has to report, whatever the others have said about them.
        let fallback = silent.count > MemberHealth.namedPeerLimit ? silent : []
        let chosen = named.filter(silent.contains) + added
        return Array((chosen.isEmpty ? fallback : chosen).prefix(MemberHealth.namedPeerLimit))
    }
}
