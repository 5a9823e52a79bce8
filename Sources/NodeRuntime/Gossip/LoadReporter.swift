// Tells the membership core how busy this node is, so that the others hear it with every probe
// (docs/internals/membership.md).

internal import ClusterModel
internal import Coordination
import Dispatch
internal import Membership
internal import NodeCore

/// Reads the figures about once a second, on a queue of its own.
///
/// `@unchecked Sendable`: the timer is set once in the initialiser; everything else is immutable.
final class LoadReporter: @unchecked Sendable {
    private static let interval = DispatchTimeInterval.milliseconds(1_000)

    private let timer: any DispatchSourceTimer

    /// - Parameter onTick: called each time, on the queue.
    init(
        loop: StepLoop, departure: Departure, gossip: GossipLoop, costs: CostBook,
        onTick: @escaping @Sendable () -> Void = {}
    ) {
        timer = DispatchSource.makeTimerSource(queue: DispatchQueue(label: "load"))
        timer.setEventHandler {
            onTick()
            guard let snapshot = loop.snapshot else { return }
            var figures = LoadFigures(
                of: snapshot, busy: snapshot.busySlots, isDraining: snapshot.drain != nil,
                deadlineSeconds: departure.remainingSeconds)
            let cost = costs.own(at: .now)
            (figures.costPerHour, figures.costSoFar) = (cost.perHour, cost.spent)
            gossip.post(.load(figures))
        }
    }

    func start() {
        timer.schedule(deadline: .now(), repeating: Self.interval, leeway: .milliseconds(100))
        timer.resume()
    }

    func stop() { timer.cancel() }
}
