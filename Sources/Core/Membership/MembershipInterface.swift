// The inputs, effects and events of the membership core.
//
// Contract with the shell and the simulator:
// - Everything that has arrived is passed in before `.timer`, so a delayed node processes its messages before it times
//   out its peers. Deadlines are checked only in `.timer`.
// - `.timer` is passed in soon after `nextDeadline`.
// - Effects are performed in list order. Each `probeOverStream` and `exchange` is answered exactly once.

package import ClusterModel

/// Names a request over TCP that this node made, or one that a peer made of it.
package struct StreamID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (left: StreamID, right: StreamID) -> Bool { left.rawValue < right.rawValue }
}

/// How an exchange that this node began has ended.
package enum ExchangeOutcome: Hashable, Sendable {
    case answered(ExchangeReply)
    /// Nobody answered, or not in the cluster's protocol: why, in a few words for people ("connection refused").
    case failed(String)
}

package enum MembershipInput: Hashable, Sendable {
    /// A deadline may have come.
    case timer
    /// A datagram arrived, opened and checked.
    case datagram(GossipPacket, from: Endpoint)
    /// Become part of the cluster that one of these nodes is in; repeated with backoff until one answers.
    case join([Endpoint])
    /// Find the cluster of the previous run again. Each address is asked only for the member that was there.
    case rejoin([RememberedMember])
    /// What a host name or a registry yields now, most promising first; replaces what that source yielded before.
    case discovered([SeedContact], source: Int)
    /// This node's own load, whenever it changes.
    case load(LoadMetrics)
    /// A peer began an exchange: answered by `.replyToExchange` with the same id.
    case exchangeRequested(StreamID, StateExchange)
    /// The end of an exchange that this node began.
    case exchanged(StreamID, ExchangeOutcome)
    /// A peer probes over TCP: answered by `.replyToProbe` with the same id.
    case probeRequested(StreamID, GossipPacket)
    /// The end of a probe over TCP that this node began; nil when nothing came.
    case probed(StreamID, GossipPacket?)
    /// This node's service state, whenever it changes; announced at once. Ignored once the node is leaving.
    case serviceState(ServiceState)
    /// This node's health report, whenever it changes. Pass it in before the service state that it explains.
    case health(MemberHealth)
    /// The address at which the others reach this node, whenever it changes; announced at once. Ignored once it is leaving.
    case address(Endpoint)
    /// Announce that this node is leaving; `.left` follows.
    case leave
    /// Say that this process ends and will come back with a greater boot; `.left` follows. The others hold this node for
    /// dead at once, which moves its work and not its data (docs/internals/coordination.md#placement).
    case leaveForRestart
}

package enum MembershipEffect: Hashable, Sendable {
    case send(GossipPacket, to: Endpoint)
    /// `member` is nil while only an address is known. The shell gives up after `timeout`.
    case probeOverStream(StreamID, GossipPacket, to: Endpoint, member: NodeID, timeout: Duration)
    case exchange(StreamID, StateExchange, with: Endpoint, member: NodeID?, timeout: Duration)
    case replyToExchange(StreamID, ExchangeReply)
    case replyToProbe(StreamID, GossipPacket?)
    /// Keep on disk, for a restart without a seed. Replaces what was kept before.
    case remember([RememberedMember])
    /// Keep on disk that this node's boot is this one: the next start takes a greater one.
    case raiseBoot(Boot)
    case event(MembershipEvent)
    /// Another process, which has run for longer, has this node's id: stop and say so. Nothing more is sent.
    case refuseToRun(DuplicateIdentity)
    /// The leave announcement has finished or timed out.
    case left
}

/// An address at which a node of the cluster may be found.
package struct SeedContact: Hashable, Sendable {
    package let endpoint: Endpoint
    /// The node that has to answer; nil accepts any node with the cluster's key and name.
    package let member: NodeID?

    package init(_ endpoint: Endpoint, member: NodeID? = nil) {
        self.endpoint = endpoint
        self.member = member
    }
}

/// A member as it is kept on disk.
package struct RememberedMember: Hashable, Sendable {
    package var id: NodeID
    package var name: String
    package var endpoint: Endpoint

    package init(id: NodeID, name: String, endpoint: Endpoint) {
        self.id = id
        self.name = name
        self.endpoint = endpoint
    }
}

/// Two live processes with one node id.
package struct DuplicateIdentity: Hashable, Sendable {
    package var id: NodeID
    /// Where the other one is.
    package var otherEndpoint: Endpoint
    package var otherUptime: Duration
}

/// What an operator or a checker wants to know; the shell makes log lines of them.
package enum MembershipEvent: Hashable, Sendable {
    /// A member that was not known, or was dead or had left, is here.
    case appeared(MemberIdentity, MemberFacts)
    /// A known member has restarted: leases to its old boot end.
    case restarted(MemberIdentity, previous: Boot)
    case suspected(NodeID, by: NodeID)
    /// A suspicion has ended well.
    case cleared(NodeID)
    /// Its accuser is the member itself where it ends for a restart.
    case died(NodeID, accuser: NodeID)
    case departed(NodeID)
    /// The service state of a known member, or of this node, has changed. Not emitted for a new member: `appeared` has
    /// its state.
    case serviceStateChanged(NodeID, ServiceState)
    /// A known member, this node included, has another symptom, or has started or stopped to report this node as silent.
    case healthChanged(NodeID)
    /// A running member, this node included, advertises another address than before.
    case moved(NodeID, from: Endpoint)
    /// Nothing has been heard of it for so long that it is no longer kept.
    case forgotten(NodeID)
    /// This node was suspected or declared dead and has said otherwise.
    case refuted(incarnation: UInt32, accuser: NodeID)
    /// This node was not running for so long; it judges nobody until it has refreshed its view.
    case paused(Duration)
    /// This node has refreshed its view after a pause, or has given up waiting for a peer.
    case refreshed
    /// TCP reaches the member, datagrams do not: a firewall or a security group. Said once until it changes.
    case datagramsBlocked(NodeID)
    case datagramsFlow(NodeID)
    /// The first exchange with a seed has succeeded, or a later one has merged two clusters.
    case joined(through: Endpoint, members: Int)
    /// One try to join has failed; tried again after the wait.
    case joinFailed(Endpoint, why: String, retryIn: Duration)
    /// The node at that address may not be of this cluster. Tried again, because an operator may fix it.
    case joinRefused(Endpoint, ExchangeRefusal, retryIn: Duration)
    /// A node of another cluster or version asked to join here.
    case rejected(NodeID, Endpoint, ClusterMismatch)
    /// A process at this address may have this node's id, and is being challenged to find out which of the two stays.
    case identityChallenged(Endpoint)
    /// `Limits.memberCount` members are known: this one is not taken in.
    case tableFull(NodeID)
}

/// A member as this node sees it.
package struct MemberView: Hashable, Sendable {
    package var identity: MemberIdentity
    package var incarnation: UInt32
    package var status: MemberStatus
    package var facts: MemberFacts
    /// When the status began; for the dead and those that left reckoned back by what others said.
    package var since: Instant
    package let isSelf: Bool
    /// Its load and when that was received; nil before the first.
    package var load: LoadRecord?
    package var loadReceived: Instant?
    /// Set exactly when the status is suspect.
    var suspicion: Suspicion?
    /// Who said so; set for suspect and dead.
    var accuser: NodeID?
    /// Consecutive probes that only TCP answered.
    var streamAnswers = 0
    /// It has answered a ping since it came: it knows this node, whose pings carry the facts until then.
    var isIntroduced = false

    package init(
        identity: MemberIdentity, incarnation: UInt32 = 0, status: MemberStatus = .alive, facts: MemberFacts,
        since: Instant, isSelf: Bool = false
    ) {
        self.identity = identity
        self.incarnation = incarnation
        self.status = status
        self.facts = facts
        self.since = since
        self.isSelf = isSelf
    }

    /// False when only TCP reaches it from here.
    package var hasDatagrams: Bool { streamAnswers < Membership.streamAnswersUntilBlocked }
    /// It is dead by its own announcement: it was stopped on purpose and keeps its data.
    package var isStopped: Bool { status == .dead && accuser == id }

    var id: NodeID { identity.id }
    var contact: SeedContact { SeedContact(facts.endpoint, member: id) }
    var rank: MemberRank { MemberRank(boot: identity.boot, incarnation: incarnation, status: status) }

    /// A statement about its present incarnation. Only one that it is alive has its facts.
    func update(_ status: MemberStatus, by accuser: NodeID? = nil) -> MemberUpdate {
        MemberUpdate(
            identity: identity, incarnation: incarnation, status: status, accuser: accuser,
            facts: status == .alive ? facts : nil)
    }
}

/// Counts since this process started.
package struct MembershipCounters: Hashable, Sendable {
    package var probes = 0
    package var probesFailed = 0
    package var suspicionsRaised = 0
    package var suspicionsRefuted = 0
    package var convictions = 0
    package var exchanges = 0
    /// Inputs whose fields did not agree with each other or with the limits.
    package var inconsistent = 0
    /// Packets that were meant for another node.
    package var misdirected = 0

    package init() {}
}
