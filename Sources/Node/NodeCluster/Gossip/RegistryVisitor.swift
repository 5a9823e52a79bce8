// Carries out a node's visits to one seed registry; `SeedRegistration` decides. A registry serves discovery only: a failure is
// logged and retried, and nothing else waits for it.

import ClusterModel
import Logging
import Membership
import NodeSupport
import Synchronization
import Wire

/// Keeps this node registered at one registry, and reports the other nodes that are.
final class RegistryVisitor: Sendable {
    private struct State {
        var registration: SeedRegistration
        /// The entry that may exist for this node.
        var written: String?
        /// Why the latest visit failed.
        var failure: String?
        /// Recent entries with this cluster's name and an unknown key.
        var otherKeyCount = 0
        var isAlone = true
        var hasListed: Bool = false
        var task: Task<Void, Never>?
    }

    /// How often the schedule is consulted.
    private static let tick = Duration.seconds(2)
    /// How long a node that is exiting waits for the deletion of its entry; otherwise the entry expires.
    private static let withdrawalTimeout = Duration.seconds(1)

    private let seed: String
    private let registry: any SeedRegistry
    private let cluster: String
    private let member: NodeID
    private let endpoint: @Sendable () -> Endpoint
    private let logger: Logger
    private let state: Mutex<State>

    /// - Parameters:
    ///   - seed: the registry as it is configured.
    ///   - endpoint: where other nodes reach this one.
    init(
        seed: String, registry: any SeedRegistry, cluster: String, identity: MemberIdentity,
        endpoint: @escaping @Sendable () -> Endpoint,
        logger: Logger
    ) {
        self.seed = seed
        self.registry = registry
        self.cluster = cluster
        member = identity.id
        self.endpoint = endpoint
        self.logger = logger
        state = Mutex(State(registration: SeedRegistration(node: identity.id, seed: identity.session)))
    }

    /// The registry problem that may have kept this node from finding its cluster; nil if it has peers or the registry
    /// works.
    var problem: String? {
        state.withLock { state in
            guard state.isAlone else { return nil }
            if let failure = state.failure { return "the seed \(seed) is unavailable: \(failure)" }
            return state.otherKeyCount > 0 ? "the nodes registered at \(seed) use a different cluster key" : nil
        }
    }

    /// Nil once a visit has reported the registered nodes. A later outage does not make this node a stranger.
    var unfinishedSearch: String? {
        let isListed: Bool = state.withLock { $0.hasListed && $0.otherKeyCount == 0 }
        return isListed ? nil : problem ?? "it has not read the seed \(seed) yet"
    }

    /// Visits the registry until `stop`, and tells `found` which other nodes are registered.
    func start(_ gossip: GossipLoop, keys: KeyringStore, found: @escaping @Sendable ([SeedContact]) -> Void) {
        let task = Task {
            repeat {
                guard let presentCount = await gossip.inspect({ core, _ in core.presentCount }) else { return }
                let now = gossip.now
                let isDue = state.withLock { state in
                    state.isAlone = presentCount <= 1
                    return state.registration.beginVisit(presentCount: presentCount, at: now)
                }
                guard isDue else { continue }
                let members = await gossip.inspect { core, _ in core.members } ?? []
                let statuses = Dictionary(members.map { ($0.identity.id, $0.status) }, uniquingKeysWith: max)
                await visit(keyring: await keys.current, statuses: statuses, found: found)
            } while (try? await Task.sleep(for: Self.tick)) != nil
        }
        state.withLock { $0.task = task }
    }

    /// One visit: registers if this node should, lists, and deletes what is obsolete.
    func visit(keyring: Keyring, statuses: [NodeID: MemberStatus], found: ([SeedContact]) -> Void) async {
        let name = SeedEntryName.make(cluster: cluster, member: member, endpoint: endpoint(), key: keyring.primary)
        var failure: String?
        let (isRegistered, previous) = state.withLock { state in
            defer { if state.registration.isRegistered { state.written = name } }
            return (state.registration.isRegistered, state.written)
        }
        // A node that may only read still finds the others.
        if isRegistered { do { try await registry.touch(name) } catch { failure = "\(error)" } }
        do {
            let files = try await registry.list(prefix: SeedEntryName.prefix(cluster: cluster))
            let review = take(files, ownName: name, keyring: keyring, statuses: statuses)
            found(review.contacts)
            state.withLock { $0.hasListed = true }
            // After a key rotation or a change of address, nobody else would delete the previous entry.
            if let previous, previous != name, isRegistered { try await registry.delete(previous) }
            for obsolete in review.obsolete { try await registry.delete(obsolete) }
            if review.obsolete.contains(name) { state.withLock { $0.written = nil } }
        } catch {
            failure = failure ?? "\(error)"
        }
        if !Task.isCancelled { note(failure) }
    }

    private func take(
        _ files: [RegistryFile], ownName: String, keyring: Keyring, statuses: [NodeID: MemberStatus]
    ) -> SeedRegistration.Review {
        var entries: [SeedEntry] = []
        var otherKeyCount = 0
        let latest = files.map(\.writtenSeconds).max() ?? 0
        for file in files {
            switch SeedEntryName.read(file.name, cluster: cluster, keyring: keyring) {
            case .entry(let member, let endpoint):
                entries.append(
                    SeedEntry(name: file.name, member: member, endpoint: endpoint, writtenSeconds: file.writtenSeconds))
            case .otherKey: if latest - file.writtenSeconds <= SeedRegistration.expirySeconds { otherKeyCount += 1 }
            case .unrelated: break
            }
        }
        return state.withLock { state in
            state.otherKeyCount = otherKeyCount
            return state.registration.review(entries, ownName: ownName, statuses: statuses)
        }
    }

    private func note(_ failure: String?) {
        let hadFailed = state.withLock { exchange(&$0.failure, with: failure) } != nil
        if let failure, !hadFailed {
            logger.warning("seed \(seed): \(failure); the cluster keeps working, but new nodes may not find it")
        } else if failure == nil, hadFailed {
            logger.info("seed \(seed) is available again")
        }
    }

    /// Stops visiting and deletes this node's entry. Returns soon even if the registry hangs.
    func stop() async {
        let (task, written) = state.withLock { ($0.task, $0.written) }
        task?.cancel()
        guard let written else { return }
        _ = try? await withTimeout(Self.withdrawalTimeout) { [registry] in
            await task?.value
            try await registry.delete(written)
        }
    }
}
