// Checks and closes sinks while nobody waits for them, and holds what this node remembers of each sink. The nodes take
// turns by the rule of `Duties`.

import ClusterModel
import Coordination
import Ledger
import Logging
import NodeCore
import NodeEngine
import NodeSupport
import Synchronization
import SystemSupport

/// The keeper of one node.
package final class SinkKeeper: Sendable {
    /// What is due for one sink. While this value stays the same, a closed sink stays closed.
    private enum Duty: Hashable, Sendable {
        /// Another cluster may have used the sink while this node was stopped.
        case catchUp(Batch)
        case close(SinkBatch, [Watch])
        /// A running watch keeps the sink open, so it is compared with its batch from time to time.
        case recheck(BatchID)
        /// This node reports a failed check, so it must also notice when the sink is sound again.
        case inspect(BatchID)
    }

    /// Between two rounds. Duties become due with time and with the work of peers, which no local event reports.
    private static let interval = Duration.seconds(2)
    /// The time between two repeated checks of a sink is at least this long, and this many times as long as a check.
    private static let recheckInterval: Duration = .seconds(20)
    private static let recheckFactor: Int = 20

    let openings = SharedRuns<BatchID, BatchID, Void>()
    let checks = SharedRuns<BatchID, SinkCheck, Finding>()
    let peerChecks = SharedRuns<BatchID, SinkCheck, Finding>()
    private let memories = Mutex<[BatchID: SinkMemory]>([:])

    func memory(of id: BatchID) -> SinkMemory { memories.withLock { $0[id] } ?? SinkMemory() }

    func remember(_ id: BatchID, _ change: @Sendable (inout SinkMemory) -> Void) {
        memories.withLock { change(&$0[id, default: SinkMemory()]) }
    }

    /// Runs until its group stops it.
    package func run(_ sinks: BatchSinks) async {
        await runUntilShutdown { [self] in
            let (reader, reads) = (sinks.own.reader, sinks.own.reads)
            var duties = Duties<Duty>(.sink)
            var done: Set<Duty> = []
            var rest: [BatchID: Duration] = [:]
            var inherited: [Duty]?
            repeat {
                await sinks.indexes.removeUnused()
                // A ledger that cannot be read closes nothing, and the next round tries again.
                guard let found = try? await reads.run({ try reader.sinkBatches() }) else { continue }
                let live = Set(found.map(\.batch.id))
                memories.withLock { $0 = $0.filter { live.contains($0.key) || $0.value.opened != nil } }
                inherited = inherited ?? found.map { .catchUp($0.batch) }
                let idle: [SinkBatch] = found.filter { !$0.hasPending }
                let failed: [BatchID] = sinks.own.sinks.failedChecks.withLock { failed in
                    failed = failed.filter { id, _ in idle.contains { $0.batch.id == id } }
                    return failed.keys.sorted()
                }
                let all: [Duty] = (inherited ?? []) + idle.map { Self.duty(for: $0, sinks) } + failed.map(Duty.inspect)
                done.formIntersection(all)
                duties.keep(where: Set(all).subtracting(done).contains)
                let alive: [NodeID] = sinks.loop.snapshot.map { Array($0.placement.alive) } ?? []
                let shared: Int? = DutyPolicy.rank(of: sinks.facts.id, for: 0, among: alive)
                for duty in all where !done.contains(duty) {
                    let begin: Instant = sinks.loop.now
                    let (rank, grace): (Int?, Duration) =
                        switch duty {
                        case .catchUp, .close: (shared, .zero)
                        case .recheck(let id): (shared, rest[id] ?? Self.recheckInterval)
                        case .inspect(let id): (0, rest[id] ?? Self.recheckInterval)
                        }
                    guard let rank, rank < DutyPolicy.candidateCount,
                        duties.isTurn(duty, rank: rank, grace: grace, at: begin)
                    else { continue }
                    let problem: String? = await Self.perform(duty, sinks)
                    if let problem { sinks.logger.debug("\(problem)") }
                    switch duty {
                    case .recheck(let id), .inspect(let id):
                        rest[id] = max(Self.recheckInterval, (sinks.loop.now - begin) * Self.recheckFactor)
                        duties.succeed(duty)
                    case .catchUp, .close:
                        if problem == nil { done.insert(duty) } else { duties.fail(duty, at: sinks.loop.now) }
                    }
                }
            } while (try? await Task.sleep(for: Self.interval)) != nil
        }
    }

    private static func duty(for found: SinkBatch, _ sinks: BatchSinks) -> Duty {
        let watches: [Watch] = sinks.watches(of: found.batch.id)
        return watches.contains(where: \.isRunning) ? .recheck(found.batch.id) : .close(found, watches)
    }

    /// Returns why the duty is still due.
    private static func perform(_ duty: Duty, _ sinks: BatchSinks) async -> String? {
        let finding: Finding
        switch duty {
        case .catchUp(let batch):
            do { try await sinks.catchUp([batch], isForCommand: false) } catch { return "\(error)" }
            return nil
        case .close(let found, _): finding = await sinks.check(.background, of: found.batch.id)
        case .recheck(let id): finding = await sinks.check(.background, of: id)
        case .inspect(let id): finding = await sinks.check(.inspect, of: id)
        }
        return finding.state == .proved ? nil : finding.detail
    }
}
