// Keeps the advertised address right while the node runs: reads the machine's interfaces and routes, has members call back, and
// announces changes. `AddressChoice` decides.

import ClusterModel
import Dispatch
import Logging
import Membership
import NodeCore
import Synchronization
import Transport

/// The address that this node advertises.
package final class AddressWatch: Sendable {

    private struct State {
        var choice: AddressChoice
        /// What the watch acts on; made after it, because its parts consult it.
        var cluster: Cluster?
        /// The address through which this node joined: it is known to work, whatever that member advertises.
        var seed: Endpoint?
        var round: Task<Void, Never>?
        var polling: Task<Void, Never>?
    }

    /// How often the interfaces are read.
    private static let pollInterval = Duration.seconds(5)
    /// Polls between two lookups of a configured host name whose address has a problem.
    private static let pollsPerLookup = 3

    private let state: Mutex<State>
    private let listen: Endpoint
    private let configured: String?
    private let seeds: [Endpoint]
    private let own: NodeID
    private let logger: Logger
    private let origin = ContinuousClock.now

    /// Chooses the first address. Throws `OperationError` when the configured one cannot be resolved.
    ///
    /// - Parameters:
    ///   - configured: `--advertise`.
    ///   - seeds: where the cluster is expected, most promising first.
    init(listen: Endpoint, configured: String?, seeds: [Endpoint], node: NodeID, _ logger: Logger) async throws {
        let first: Endpoint
        if let configured {
            do throws(TransportFailure) {
                first = try await Self.resolve(configured, port: listen.port)
            } catch {
                throw OperationError(
                    "--advertise \(configured): \(error.message)", hint: error.hint, kind: .configuration)
            }
        } else {
            let chosen = HostAddress.advertised(listen: listen, toward: seeds)
            first = chosen.endpoint
            if !chosen.alternatives.isEmpty {
                let others = chosen.alternatives.joined(separator: ", ")
                logger.info(
                    "advertising \(first.host) (other addresses: \(others)); use --advertise to choose another")
            }
        }
        let choice = AddressChoice(
            advertised: first, listen: listen, isConfigured: configured != nil, interfaces: Self.interfaces())
        if let problem = choice.problem { logger.error("\(problem.text(first))") }
        state = Mutex(State(choice: choice))
        self.listen = listen
        self.configured = configured
        self.seeds = seeds
        own = node
        self.logger = logger
    }

    /// Where other nodes reach this one.
    package var endpoint: Endpoint { state.withLock { $0.choice.advertised } }

    /// Whether an address is known to lead to this node.
    func isOwn(_ other: Endpoint) -> Bool {
        other == endpoint || other == listen || listen.isUnspecified && other.isLoopback && other.port == listen.port
    }

    /// Why they do not; nil when they do, or nobody has tried.
    package var problem: String? { state.withLock { $0.choice.problem?.text($0.choice.advertised) } }

    /// Whether that problem is only that datagrams are lost.
    package var lacksOnlyDatagrams: Bool {
        guard case .unreachable(let problem)? = state.withLock({ $0.choice.problem }) else { return false }
        return problem.tcp == nil && problem.udp != nil
    }

    func start(_ cluster: Cluster) {
        state.withLock { $0.cluster = cluster }
        guard !listen.isLoopback else { return }
        let polling = Task {
            for count in 1... {
                do { try await Task.sleep(for: Self.pollInterval) } catch { return }
                await poll(cluster.loop, resolvesName: count.isMultiple(of: Self.pollsPerLookup))
            }
        }
        state.withLock { $0.polling = polling }
    }

    package func stop() {
        let tasks = state.withLock { state in
            state.cluster = nil
            return [state.polling, state.round]
        }
        for task in tasks { task?.cancel() }
    }

    // MARK: Peers

    /// Called on the gossip thread.
    package func note(_ event: MembershipEvent) {
        switch event {
        case .appeared(_, let facts):
            let route = Self.route(to: facts.endpoint)
            change { $0.meet(route, at: $1) }
        case .joined(let seed, _):
            state.withLock { $0.seed = seed }
            change { $0.requestRound(at: $1) }
        case .refuted: change { $0.noteSuspicion(at: $1) }
        default: break
        }
    }

    /// Why this node must not talk to a peer; nil when it may. The address may change to suit the peer.
    package func obstacle(toward peer: Endpoint, isOutgoing: Bool) -> String? {
        guard !peer.isLoopback else { return nil }
        let route = Self.route(to: peer)
        return change { choice, now in
            let problem = choice.approach(route, isOutgoing: isOutgoing, at: now)
            if case .loopback = problem, route.source == nil { return "this machine has no route to it" }
            return problem?.text(choice.advertised)
        }
    }

    /// Whether a packet may go to a peer: not if it would disclose this node's loopback address to another machine.
    func maySend(_ packet: GossipPacket, to peer: Endpoint) -> Bool {
        guard !peer.isLoopback,
            let told = packet.updates.first(where: { $0.identity.id == own && $0.facts?.endpoint.isLoopback == true })
        else { return true }
        return obstacle(toward: peer, isOutgoing: false) == nil && told.facts?.endpoint == endpoint
    }

    /// The outcome of a call that must not be made, for the same reason; nil for every other effect.
    package func refusal(of effect: MembershipEffect) -> MembershipInput? {
        switch effect {
        case .exchange(let stream, let view, let peer, _, _):
            if let why = obstacle(toward: peer, isOutgoing: true) { return .exchanged(stream, .failed(why)) }
            let isCurrent = view.sender.facts?.endpoint == endpoint
            return isCurrent ? nil : .exchanged(stream, .failed("this node has just changed its address"))
        case .probeOverStream(let stream, let packet, let peer, _, _):
            return maySend(packet, to: peer) ? nil : .probed(stream, nil)
        default: return nil
        }
    }

    // MARK: Interfaces

    private func poll(_ gossip: GossipLoop, resolvesName: Bool) async {
        let interfaces = Self.interfaces()
        let (needsReplacement, hasProblem) = state.withLock { state in
            var next = state.choice
            next.note(interfaces: interfaces)
            return (next.needsReplacement, next.problem != nil)
        }
        var routes: [PeerRoute] = []
        var fallback = listen
        if needsReplacement {
            let members = await gossip.inspect { core, _ in core.members } ?? []
            routes = (members.filter { !$0.isSelf && $0.status != .left }.map(\.facts.endpoint) + seeds).map(Self.route)
            fallback = HostAddress.advertised(listen: listen, toward: []).endpoint
        }
        var resolved: Endpoint?
        if let configured, hasProblem, resolvesName {
            resolved = try? await Self.resolve(configured, port: listen.port)
        }
        // In one change, so that an address that is replaced at once is not reported as a problem.
        change { choice, now in
            choice.note(interfaces: interfaces)
            if needsReplacement { choice.replace(routes: routes, fallback: fallback, at: now) }
            if let resolved { choice.reconfigure(resolved, at: now) }
        }
    }

    private static func interfaces() -> [Endpoint] { HostAddress.interfaces().map(\.endpoint) }

    private static func route(to peer: Endpoint) -> PeerRoute {
        PeerRoute(to: peer, from: HostAddress.local(toward: peer))
    }

    /// The first address of "HOST[:PORT]".
    static func resolve(_ text: String, port: UInt16) async throws(TransportFailure) -> Endpoint {
        guard let endpoint = try await HostAddress(text, defaultPort: port).resolve().get().first else {
            throw TransportFailure(.unknownHost, "\(text) cannot be resolved")
        }
        return endpoint
    }

    // MARK: Call-backs

    /// Asks for call-backs until they prove the address right or wrong, or no further one fits before the deadline. Returns
    /// the problem that is proven.
    package func verify(until deadline: ContinuousClock.Instant) async -> String? {
        for _ in 0..<AddressEvidence.timeoutCount {
            await round(onlyIfDue: false)?.value
            guard !state.withLock({ $0.choice.isSettled }), ContinuousClock.now + CallBack.promptReport < deadline
            else { break }
        }
        return problem
    }

    /// The round that is under way, or a new one.
    @discardableResult
    private func round(onlyIfDue: Bool) -> Task<Void, Never>? {
        state.withLock { state in
            let isDue = state.choice.nextRound.map { $0 <= now } ?? false
            guard state.round == nil, let cluster = state.cluster, isDue || !onlyIfDue else { return state.round }
            state.round = Task {
                await askMembers(of: cluster)
                self.state.withLock { $0.round = nil }
                round(onlyIfDue: true)
            }
            return state.round
        }
    }

    private func askMembers(of cluster: Cluster) async {
        let members = await cluster.loop.inspect { core, _ in core.members } ?? []
        let others = members.filter { !$0.isSelf && $0.status.isPresent }.map(\.facts.endpoint).shuffled()
        let seed = others.isEmpty ? nil : state.withLock { $0.seed }
        let routes = ([seed].compactMap(\.self) + others).map(Self.route)
        var next = change { $0.beginRound(members: routes, at: $1) }
        while let round = next, !Task.isCancelled {
            var outcomes: [[CallBackOutcome]] = []
            for group in round.witnesses {
                var reports: [CallBackOutcome] = []
                for member in group where reports.last != .reported(ReachabilityProblem()) {
                    reports.append(await CallBack.ask(member, toCall: round.address, in: cluster))
                }
                outcomes.append(reports)
            }
            next = change { $0.finish(round, outcomes: outcomes, at: $1) }
        }
        state.withLock { if $0.choice.isSettled, $0.choice.problem == nil, $0.seed == seed { $0.seed = nil } }
    }

    // MARK: Changes

    private var now: Instant { Instant(nanoseconds: (ContinuousClock.now - origin).nanoseconds) }

    /// Applies an input to the core and carries out what has changed. Nothing in here waits.
    private func change<Value: Sendable>(_ input: (inout AddressChoice, Instant) -> Value) -> Value {
        state.withLock { state in
            let (before, time) = (state.choice, now)
            let value = input(&state.choice, time)
            let after = state.choice
            // Under the lock, so that the membership core hears of two changes in their order.
            if after.advertised != before.advertised, let cluster = state.cluster {
                cluster.loop.post(.address(after.advertised))
                // The outgoing connections may be bound to the old address.
                Task { await cluster.keys.withCurrent { try? cluster.clients.replace(keyring: $0) } }
            }
            if let problem = after.problem, problem != before.problem {
                logger.error("\(problem.text(after.advertised)). \(Self.advice)")
            } else if after.problem == nil, before.problem != nil {
                logger.notice("the problem with this node's address is over: it advertises \(after.advertised)")
            }
            if let due = after.nextRound, due != before.nextRound {
                // A little later: the round must be due by then.
                let wait = Int(clamping: (due - time + .milliseconds(1)).nanoseconds)
                DispatchQueue.global().asyncAfter(deadline: .now() + .nanoseconds(wait)) { [weak self] in
                    self?.round(onlyIfDue: true)
                }
            }
            return value
        }
    }

    private static let advice = "Check [listen] address and advertise (--listen, --advertise)"
}
