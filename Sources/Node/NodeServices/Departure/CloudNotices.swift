// What a cloud's notices do to this node (docs/operating/scaling-down.md#spot-interruptions): one of an end drains it
// as SIGTERM does, in the time
// that is left; a mere recommendation stops it from taking others' work.

import CloudMetadata
import ClusterModel
import Coordination
import Logging
import NodeEngine
import NodeSupport
import Synchronization

/// Listens to the machine's cloud while the node runs.
package final class CloudNotices: Sendable {
    private struct State {
        /// What holds now, for people: an end, which is never taken back, and advice.
        var end: String?
        var caution: String?
    }

    private let state = Mutex(State())
    private let engine: NodeEngine
    private var logger: Logger { engine.logger }

    init(_ engine: NodeEngine) { self.engine = engine }

    /// "EC2 rebalance recommendation at 12:34:56"; nil when the cloud announces nothing.
    package var text: String? { state.withLock { $0.end ?? $0.caution } }

    /// Polls until the group stops it. On no cloud, nothing is asked of anybody.
    package func run(_ drainControl: DrainControl) async {
        guard let settings = engine.options.cloud else { return }
        let metadata = settings.metadata
        logger.info(
            "polling \(metadata.cloud.title) for interruption notices at \(metadata.endpoint) (\(metadata.evidence))")
        let seed: UInt64 = engine.facts.id.bits.low ^ engine.facts.boot.rawValue
        let watch = NoticeWatch(settings.metadata, interval: settings.poll, seed: seed)
        let time = NoticeWatch.systemTime()
        await runUntilShutdown { [self] in
            await watch.run(now: time) { await take($0, settings, drainControl, at: time().instant) }
        }
    }

    private func take(_ change: NoticeChange, _ settings: CloudSettings, _ control: DrainControl, at now: Instant) async
    {
        switch change {
        case .ends(let notice):
            state.withLock { $0.end = notice.reason }
            let left = notice.deadline - now
            logger.notice("\(notice.reason): the machine has \(Int(left.inSeconds)) s")
            // A machine that is taken away does not come back with its data.
            if engine.departure.mode == .restart { _ = control.cancel() }
            await control.begin(
                DrainParameters(
                    deadline: settings.deadline(within: left), endsAtDeadline: true, isFinal: true,
                    reason: notice.reason))
        case .caution(let text):
            state.withLock { $0.caution = text }
            logger.notice("\(text): no longer taking work from other nodes")
            engine.loop.post(.setStealing(false))
        case .cautionWithdrawn:
            state.withLock { $0.caution = nil }
            logger.notice("the recommendation was withdrawn: taking work from other nodes again")
            engine.loop.post(.setStealing(true))
        case .unanswered(let why): logger.warning("interruption notices would be missed: \(why)")
        case .answeredAgain: logger.notice("the cloud metadata service is reachable again")
        }
    }
}
