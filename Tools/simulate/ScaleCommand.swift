// `simulate scale`: what a large cluster makes of its slots. docs/internals/simulation.md#large-clusters explains the
// metrics.

import ArgumentParser
internal import ClusterModel
internal import Glibc
internal import Simulator

struct ScaleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scale", abstract: "Efficiency of large clusters in virtual time, with durations of real pages.")

    @Option(help: "Of all chance. The same seed gives the same figures.") var seed: UInt64 = 1
    @Option(help: "Jobs of each scenario.") var jobs = 340_000
    @Option(help: "Machines.") var nodes = 200
    @Option(help: "Slots of each.") var slots = 8
    @Option(help: "With commas between them: even, skewed, mixed, books, replaced, flat, sick, overloaded.")
    var scenarios = "even,skewed,mixed,books,replaced,flat"
    @Option(help: "Machines that are replaced in that scenario.") var replacements = 20
    @Option(help: "Machines that are sick in that scenario.") var sickNodes = 2
    @Option(help: "Mean duration of a job, in milliseconds.")
    var jobMilliseconds = Int(JobMix.standardMean.nanoseconds / 1_000_000)
    @Option(help: "Sizes of the clusters whose costs are compared.") var flatNodes = "10,100,200,1000"
    @Option(help: "Jobs for each slot in that comparison.") var flatJobs = 50
    @Flag(help: "Tells of the progress on stderr.") var progress = false
    @Option(help: "Virtual seconds from one report of the progress to the next.") var interval = 30

    func validate() throws {
        guard (1...5_000).contains(nodes), (1...64).contains(slots), jobs >= 100, flatJobs >= 1, interval >= 1 else {
            throw ValidationError("a cluster has 1 to 5,000 nodes of 1 to 64 slots, and 100 jobs at least")
        }
        guard (1...600_000).contains(jobMilliseconds) else { throw ValidationError("a job takes 1 to 600,000 ms") }
        guard !scenarios.contains("sick") || sickNodes >= 1 && nodes - sickNodes >= 3 else {
            throw ValidationError("the scenario \"sick\" needs at least one sick machine and three healthy ones")
        }
    }

    func run() throws {
        var isMissed = false
        var table = Table([
            "scenario", "jobs", "nodes", "slots", "busy %", "makespan / ideal", "/ perfect queue", "duplicates %",
            "stolen %", "messages / job", "kB / job", "writes / job", "hours", "wall s", "",
        ])
        for name in scenarios.split(separator: ",") where !["flat", "sick", "overloaded"].contains(name) {
            let plan: ScalePlan
            switch name {
            case "even": plan = .even(nodes: nodes, slots: slots, jobs: jobs, seed: seed)
            case "skewed": plan = .skewed(nodes: nodes, slots: slots, jobs: jobs, seed: seed)
            case "mixed": plan = .mixed(nodes: nodes, slots: slots, jobs: jobs, seed: seed)
            case "books": plan = .books(nodes: nodes, slots: slots, jobs: jobs, seed: seed)
            case "replaced":
                plan = .replaced(nodes: nodes, slots: slots, jobs: jobs, count: replacements, seed: seed)
            default: throw ValidationError("there is no scenario \"\(name)\"")
            }
            let (metrics, wall) = try measure(plan)
            if !metrics.missed.isEmpty { isMissed = true }
            table.add([
                plan.name, "\(metrics.jobCount)", "\(plan.machines.count)", "\(plan.slotCount)",
                (metrics.busyShare * 100).text(2), metrics.ratio.text(3), metrics.queueRatio.text(3),
                (metrics.duplicateShare * 100).text(3), (metrics.stolenShare * 100).text(1),
                metrics.perJob(metrics.messages).text(1), (metrics.perJob(metrics.bytes) / 1_000).text(1),
                metrics.perJob(metrics.writes).text(1), (metrics.makespan.inSeconds / 3_600).text(2),
                wall.inSeconds.text(0),
                metrics.missed.isEmpty ? "met" : "MISSED: " + metrics.missed.joined(separator: ", "),
            ])
            if metrics.replaced > 0 {
                var drains = metrics.drains
                tell(
                    "\(plan.name): drained in \(drains.median().text(0)) s in the median, "
                        + "\(drains.maximum.text(0)) s at most\n")
            }
        }
        if !table.rows.isEmpty { print(table.text) }
        if scenarios.split(separator: ",").contains("flat") { try compareSizes() }
        if scenarios.split(separator: ",").contains("sick"), try !compareWithDegraded() { isMissed = true }
        if scenarios.split(separator: ",").contains("overloaded"), try !overload() { isMissed = true }
        if isMissed { throw ExitCode(1) }
    }

    /// Runs the cluster with and without its degraded machines, and returns whether the targets are met. Degraded nodes
    /// delay a run by a fixed time of about 15 s, so compare runs of at least 400 s.
    private func compareWithDegraded() throws -> Bool {
        let (healthy, _) = try measure(.even(nodes: nodes - sickNodes, slots: slots, jobs: jobs, seed: seed))
        let (degraded, _) = try measure(.degraded(nodes: nodes, slots: slots, jobs: jobs, count: sickNodes, seed: seed))
        let ratio = degraded.makespan.inSeconds / healthy.makespan.inSeconds
        let isFast = degraded.hasEnded && healthy.hasEnded && ratio <= ScaleMetrics.degradedRatioTarget
        let faults = degraded.pendingLeft + degraded.misplacedCopyCount
        print(
            Table([
                Statistic("makespan of \(nodes - sickNodes) healthy nodes", Self.makespan(healthy)),
                Statistic("with \(sickNodes) sick nodes besides", Self.makespan(degraded)),
                Statistic("ratio", ratio.text(3), target: ("at most \(ScaleMetrics.degradedRatioTarget)", isFast)),
                Statistic(
                    "sick nodes passed over", "\(degraded.passedOver)",
                    target: ("\(sickNodes)", degraded.passedOver == sickNodes)),
                Statistic("the last one after", degraded.lastPassedOver.map { $0.inSeconds.text(1) + " s" } ?? "-"),
                Statistic("healthy nodes passed over", "\(degraded.evictions)", target: ("0", degraded.evictions == 0)),
                Statistic("records pending or misplaced at rest", "\(faults)", target: ("0", faults == 0)),
            ]).text)
        return isFast && degraded.passedOver == sickNodes && degraded.evictions == 0 && faults == 0
    }

    /// Runs a cluster whose nodes are all healthy and slow. Returns whether it finishes and passes over nobody.
    private func overload() throws -> Bool {
        let (metrics, _) = try measure(.overloaded(nodes: nodes, slots: slots, jobs: jobs, seed: seed))
        print(
            Table([
                Statistic(
                    "makespan of \(nodes) overloaded nodes", Self.makespan(metrics), target: ("ends", metrics.hasEnded)),
                Statistic("nodes passed over", "\(metrics.evictions)", target: ("0", metrics.evictions == 0)),
            ]).text)
        return metrics.hasEnded && metrics.evictions == 0
    }

    private static func makespan(_ metrics: ScaleMetrics) -> String {
        metrics.hasEnded ? metrics.makespan.inSeconds.text(1) + " s" : "did not end"
    }

    /// What coordination costs a node, by the size of the cluster.
    private func compareSizes() throws {
        var table = Table([
            "nodes", "jobs", "messages / job", "kB / job", "writes / job", "messages / node and hour",
            "MB / node and hour", "writes / node and hour", "busy %", "stolen %", "wall s",
        ])
        for text in flatNodes.split(separator: ",") {
            guard let size = Int(text), (1...5_000).contains(size) else {
                throw ValidationError("\"\(text)\" is not a number of nodes between 1 and 5,000")
            }
            let plan = ScalePlan.even(nodes: size, slots: slots, jobs: size * slots * flatJobs, seed: seed)
            let (metrics, wall) = try measure(plan)
            table.add([
                "\(size)", "\(plan.jobCount)", metrics.perJob(metrics.messages).text(1),
                (metrics.perJob(metrics.bytes) / 1_000).text(1), metrics.perJob(metrics.writes).text(1),
                metrics.perNodeHour(metrics.messages).text(0), (metrics.perNodeHour(metrics.bytes) / 1_000_000).text(0),
                metrics.perNodeHour(metrics.writes).text(0), (metrics.busyShare * 100).text(2),
                (metrics.stolenShare * 100).text(1), wall.inSeconds.text(0),
            ])
        }
        print(table.text, terminator: "")
    }

    private func measure(_ plan: ScalePlan) throws -> (ScaleMetrics, Duration) {
        var plan = plan
        plan.meanJob = .milliseconds(jobMilliseconds)
        let world = ScaleWorld(plan: plan)
        world.progressInterval = .seconds(interval)
        let clock = ContinuousClock()
        let began = clock.now
        if progress {
            world.onProgress = { [plan] world in
                tell(
                    "\(plan.name), \(plan.machines.count) nodes: \((world.now - .origin).inSeconds.text(0)) s, "
                        + "\(world.doneCount) done, \(world.idleSlots) idle, \(world.waiting) wait, "
                        + "\(world.behind) behind others, busy \((world.busyShare * 100).text(2)) %, "
                        + "\(world.metrics.refusals) of \(world.metrics.stealAnswers) steals refused, "
                        + "wall \((clock.now - began).inSeconds.text(1)) s\n")
            }
        }
        let metrics = try world.run()
        return (metrics, clock.now - began)
    }

    /// On stderr: the table alone is the output.
    private func tell(_ text: String) {
        var line = text
        line.withUTF8 { bytes in _ = write(STDERR_FILENO, bytes.baseAddress, bytes.count) }
    }
}
