// The results of simulating a large cluster (`ScaleWorld`), and the targets that they are compared with.

internal import ClusterModel

/// The makespan, utilisation, traffic and ledger writes of one run of a `ScalePlan`.
package struct ScaleMetrics: Sendable {
    package let plan: ScalePlan
    /// The jobs that were submitted, and the further parts of books.
    package let jobCount: Int
    /// From the first submission to the commit of the last result.
    package internal(set) var makespan = Duration.zero
    package let ideal: Duration
    package let perfectQueue: Duration
    /// The ideal plus the longest job on the slowest machine: what a queue can guarantee that does not know durations.
    package let greedyBound: Duration
    /// Share of the time of all slots, until 99 % of the jobs had ended, in which they worked. Machines that
    /// drain count until they have left.
    package internal(set) var busyShare = 0.0
    /// Jobs that were run to their end, all runs counted.
    package internal(set) var runs = 0
    package internal(set) var stolen = 0
    /// Answers to steal requests, and those of them without a job.
    package internal(set) var stealAnswers: Int = 0
    package internal(set) var refusals: Int = 0
    /// The number of runs that speculative execution started, summed over all nodes.
    package internal(set) var speculativeRuns = 0
    package internal(set) var leasesExpired = 0
    package internal(set) var messages = 0
    package internal(set) var bytes = 0
    /// Changes of rows in all ledgers.
    package internal(set) var writes = 0
    package internal(set) var steps = 0
    /// Machines that were replaced, and those that were cut off before they were safe.
    package internal(set) var replaced = 0
    package internal(set) var cutOff = 0
    /// How often a degraded node and how often a healthy one was passed over, and when that happened last.
    package internal(set) var passedOver: Int = 0
    package internal(set) var evictions: Int = 0
    package internal(set) var lastPassedOver: Duration?
    /// From the notice to the end of the drain.
    package internal(set) var drains = Distribution()
    /// When everything was at rest: records that were not done, and copies that were missing or too many.
    package internal(set) var pendingLeft = 0
    package internal(set) var misplacedCopyCount = 0
    /// Whether all ended before the run was given up.
    package internal(set) var hasEnded = false

    init(plan: ScalePlan) {
        self.plan = plan
        let mix = plan.mix
        let durations = mix.jobs(ofFiles: plan.jobCount).map(mix.nanoseconds)
        jobCount = durations.count
        ideal = plan.ideal(for: durations)
        perfectQueue = plan.perfectQueue(for: durations)
        let slowest = plan.machines.map(\.speed).min() ?? 1
        greedyBound = ideal + .nanoseconds(Int64(Double(durations.max() ?? 0) / slowest))
    }

    package var ratio: Double { makespan.inSeconds / ideal.inSeconds }
    package var queueRatio: Double { makespan.inSeconds / perfectQueue.inSeconds }
    package var duplicateShare: Double { Double(runs - jobCount) / Double(jobCount) }
    package var stolenShare: Double { Double(stolen) / Double(jobCount) }
    package var nodeHours: Double { Double(plan.machines.count) * makespan.inSeconds / 3_600 }

    package func perJob(_ count: Int) -> Double { Double(count) / Double(jobCount) }
    package func perNodeHour(_ count: Int) -> Double { Double(count) / nodeHours }

    // MARK: Targets

    package static let busyTarget = 0.98
    package static let ratioTarget = 1.03
    package static let duplicateTarget = 0.001
    /// The greatest acceptable makespan with degraded machines, relative to that of the healthy machines alone.
    package static let degradedRatioTarget: Double = 1.05

    /// The targets that were missed, and what must never happen, in a few words each.
    ///
    /// The makespan is held against the ideal where a run is long enough for it: the jobs that begin last take up to the
    /// longest job beyond it, however they are scheduled. In shorter runs it is held against the perfect queue, which has
    /// that end too. With long files that end is mostly chance, so `greedyBound` is the target.
    package var missed: [String] {
        var missed: [String] = []
        if !hasEnded { missed.append("did not end") }
        if pendingLeft > 0 || misplacedCopyCount > 0 {
            missed.append("\(pendingLeft) pending, \(misplacedCopyCount) copies off at rest")
        }
        if busyShare < Self.busyTarget { missed.append("busy") }
        let isFast = plan.hasLongFiles ? makespan <= greedyBound : min(ratio, queueRatio) <= Self.ratioTarget
        if !isFast { missed.append("makespan") }
        if plan.replacementCount == 0, duplicateShare > Self.duplicateTarget { missed.append("duplicates") }
        if evictions > 0 { missed.append("\(evictions) healthy machines passed over") }
        if cutOff > 0 { missed.append("\(cutOff) machines cut off") }
        return missed
    }
}
