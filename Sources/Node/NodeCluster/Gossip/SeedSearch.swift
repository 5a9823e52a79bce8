// Feeds the membership core with the configured seeds: numeric addresses once, host names and registries as they change.

import ClusterModel
import Logging
import Membership
import NodeSupport
import Synchronization
import Transport

/// Everything through which a node looks for its cluster, except the members that it remembers.
final class SeedSearch: Sendable {
    /// The configured seeds by kind, checked and resolved once.
    struct Seeds: Sendable {
        /// Seeds that are host names.
        let names: [String]
        let numeric: [Endpoint]
        /// What the names resolved to at the start.
        let resolved: [Endpoint]
        let registries: [(seed: String, registry: any SeedRegistry)]

        /// Throws `OperationError` for a seed that is malformed.
        init(_ options: NodeOptions, _ logger: Logger) async throws {
            let hosts = options.seeds.filter { !SeedRegistries.isRegistry($0) }
            let isName: (String) -> Bool = { seed in
                (try? HostAddress(seed, defaultPort: Cluster.defaultPort)).map { HostAddress.numeric($0.host) == nil }
                    ?? false
            }
            names = hosts.filter(isName)
            numeric = try await Cluster.resolve(hosts.filter { !isName($0) }, logger)
            resolved = try await Cluster.resolve(hosts.filter(isName), logger)
            registries = try options.seeds.filter(SeedRegistries.isRegistry).map {
                ($0, try SeedRegistries.open($0, options.stores))
            }
        }

        var addresses: [Endpoint] { numeric + resolved }
    }

    /// The source number of all host names together; registries follow.
    private static let nameSource = 0

    let seeds: Seeds
    private let names: SeedNames
    private let visitors: [RegistryVisitor]
    /// What each source yielded last.
    private let found = Mutex<[Int: Set<Endpoint>]>([:])

    /// - Parameter endpoint: where other nodes reach this one.
    init(
        _ seeds: Seeds, cluster: String, identity: MemberIdentity, endpoint: @escaping @Sendable () -> Endpoint,
        _ logger: Logger
    ) {
        self.seeds = seeds
        names = SeedNames(seeds.names, addresses: seeds.addresses)
        visitors = seeds.registries.map {
            RegistryVisitor(
                seed: $0.seed, registry: $0.registry, cluster: cluster, identity: identity, endpoint: endpoint,
                logger: logger)
        }
    }

    /// Why seed names and registries have given a node that is alone nobody to contact; nil otherwise.
    var problem: String? { names.problem ?? visitors.compactMap(\.problem).first }

    /// Why a cluster may exist of which this node has heard nothing; nil once every seed has been looked up.
    var unfinishedSearch: String? { names.problem ?? visitors.compactMap(\.unfinishedSearch).first }

    /// Posts the seeds, and keeps them up to date until `stop`.
    func start(_ gossip: GossipLoop, keys: KeyringStore, joinState: JoinState) {
        let report: @Sendable ([SeedContact], Int) -> Void = { [self] contacts, source in
            let endpoints = Set(contacts.map(\.endpoint))
            let before = found.withLock { $0.updateValue(endpoints, forKey: source) } ?? []
            gossip.post(.discovered(contacts, source: source))
            joinState.forget(before.subtracting(endpoints))
        }
        if !seeds.numeric.isEmpty { gossip.post(.join(seeds.numeric)) }
        if !seeds.resolved.isEmpty { report(seeds.resolved.map { SeedContact($0) }, Self.nameSource) }
        names.start(gossip) { report($0.map { SeedContact($0) }, Self.nameSource) }
        for (index, visitor) in visitors.enumerated() {
            visitor.start(gossip, keys: keys) { report($0, Self.nameSource + 1 + index) }
        }
    }

    /// Ends the lookups and withdraws this node from the registries.
    func stop() async {
        names.stop()
        await withDiscardingTaskGroup { group in
            for visitor in visitors { group.addTask { await visitor.stop() } }
        }
    }
}
