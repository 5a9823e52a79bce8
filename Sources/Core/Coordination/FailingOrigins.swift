// Why a job waits that nobody has tried. A place that brings nothing is asked for a file now and then, not for each of its million.

import ClusterModel

/// The places whose latest file did not come to a node.
package struct FailingOrigins: Sendable {
    private let node: NodeID
    private var failures: [SourceOrigin: Failure] = [:]

    /// - Parameter waits: of that node's snapshot.
    package init(_ waits: [WaitingJobs], at node: NodeID) {
        self.node = node
        for wait in waits {
            guard case .origin(let origin) = wait.need, let failure = wait.failure else { continue }
            failures[origin] = Failure(.sourceUnreachable, "waits behind another job: " + failure.detail)
        }
    }

    /// A record as it is shown, never stored: a pending one without a reason of its own has that of its place.
    package func explaining(_ record: Record) -> Record {
        guard !failures.isEmpty, record.outcome == .pending, record.lastFailure == nil,
            let origin = failures.keys.filter({ $0.isFolder(of: record.specification.source) }).min()
                ?? record.specification.fetchOrigin(for: node), let failure = failures[origin]
        else { return record }
        var shown = record
        shown.lastFailure = AttemptFailure(attempt: record.attempts, failure: failure)
        return shown
    }
}
