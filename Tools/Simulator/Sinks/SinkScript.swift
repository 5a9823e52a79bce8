// Short lives of one sink, each from its first submission to its export. `SinkMatrix` runs them with one fault at a time,
// and `ClusterPlan` with random ones.

internal import ClusterModel
internal import Coordination
internal import NodeCore

/// What the user of a sink does. Every script has a split file.
package enum SinkScript: String, CaseIterable, Sendable {
    /// Submits to two nodes, waits, and submits more to the closed sink.
    case submit
    /// A watch finds files twice, and is stopped.
    case watch
    case pdfs
    /// A fleet is lost while it owes results and PDFs, and a new one resumes.
    case resume
    /// `drain --cluster` under a running watch.
    case drain
    /// Cancels the jobs of a batch, waits, and retries them.
    case commands
    /// Removes a batch while it is being delivered, and submits other files under its name.
    case removal
    /// A fleet is stopped, another one finishes the batch and adds to it, and the first one is restarted.
    case oldFleet
    /// The nodes that have an adapted model are drained as soon as another has joined. A new fleet then needs the sink's.
    case model

    var deliversPDFs: Bool { self == .pdfs || self == .resume }
}

/// Plays one script. Each command is repeated until it succeeds.
final class SinkScriptDriver {
    private static let name: String = "scans"
    /// How long the user repeats one command.
    private static let retryTimeout: Duration = .seconds(400)

    private let world: ClusterWorld
    private let script: SinkScript
    /// Random faults that are left to inject.
    private var faultCount: Int
    private var outcome = ClusterPlan.Outcome()

    init(world: ClusterWorld, script: SinkScript, faultCount: Int) {
        (self.world, self.script, self.faultCount) = (world, script, faultCount)
    }

    private var batch: BatchID? { world.open.lazy.flatMap(world.sinkBatches).first?.id }

    /// Runs the whole script.
    func run() -> ClusterPlan.Outcome {
        awaitFleet()
        if faultCount > 0 { injectLater() }
        let numbers: Range<Int> = play()
        faultCount = 0
        world.healStore()
        for node in world.nodes { world.restart(node) }
        awaitFleet()
        // The last writes may be late, and the last damage follows a proof.
        var changeCount: Int
        repeat {
            world.releaseWrites(at: Self.name)
            until("late writes") { world.store.lateCount == 0 }
            changeCount = world.store[Self.name].authors.count
            wait(script == .drain ? .shutdown : .close)
        } while world.store[Self.name].authors.count > changeCount && world.violations.isEmpty
        checkEnd(numbers)
        return outcome
    }

    /// Returns the files that the batch has in the end.
    private func play() -> Range<Int> {
        switch script {
        case .submit:
            submit(0..<2)
            wait()
            submit(2..<3)
        case .watch:
            submit(0..<2, startsWatch: true)
            wait()
            submit(0..<3, startsWatch: true)
            until("stopping the watch") {
                guard let batch, let node = world.open.first else { return false }
                world.ask(node, .change) { .stopWatches($0, .batch(batch)) }
                return !world.isWatched(batch)
            }
        case .pdfs: submit(0..<3)
        case .resume:
            submitUntilFirstSegment()
            for node in world.nodes { world.discard(node) }
            startFleet()
            submit(0..<3)
        case .model:
            submit(0..<2)
            replaceFleet()
            for node in world.nodes { world.discard(node) }
            startFleet()
            submit(0..<3)
        case .drain:
            submit(0..<3, startsWatch: true)
            wait(.forecast)
            wait(.shutdown)
            wait(.unchanged)
            return 0..<3
        case .commands:
            // One job is cancelled while it waits for its next attempt, and one while it runs.
            submitUntilFirstSegment(first: .failsAtFirst(2))
            operate(.cancel)
            wait()
            operate(.retry(onlyFailed: false))
        case .removal:
            submitUntilFirstSegment()
            until("the removal") {
                guard let batch, let node = world.open.first else { return !world.open.isEmpty }
                world.remove(batch, through: node, then: nil)
                return false
            }
            submit(7..<10)
            operate(.retry(onlyFailed: true))
            wait()
            return 7..<10
        case .oldFleet:
            submitUntilFirstSegment()
            let old: [ClusterNode] = world.nodes
            for node in old { world.crash(node, withMachine: true) }
            for node in old { node.isGone = true }
            startFleet()
            submit(0..<3)
            submit(3..<4)
            wait()
            for node in world.nodes where !node.isGone { world.discard(node) }
            for node in old { node.isGone = false }
            for node in old { world.restart(node) }
            awaitFleet()
            operate(.retry(onlyFailed: true))
            wait()
            wait(.inspect)
            return 0..<4
        }
        wait()
        wait(.inspect)
        return 0..<3
    }

    // MARK: Commands

    /// Runs the world until a condition holds.
    private func until(
        _ what: @autoclosure () -> String, every pause: Duration = .milliseconds(250), _ isDone: () -> Bool
    ) {
        guard world.violations.isEmpty,
            world.world.run(within: Self.retryTimeout, every: pause, until: { _ in isDone() }) == nil
        else { return }
        world.violate(.rest, "\(what()) does not end")
    }

    private func awaitFleet() {
        until("the start of the fleet") {
            let present: [ClusterNode] = world.nodes.filter { !$0.isGone }
            return present.allSatisfy { $0.isOpen && $0.core?.placement.alive.count == present.count }
        }
    }

    private func replaceFleet() {
        let old: [ClusterNode] = world.nodes
        world.start(world.addNode())
        awaitFleet()
        until("the drain") {
            for node in old where node.isOpen && node.drain == nil {
                world.drain(node, DrainDirective(mode: .leave, deadline: .seconds(5)))
            }
            return old.allSatisfy(\.isGone)
        }
    }

    private func startFleet() {
        let nodes: [ClusterNode] = (0..<world.settings.nodeCount).map { _ in world.addNode() }
        for node in nodes { node.side = 1 }
        for node in nodes { world.start(node) }
        awaitFleet()
    }

    /// - Parameters:
    ///   - first: the behaviour of the first file.
    ///   - lastDuration: that of the last file.
    private func submit(
        _ numbers: Range<Int>, startsWatch: Bool = false, first: Behaviour = .succeeds,
        lastDuration: Duration = .milliseconds(100)
    ) {
        let task = SubmissionTask(
            name: Self.name, numbers: numbers, language: script == .model ? ClusterWorld.adaptedLanguage : "deu",
            version: 1,
            behaviours: [first] + numbers.dropFirst().map { _ in .succeeds },
            durations: numbers.dropLast().map { _ in .milliseconds(100) } + [lastDuration])
        task.startsWatch = startsWatch
        world.submit(task)
        until("a submission") { world.client.openCount == 0 }
    }

    private func submitUntilFirstSegment(first: Behaviour = .succeeds) {
        let count: Int = world.store.written.count
        submit(0..<3, first: first, lastDuration: .seconds(3))
        until("the first delivery", every: .milliseconds(20)) { world.store.written.count > count }
    }

    private func operate(_ kind: Operation.Kind) {
        until("\(kind)", every: .seconds(1)) {
            guard let batch, let node = world.chance.pick(world.open) else { return false }
            let operation = Operation(kind: kind, selection: .batch(batch))
            if world.finish({ world.operate(operation, withSinksOf: node, then: $0) }) == true { return true }
            _ = poll(.close)
            return false
        }
    }

    /// Repeats a check until it proves the batch. One that repairs nothing is followed by one that does.
    private func wait(_ check: SinkCheck = .close) {
        until("\(check): \(world.client.unprovedSinks.values.sorted())", every: .milliseconds(500)) {
            if poll(check) { return true }
            if check != .close, check != .shutdown { _ = poll(check == .unchanged ? .shutdown : .close) }
            return false
        }
    }

    private func poll(_ check: SinkCheck) -> Bool {
        guard let batch, let node = world.chance.pick(world.open),
            let verdict = world.finish({ world.verdict(on: batch, check, from: node, then: $0) }) ?? nil
        else { return false }
        world.client.unprovedSinks[batch] = verdict.reason
        let needsOperator: Bool =
            verdict.unproved.contains(where: \.finding.isFinal) || world.hasAbandonedRun(batch, at: node)
        if needsOperator, world.client.openCount == 0 { world.followAdvice(on: verdict, batch, node) }
        return verdict.isProved
    }

    // MARK: Faults and the end

    private func injectLater() {
        world.after(world.chance.exponential(mean: .seconds(3))) { [self] world in
            guard faultCount > 0 else { return world.healStore() }
            faultCount -= 1
            injectLater()
            guard let node = world.chance.pick(world.running),
                let kind = world.chance.pick([
                    ClusterPlan.Fault.crash, .storeDown, .refusedPDFs, .damagedObject, .damagedObject,
                ])
            else { return }
            let duration: Duration = world.chance.uniform(.seconds(1), .seconds(4))
            if kind == .crash {
                world.crash(node)
                world.after(duration) { $0.restart(node) }
            }
            let what: String = world.injectStoreFault(kind, at: node, for: duration) ?? ""
            outcome.faults.append("\(world.now.nanoseconds / 1_000_000) ms: \(kind.rawValue) \(what)")
        }
    }

    /// The sink alone gives the text of exactly the batch's files.
    private func checkEnd(_ numbers: Range<Int>) {
        guard world.violations.isEmpty, let batch else { return }
        let location: SinkLocation = world.store[Self.name]
        let export = SinkExport(location, name: Self.name)
        if export.completeness != .complete { world.violate(.sink, "the last export is not complete") }
        // What only a lost fleet knew may be gone with several objects, and a crash may cost a job its attempts.
        guard location.damageCount <= 1, !outcome.faults.contains(where: { $0.contains("crash") }) else { return }
        if let problem = world.problem(of: export, [ConfirmedRun(batch: batch, id: 0, numbers: numbers)]) {
            world.violate(.sink, "in the end, \(problem)")
        }
        if export.lines.sources.count != numbers.count
            || export.lines.newest.contains(where: { $0.record.outcome != .done })
        {
            world.violate(.sink, "the last export has other files, or lacks a text")
        }
    }
}

extension ClusterWorld {
    /// A machine is terminated with its fleet, so that no promise holds any more.
    fileprivate func discard(_ node: ClusterNode) {
        crash(node, withMachine: true)
        (node.isGone, node.disk.isDestroyed) = (true, true)
    }
}
