// The node's part in the cluster: its keys, its sockets, its membership core, and the calls to other nodes.
//
// Order of the start: keys; the TCP port, then the UDP port of the same number; the gossip thread; seeds. Of the end:
// good-bye by gossip; then the server and the connections.

import ClusterModel
import Coordination
import Glibc
import Logging
import Membership
import NodeSupport
import Synchronization
import Transport
import Wire

package final class Cluster: Sendable {
    static let defaultPort: UInt16 = 7_400
    static let protocolVersions: ClosedRange<UInt32> = 1...1

    package let identity: MemberIdentity
    package let clusterIdentity: ClusterIdentity
    /// Where other nodes reach this one.
    package var endpoint: Endpoint { address.endpoint }
    package let loop: GossipLoop
    package let clients: PeerClients
    package let keys: KeyringStore
    package let feed: MemberFeed

    private let server: PeerServer
    private let calls: PeerCalls
    private let logger: Logger
    private let joinState: JoinState
    private let latestMembership = Mutex(Finding.unknown("this node has stopped"))
    private let search: SeedSearch
    package let address: AddressWatch
    /// Counts requests and messages that were not within the rules.
    package let malformed = Tally()
    /// Members that are there and with which this node has no key in common.
    private let keyless = Mutex<Set<NodeID>>([])

    // MARK: Start

    /// Binds the ports and begins to gossip.
    ///
    /// - Parameters:
    ///   - tell: posts to the coordination core.
    ///   - onTurn: called after every turn of the gossip thread.
    ///   - answers: the handlers of calls from other nodes.
    ///   - open: called once, as soon as those handlers can work.
    ///   - onFatal: called when the node has to end: another process has its identity, or `node join` was refused.
    package init(
        _ node: NodeFacts, _ options: NodeOptions, logger: Logger, costs: CostTracker, departure: Departure,
        tell: @escaping @Sendable (CoordinatorInput) -> Void, onTurn: @escaping @Sendable (Membership, Instant) -> Void,
        answers: PeerHandlers, open: (Cluster) -> Void, onFatal: @escaping @Sendable (OperationError) -> Void
    ) async throws {
        self.logger = logger
        identity = MemberIdentity(id: node.id, boot: node.boot, session: .random(in: 0 ... .max))
        let seeds = try await SeedSearch.Seeds(options, logger)
        let remembered = ClusterFiles.members(directory: options.dataDirectory)
        let expected = seeds.addresses + remembered.map(\.endpoint).filter { !$0.isLoopback }
        let listening = try await ListenAddress.choose(options, seeds: expected)
        let (keyring, warning) = try ClusterFiles.keyring(
            directory: options.dataDirectory, file: options.keyFile, makesKey: listening.endpoint.isLoopback)
        if let warning { logger.warning("\(warning)") }
        if let exposure = ClusterFiles.exposure(directory: options.dataDirectory, file: options.keyFile) {
            logger.warning("\(exposure)")
        }
        clusterIdentity = ClusterIdentity(name: options.clusterName, shardCount: options.layout.count)
        do throws(TransportFailure) {
            clients = try PeerClients(node: node.id, keyring: keyring)
        } catch {
            throw OperationError(error.message, hint: error.hint)
        }

        let (server, socket, bound) = try await listening.bind { endpoint throws(TransportFailure) in
            try PeerServer(endpoint: endpoint, node: node.id, keyring: keyring, answers: answers)
        }
        self.server = server
        address = try await AddressWatch(
            listen: bound, configured: options.advertise, seeds: expected, node: node.id, logger)
        let advertised = address.endpoint
        joinState = JoinState(isJoining: options.isJoining, onFatal: onFatal)
        calls = PeerCalls(
            clients: clients, cluster: clusterIdentity, directory: options.dataDirectory, logger: logger)
        // The loop's own effects come back to it. That is a circle: the loop is made with what carries its effects out.
        let reference = ClusterReference()

        feed = MemberFeed(
            isAlone: options.seeds.isEmpty && remembered.isEmpty, costs: costs, departure: departure,
            now: { reference.value?.loop.now ?? .origin }, tell: tell)
        loop = GossipLoop(
            socket: socket,
            hooks: GossipHooks(
                carryOut: { reference.value?.carryOut($0) }, onEvent: { reference.value?.note($0, $1) },
                onMembers: { [feed] in feed.take($0) },
                onTurn: onTurn,
                onRefusal: { duplicate in
                    do throws(OperationError) {
                        try ClusterFiles.write(double: duplicate.otherEndpoint, directory: options.dataDirectory)
                    } catch {
                        logger.warning("\(error.message)")
                    }
                    onFatal(Self.failure(duplicate, options.dataDirectory))
                }, maySend: { [address] in address.maySend($0, to: $1) }))
        keys = KeyringStore(keyring, directory: options.dataDirectory) { [loop, clients] ring in
            loop.replace(keyring: ring)
            do throws(TransportFailure) {
                try clients.replace(keyring: ring)
                try server.replace(keyring: ring)
            } catch {
                logger.error("the new keys cannot be used over TCP: \(error)")
            }
        }
        search = SeedSearch(
            seeds, cluster: options.clusterName, identity: identity, endpoint: { [address] in address.endpoint }, logger
        )
        reference.set(self)
        address.start(self)
        open(self)
        let configuration = options.membership
        let facts = MemberFacts(
            name: node.name, endpoint: advertised, zone: options.zone, version: NodeFacts.version)
        loop.start(keyring: keyring, cluster: clusterIdentity) { [clusterIdentity, identity] now in
            Membership(
                configuration: configuration, cluster: clusterIdentity, identity: identity, facts: facts,
                seed: identity.session ^ identity.id.bits.low, at: now)
        }
        if options.isJoining { await calls.keep(seeds: options.seeds) }
        search.start(loop, keys: keys, joinState: joinState)
        // A restarted node needs no seed: it has the members of its previous run.
        if !remembered.isEmpty { loop.post(.rejoin(remembered)) }
        feed.start(loop)
        if options.isJoining, !search.seeds.addresses.isEmpty, search.seeds.addresses.allSatisfy(address.isOwn) {
            logger.warning("every seed is this node's own address: it stays alone until another node joins it")
        }
        if options.isJoining, let timeout = options.joinTimeout { joinState.giveUp(after: timeout, options.seeds) }
        logger.info("listening at \(bound) (UDP and TCP), advertised as \(advertised)")
    }

    private func carryOut(_ effect: MembershipEffect) {
        if let refusal = address.refusal(of: effect) { return loop.post(refusal) }
        calls.carryOut(effect) { [loop] in loop.post($0) }
    }

    private func note(_ event: MembershipEvent, _ core: Membership) {
        MembershipLog.note(event, core, to: logger)
        address.note(event)
        joinState.note(event)
        guard case .joined(let endpoint, _) = event else { return }
        feed.open()
        Task {
            let problem = await SeedCheck(cluster: self).problem(of: endpoint, until: .now + SeedCheck.timeout)
            if let problem { logger.error("\(problem). Restart it with --advertise \(endpoint)") }
        }
        calls.dropSeeds()
    }

    // MARK: Messages

    /// How long one delivery may take; what it carries is of some seconds' use.
    private static let deliveryTimeout = Duration.seconds(10)

    /// One delivery of messages of this node's core.
    package func deliver(_ messages: [CoordinationMessage], to peer: NodeID) async -> PeerSender.Answer {
        guard let endpoint = feed.endpoint(of: peer) else { return .failed }
        // Each chunk of a submission goes to all primaries.
        for case .admit in messages { clients.reserveConnections(feed.memberCount) }
        var request = Ocr_V1_DeliverRequest()
        request.messages = messages.map { CoordinationCodec.encode($0) }
        // A probe tests the link, so it must not queue behind a stream that is stuck.
        let result = await clients.deliver(
            request, estimatedByteCount: messages.reduce(0) { $0 + $1.approximateByteCount },
            mayStream: !messages.contains(where: \.isLinkProbe), at: endpoint, member: peer,
            timeout: Self.deliveryTimeout)
        let isKeyless: Bool = if case .failure(let failure) = result { failure.kind == .wrongKey } else { false }
        keyless.withLock { if isKeyless { $0.insert(peer) } else { $0.remove(peer) } }
        guard case .success(let answer) = result else { return .failed }
        return answer.busy ? .busy : .taken
    }

    // MARK: Status

    /// Why this node is still alone although it was told to join a cluster; nil otherwise.
    package var joinProblem: String? { joinState.problem ?? search.problem }

    /// Whether this node has been a member of a cluster, or has established that it is the first node of one.
    /// After the node has left, this is the answer at that moment.
    package func membership() async -> Finding {
        // Before the core is asked: a registry's contacts have reached the core by the time that it counts as listed.
        let searchProblem: String? = search.unfinishedSearch
        guard let (hasPeers, awaitsSeed) = await loop.inspect({ core, _ in (core.hasHadPeers, core.awaitsSeed) }) else {
            return latestMembership.withLock { $0 }
        }
        var finding: Finding = .proved(
            "this node \(hasPeers ? "is a member of its cluster" : "has no other node to join")")
        if !hasPeers, let problem = awaitsSeed ? joinState.problem ?? "no seed has answered yet" : searchProblem {
            finding = .unknown("this node has not joined its cluster: \(problem)")
        }
        latestMembership.withLock { $0 = finding }
        return finding
    }

    /// Members with which it has no key in common.
    package var keylessMembers: [String] { keyless.withLock { $0 }.map { feed.name(of: $0) }.sorted() }

    /// Connections that were refused or failed, by reason.
    package var refusedConnections: [String: UInt64] {
        let statistics = server.statistics
        return [
            "wrong key": UInt64(statistics.wrongKeyCount),
            "failed handshake": UInt64(statistics.failedHandshakeCount),
            "handshake timed out": UInt64(statistics.timedOutHandshakeCount),
            "too many connections": UInt64(statistics.overLimitCount),
        ]
    }

    /// Says good-bye. Ends within the good-bye's own time limit.
    ///
    /// - Parameter comesBack: the node keeps its data and will be started again.
    package func leave(comesBack: Bool) async {
        _ = await membership()
        async let withdrawal: Void = search.stop()
        address.stop()
        feed.stop()
        await loop.leave(comesBack: comesBack)
        await withdrawal
        await calls.finishWriting()
    }

    /// Closes the sockets, after the calls that are under way have ended or had their time.
    package func close() async {
        await server.stop()
        await clients.close()
    }

    // MARK: Join

    private static let addressHint =
        "start the node with an address that other nodes can reach: --listen or --advertise HOST:PORT"

    /// Joins through any of the seeds while running; returns when one has answered.
    package func join(_ seeds: [String], within timeout: Duration) async throws -> (through: Endpoint, members: Int) {
        let endpoints = try await Self.resolve(seeds, logger)
        guard !endpoints.isEmpty else {
            throw OperationError.badUsage("none of the seeds can be resolved: \(seeds.joined(separator: ", "))")
        }
        guard !endpoints.allSatisfy(address.isOwn) else {
            throw OperationError(
                "\(seeds.joined(separator: ", ")) is the node's own address",
                hint: "name another member, or give a second node its own --data-dir and --listen", kind: .incomplete,
                code: "own-address")
        }
        if endpoints.allSatisfy({ address.obstacle(toward: $0, isOutgoing: true) != nil }),
            let problem = address.problem
        {
            throw OperationError(problem, hint: Self.addressHint, kind: .incomplete, code: "address")
        }
        let deadline = ContinuousClock.now + timeout
        let joined = try await joinState.join(endpoints.filter { !address.isOwn($0) }, within: timeout) { [loop] in
            loop.post(.join(endpoints))
        }
        await calls.finishWriting()
        if let problem = await address.verify(until: deadline) {
            throw OperationError(
                "joined through \(joined.through), but \(problem)", hint: Self.addressHint, kind: .incomplete,
                code: "address")
        }
        if let problem = await SeedCheck(cluster: self).problem(
            of: joined.through, until: min(deadline, .now + SeedCheck.timeout))
        {
            throw OperationError(
                "joined through \(joined.through), but \(problem)",
                hint: "restart that node with --advertise \(joined.through)", kind: .incomplete, code: "address")
        }
        return joined
    }

    /// All addresses of all seeds. A name that is not known is said and left out.
    static func resolve(_ seeds: [String], _ logger: Logger) async throws -> [Endpoint] {
        var endpoints: [Endpoint] = []
        for seed in seeds where !SeedRegistries.isRegistry(seed) {
            do throws(TransportFailure) {
                for endpoint in try await HostAddress(seed, defaultPort: defaultPort).resolve().get()
                where !endpoints.contains(endpoint) { endpoints.append(endpoint) }
            } catch {
                if error.kind == .invalidAddress {
                    throw OperationError(error.message, hint: error.hint, kind: .badUsage)
                }
                logger.warning("seed \(seed): \(error.message)")
            }
        }
        return Array(endpoints.prefix(Limits.seedCount))
    }

    private static func failure(_ duplicate: DuplicateIdentity, _ directory: String) -> OperationError {
        OperationError(
            "another node with the same id \(duplicate.id) runs at \(duplicate.otherEndpoint), for \(Int(duplicate.otherUptime.inSeconds)) s: the data directory \(directory) is a copy of that node's",
            hint: "restart it: this machine then gets a new node ID and its share of the work", kind: .refused)
    }
}

extension ClusterIdentity {
    /// That of a cluster of this release.
    init(name: String, shardCount: Int) {
        self.init(name: name, shardCount: shardCount, protocolVersions: Cluster.protocolVersions)
    }
}
