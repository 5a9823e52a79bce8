// Caches the cluster's status between scrapes of `/metrics` (docs/reference/http.md#metrics).

import ClusterModel
import Dashboard
import Reports
import Synchronization

/// A cache of the cluster-wide values of `/metrics`. Every node is scraped, and each has to query all the others, so
/// the cache lasts longer the more nodes there are.
final class ClusterMetrics: Sendable {
    /// The cache's lifetime per live node. No node is then queried more than twice a second, however many are scraped.
    private static let agePerNode = Duration.milliseconds(500)

    private let known = Mutex<(overview: Overview, at: ContinuousClock.Instant)?>(nil)

    /// Returns the cached values, or nil if they have expired. Always nil on a single node, which queries only itself.
    func recent(at now: ContinuousClock.Instant) -> Overview? {
        known.withLock { known in
            guard let known else { return nil }
            let count = known.overview.status.nodes.count { $0.isPresent }
            guard count > 1, now - known.at < Self.agePerNode * count else { return nil }
            return known.overview
        }
    }

    func keep(_ overview: Overview, at now: ContinuousClock.Instant) { known.withLock { $0 = (overview, now) } }
}
