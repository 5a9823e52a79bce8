// Removes copies of files from the spool when nobody needs them any more: their jobs have ended, or their batch is gone.

import ClusterModel
import Coordination
import ImageSources
import Ledger
import Logging
import NodeSupport
import ServiceLifecycle
import SystemSupport
import Wire

/// What a spooled copy is needed for, as far as this node can find out. Its calls block.
struct SpoolNeeds: Sendable {
    /// The record that this node has of a job; nil when it has none.
    let record: @Sendable (JobKey) throws -> Record?
    /// Whether this node holds the job's shard and has compared it with the other replicas: else the record may be old.
    let isCurrent: @Sendable (JobKey) -> Bool
    /// Nodes that should hold the record, without this one.
    let holders: @Sendable (JobKey) -> [NodeID]
    /// What a node knows of some jobs; nil when it does not answer.
    let lookup: @Sendable (_ keys: [JobKey], _ node: NodeID) -> [Ocr_V1_JobDetail]?

    func need(_ key: JobKey, _ fingerprint: SourceFingerprint?) throws -> Spool.Need {
        if let record = try record(key) {
            guard isCurrent(key) else { return .unknown }
            // Of a file that was submitted again the copy may be here before the record is.
            guard record.specification.fingerprint == fingerprint else { return .stale }
            return record.outcome == .pending ? .pending : .ended
        }
        let holders = holders(key)
        for holder in holders {
            guard let details = lookup([key], holder) else { return .unknown }
            if let found = details.first(where: { $0.line.job == key.description }) {
                return found.line.outcome == Outcome.pending.name ? .unknown : .ended
            }
        }
        // All that should know the job do not: its batch was removed.
        return holders.isEmpty ? .unknown : .stale
    }
}

/// Scans the spool at startup and then once a minute. Restores the replicas of uploads after the members change.
package struct SpoolSweeper: Service {
    private static let interval: Duration = .seconds(60)

    package let spool: Spool
    let needs: SpoolNeeds
    let uploads: Uploads
    package let logger: Logger

    package func run() async {
        let queue = BlockingQueue("spool-sweep")
        await runUntilShutdown {
            var repairedFor: [NodeID] = []
            repeat {
                uploads.resolver.kept.removeExpired()
                do {
                    let members: [NodeID] = uploads.loop.snapshot?.placement.alive.sorted() ?? []
                    if members != repairedFor, try await queue.run({ try uploads.repair() }) { repairedFor = members }
                    let count: Int = try await queue.run {
                        try spool.sweep { try $1?.isUpload == true ? uploads.need($0, $1) : needs.need($0, $1) }
                    }
                    if count > 0 { logger.info("removed \(count) spooled files that are no longer needed") }
                } catch {
                    logger.warning("the spool could not be scanned: \(error)")
                }
            } while (try? await Task.sleep(for: Self.interval)) != nil
        }
    }
}
