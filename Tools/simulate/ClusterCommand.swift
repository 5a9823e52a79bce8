// `simulate cluster`: whole nodes under drawn faults, many seeds.

import ArgumentParser
internal import ClusterModel
internal import Coordination
internal import Dispatch
internal import Glibc
internal import Simulator
internal import Synchronization

struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Whole nodes under faults drawn from seeds: nothing lost, everything finished after healing.")

    @Option(help: "How many seeds.") var seeds = 1_000
    @Option(help: "The first seed.") var first: UInt64 = 1
    @Option(help: "Sizes of the clusters, as 1-9.") var nodes = "1-9"
    @Option(help: "Kinds of faults, with commas between them; drawn by the seed if left out.") var faults: String?
    @Option(help: "Break the nodes on purpose.") var sabotage: String?
    @Flag(help: "Results leave the cluster for a sink, in a store that fails.") var sinks = false
    @Option(help: "Cores to use.") var jobs = 1
    @Option(help: "Print all that happens with one seed.") var trace: UInt64?
    @Flag(help: "Order second passes too.") var redo = false
    @Flag(help: "Correct results too. Not with sinks.") var correct: Bool = false
    @Flag(help: "People and machines blunder: copied disks, silent web servers, missing languages.") var blunders =
        false
    @Flag(help: "Grow and shrink tenfold, lose any number of disks, interrupt submissions, and check every answer.")
    var fleet = false
    @Flag(help: "One node half works, or two clusters merge: one such fault per seed, with default timing.")
    var sick = false
    @Flag(help: "Play the life of one sink per seed, such as a resume or a removal, in a store that fails.")
    var scripts: Bool = false
    @Flag(help: "Enable all modes and all kinds of fault together.") var all: Bool = false
    @Flag(help: "Print the faults and the hash of each seed.") var verbose = false

    private func plan(_ seed: UInt64) throws -> ClusterPlan {
        var plan = ClusterPlan(seed: seed)
        let sizes = nodes.split(separator: "-").compactMap { Int($0) }
        guard let low = sizes.first, let high = sizes.last, low >= 1, low <= high, high <= 100 else {
            throw ValidationError("\"\(nodes)\" is not a list of sizes of clusters")
        }
        plan.nodes = low...high
        (plan.requestsSecondPasses, plan.makesCorrections) = (redo, correct)
        if sick { plan.kinds = ClusterPlan.Fault.degradations }
        if let faults {
            plan.kinds = try faults.split(separator: ",").map { name in
                guard let kind = ClusterPlan.Fault(rawValue: String(name)) else {
                    throw ValidationError("there is no fault \"\(name)\"")
                }
                return kind
            }
        }
        if let kinds = plan.kinds, kinds.contains(where: ClusterPlan.Fault.degradations.contains),
            !kinds.allSatisfy(ClusterPlan.Fault.degradations.contains) || sinks || redo || blunders || fleet
        {
            throw ValidationError("the faults of --sick cannot be combined with other faults or modes")
        }
        if let sabotage {
            guard let kind = Sabotage(rawValue: sabotage) else {
                throw ValidationError("there is no sabotage \"\(sabotage)\"")
            }
            plan.sabotage = [kind]
        }
        plan.writesToSinks = sinks
        plan.hasOperatorErrors = blunders
        plan.isFleet = fleet
        if scripts { plan.playSinkScript() }
        if all { plan.enableEverything() }
        return plan
    }

    func run() throws {
        if let trace { return try runTraced(trace) }
        _ = try plan(first)
        let tally = Tally(isVerbose: verbose, seedCount: seeds)
        let next = Atomic<Int>(0)
        let cores = max(1, jobs)
        DispatchQueue.concurrentPerform(iterations: cores) { _ in
            while true {
                let number = next.wrappingAdd(1, ordering: .relaxed).oldValue
                guard number < seeds, let plan = try? plan(first + UInt64(number)) else { return }
                tally.note(plan.seed, plan.run())
            }
        }
        tally.summarise()
        if tally.failedCount > 0 { throw ExitCode(1) }
    }

    private func runTraced(_ seed: UInt64) throws {
        let outcome = try plan(seed).run { world, node, text in
            print("\((Double(world.now.nanoseconds) / 1e9).text(3)) \(node.name) \(text)")
        }
        Tally.print(seed, outcome)
        if !outcome.violations.isEmpty { throw ExitCode(1) }
    }
}

/// What many seeds have shown; lines are printed as they come.
private final class Tally: Sendable {
    private struct State {
        var seeds = 0
        var failed: [UInt64] = []
        var steps = 0
        var jobs = 0
        var duplicates = 0
        var proofCount: Int = 0
        var answers = (all: 0, short: 0, complete: 0)
        var rest = Distribution()
        var passingOver = Distribution()
        var nextReport = ContinuousClock.now + .seconds(10)
    }

    private let state = Mutex(State())
    private let isVerbose: Bool
    private let seedCount: Int
    private let start = ContinuousClock.now

    init(isVerbose: Bool, seedCount: Int) {
        self.isVerbose = isVerbose
        self.seedCount = seedCount
    }

    var failedCount: Int { state.withLock { $0.failed.count } }

    private var seconds: Double { (ContinuousClock.now - start).inSeconds }

    func note(_ seed: UInt64, _ outcome: ClusterPlan.Outcome) {
        state.withLock { state in
            state.seeds += 1
            state.steps += outcome.stepCount
            state.jobs += outcome.jobCount
            state.duplicates += outcome.duplicates
            state.proofCount += outcome.proofCount
            state.answers.all += outcome.answerCount
            state.answers.short += outcome.shortCount
            state.answers.complete += outcome.completeCount
            if let time = outcome.secondsToRest { state.rest.add(time) }
            if let time = outcome.secondsToPassOver { state.passingOver.add(time) }
            if !outcome.violations.isEmpty { state.failed.append(seed) }
            if isVerbose || !outcome.violations.isEmpty { Self.print(seed, outcome) }
            guard ContinuousClock.now >= state.nextReport else { return }
            state.nextReport = ContinuousClock.now + .seconds(10)
            let rate = Double(state.seeds) / seconds * 60
            Swift.print("\(state.seeds) of \(seedCount) seeds, \(rate.text(0)) a minute, \(state.failed.count) failed")
            // Who interrupts a long run has what it has found, also in a file.
            fflush(nil)
        }
    }

    static func print(_ seed: UInt64, _ outcome: ClusterPlan.Outcome) {
        Swift.print(
            "seed \(seed), trace hash \(outcome.hash), \(outcome.jobCount) jobs, \(outcome.stepCount) steps, "
                + "\(outcome.duplicates) of \(outcome.duplicatesAllowed) duplicates")
        for fault in outcome.faults { Swift.print("    \(fault)") }
        for violation in outcome.violations {
            Swift.print("  ! \(violation.milliseconds) ms: \(violation.checker.rawValue): \(violation.text)")
        }
    }

    func summarise() {
        state.withLock { state in
            Swift.print(
                Table([
                    Statistic("seeds", "\(state.seeds)"),
                    Statistic("seeds a minute", "\((Double(state.seeds) / seconds * 60).text(0))"),
                    Statistic("steps", "\(state.steps)"), Statistic("jobs", "\(state.jobs)"),
                    Statistic("jobs run once more", "\(state.duplicates)"),
                    Statistic(
                        "answers checked, short, complete",
                        "\(state.answers.all), \(state.answers.short), \(state.answers.complete)"),
                    Statistic("proved sinks checked", "\(state.proofCount)"),
                    Statistic("at rest after healing, median", state.rest.median().text(1) + " s"),
                    Statistic("the same, longest", state.rest.maximum.text(1) + " s"),
                    Statistic(
                        "sick node passed over, median and longest",
                        "\(state.passingOver.median().text(1)) s, \(state.passingOver.maximum.text(1)) s"),
                    Statistic("seeds with a violation", "\(state.failed.count)", target: ("0", state.failed.isEmpty)),
                ]).text, terminator: "")
            if !state.failed.isEmpty { Swift.print("failed: \(state.failed.sorted())") }
        }
    }
}
