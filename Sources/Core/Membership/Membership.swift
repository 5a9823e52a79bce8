// The membership core, which tracks which nodes are in the cluster and which are alive. It implements SWIM (Das, Gupta,
// Motivala, DSN 2002) with the Lifeguard extensions (Dadgar, Phillips, Currey, DSN-W 2018):
// docs/internals/membership.md.
//
// The states of a member, as this node sees them:
//
//                    ┌──────────── refuted (higher incarnation) ─────────────┐
//                    ▼                                                       │
//     (unknown) ──▶ alive ──own or another's probe failed──▶ suspect ──time over, own probe failed──▶ dead
//                    ▲  ├──────────────── leaves ──▶ left                      refuted or new boot ──▶ alive
//                    │  └──── ends for a restart ──▶ dead
//                    └────────────────── new boot ────┘
//
// Additions to the papers, because every node runs at 100 % CPU all day:
// - To convict a member (declare it dead), a node needs a failed probe of its own (direct, indirect and over TCP),
//   started after the suspicion began. Reports from others and a timeout alone are not enough.
// - Time during which this node was not running does not count: deadlines move by that time. After a long pause, it
//   convicts nobody until it has compared its view with another node's.
// - Accusations by a node that is itself suspect or dead here are ignored: a node that receives nothing suspects
//   everybody, and its gossip may still get out.
// - In a cluster too small for independent confirmations, repeated failures of this node's own probes replace them.
//
// Invariants (checked by `checkInvariants`):
// - The node's own entry is alive; once it is leaving, left, or dead by its own word when it will come back.
// - A member's stored service state is the one that it had at the stored incarnation (see `MemberUpdate.facts`).
// - A member has a suspicion exactly when its status is suspect.
// - A member's rank (boot, incarnation, status) never goes down while it is remembered.
// - Memory is bounded by `Limits.memberCount` and the other named limits, whatever arrives.

package import ClusterModel

package struct Membership: Sendable {
    package let configuration: MembershipConfiguration
    package let cluster: ClusterIdentity
    /// The boot rises when another node was found to have had this one or a greater one.
    package internal(set) var identity: MemberIdentity
    package internal(set) var counters = MembershipCounters()
    /// Whether a node of the cluster has answered since the start, or none was named.
    package internal(set) var isJoined = true

    /// The number of new load reports received about other members, except those that only repeat that a member has no
    /// work.
    package internal(set) var loadUpdateCount: UInt64 = 0

    let startedAt: Instant
    var table = MemberTable()
    var order = ProbeOrder()
    var updates = DisseminationQueue<MemberUpdate>()
    var loads = DisseminationQueue<NodeID>()
    var generator: SeededGenerator
    var health: LocalHealth
    var starvation = Starvation()
    /// Sum of a hash of each member's rank: equal for equal views, whatever the order.
    var viewDigest: UInt64 = 0

    var probes: [Probe] = []
    var relays: [Relay] = []
    var nextSequence: UInt32
    var nextStream: UInt64 = 1
    var exchanges: [StreamID: Exchange] = [:]
    var seeds = SeedList()
    /// Nodes that were refused for their release; at most `Limits.memberCount`.
    var oldProcesses: Set<MemberIdentity> = []
    /// The pending challenges to processes that may have this node's id.
    var challenges: [IdentityChallenge] = []
    /// Claims of this node's id that were addressed to it.
    var claimsHeard = 0
    /// The progress of this node's leave announcement; nil unless it is leaving.
    var leaveAnnouncement: LeaveAnnouncement?
    var hasEnded = false
    var remembered = SavedMembers()
    /// Set while this node refreshes its view after a pause. It convicts nobody until a peer answers or this time has
    /// passed.
    var refreshUntil: Instant?

    var nextProbe: Instant
    var nextGossip: Instant?
    var nextExchange: Instant
    var nextReconnect: Instant
    var nextForgetting: Instant
    var leaveBy: Instant?
    /// The time of the input that is being handled, and its effects so far.
    private(set) var now: Instant
    var effects: [MembershipEffect] = []
    /// When this core ran last, and when it had asked to run next: the difference to now is time that it missed.
    var lastRun: Instant
    var askedFor: Instant?

    /// Begins alone.
    ///
    /// - Parameters:
    ///   - identity: `session` is random for each start.
    ///   - seed: of all chance in this core.
    package init(
        configuration: MembershipConfiguration, cluster: ClusterIdentity, identity: MemberIdentity, facts: MemberFacts,
        seed: UInt64, at now: Instant
    ) {
        self.configuration = configuration
        self.cluster = cluster
        self.identity = identity
        startedAt = now
        lastRun = now
        self.now = now
        generator = SeededGenerator(seed: seed)
        health = LocalHealth(maximum: configuration.localHealthMaximum)
        nextSequence = UInt32.random(in: 1...0xFFFF, using: &generator)
        nextProbe = now + configuration.probeInterval.scaled(by: Double.random(in: 0...1, using: &generator))
        nextExchange = now + configuration.exchangeInterval.scaled(by: Double.random(in: 0.5...1.5, using: &generator))
        nextReconnect =
            now + configuration.reconnectInterval.scaled(by: Double.random(in: 0.5...1.5, using: &generator))
        nextForgetting = now + Self.forgettingInterval
        table.insert(MemberView(identity: identity, facts: facts, since: now, isSelf: true))
        viewDigest &+= Self.digest(of: identity.id, own.rank)
        askedFor = nextDeadline
    }

    static let forgettingInterval = Duration.seconds(60)

    /// Takes one input; what is to happen is appended to `effects`. `now` must not go back.
    package mutating func handle(
        _ input: MembershipInput, at now: Instant, into effects: inout [MembershipEffect]
    ) {
        self.now = now
        if hasEnded { refuse(input) } else { take(input) }
        effects += self.effects
        self.effects.removeAll(keepingCapacity: true)
    }

    private mutating func take(_ input: MembershipInput) {
        noticeMissedTime()
        switch input {
        case .timer:
            if let askedFor, now >= askedFor { starvation.note(lateness: now - askedFor) }
            runDeadlines()
        case .datagram(let packet, let source):
            if let answer = take(packet, from: source) { effects.append(.send(answer, to: source)) }
        case .join(let endpoints): join(endpoints)
        case .rejoin(let members): rejoin(members)
        case .discovered(let contacts, let source): discover(contacts, source: source)
        case .load(let metrics): noteOwnLoad(metrics)
        case .exchangeRequested(let stream, let state):
            let reply = answer(state)
            remember()
            effects.append(.replyToExchange(stream, reply))
        case .exchanged(let stream, let outcome): finishExchange(stream, outcome)
        case .probeRequested(let stream, let packet):
            // A ping is answered on the way it came; what else came with it was taken in.
            effects.append(.replyToProbe(stream, take(packet, from: nil)))
        case .probed(let stream, let packet): finishStreamProbe(stream, packet)
        case .health(let health): changeHealth(to: health)
        case .serviceState(let serviceState): changeServiceState(to: serviceState)
        case .address(let endpoint): changeAddress(to: endpoint)
        case .leave: leave(saying: .left)
        case .leaveForRestart: leave(saying: .dead)
        }
        if nextGossip == nil, !updates.isEmpty { nextGossip = now + configuration.gossipInterval * gossipStretch }
        lastRun = now
        askedFor = nextDeadline
    }

    /// When `.timer` is wanted; nil after the end.
    package var nextDeadline: Instant? {
        if hasEnded { return nil }
        var earliest = min(nextProbe, nextExchange, nextReconnect, nextForgetting)
        let others = [nextGossip, leaveBy, refreshUntil, seeds.nextTry, remembered.due]
        for case let deadline? in others { earliest = min(earliest, deadline) }
        for probe in probes { earliest = min(earliest, probe.nextStep) }
        for relay in relays { earliest = min(earliest, relay.nextStep) }
        for challenge in challenges { earliest = min(earliest, challenge.nextTry) }
        for id in table.suspects {
            if let time = convictionTime(of: id) { earliest = min(earliest, time) }
        }
        return earliest
    }

    private mutating func runDeadlines() {
        if let end = refreshUntil, now >= end { refreshed() }
        advanceRelays()
        advanceProbes()
        convict()
        if now >= nextProbe { beginRound() }
        if let due = nextGossip, now >= due { gossip() }
        if now >= nextExchange { beginPeriodicExchange() }
        if now >= nextReconnect {
            reconnect()
            checkSeeds()
        }
        if let due = seeds.nextTry, now >= due { trySeeds() }
        advanceChallenges()
        searchForCluster()
        remember()
        if now >= nextForgetting { forgetExpired() }
        if let end = leaveBy, now >= end || hasAnnouncedLeave { finishLeaving() }
    }

    /// After the end only those who wait for an answer get one.
    private mutating func refuse(_ input: MembershipInput) {
        switch input {
        case .exchangeRequested(let stream, _): effects.append(.replyToExchange(stream, .refused(.unavailable)))
        case .probeRequested(let stream, _): effects.append(.replyToProbe(stream, nil))
        case .timer, .datagram, .join, .rejoin, .discovered, .load, .exchanged, .probed, .serviceState, .address,
            .health, .leave, .leaveForRestart:
            break
        }
    }

    // MARK: What is seen from outside

    var isLeaving: Bool { leaveAnnouncement != nil }

    /// The node's own entry.
    var own: MemberView {
        guard let own = table[identity.id] else { preconditionFailure("the node is not in its own table") }
        return own
    }

    /// Every member that is remembered, this node included, by id.
    package var members: [MemberView] { table.entries.sorted { $0.id < $1.id } }

    package func view(of id: NodeID) -> MemberView? { table[id] }

    /// Equal at two nodes exactly when (up to hash collisions) they have the same view of all members.
    package var digest: UInt64 { viewDigest }

    /// Lifeguard's local health score: 0 is healthy.
    package var localHealth: Int { health.score }

    /// Members that are alive or suspect, this node included.
    package var presentCount: Int { table.presentCount }

    /// Traps when an invariant of the head of this file is broken; for tests and the simulator.
    package func checkInvariants() {
        precondition(own.status == leaveAnnouncement?.status ?? .alive, "the node's own entry is \(own.status)")
        precondition(
            own.accuser == (leaveAnnouncement?.status == .dead ? identity.id : nil),
            "the node accuses itself of nothing")
        var digest: UInt64 = 0
        for member in table.entries {
            precondition((member.suspicion != nil) == (member.status == .suspect), "suspicion and status disagree")
            precondition(
                table.suspects.contains(member.id) == (member.suspicion != nil), "the list of suspects is not right")
            digest &+= Self.digest(of: member.id, member.rank)
        }
        precondition(digest == viewDigest, "the digest of the view has drifted")
        precondition(table.count <= Limits.memberCount && probes.count <= Limits.probeCount, "a limit is passed")
    }

    /// SplitMix64 over id and rank.
    static func digest(of id: NodeID, _ rank: MemberRank) -> UInt64 {
        let state = UInt64(rank.incarnation) << 8 | UInt64(rank.status.rawValue)
        return InventoryHash.of(
            id.bits.high ^ rank.boot.rawValue &* 0xD6E8_FEB8_6659_FD93, id.bits.low ^ state &* 0xA076_1D64_78BD_642F)
    }
}

extension Duration {
    /// The product with a number, in whole nanoseconds: the same on every machine.
    func scaled(by factor: Double) -> Duration { .nanoseconds(Int64(Double(nanoseconds) * factor)) }
}
