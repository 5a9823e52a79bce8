// What the coordination core and the workers do, as lines of the log.

import ClusterModel
import Coordination
import FoundationEssentials
import Logging
import NodeSupport
import WorkerPool

extension Logger {
    /// A line for what the core has decided.
    package func note(_ event: CoordinatorEvent) {
        switch event {
        case .attemptFailed(let key, let source, let attempt, let failure, let wait):
            let next = wait.map { ", retrying in \($0)" } ?? ""
            info(
                "job \(key) attempt \(attempt) failed\(next): \(failure.text) [\(source.text)]",
                metadata: .job(key, source))
        case .jobFailed(let key, let source, let failure):
            warning("job \(key) failed: \(failure.text) [\(source.text)]", metadata: .job(key, source))
        case .diverged(let key, let source):
            warning("job \(key) has two different results [\(source.text)]", metadata: .job(key, source))
        case .improved(let key, let source):
            debug("job \(key) has a better result [\(source.text)]", metadata: .job(key, source))
        case .firstMissing(let key, let source):
            warning(
                "a second pass finished, but no node has the original result of job \(key) [\(source.text)]",
                metadata: .job(key, source))
        case .secondPassOfOtherFile(let key, let source):
            warning(
                "the second pass of job \(key) is not used, because its file has changed [\(source.text)]",
                metadata: .job(key, source))
        case .rejectedCopy(let peer, let key, let why):
            warning(
                "a replica of \(key) from \(peer) was rejected: \(why)", metadata: ["job": "\(key)", "peer": "\(peer)"])
        case .stole(let count, let peer): debug("took \(count) jobs over from \(peer)", metadata: .peer(peer))
        case .granted(let count, let peer): debug("gave \(count) jobs to \(peer)", metadata: .peer(peer))
        case .leaseExpired(let key, let peer):
            notice(
                "job \(key) is reassigned: no progress report from \(peer)",
                metadata: ["job": "\(key)", "peer": "\(peer)"])
        case .resting(let time, let failure):
            warning("other nodes finish the jobs that fail here; taking none for \(time): \(failure.text)")
        case .speculated(let key, let peer):
            info(
                "job \(key) is slow: running it speculatively on \(peer)",
                metadata: ["job": "\(key)", "peer": "\(peer)"])
        case .shardDropped(let shard):
            debug("shard \(shard.rawValue) is handed over", metadata: ["shard": "\(shard.rawValue)"])
        case .drainPhase(let phase): info("drain: \(phase.rawValue)")
        case .batchRemoved(let batch):
            notice(
                "batch \(batch.id) was removed, \(Self.requester(ofRemoval: batch))",
                metadata: ["batch": "\(batch.id.name)"])
        case .removalSparedBatch(let batch):
            notice(
                "batch \(batch.id) stays: a removal was of another batch of that name",
                metadata: ["batch": "\(batch.id.name)"])
        case .watchTakenOver(let id, let source, let peer):
            notice(
                "watch \(id) is taken over from \(peer), which is unavailable [\(source.text)]",
                metadata: ["watch": "\(id)", "peer": "\(peer)"])
        }
    }

    /// Describes on which node and when a batch's removal was requested. Earlier releases record only the node's ID.
    private static func requester(ofRemoval batch: Batch) -> String {
        guard let removal = batch.latestRemoval, removal.seconds > 0 else {
            return "as ordered on node \(batch.writer)"
        }
        let time = Date(timeIntervalSince1970: Double(removal.seconds)).formatted(.iso8601)
        return "as ordered on node \(removal.nodeName) (\(batch.writer)) at \(time)"
    }

    /// A line for what became of a worker.
    package func note(_ event: WorkerEvent) {
        switch event {
        case .started(let slot, let process, let sandbox, let engine):
            debug(
                "slot \(slot.rawValue): worker \(process) is ready (\(sandbox.text); \(engine.text))",
                metadata: ["slot": "\(slot.rawValue)", "pid": "\(process)"])
        case .fastEngineTurnedOff: break
        case .startFailed(let slot, let failure, let consecutive, let wait):
            error(
                "slot \(slot.rawValue): no worker (try \(consecutive), retrying in \(wait)): \(failure.detail)",
                metadata: ["slot": "\(slot.rawValue)"])
        case .died(let slot, let process, _, let failure):
            warning(
                "slot \(slot.rawValue): worker \(process): \(failure.text)",
                metadata: ["slot": "\(slot.rawValue)", "pid": "\(process)"])
        case .recycled(let slot, let process, let jobs, _):
            debug(
                "slot \(slot.rawValue): worker \(process) recycled after \(jobs) jobs",
                metadata: ["slot": "\(slot.rawValue)", "pid": "\(process)"])
        }
    }
}
