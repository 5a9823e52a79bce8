// What scrapes of `/metrics` share.

import ClusterModel
import Dashboard
import Synchronization
import Wire

/// What `/metrics` tells of the whole cluster (docs/reference/http.md#metrics). Every node is scraped, and each of them
/// has to ask all
/// others: the more there are, the less often they do.
final class ClusterMetrics: Sendable {
    private struct Known {
        let status: Ocr_V1_StatusResponse
        let failures: FailureSummary
        let at: ContinuousClock.Instant
    }

    /// So no node is asked more than twice a second, however many are scraped.
    private static let agePerNode = Duration.milliseconds(500)

    private let known = Mutex<Known?>(nil)

    /// Nil when it is time to ask, and always on a node that is alone: it asks itself only.
    func recent(at now: ContinuousClock.Instant) -> (status: Ocr_V1_StatusResponse, failures: FailureSummary)? {
        known.withLock { known in
            guard let known else { return nil }
            let count = known.status.nodes.count { $0.state != "left" && $0.state != "dead" }
            guard count > 1, now - known.at < Self.agePerNode * count else { return nil }
            return (known.status, known.failures)
        }
    }

    func keep(_ status: Ocr_V1_StatusResponse, _ failures: FailureSummary, at now: ContinuousClock.Instant) {
        known.withLock { $0 = Known(status: status, failures: failures, at: now) }
    }
}
