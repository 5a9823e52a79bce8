// Simulates a cluster in which one node is degraded while clients keep submitting. The fault lasts until all work has
// finished in spite of it, and in some runs until the end. Timing is that of a real node with default settings.

internal import ClusterModel
internal import Coordination

/// Runs a simulated cluster through one `Degradation`, and checks that work finishes and the cluster recovers.
final class DegradationDriver {
    /// From the last submission until all work has finished: a lease of the degraded node may have to expire first.
    private static let progressBound: Duration = .seconds(90)
    /// From the end of the fault until the node leads its shards again.
    private static let returnBound: Duration = .seconds(90)

    private let world: ClusterWorld
    private var chance: Chance
    private let kind: ClusterPlan.Fault
    private var outcome: ClusterPlan.Outcome = ClusterPlan.Outcome()
    private var nextNumber: Int = 0

    init(world: ClusterWorld, chance: Chance, kind: ClusterPlan.Fault) {
        self.world = world
        self.chance = chance
        self.kind = kind
    }

    /// Runs the whole plan.
    func run(_ healingBound: Duration) -> ClusterPlan.Outcome {
        world.world.network.latencyMean = chance.uniform(.microseconds(50), .milliseconds(10))
        world.refusesConnections = chance.happens(0.3)
        let isFormed = world.world.run(within: .seconds(20)) { _ in
            world.nodes.allSatisfy { $0.core?.placement.alive.count == world.nodes.count }
        }
        guard isFormed != nil else {
            world.violate(.rest, "the cluster did not form")
            return outcome
        }
        world.world.run(for: .seconds(3))
        if chance.happens(0.7) { submit() }
        world.world.run(for: chance.uniform(.zero, .seconds(2)))

        // The degraded node may take itself for the primary of anything.
        world.checker.openWindows += 1
        world.checker.allowDuplicates(world.pendingCount())
        let degradation = Degradation(kind, in: world, chance: &chance)
        note("\(kind.rawValue) \(degradation.text)")
        var watch = PrimaryChecker(degradation, in: world)
        work(for: chance.uniform(.seconds(32), chance.happens(0.15) ? .seconds(150) : .seconds(45)), &watch)
        outcome.secondsToPassOver = watch.detection?.inSeconds
        if !wait(within: Self.progressBound, &watch, until: { _ in unfinished(degradation) == nil }) {
            world.violate(.progress, unfinished(degradation) ?? "work finished too late")
        }
        guard world.violations.isEmpty, chance.happens(0.6) else { return outcome }

        note("recovers")
        degradation.end(in: world)
        watch.noteRecovery()
        let start = world.now
        if !wait(within: Self.returnBound, &watch, until: { $0.passedOver == nil }) {
            world.violate(.recovery, "after the recovery, \(watch.passedOver ?? "")")
        }
        work(for: .seconds(8), &watch)
        guard wait(within: healingBound, &watch, until: { _ in world.reasonNotQuiescent() == nil }) else {
            world.violate(.rest, world.reasonNotQuiescent() ?? "at rest too late")
            return outcome
        }
        outcome.secondsToRest = (world.now - start).inSeconds
        world.checkRest()
        return outcome
    }

    private func note(_ text: String) { outcome.faults.append("\(world.now.nanoseconds / 1_000_000) ms: \(text)") }

    private func submit() {
        let numbers = nextNumber..<nextNumber + 5 + chance.number(below: 20)
        nextNumber = numbers.upperBound
        world.submit(
            SubmissionTask(
                name: "batch", numbers: numbers, language: "deu", version: 1,
                behaviours: numbers.map { _ in .succeeds },
                durations: numbers.map { _ in chance.exponential(mean: .milliseconds(400)) + .milliseconds(5) }))
    }

    /// Submits now and then, beginning at once.
    private func work(for duration: Duration, _ watch: inout PrimaryChecker) {
        let end = world.now + duration
        while world.now < end, world.violations.isEmpty {
            submit()
            _ = wait(within: min(end - world.now, chance.uniform(.seconds(5), .seconds(35))), &watch) { _ in false }
        }
    }

    private func wait(within bound: Duration, _ watch: inout PrimaryChecker, until isOver: (PrimaryChecker) -> Bool)
        -> Bool
    {
        let end = world.now + bound
        while world.now < end {
            world.world.run(for: PrimaryChecker.interval)
            watch.check()
            if isOver(watch) { return true }
        }
        return false
    }

    /// Why `wait` would not return at a healthy node; nil when it would.
    private func unfinished(_ degradation: Degradation) -> String? {
        if world.client.openCount > 0 { return "\(world.client.openCount) submissions are not confirmed" }
        guard let placement = world.nodes.first(where: { !$0.isDegraded })?.core?.placement else { return nil }
        for job in world.jobs.jobs {
            guard let primary = placement.primary(of: job.key).flatMap({ world.byID[$0] }) else {
                return "\(ClusterText.text(job.key)) has no primary"
            }
            let record = world.record(job.key, on: primary)
            if let record, record.outcome == .failed || record.failures > degradation.excusedFailures {
                world.violate(.outcome, "\(ClusterText.text(record)) is sound, and was blamed for a machine's fault")
                return nil
            }
            // The client was told that only one disk has it.
            let isStranded = record == nil && job.promise?.copies == 1
            if record?.outcome != .done, !isStranded {
                return
                    "\(record.map(ClusterText.text) ?? "no \(ClusterText.text(job.key))") at its primary \(primary.name)"
            }
        }
        return nil
    }
}
