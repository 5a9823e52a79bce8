// The life of a rented fleet: it grows and shrinks tenfold, loses any number of disks at once, and its submissions are
// interrupted. Jobs may be lost. The one thing that must never happen is an answer that is complete without them.
//
// After healing, the clients repeat their commands, and the answers must become complete again.

internal import ClusterModel
internal import Coordination

/// Drives one world and checks every answer against what its clients have submitted.
final class FleetDriver {
    private static let questionInterval: Duration = .milliseconds(400)
    /// How long after a node's end another may still act on its acknowledgement.
    private static let acknowledgementLifetime: Duration = .seconds(2)
    /// Machines that one world may ever have.
    private static let machineLimit: Int = 45
    /// In cells up to this size, restored jobs are always recognised (`CellMarks.isRestored`).
    private static let exactCellCount: Int = 40

    private let world: ClusterWorld
    private var chance: Chance
    private var submissions: [FleetSubmission] = []
    private var outcome: ClusterPlan.Outcome = ClusterPlan.Outcome()

    init(world: ClusterWorld, chance: Chance) {
        self.world = world
        self.chance = chance
    }

    private var batches: [BatchID] { Set(submissions.map(\.batch)).sorted() }
    private var staying: [ClusterNode] { world.running.filter { !$0.isGone && $0.drain == nil } }

    /// Runs the whole plan.
    func run(_ healingBound: Duration) -> ClusterPlan.Outcome {
        world.world.network.latencyMean = chance.uniform(.microseconds(50), .milliseconds(20))
        _ = world.world.run(within: .seconds(20)) { $0.agrees }
        submit()
        for _ in 0..<3 + chance.number(below: 5) {
            watch(for: chance.uniform(.milliseconds(100), chance.happens(0.3) ? .seconds(20) : .seconds(3)))
            let what = inject()
            outcome.faults.append("\(world.now.nanoseconds / 1_000_000) ms: \(what)")
            if chance.happens(0.5) { submit() }
        }
        watch(for: .seconds(2))
        let healer = FaultDriver(world: world, chance: chance, kinds: [], hasOperatorErrors: false)
        healer.heal()
        let start = world.now
        guard settle(within: healingBound, followsAdvice: false) else { return outcome }
        outcome.secondsToRest = (world.now - start).inSeconds
        checkQuietWithoutLoss()
        checkRestoredFromSinks()
        // What was interrupted is resumed first, and then the repair lists everything again.
        for submission in submissions.filter({ !$0.isConfirmed }) + submissions { repeatToEnd(submission) }
        if world.settings.writesToSinks, let node = world.open.first {
            for batch in batches { world.restoreParts(of: batch, through: node) }
        }
        guard settle(within: healingBound) else { return outcome }
        checkRestored(healingBound)
        world.checkRest()
        return outcome
    }

    // MARK: Faults

    private func inject() -> String {
        if world.settings.writesToSinks, chance.happens(0.3), let kind = pick(ClusterPlan.Fault.storeFaults),
            let node = pick(world.running)
        {
            return
                "\(kind) \(world.injectStoreFault(kind, at: node, for: chance.uniform(.seconds(1), .seconds(30))) ?? "")"
        }
        return switch chance.number(below: 8) {
        case 0, 1: grow()
        case 2: shrink()
        case 3, 4, 5: loseDisks()
        case 6: interrupt()
        default: cut()
        }
    }

    private func submit() {
        guard let node = pick(world.open) else { return }
        if let earlier = pick(submissions.filter { !$0.isRunning }), chance.happens(0.3) {
            return earlier.start(through: node)
        }
        let first = submissions.last?.numbers.upperBound ?? 0
        let submission = FleetSubmission(
            id: UInt64(submissions.count + 1), batch: BatchID(name: chance.happens(0.8) ? "main" : "other"),
            numbers: first..<first + 5 + chance.number(below: 70), in: world)
        submissions.append(submission)
        submission.start(through: node)
    }

    private func grow() -> String {
        let present = staying.count
        let wanted = present <= 3 && chance.happens(0.4) ? 9 * present : 1 + chance.number(below: 5)
        let count = max(0, min(wanted, Self.machineLimit - world.nodes.count))
        for _ in 0..<count { world.start(world.addNode()) }
        return "\(count) nodes join \(present)"
    }

    /// SIGTERM to most nodes. Each machine is terminated at its deadline, whatever it has handed over by then.
    private func shrink() -> String {
        let candidates = staying.filter(\.isOpen).shuffled(using: &chance.generator)
        let leaving = candidates.dropFirst(max(1, candidates.count / (chance.happens(0.5) ? 10 : 2)))
        let deadline = chance.uniform(.milliseconds(20), chance.happens(0.5) ? .milliseconds(500) : .seconds(10))
        for node in leaving {
            world.drain(node, DrainDirective(mode: .leave, deadline: deadline))
            world.after(deadline) { world in
                guard !node.isGone else { return }
                world.world.leave(node.member)
                node.stopCore()
                node.isGone = true
                node.disk.isDestroyed = true
                Self.honourAcknowledgements(of: node, in: world)
            }
        }
        return "\(leaving.count) of \(candidates.count) nodes leave within \(deadline.inSeconds.text(2)) s"
    }

    private func loseDisks() -> String {
        let candidates = staying.shuffled(using: &chance.generator)
        let lost = candidates.prefix(candidates.count > 1 ? 1 + chance.number(below: candidates.count - 1) : 0)
        for node in lost {
            world.destroy(node)
            Self.honourAcknowledgements(of: node, in: world)
        }
        return "\(lost.count) of \(candidates.count) disks are lost"
    }

    /// A node may drop a record that all new replicas have acknowledged, before it can know that all of them are gone.
    private static func honourAcknowledgements(of node: ClusterNode, in world: ClusterWorld) {
        world.checker.justDestroyed.append(node)
        world.after(acknowledgementLifetime) { $0.checker.justDestroyed.removeAll { $0 === node } }
    }

    private func interrupt() -> String {
        guard let submission = pick(submissions.filter(\.isRunning)) else { return "nothing to interrupt" }
        submission.interrupt()
        return "submission \(submission.id) is interrupted"
    }

    private func cut() -> String {
        let sides = world.nodes.map { _ in chance.number(below: 2) }
        let duration = chance.uniform(.seconds(1), .seconds(20))
        world.openWindow(for: duration)
        world.world.partition { $0.index < sides.count ? sides[$0.index] : 0 }
        world.after(duration) { $0.world.partition(nil) }
        return "partition \(sides) for \(duration.inSeconds.text(1)) s"
    }

    private func pick<Element>(_ list: [Element]) -> Element? { chance.pick(list) }

    // MARK: Answers

    private func watch(for duration: Duration) {
        let end = world.now + duration
        while world.now < end, world.stepCount < ClusterPlan.stepLimit {
            world.world.run(for: min(Self.questionInterval, end - world.now))
            guard let requester = pick(world.open), let batch = pick(batches) else { continue }
            _ = check(batch, requester)
        }
    }

    /// A complete answer must export every job of every submission that any of the answering nodes has heard of.
    private func check(_ batch: BatchID, _ requester: ClusterNode) -> SimulatedAnswer? {
        guard let answer = world.answer(about: batch, from: requester) else { return nil }
        outcome.answerCount += 1
        if case .short = answer.completeness { outcome.shortCount += 1 }
        guard answer.completeness == .complete else { return answer }
        outcome.completeCount += 1
        for submission in submissions where submission.batch == batch && answer.heardSubmissions.contains(submission.id)
        {
            let missing = submission.keys.filter { !world.isExported($0, by: answer) }
            guard !missing.isEmpty || !submission.hasReachedEnd else { continue }
            world.violate(
                .answer,
                "\(requester.name) says that \(batch) is complete without \(missing.count) jobs of submission \(submission.id): "
                    + missing.prefix(5).map { ClusterText.text($0) }.joined(separator: " "))
        }
        return answer
    }

    private func settle(within bound: Duration, followsAdvice: Bool = true) -> Bool {
        let start = world.now
        while world.now - start < bound, world.stepCount < ClusterPlan.stepLimit {
            watch(for: .seconds(2))
            if !submissions.contains(where: \.isRunning),
                world.reasonNotQuiescent(awaitsDelivery: followsAdvice) == nil,
                world.closeSinks(followsAdvice: followsAdvice), !submissions.contains(where: \.isRunning)
            {
                return true
            }
        }
        world.violate(
            .rest,
            world.reasonNotQuiescent() ?? "a submission does not end, or \(world.client.unprovedSinks.values.sorted())")
        return false
    }

    /// With every job present, only an unfinished submission or an unproven restoration may keep an answer incomplete.
    private func checkQuietWithoutLoss() {
        guard let requester = world.open.first else { return }
        for batch in batches where world.nodes.allSatisfy({ !$0.isGone }) {
            guard let answer = check(batch, requester), case .short(let count) = answer.completeness else { continue }
            world.violate(.answer, "no disk was lost, and \(requester.name) says that \(batch) is short by \(count)")
        }
    }

    /// Whatever a proved sink has heard of is a job again, without anybody submitting it.
    private func checkRestoredFromSinks() {
        for batch in world.open.prefix(1).flatMap(world.sinkBatches) where world.client.unprovedSinks[batch.id] == nil {
            let location: SinkLocation = world.store[batch.id.name]
            for key in SimulatedIndex(location.jobFiles(of: location.label)).newest.map(\.record.key).sorted()
            where world.running.allSatisfy({ world.record(key, on: $0) == nil }) {
                world.violate(.sink, "only the sink has \(ClusterText.text(key)), and it was closed")
            }
        }
    }

    private func repeatToEnd(_ submission: FleetSubmission) {
        guard let node = pick(world.open) else { return }
        submission.start(through: node)
        while submission.isRunning, world.stepCount < ClusterPlan.stepLimit { watch(for: .seconds(1)) }
        if !submission.isConfirmed { world.violate(.reply, "submission \(submission.id) fails in a healthy cluster") }
    }

    /// Everything was submitted again. Only in a large cell may the proof fail; an operator then accepts the shortfall.
    private func checkRestored(_ healingBound: Duration) {
        guard let requester = pick(world.open) else { return }
        for batch in batches {
            guard let answer = check(batch, requester), answer.completeness != .complete else { continue }
            let keys = submissions.filter { $0.batch == batch }.flatMap(\.keys)
            let isExcused = answer.waivers.cells.keys.allSatisfy { cell in
                keys.count { world.settings.layout.shard(of: $0) == cell.shard } > Self.exactCellCount
            }
            // Further parts come back through the line of their first part, unless the sink has lost that too.
            let lacksOnlyParts: Bool =
                world.store[batch.name].damageCount > 0 && keys.allSatisfy { world.isExported($0, by: answer) }
            if isExcused || lacksOnlyParts, !answer.waivers.isEmpty {
                world.ask(requester, .change) { .announce($0, batch, answer.waivers) }
                guard settle(within: healingBound), check(batch, requester)?.completeness != .complete else { continue }
            }
            world.violate(
                .answer, "all of \(batch) was submitted again, and \(requester.name) says \(answer.completeness)")
        }
    }
}
