// Seeds that are host names get their addresses late, and change them: machines that boot together, a service of Kubernetes.

import ClusterModel
import Membership
import Synchronization
import Transport

/// Looks the names of seeds up again while the node runs (docs/operating/cluster.md#seeds).
final class SeedNames: Sendable {
    private struct State {
        /// The result of the latest lookup that found any address.
        var addresses: [Endpoint]
        var isAlone = true
        var task: Task<Void, Never>?
    }

    private static let intervalAlone = Duration.seconds(5)
    private static let intervalJoined = Duration.seconds(60)

    private let names: [HostAddress]
    private let state: Mutex<State>

    /// - Parameter addresses: what all seeds had at the start.
    init(_ seeds: [String], addresses: [Endpoint]) {
        names = seeds.compactMap { try? HostAddress($0, defaultPort: Cluster.defaultPort) }
            .filter { HostAddress.numeric($0.host) == nil }
        state = Mutex(State(addresses: addresses))
    }

    /// Why a node that is alone has no seed address to contact; nil if it has one, or has peers.
    var problem: String? {
        guard !names.isEmpty, state.withLock({ $0.isAlone && $0.addresses.isEmpty }) else { return nil }
        return "none of its seeds can be resolved: \(names.map(\.host).joined(separator: ", "))"
    }

    /// Takes the result of a lookup and returns the addresses to use: after a failed lookup, the previous ones.
    func note(_ found: [Endpoint], isAlone: Bool) -> [Endpoint] {
        state.withLock { state in
            state.isAlone = isAlone
            if !found.isEmpty { state.addresses = found }
            return state.addresses
        }
    }

    /// Resolves the names repeatedly until `stop` is called or the gossip loop ends. Does nothing if all seeds are
    /// numeric.
    func start(_ gossip: GossipLoop, report: @escaping @Sendable ([Endpoint]) -> Void) {
        guard !names.isEmpty else { return }
        let task = Task {
            while (try? await Task.sleep(for: interval)) != nil {
                var found: [Endpoint] = []
                for name in names { found += (try? await name.resolve().get()) ?? [] }
                guard let isAlone = await gossip.inspect({ core, _ in core.presentCount <= 1 }) else { return }
                report(note(found, isAlone: isAlone))
            }
        }
        state.withLock { $0.task = task }
    }

    func stop() { state.withLock { $0.task }?.cancel() }

    private var interval: Duration { state.withLock { $0.isAlone } ? Self.intervalAlone : Self.intervalJoined }
}
