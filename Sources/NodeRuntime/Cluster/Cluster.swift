// The node's part in the cluster: its keys, its sockets, its membership core, and the calls to other nodes.
//
// Order of the start: keys; the TCP port, then the UDP port of the same number; the gossip thread; seeds. Of the end:
// good-bye by gossip; then the server and the connections.

internal import ClusterModel
internal import Coordination
import Dispatch
import Foundation
internal import Logging
internal import Membership
import Synchronization
internal import Transport
internal import Wire

/// What of the node answers other nodes, and is told by them.
struct ClusterParts: Sendable {
    var commands: AdminService
    var loop: StepLoop
    var sources: NodeSources
    var standing: OwnStanding
}

/// What the cluster part is made with; from the options and the ledger.
struct ClusterSettings: Sendable {
    var identity: MemberIdentity
    var facts: NodeFacts
    var options: NodeOptions
}

final class Cluster: Sendable {
    static let defaultPort: UInt16 = 7_400
    static let protocolVersions: ClosedRange<UInt32> = 1...1

    let identity: MemberIdentity
    let clusterIdentity: ClusterIdentity
    /// Where other nodes reach this one.
    var endpoint: Endpoint { address.endpoint }
    let loop: GossipLoop
    let clients: PeerClients
    let keys: KeyringStore
    let feed: MemberFeed
    /// Copies files to other nodes before this one goes.
    let spooling: any DrainSpooling
    private let server: PeerServer
    private let service: PeerService
    private let calls: PeerCalls
    private let options: NodeOptions
    private let logger: Logger
    private let joinState: JoinState
    private let search: SeedSearch
    private let address: AddressWatch
    private let keyless = KeylessMembers()

    // MARK: Start

    /// Binds the ports and begins to gossip.
    ///
    /// - Parameters:
    ///   - parts: what answers other nodes.
    ///   - onFatal: called when the node has to end: another process has its identity, or `node join` was refused.
    static func start(
        _ settings: ClusterSettings, logger: Logger,
        parts: ClusterParts,
        onFatal: @escaping @Sendable (NodeFailure) -> Void
    ) async throws -> Cluster {
        let options = settings.options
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
        let clusterIdentity = ClusterIdentity(
            name: options.clusterName, shardCount: options.layout.count, protocolVersions: protocolVersions)
        let clients: PeerClients
        do throws(TransportFailure) {
            clients = try PeerClients(node: settings.identity.id, keyring: keyring)
        } catch {
            throw NodeFailure(error.message, hint: error.hint)
        }
        let reception = PeerReception()
        let (server, socket, bound) = try await listening.bind { endpoint throws(TransportFailure) in
            try PeerServer(endpoint: endpoint, node: settings.identity.id, keyring: keyring, answers: reception.answers)
        }
        let address = try await AddressWatch(
            listen: bound, configured: options.advertise, seeds: expected, node: settings.identity.id, logger)
        let advertised = address.endpoint
        let joinState = JoinState(isJoining: options.isJoining, onFatal: onFatal)
        let calls = PeerCalls(
            clients: clients, cluster: clusterIdentity, directory: options.dataDirectory, logger: logger)
        let posting = PostBox()
        let work = parts.loop
        let feed = MemberFeed(
            isAlone: options.seeds.isEmpty && remembered.isEmpty, costs: parts.commands.own.costs,
            departure: parts.commands.departure,
            now: { posting.loop?.now ?? .origin }, tell: { work.post($0) })
        let seedCheck = SeedCheck(clients: clients, cluster: clusterIdentity, identity: settings.identity, feed: feed)
        let loop = GossipLoop(
            socket: socket,
            hooks: GossipHooks(
                carryOut: { effect in
                    guard let refusal = address.refusal(of: effect) else {
                        return calls.carryOut(effect) { posting.loop?.post($0) }
                    }
                    posting.loop?.post(refusal)
                },
                onEvent: { event, names in
                    MembershipLog.note(event, names, to: logger)
                    address.note(event)
                    joinState.note(event)
                    if case .joined(let endpoint, _) = event {
                        feed.open()
                        Task {
                            let problem = await seedCheck.problem(of: endpoint, until: .now + SeedCheck.patience)
                            if let problem { logger.error("\(problem). Restart it with --advertise \(endpoint)") }
                        }
                        calls.dropSeeds()
                    }
                },
                onMembers: { feed.take($0) },
                onTurn: { [standing = parts.standing] in standing.review(work, $0, at: $1) },
                onRefusal: { duplicate in
                    do throws(NodeFailure) {
                        try ClusterFiles.write(double: duplicate.otherEndpoint, directory: options.dataDirectory)
                    } catch {
                        logger.warning("\(error.message)")
                    }
                    onFatal(Self.failure(duplicate, options.dataDirectory))
                }, maySend: { address.maySend($0, to: $1) }))
        posting.set(loop)
        let keys = KeyringStore(keyring, directory: options.dataDirectory) { ring in
            loop.replace(keyring: ring)
            do throws(TransportFailure) {
                try clients.replace(keyring: ring)
                try server.replace(keyring: ring)
            } catch {
                logger.error("the new keys cannot be used over TCP: \(error)")
            }
        }
        let service = PeerService(
            cluster: clusterIdentity, loop: loop, keys: keys, own: parts.commands.own, commands: parts.commands,
            work: parts.loop, feed: feed, address: address,
            sources: parts.sources.answers, reuse: parts.sources.reuse)
        let identity = settings.identity
        address.start(
            AddressWatch.Parts(
                gossip: loop,
                callBack: {
                    await CallBack.ask($0, clients: clients, cluster: clusterIdentity, identity: identity, at: $1)
                },
                reconnect: { await keys.withCurrent { try? clients.replace(keyring: $0) } }))
        reception.open(service)
        let configuration = options.membership
        let facts = MemberFacts(
            name: settings.facts.name, endpoint: advertised, zone: options.zone, version: NodeFacts.version)
        loop.start(keyring: keyring, cluster: clusterIdentity) { now in
            Membership(
                configuration: configuration, cluster: clusterIdentity, identity: identity, facts: facts,
                seed: identity.session ^ identity.id.bits.low, at: now)
        }
        if options.isJoining { await calls.keep(seeds: options.seeds) }
        let cluster = Cluster(
            identity: identity, clusterIdentity: clusterIdentity, loop: loop, clients: clients,
            keys: keys, feed: feed, spooling: parts.sources.spooling, server: server,
            service: service, calls: calls, options: options, logger: logger, joinState: joinState,
            search: SeedSearch(
                seeds, cluster: options.clusterName, identity: identity, endpoint: { address.endpoint }, logger),
            address: address)
        cluster.begin(remembering: remembered)
        logger.info("listening at \(bound) (UDP and TCP), advertised as \(advertised)")
        return cluster
    }

    private init(
        identity: MemberIdentity, clusterIdentity: ClusterIdentity, loop: GossipLoop,
        clients: PeerClients, keys: KeyringStore, feed: MemberFeed, spooling: any DrainSpooling, server: PeerServer,
        service: PeerService, calls: PeerCalls, options: NodeOptions,
        logger: Logger, joinState: JoinState, search: SeedSearch, address: AddressWatch
    ) {
        self.address = address
        self.identity = identity
        self.clusterIdentity = clusterIdentity
        self.loop = loop
        self.clients = clients
        self.keys = keys
        self.feed = feed
        self.spooling = spooling
        self.server = server
        self.service = service
        self.calls = calls
        self.options = options
        self.logger = logger
        self.joinState = joinState
        self.search = search
    }

    /// - Parameter remembered: the members of the previous run; a restarted node needs no seed.
    private func begin(remembering remembered: [RememberedMember]) {
        search.start(loop, keys: keys, joinState: joinState)
        if !remembered.isEmpty { loop.post(.rejoin(remembered)) }
        feed.start(loop)
        if options.isJoining, let timeout = options.joinTimeout { joinState.giveUp(after: timeout, options.seeds) }
    }

    // MARK: Messages

    /// How long one delivery may take; what it carries is of some seconds' use.
    private static let deliveryTimeout = Duration.seconds(10)

    /// One delivery of messages of this node's core.
    func deliver(_ messages: [CoordinationMessage], to peer: NodeID) async -> PeerPost.Answer {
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
        switch result {
        case .success(let answer):
            keyless.note(peer, isKeyless: false)
            return answer.busy ? .busy : .taken
        case .failure(let failure):
            keyless.note(peer, isKeyless: failure.kind == .wrongKey)
            return .failed
        }
    }

    // MARK: Figures

    /// Why this node is alone although it was told to join others; nil when it is not.
    var joinTrouble: String? { joinState.trouble ?? search.trouble }
    /// Why the others do not reach it at the address that it tells them; nil when they do, or nobody has tried.
    var addressTrouble: String? { address.problem }
    /// Members with which it has no key in common.
    var keylessMembers: [String] { keyless.members.map { feed.name(of: $0) }.sorted() }

    /// Requests and messages that were not within the rules.
    var malformedCount: Int { Int(clamping: service.malformed.value) }

    /// Connections that were refused or failed, by reason.
    var refusedConnections: [String: UInt64] {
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
    func leave(comesBack: Bool) async {
        async let withdrawal: Void = search.stop()
        address.stop()
        feed.stop()
        await loop.leave(comesBack: comesBack)
        await withdrawal
        await calls.finishWriting()
    }

    /// Closes the sockets, after the calls that are under way have ended or had their time.
    func close() async {
        await server.stop()
        await clients.close()
    }

    // MARK: Join

    private static let addressHint =
        "start the node with an address that other nodes can reach: --listen or --advertise HOST:PORT"

    /// Joins through any of the seeds while running; returns when one has answered.
    func join(_ seeds: [String], within timeout: Duration) async throws -> (through: Endpoint, members: Int) {
        let endpoints = try await Self.resolve(seeds, logger)
        guard !endpoints.isEmpty else {
            throw AdminError.badUsage("none of the seeds can be resolved: \(seeds.joined(separator: ", "))")
        }
        if endpoints.allSatisfy({ address.obstacle(toward: $0, isOutgoing: true) != nil }),
            let problem = address.problem
        {
            throw AdminError(code: "address", message: problem, hint: Self.addressHint, exitCode: 2)
        }
        let deadline = ContinuousClock.now + timeout
        let joined = try await joinState.join(within: timeout) { [loop] in loop.post(.join(endpoints)) }
        await calls.finishWriting()
        if let problem = await address.verify(until: deadline) {
            throw AdminError(
                code: "address", message: "joined through \(joined.through), but \(problem)", hint: Self.addressHint,
                exitCode: 2)
        }
        let seedCheck = SeedCheck(clients: clients, cluster: clusterIdentity, identity: identity, feed: feed)
        if let problem = await seedCheck.problem(of: joined.through, until: min(deadline, .now + SeedCheck.patience)) {
            throw AdminError(
                code: "address", message: "joined through \(joined.through), but \(problem)",
                hint: "restart that node with --advertise \(joined.through)", exitCode: 2)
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
                if error.kind == .invalidAddress { throw NodeFailure(error.message, hint: error.hint, exitCode: 64) }
                logger.warning("seed \(seed): \(error.message)")
            }
        }
        return Array(endpoints.prefix(Limits.seedCount))
    }

    private static func failure(_ duplicate: DuplicateIdentity, _ directory: String) -> NodeFailure {
        NodeFailure(
            "another node with the same id \(duplicate.id) runs at \(duplicate.otherEndpoint), for \(Int(duplicate.otherUptime.inSeconds)) s: the data directory \(directory) is a copy of that node's",
            hint: "restart it: this machine then gets a new node ID and its share of the work",
            exitCode: 3)
    }
}

extension ClusterSettings {
    /// Those of a process that has just started: its identity is new.
    init(_ facts: NodeFacts, _ options: NodeOptions) {
        var random = SystemRandomNumberGenerator()
        self.init(
            identity: MemberIdentity(id: facts.id, boot: facts.boot, session: random.next()), facts: facts,
            options: options)
    }
}

/// Lets the loop's own effects post back to it. That is a circle: the loop is made with what carries its effects out.
private final class PostBox: Sendable {
    private let box = Mutex<GossipLoop?>(nil)
    func set(_ loop: GossipLoop) { box.withLock { $0 = loop } }
    var loop: GossipLoop? { box.withLock { $0 } }
}
