// Removes copies of files from the spool when nobody needs them any more: nothing will read them, or their batch is gone.

import ClusterModel
import Coordination
import ImageSources
import Logging
import NodeSupport
import ServiceLifecycle
import SystemSupport

/// Scans the spool at startup and then once a minute. Restores the replicas of uploads after the members change.
package struct SpoolSweeper: Service {
    private static let interval: Duration = .seconds(60)
    /// Gathers the changes of members that come together into one repair.
    private static let shortestPause: Duration = .seconds(2)

    package let spool: Spool
    let needs: @Sendable () -> OriginalNeeds
    let uploads: Uploads
    package let logger: Logger

    package func run() async {
        let queue = BlockingQueue("spool-sweep")
        await runUntilShutdown {
            var repairedFor: Set<NodeID> = []
            var (isRegular, nextSweep): (Bool, ContinuousClock.Instant) = (true, .now)
            while !Task.isCancelled {
                let members: Set<NodeID> = uploads.loop.snapshot?.placement.alive ?? []
                uploads.resolver.kept.removeExpired()
                do {
                    // A draining node may hand over further files after an early repair, so that one is repeated.
                    if members != repairedFor, try await queue.run({ try uploads.repair(needs()) }), isRegular {
                        repairedFor = members
                    }
                    let count: Int =
                        !isRegular
                        ? 0
                        : try await queue.run {
                            let needs: OriginalNeeds = needs()
                            return try spool.sweep { try need($0, $1, needs) }
                        }
                    if count > 0 { logger.info("removed \(count) spooled files that are no longer needed") }
                } catch {
                    logger.warning("the spool could not be scanned: \(error)")
                }
                if isRegular { nextSweep = .now + Self.interval }
                await uploads.loop.waiters.wait(atMost: max(.zero, nextSweep - .now)) { $0.placement.alive != members }
                guard (try? await Task.sleep(for: Self.shortestPause)) != nil else { return }
                isRegular = .now >= nextSweep
            }
        }
    }

    private func need(_ key: JobKey, _ fingerprint: SourceFingerprint?, _ needs: OriginalNeeds) throws -> Spool.Need {
        if fingerprint?.isUpload == true, !spool.isCrowded {
            // Even a finished upload stays while there is room, for `redo` and the dashboard.
            let found: OriginalNeeds.Found = try needs.find([key], false)
            if found.jobs[key]?.specification.hasCopy(fingerprint) == true { return .pending }
            return found.unknown.isEmpty ? .stale : .unknown
        }
        return switch try needs.needs(ofCopies: [(key, fingerprint)])[0] {
        case .needed(let original): original.isSpare && original.file.isUpload ? .ended : .pending
        case .ended: .ended
        case .noJob: .stale
        case .unknown: .unknown
        }
    }
}
