// Explains why a job that has never been attempted is waiting. A node tries a failing origin with an occasional file,
// not with every job, so most of the origin's jobs have no failure of their own to show.

import ClusterModel

/// The origins (hosts, peers or folders) from which a node's latest read failed, each with the reason.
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

    /// Returns the record for display, never for storage. A pending record without a failure gets that of its origin.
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
