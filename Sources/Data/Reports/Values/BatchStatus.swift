// Batches and their progress. docs/reference/json.md describes each field; nil means unknown.

import ClusterModel

/// Numbers of jobs by their state.
package struct JobCounts: Hashable, Sendable {
    /// Excludes `running`.
    package var pending: UInt64 = 0
    package var running: UInt64 = 0
    package var done: UInt64 = 0
    package var failed: UInt64 = 0
    package var cancelled: UInt64 = 0

    package init() {}

    /// Jobs that are pending or running.
    package var remaining: UInt64 { pending + running }
    /// All other jobs.
    package var ended: UInt64 { done + failed + cancelled }

    /// The counts in the JSON of commands.
    package var countMembers: [(String, JSONValue)] {
        [("pending", .unsigned(pending)), ("running", .unsigned(running))] + endedMembers
    }

    /// The object `jobs` of the HTTP API, in which running jobs are pending.
    package var outcomesJSON: JSONValue { .object([("pending", .unsigned(remaining))] + endedMembers) }

    private var endedMembers: [(String, JSONValue)] {
        [("done", .unsigned(done)), ("failed", .unsigned(failed)), ("cancelled", .unsigned(cancelled))]
    }
}

/// A report whose job counts can be read as its own properties.
@dynamicMemberLookup
package protocol JobCounting {
    var jobs: JobCounts { get }
}

extension JobCounting {
    package subscript<Value>(dynamicMember count: KeyPath<JobCounts, Value>) -> Value { jobs[keyPath: count] }
}

/// The counts of a batch.
package struct BatchStatus: JobCounting, Sendable {
    package var name: String = ""
    package var jobs: JobCounts = JobCounts()
    package var total: UInt64 = 0
    package var sink: String?
    /// Jobs that have ended and are not in the sink yet.
    package var undelivered: UInt64 = 0
    package var sinkProblem: String?
    package var damaged: UInt64?
    package var lowConfidencePages: UInt64?
    /// The mean estimated accuracy of its pages, 0...100.
    package var accuracy: Double?
    /// Pages that seem to be in a language whose model has not read them.
    package var otherLanguagePages: UInt64 = 0
    package var completeness: CompletenessReport = CompletenessReport()
    /// NAME#N, if several batches have this name.
    package var selector: String?
    package var files: UInt64?
    package var pages: UInt64?
    package var quality: String?

    package init() {}

    /// How a command names this batch.
    package var label: String { selector ?? name }
    /// False only if the batch is known to have as many files as jobs.
    package var mayHaveSplitFiles: Bool { files.map { $0 < total } ?? true }
}

/// A batch with its options.
package struct BatchDetail: Sendable {
    package var counts: BatchStatus = BatchStatus()
    package var language: String = ""
    package var outputs: [String] = []
    package var createdSeconds: Int64 = 0
    package var watches: UInt64 = 0
    package var sink: String?
    /// The batch of which this is a second pass.
    package var improves: String?
    package var profile: Profile = .standard

    package init() {}
}

/// The batches of a cluster.
package struct BatchList: Sendable {
    package var batches: [BatchDetail] = []
    package var removed: [(name: String, createdSeconds: Int64)] = []

    package init() {}

    /// The batch that a command means by NAME or NAME#GENERATION. Only the node checks the generation of a unique name.
    package func batch(named text: String) -> BatchDetail? {
        if let named = batches.first(where: { $0.counts.name == text || $0.counts.selector == text }) { return named }
        guard let mark = text.lastIndex(of: "#"), UInt32(text[mark...].dropFirst()) != nil else { return nil }
        return batches.first { $0.counts.selector == nil && $0.counts.name == text[..<mark] }
    }
}

/// Whether an answer covers every job that was submitted, and why not.
package struct CompletenessReport: Sendable {
    package var unfinished: [SubmissionStatus] = []
    /// The commands that restore lost jobs.
    package var commands: [String] = []
    package var repair: Repair?
    package var repairProblem: String?
    /// Missing jobs that a repair may have restored.
    package var unproven: UInt64 = 0
    /// Nil in an answer that does not judge it.
    package var value: Completeness?

    package init() {}

    /// The state of the repair of a loss.
    package enum Repair: String, Sendable { case due, running, exhausted }

    /// Whether the node has said that its answer may lack jobs.
    package var isIncomplete: Bool { value != nil && value != .complete }
    /// At least this many accepted jobs are on no node.
    package var missing: UInt64 { if case .short(let count) = value { UInt64(clamping: count) } else { 0 } }
}

/// A submission or repair that has not finished.
package struct SubmissionStatus: Sendable {
    package var command: String = ""
    /// False if it was interrupted.
    package var active: Bool = false
    package var repair: Bool = false
    package var count: UInt64 = 0

    package init() {}
}

/// The state of the jobs that are waited for.
package struct WaitProgress: JobCounting, Sendable {
    package var jobs: JobCounts = JobCounts()
    package var outbox: UInt64 = 0
    package var jobsPerSecond: Double?
    package var etaSeconds: Double?
    package var finished: Bool = false
    package var paused: Bool = false
    package var unknownShards: UInt64 = 0
    package var watches: UInt64 = 0
    package var undelivered: UInt64 = 0
    package var sinkProblem: String?
    package var lowConfidencePages: UInt64?
    package var hasAllConfidences: Bool = false
    package var obstacle: String?
    package var completeness: CompletenessReport = CompletenessReport()
    /// The wait cannot finish without an operator.
    package var stalled: Bool = false
    package var nodeProblems: [String] = []
    /// What keeps it from finishing although all jobs have ended and are delivered.
    package var unproved: Finding?

    package init() {}
}
