// Finds the peers that gossip but do not answer this node's coordination messages
// (docs/internals/coordination.md#unhealthy-nodes).
//
// The link to one peer:
//
//     healthy ──request──▶ awaited ──no answer──▶ probed ──3 rounds──▶ silent ──3 more rounds──▶ broken
//        ▲                    │                      └──────────────────┴─────────────────────────┘
//        └───────answer───────┴───────────── an answer to a probe or to a large request ──┘
//
// A probe and its answer are both padded, travel on different connections and pass both step loops, so the two ends of a
// link reach the same result. Silence is counted in rounds that this node has run, so its own delays accuse nobody.
// A round that starts late shows that this machine is overloaded, as its peers may be, and lasts longer.
//
// A node that has a silent peer, is reported as one, or is passed over *examines* its links: it also probes a few other
// peers as witnesses. Their answers tell a node with one bad neighbour from a node that is cut off.

import ClusterModel

/// What a node knows about the peers that do not answer it.
package struct LinkReport: Hashable, Sendable {
    /// Peers that have missed several probes in a row, sorted.
    package var silent: [NodeID]
    /// Those of them that have been silent for long enough to act on.
    package var broken: [NodeID]
    package var reach: LinkReach

    package init(silent: [NodeID] = [], broken: [NodeID] = [], reach: LinkReach = .partial) {
        self.silent = silent
        self.broken = broken
        self.reach = reach
    }
}

/// The state of this node's links.
struct LinkWatch: Sendable {
    /// How long a request may stay unanswered before its receiver is probed.
    static let timeout: Duration = .seconds(3)
    static let roundInterval: Duration = .seconds(2)
    /// An answer over a new connection waits for the CPU about this many times, each as long as a round's timer does.
    private static let waitsPerAnswer: Int = 50
    private static let longestRound: Duration = .seconds(12)
    /// Missed probes after which a link is reported, and after which it is broken.
    private static let silentRounds: Int = 3
    private static let brokenRounds: Int = 6
    /// An examination probes its peers in every second round.
    private static let examinationRounds: Int = 2
    private static let witnessCount: Int = 3
    /// Up to this many peers are all witnesses, so that a node's second bad link is not missed by chance.
    private static let fewPeers: Int = 8
    private static let examinedLimit: Int = 16
    /// Unanswered requests that are remembered per peer.
    private static let requestLimit: Int = 64

    private struct Link: Sendable {
        var requests: [(exchange: LinkExchange, sentAt: Instant)] = []
        /// Rounds since the first unanswered probe; nil until that is sent.
        var missedRounds: Int?
    }

    /// Serving peers that report this node as silent.
    private var accusers: [NodeID] = []
    private var isPassedOver = false
    private var links: [NodeID: Link] = [:]
    private var examined: Set<NodeID> = []
    private var roundsUntilExamination = 0
    /// Rounds of probing since any peer answered a probe, and since any peer's probe or answer arrived.
    private var roundsUnanswered = 0
    private var roundsUnheard = 0
    /// Whether the current round started so late that it is longer than `roundInterval`.
    private var isOverloaded: Bool = false
    /// When `runRound` is due; nil while nothing is awaited or examined.
    private(set) var nextRound: Instant?
    /// As of the latest round or answer.
    private(set) var report = LinkReport()

    /// While this node's own health is in question, only a probe's answer counts: nothing else tests both directions.
    private var isOnTrial: Bool { isPassedOver || !accusers.isEmpty }

    /// Whether a probe to this peer is still unanswered after a whole round.
    func isUnresponsive(_ peer: NodeID) -> Bool { links[peer]?.missedRounds ?? 0 > 0 }

    /// While this node is overloaded, the peers whose answers are overdue; otherwise 0.
    var congestion: Int { isOverloaded ? links.values.count { $0.missedRounds != nil } : 0 }

    /// Records which peers report this node as silent, and whether it is passed over. A new accuser, or being newly
    /// passed over, starts an examination of the links.
    mutating func noteAccusations(accusers: [NodeID], isPassedOver: Bool, at now: Instant) {
        let isNew = accusers.contains { !self.accusers.contains($0) } || (isPassedOver && !self.isPassedOver)
        self.accusers = accusers
        self.isPassedOver = isPassedOver
        guard isNew else { return }
        roundsUntilExamination = 0
        // Never earlier than a round that is already scheduled: rounds measure time.
        nextRound = nextRound ?? now
    }

    mutating func noteRequest(_ exchange: LinkExchange, to peer: NodeID, at now: Instant) {
        guard links[peer]?.requests.count ?? 0 < Self.requestLimit else { return }
        links[peer, default: Link()].requests.append((exchange, now))
        nextRound = nextRound ?? now + Self.timeout
    }

    mutating func noteAnswer(_ exchange: LinkExchange, from peer: NodeID) {
        guard let link = links[peer], let request = link.requests.first(where: { $0.exchange.matches(exchange) })
        else { return }
        // A peer that works through large requests is slow, not unreachable.
        if request.exchange.isLarge, link.missedRounds != nil, !isOnTrial { return forget(peer) }
        links[peer]?.requests.removeAll { $0.exchange.matches(exchange) }
        if link.missedRounds == nil, links[peer]?.requests.isEmpty == true { forget(peer) }
    }

    mutating func noteProbe(_ probe: LinkProbe, from peer: NodeID) {
        roundsUnheard = 0
        guard probe == .answer else { return }
        roundsUnanswered = 0
        forget(peer)
    }

    /// The link works, or the process at its other end is gone.
    mutating func forget(_ peer: NodeID) {
        links[peer] = nil
        if !report.silent.isEmpty { updateReport() }
        if links.isEmpty, examined.isEmpty, !isOnTrial { nextRound = nil }
    }

    /// Counts missed probes and returns the peers to probe now, sorted.
    ///
    /// - Parameter peers: the serving peers that answer probes, sorted. Links to all others are dropped.
    mutating func runRound(among peers: [NodeID], at now: Instant, using generator: inout SeededGenerator) -> [NodeID] {
        let lateness = now - (nextRound ?? now)
        let interval = min(max(lateness * Self.waitsPerAnswer, Self.roundInterval), Self.longestRound)
        isOverloaded = interval > Self.roundInterval
        let eligible = Set(peers)
        links = links.filter { eligible.contains($0.key) }
        for (peer, link) in links {
            let isOverdue = link.requests.first.map { now - $0.sentAt >= Self.timeout } ?? false
            links[peer]?.missedRounds = link.missedRounds.map { $0 + 1 } ?? (isOverdue ? 0 : nil)
        }
        let unresponsive = links.keys.filter(isUnresponsive).sorted()
        roundsUnanswered = unresponsive.isEmpty ? 0 : roundsUnanswered + 1
        roundsUnheard = unresponsive.isEmpty ? 0 : roundsUnheard + 1
        // Witnesses need new connections, which would add to the overload.
        if isOnTrial || (!unresponsive.isEmpty && !isOverloaded) {
            examined.formIntersection(eligible)
            examine(accusers.filter(eligible.contains) + unresponsive, among: peers, using: &generator)
        } else {
            examined = []
            roundsUntilExamination = 0
        }
        updateReport()
        let probed = links.filter { $0.value.missedRounds != nil }.keys.sorted()
        let oldest = links.values.compactMap { $0.requests.first?.sentAt }.min()
        nextRound = probed.isEmpty && !isOnTrial ? oldest.map { $0 + Self.timeout } : now + interval
        return probed
    }

    /// Starts to probe the suspects, those of earlier rounds, and enough witnesses that are themselves responsive.
    private mutating func examine(_ suspects: [NodeID], among peers: [NodeID], using generator: inout SeededGenerator) {
        for peer in suspects where examined.count < Self.examinedLimit - Self.witnessCount { examined.insert(peer) }
        roundsUntilExamination -= 1
        guard roundsUntilExamination <= 0 else { return }
        roundsUntilExamination = Self.examinationRounds
        let witnesses = examined.count { !isUnresponsive($0) && !accusers.contains($0) }
        let needed: Int = peers.count <= Self.fewPeers ? peers.count : Self.witnessCount
        let wanted = min(needed - witnesses, Self.examinedLimit - examined.count)
        if wanted > 0 {
            let others = peers.filter { !examined.contains($0) && !isUnresponsive($0) }
            examined.formUnion(others.shuffled(using: &generator).prefix(wanted))
        }
        for peer in examined where links[peer]?.missedRounds == nil { links[peer, default: Link()].missedRounds = 0 }
    }

    private mutating func updateReport() {
        func peers(after rounds: Int) -> [NodeID] {
            links.filter { $0.value.missedRounds ?? 0 >= rounds }.keys.sorted()
        }
        var next = LinkReport(silent: peers(after: Self.silentRounds), broken: peers(after: Self.brokenRounds))
        if !next.silent.isEmpty, roundsUnanswered >= Self.silentRounds {
            next.reach = roundsUnheard >= Self.silentRounds ? .isolated : .inboundOnly
        }
        report = next
    }
}

/// Identifies a request and its answer.
struct LinkExchange: Sendable {
    private enum Kind: Sendable {
        case copies, digests, keys, admit, steal, operate, improve, inventory
    }

    /// Entries or result bytes from which a request certainly fills more than one packet.
    private static let largeEntryCount: Int = 128
    private static let largeRecordCount: Int = 32

    private let kind: Kind
    private let number: UInt64
    /// Whether the request is too large for a single packet. False for an answer.
    private(set) var isLarge = false

    /// Nil for a message that has no answer.
    init?(request message: CoordinationMessage) {
        switch message {
        case .copies(let batch):
            guard let first = batch.copies.first else { return nil }
            (kind, number) = (.copies, first.record.key.bits.low)
            isLarge =
                batch.copies.count >= Self.largeRecordCount
                || batch.copies.reduce(0) { $0 + ($1.result?.body.count ?? 0) } >= LinkProbe.paddingByteCount
        case .digests(let offer): (kind, number) = (.digests, offer.number)
        case .keys(let list): (kind, number, isLarge) = (.keys, list.number, list.stamps.count >= Self.largeEntryCount)
        case .admit(let request):
            (kind, number, isLarge) = (.admit, request.number, request.entries.count >= Self.largeRecordCount)
        case .steal(let request): (kind, number) = (.steal, request.number)
        case .operate(let request): (kind, number) = (.operate, request.number)
        case .improve(let request): (kind, number) = (.improve, request.number)
        case .inventory(.update(let update)) where update.number != 0: (kind, number) = (.inventory, update.number)
        default: return nil
        }
    }

    /// Nil for a message that answers nothing.
    init?(answer message: CoordinationMessage) {
        switch message {
        case .receipts(let receipts):
            guard let first = receipts.first else { return nil }
            (kind, number) = (.copies, first.stamp.key.bits.low)
        case .comparison(let answer): (kind, number) = (.digests, answer.number)
        case .keyAnswer(let answer): (kind, number) = (.keys, answer.number)
        case .admitted(let answer): (kind, number) = (.admit, answer.number)
        case .grant(let grant): (kind, number) = (.steal, grant.number)
        case .operated(let answer): (kind, number) = (.operate, answer.number)
        case .improved(let answered): (kind, number) = (.improve, answered)
        case .inventory(.receipt(let answered)): (kind, number) = (.inventory, answered)
        default: return nil
        }
    }

    func matches(_ other: LinkExchange) -> Bool { kind == other.kind && number == other.number }
}
