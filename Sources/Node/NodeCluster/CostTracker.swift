// Tracks what the machines of a cluster cost. Each node gossips its hourly price and its accumulated cost with its
// load, and every node stores what it has received, so that a machine that has left still counts.
//
// Invariant: a machine's accumulated cost only grows. Of two amounts for one node, the greater is the newer, whichever
// node reports it.

import ClusterModel
import Logging
import Synchronization

/// Amounts in millionths of a dollar (or of whatever currency the operator thinks in).
package struct MachineCost: Hashable, Sendable {
    package var perHour: UInt64
    /// For the time that its nodes ran.
    package var spent: UInt64

    package init(perHour: UInt64, spent: UInt64) {
        self.perHour = perHour
        self.spent = spent
    }

    /// - Parameter dollars: 0 or more.
    package static func micros(_ dollars: Double) -> UInt64 {
        UInt64(clamping: Int64(min(max(0, dollars) * 1e6, 9e18)))
    }
    package static func dollars(_ micros: UInt64) -> Double { Double(micros) / 1e6 }
}

/// The costs of this machine and of every other one that this node has heard of, saved in the data directory.
package final class CostTracker: Sendable {
    private struct State {
        var others: [NodeID: MachineCost]
        var nextSave: ContinuousClock.Instant
    }

    /// Between two writes of the file: what a power cut may forget of the own costs.
    private static let saveInterval = Duration.seconds(60)

    package let node: NodeID
    private let directory: String?
    private let perHour: UInt64
    /// What this machine had cost when the node started.
    private let before: UInt64
    private let startedAt: ContinuousClock.Instant
    private let state: Mutex<State>

    /// - Parameters:
    ///   - directory: the data directory; nil keeps nothing. A file that cannot be read counts as an empty one.
    ///   - perHour: what this machine costs; 0 where it costs nothing, or nobody has said.
    package init(node: NodeID, perHour: UInt64, directory: String?, startedAt: ContinuousClock.Instant) {
        self.node = node
        self.perHour = perHour
        self.directory = directory
        self.startedAt = startedAt
        var stored = directory.map { ClusterFiles.costs(directory: $0) } ?? [:]
        before = stored.removeValue(forKey: node)?.spent ?? 0
        state = Mutex(State(others: stored, nextSave: startedAt + Self.saveInterval))
    }

    /// This machine's.
    package func own(at now: ContinuousClock.Instant) -> MachineCost {
        let hours = max(0, (now - startedAt).inSeconds) / 3_600
        return MachineCost(perHour: perHour, spent: before + MachineCost.micros(hours * MachineCost.dollars(perHour)))
    }

    /// Takes what a machine, or another one about it, has said. Machines beyond `Limits.costMachineCount` are not counted.
    package func note(_ cost: MachineCost, of id: NodeID) {
        guard id != node, cost.perHour > 0 || cost.spent > 0 else { return }
        state.withLock { state in
            if let known = state.others[id] {
                guard cost.spent > known.spent else { return }
            } else {
                guard state.others.count < Limits.costMachineCount else { return }
            }
            state.others[id] = cost
        }
    }

    /// All that are known, this machine included.
    package func costs(at now: ContinuousClock.Instant) -> [NodeID: MachineCost] {
        var costs = state.withLock { $0.others }
        costs[node] = own(at: now)
        return costs
    }

    /// Saves the costs if a save is due or `isLast` is set. Costs are only informational, so a write error is logged
    /// and otherwise ignored. Call it on a queue that may block.
    package func keep(isLast: Bool, _ logger: Logger) {
        let now: ContinuousClock.Instant = .now
        let isDue = state.withLock { state in
            guard isLast || now >= state.nextSave else { return false }
            state.nextSave = now + Self.saveInterval
            return true
        }
        do throws(OperationError) {
            if isDue { try save(at: now) }
        } catch {
            logger.warning("cannot save the costs: \(error.message)")
        }
    }

    /// Writes the file; not that of a cluster of which nobody has said a price.
    func save(at now: ContinuousClock.Instant) throws(OperationError) {
        guard let directory else { return }
        let costs = costs(at: now).filter { $0.value.perHour > 0 || $0.value.spent > 0 }
        guard !costs.isEmpty else { return }
        try ClusterFiles.write(costs: costs, directory: directory)
    }
}
