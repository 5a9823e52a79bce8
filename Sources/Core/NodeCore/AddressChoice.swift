// Decides which address a node advertises, for as long as it runs (docs/internals/membership.md#addresses).
//
// An address that the operator configured is only checked. An automatic one changes in three cases:
// - It is loopback or no longer on an interface, and another one leads to the cluster.
// - The node has never met a member, and reaches its first seed from another address.
// - A member cannot call it, and all members that are asked can call another address of this machine. The node never trades
//   one member for another, so it cannot flap between two networks.
//
// Invariants
// - A loopback address is never disclosed to another machine, and an automatic address never becomes loopback again.
// - Addresses of interfaces and routes have port 0.

package import ClusterModel

/// The way from this machine to another node.
package struct PeerRoute: Hashable, Sendable {
    package let peer: Endpoint
    /// The local address from which packets to the peer leave; nil without a route.
    package let source: Endpoint?

    package init(to peer: Endpoint, from source: Endpoint?) {
        self.peer = peer
        self.source = source
    }
}

/// Why other nodes cannot use the address that a node advertises.
package enum AddressProblem: Hashable, Sendable {
    /// Call-backs have failed.
    case unreachable(ReachabilityProblem)
    /// No interface has the address any more.
    case gone
    /// The node listens for IPv4 only, and the machine has only IPv6 addresses.
    case onlyIPv6
    /// The address is loopback, and this peer is on another machine.
    case loopback(peer: Endpoint)

    /// For people, about the address that is advertised.
    package func text(_ address: Endpoint) -> String {
        switch self {
        case .unreachable(let problem): problem.text(address) ?? ""
        case .gone: "this node advertises \(address), but the machine no longer has that address"
        case .onlyIPv6:
            "this machine has only IPv6 addresses, but the node listens for IPv4: use --listen [::]:\(address.port)"
        case .loopback(let peer):
            "this node advertises the loopback address \(address), which \(peer.host) cannot reach"
        }
    }
}

/// A request to members to call this node at one address.
package struct CallBackRound: Hashable, Sendable {
    package let address: Endpoint
    /// Members grouped by the local address that leads to them. Those of a group are asked in order until one gets through.
    package let witnesses: [[Endpoint]]
    /// What was advertised when the first round began.
    let basis: Endpoint
    /// The addresses to try next.
    let alternatives: [Endpoint]
}

/// The address that one node advertises, and what is wrong with it.
package struct AddressChoice: Sendable {
    /// Networks that one round covers, and members that are asked in each.
    static let networkCount: Int = 4
    static let witnessCount: Int = 2
    /// So many suspicions within the window start a call-back.
    package static let suspicionCount: Int = 3
    static let suspicionWindow: Duration = .seconds(60)
    /// The pause between rounds while a failure is unconfirmed, and the shortest one otherwise.
    static let confirmationPause: Duration = .seconds(5)
    package static let roundPause: Duration = .seconds(30)

    package private(set) var advertised: Endpoint
    /// When to call `beginRound`; nil while no check of the address is needed.
    package private(set) var nextRound: Instant?

    private let listen: Endpoint
    private let isAutomatic: Bool
    private var interfaces: [Endpoint] = []
    /// Whether an interface has ever had the advertised address. Behind NAT none has.
    private var wasLocal = false
    private var isGone = false
    /// No member or seed has had a say in the address yet.
    private var isGuess = true
    private var refusedPeer: Endpoint?
    private var evidence = AddressEvidence()
    /// Local addresses that lead to members, and for which a round was requested.
    private var checkedSources: [Endpoint] = []
    private var suspicions: [Instant] = []
    private var lastRound: Instant?

    /// - Parameters:
    ///   - listen: where the sockets are bound.
    ///   - isConfigured: whether the operator named the address to advertise.
    package init(advertised: Endpoint, listen: Endpoint, isConfigured: Bool, interfaces: [Endpoint]) {
        self.advertised = advertised
        self.listen = listen
        isAutomatic = listen.isUnspecified && !isConfigured
        note(interfaces: interfaces)
    }

    package var problem: AddressProblem? {
        if isAutomatic, listen.isIPv4, !interfaces.isEmpty, !interfaces.contains(where: \.isIPv4) { return .onlyIPv6 }
        if isGone { return .gone }
        if let refusedPeer { return .loopback(peer: refusedPeer) }
        return evidence.problem.map(AddressProblem.unreachable)
    }

    /// Whether the call-backs so far have proven the address right or wrong, or never will.
    package var isSettled: Bool { !evidence.isOpen || evidence.problem != nil }

    // MARK: The machine's addresses

    /// Takes the addresses that the machine has now, without loopback.
    package mutating func note(interfaces: [Endpoint]) {
        self.interfaces = interfaces
        let isLocal = interfaces.contains(advertised.with(port: 0))
        isGone = wasLocal && !isLocal
        wasLocal = wasLocal || isLocal
    }

    /// Whether `replace` has something to do.
    package var needsReplacement: Bool { isAutomatic && (isGone || advertised.isLoopback) }

    /// Replaces an address that is of no use to other machines, if there is a better one.
    ///
    /// - Parameters:
    ///   - routes: to all known members and seeds.
    ///   - fallback: the address for a node that knows nobody.
    package mutating func replace(routes: [PeerRoute], fallback: Endpoint, at now: Instant) {
        guard needsReplacement else { return }
        // An interface that leads to nobody, such as a container bridge, is worse than waiting for the right one.
        let sources = routes.isEmpty ? [fallback.with(port: 0)] : routes.compactMap(\.source)
        if let source = Self.mostFrequent(sources.filter { isUsable($0) }) { adopt(source, at: now) }
    }

    /// Takes what the configured host name resolves to now.
    package mutating func reconfigure(_ address: Endpoint, at now: Instant) {
        guard !isAutomatic, !address.isLoopback else { return }
        move(to: address, at: now)
    }

    // MARK: Peers

    /// Prepares to tell a peer this node's address, which may change it. Returns what forbids the contact.
    ///
    /// - Parameter isOutgoing: whether this node makes the contact.
    package mutating func approach(_ route: PeerRoute, isOutgoing: Bool, at now: Instant) -> AddressProblem? {
        let host = route.peer.with(port: 0)
        if route.peer.isLoopback || route.source == host || interfaces.contains(host) { return nil }
        if let source = route.source, isUsable(source), needsReplacement || (isAutomatic && isGuess && isOutgoing) {
            isGuess = false
            adopt(source, at: now)
        }
        guard advertised.isLoopback else { return nil }
        if !isAutomatic { refusedPeer = route.peer }
        return problem ?? .loopback(peer: route.peer)
    }

    /// A member has appeared. The first one on each network is asked for a call-back.
    package mutating func meet(_ route: PeerRoute, at now: Instant) {
        isGuess = false
        guard let source = route.source, !checkedSources.contains(source) else { return }
        checkedSources = (checkedSources + [source]).suffix(Self.networkCount * 2)
        requestRound(at: now)
    }

    /// This node has refuted a suspicion. Repeated ones mean that it is heard but cannot be called.
    package mutating func noteSuspicion(at now: Instant) {
        suspicions = (suspicions.filter { now - $0 < Self.suspicionWindow } + [now]).suffix(Self.suspicionCount)
        guard suspicions.count == Self.suspicionCount else { return }
        requestRound(at: lastRound.map { max(now, $0 + Self.roundPause) } ?? now)
    }

    // MARK: Call-backs

    package mutating func requestRound(at time: Instant) { nextRound = min(nextRound ?? time, time) }

    /// Begins to test the advertised address. Returns nil when there is nobody to ask.
    ///
    /// - Parameter members: routes to the live members, in the order in which they are preferred as witnesses.
    package mutating func beginRound(members: [PeerRoute], at now: Instant) -> CallBackRound? {
        nextRound = nil
        var groups: [(source: Endpoint, peers: [Endpoint])] = []
        for route in members {
            guard let source = route.source else { continue }
            if let index = groups.firstIndex(where: { $0.source == source }) {
                guard groups[index].peers.count < Self.witnessCount, !groups[index].peers.contains(route.peer) else {
                    continue
                }
                groups[index].peers.append(route.peer)
            } else if groups.count < Self.networkCount {
                groups.append((source, [route.peer]))
            }
        }
        guard !groups.isEmpty else {
            evidence = AddressEvidence()
            checkedSources = []
            return nil
        }
        lastRound = now
        let others = groups.map(\.source).filter { isAutomatic && isUsable($0) }.map { $0.with(port: listen.port) }
        return CallBackRound(
            address: advertised, witnesses: groups.map(\.peers), basis: advertised,
            alternatives: others.filter { $0 != advertised })
    }

    /// Takes the results of a round. Returns the round that has to follow at once, if any.
    ///
    /// - Parameter outcomes: for each group of witnesses, what those that were asked reported.
    package mutating func finish(
        _ round: CallBackRound, outcomes: [[CallBackOutcome]], at now: Instant
    ) -> CallBackRound? {
        guard round.basis == advertised else { return nil }
        // One member with a bad link proves nothing while its neighbour gets through.
        let verdicts = outcomes.map { group in
            group.filter { $0 != .unavailable }.min { $0.severity < $1.severity } ?? .unavailable
        }
        if round.address == advertised {
            let worst = verdicts.max { $0.severity < $1.severity } ?? .unavailable
            evidence.note(worst)
            if evidence.problem != nil {
                requestRound(at: now + Self.roundPause)
            } else if evidence.isOpen {
                requestRound(at: now + (worst == .inconclusive ? Self.roundPause : Self.confirmationPause))
            }
            guard case .reported(let problem) = worst, problem.tcp != nil else { return nil }
        } else if verdicts.allSatisfy(\.isConnected) {
            move(to: round.address, at: now)
            return nil
        }
        guard let next = round.alternatives.first else { return nil }
        return CallBackRound(
            address: next, witnesses: round.witnesses, basis: round.basis,
            alternatives: Array(round.alternatives.dropFirst()))
    }

    // MARK: Changes

    private func isUsable(_ source: Endpoint) -> Bool { !source.isLoopback && (source.isIPv4 || !listen.isIPv4) }

    private mutating func adopt(_ source: Endpoint, at now: Instant) {
        move(to: source.with(port: listen.port), at: now)
    }

    private mutating func move(to address: Endpoint, at now: Instant) {
        guard address != advertised else { return }
        advertised = address
        wasLocal = interfaces.contains(address.with(port: 0))
        isGone = false
        refusedPeer = nil
        evidence = AddressEvidence()
        suspicions = []
        checkedSources = []
        requestRound(at: now)
    }

    /// The value that occurs most often; the earliest of several.
    private static func mostFrequent(_ values: [Endpoint]) -> Endpoint? {
        let counts = Dictionary(values.map { ($0, 1) }, uniquingKeysWith: +)
        let most = counts.values.max()
        return values.first { counts[$0] == most }
    }
}

extension CallBackOutcome {
    /// Whether the member reached this node over TCP.
    fileprivate var isConnected: Bool {
        if case .reported(let problem) = self { problem.tcp == nil } else { false }
    }

    /// How strongly it speaks against an address.
    fileprivate var severity: Int {
        switch self {
        case .unavailable: 0
        case .inconclusive: 2
        case .reported(let problem): problem.tcp != nil ? 4 : problem.udp != nil ? 3 : 1
        }
    }
}
