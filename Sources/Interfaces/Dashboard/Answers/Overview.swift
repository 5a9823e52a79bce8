// The run at a glance. Names of fields are those of `node status --json` (docs/reference/json.md#status).

/// The whole cluster, as one node sees it now.
package struct Overview: Encodable, Hashable, Sendable {
    /// Batches that an overview shows: it is sent at every change.
    static let batchLimit = 100

    package var cluster: String
    /// Name of the node that answers.
    package var answeredBy: String
    package var work: WorkRow
    /// The problems that need an operator's attention. The name is serialised as a JSON key, so it must not change.
    package var troubles: [ProblemRow]
    package var failures: FailureSummary
    /// The first `batchLimit`, those with work left before the others.
    package var batches: [BatchRow]
    package var batchCount: Int
    package var nodes: [NodeRow]
    /// Names of the nodes that have left, for as long as the others remember them.
    package var departed: [String] = []
    /// By name.
    package var readers: [ReaderRow]

    package init(
        cluster: String, answeredBy: String, work: WorkRow, troubles: [ProblemRow], failures: FailureSummary,
        batches: [BatchRow], nodes: [NodeRow], readers: [ReaderRow] = []
    ) {
        self.cluster = cluster
        self.answeredBy = answeredBy
        self.work = work
        self.troubles = troubles
        self.failures = failures
        let moving = batches.filter { $0.jobs.pending + $0.jobs.running > 0 }
        let resting = batches.filter { $0.jobs.pending + $0.jobs.running == 0 }
        self.batches = Array((moving + resting).prefix(Self.batchLimit))
        batchCount = batches.count
        self.nodes = nodes
        self.readers = readers
    }
}

/// A fallback engine, as the dashboard shows it.
package struct ReaderRow: Encodable, Hashable, Sendable {
    package var name: String
    /// Dollars; no part of what the machines cost.
    package var spent: Double

    package init(name: String, spent: Double) {
        self.name = name
        self.spent = spent
    }

    /// Makes one row for each reader of those that the nodes tell, ordered by name.
    package static func sums(of rows: [ReaderRow]) -> [ReaderRow] {
        Dictionary(rows.map { ($0.name, $0.spent) }, uniquingKeysWith: +)
            .map { ReaderRow(name: $0.key, spent: $0.value) }.sorted { $0.name < $1.name }
    }
}

/// Jobs by what has become of them.
package struct JobCounts: Encodable, Hashable, Sendable {
    package var pending: UInt64
    package var running: UInt64
    package var done: UInt64
    package var failed: UInt64
    package var cancelled: UInt64
    package var total: UInt64
    /// Done although a page, or some of one, is lost; part of `done`.
    package var damaged: UInt64

    package init(
        pending: UInt64 = 0, running: UInt64 = 0, done: UInt64 = 0, failed: UInt64 = 0, cancelled: UInt64 = 0,
        total: UInt64 = 0, damaged: UInt64 = 0
    ) {
        self.pending = pending
        self.running = running
        self.done = done
        self.failed = failed
        self.cancelled = cancelled
        self.total = total
        self.damaged = damaged
    }
}

package struct WorkRow: Encodable, Hashable, Sendable {
    package var jobs: JobCounts
    /// Whether the numbers cover everything that was submitted; if not, why.
    package var isComplete: Bool
    package var incompleteReason: String = ""
    package var unknownShards: UInt64
    /// The whole cluster is paused.
    package var isPaused = false
    /// Submitted files, and pages read so far.
    @Known package var files: UInt64?
    @Known package var pages: UInt64?
    @Known package var pagesPerSecond: Double?
    @Known package var jobsPerSecond: Double?
    @Known package var etaSeconds: Double?
    /// Dollars; nil where no machine has a price.
    @Known package var costSoFar: Double?
    @Known package var costToFinish: Double?
    /// The number of low-confidence pages in all batches. The name is serialised as a JSON key, so it must not change.
    @Known package var poorPages: UInt64?

    package init(jobs: JobCounts, isComplete: Bool = true, unknownShards: UInt64 = 0) {
        self.jobs = jobs
        self.isComplete = isComplete
        self.unknownShards = unknownShards
    }
}

/// A problem that needs an operator's attention, with its fix, as the dashboard shows it.
package struct ProblemRow: Encodable, Hashable, Sendable {
    package var text: String
    /// The fix for the problem. The name is serialised as a JSON key, so it must not change.
    package var cure: String
    package var nodes: [String]

    package init(text: String, cure: String, nodes: [String]) {
        self.text = text
        self.cure = cure
        self.nodes = nodes
    }
}

package struct BatchRow: Encodable, Hashable, Sendable {
    package var name: String
    package var jobs: JobCounts
    /// The number of low-confidence pages in the batch. The name is serialised as a JSON key, so it must not change.
    @Known package var poorPages: UInt64?
    /// As in `WorkRow`.
    @Known package var files: UInt64?
    @Known package var pages: UInt64?
    package var incompleteReason = ""

    package init(name: String, jobs: JobCounts, poorPages: UInt64? = nil) {
        self.name = name
        self.jobs = jobs
        _poorPages = Known(wrappedValue: poorPages)
    }
}

/// One member.
package struct NodeRow: Encodable, Hashable, Sendable {
    package var name: String
    package var id: String
    /// alive, suspect, draining, left or dead.
    package var state: String
    /// A dead node that was stopped on purpose.
    package var isStopped = false
    package var isPaused = false
    @Known package var zone: String?
    @Known package var workers: UInt64?
    @Known package var busy: UInt64?
    @Known package var pending: UInt64?
    @Known package var jobsPerSecond: Double?
    @Known package var pagesPerSecond: Double?
    @Known package var stolenIn: UInt64?
    @Known package var stolenOut: UInt64?
    /// Seconds until the deadline of a drain that is under way, and why it drains.
    @Known package var drainDeadline: Double?
    @Known package var drainReason: String?
    @Known package var cloudNotice: String?
    /// Seconds since somebody has heard of one that is silent; whole minutes after the first.
    @Known package var ageSeconds: Double?
    package var slots: [SlotRow] = []

    package init(name: String, id: String, state: String) {
        self.name = name
        self.id = id
        self.state = state
    }
}

/// One worker.
package struct SlotRow: Encodable, Hashable, Sendable {
    /// starting, idle, busy, recycling or backing-off.
    package var state: String
    @Known package var language: String?
    /// Whole seconds, so that an overview in which nothing else has changed is the same.
    @Known package var runningSeconds: Int?

    package init(state: String, language: String?, runningSeconds: Int?) {
        self.state = state
        _language = Known(wrappedValue: language)
        _runningSeconds = Known(wrappedValue: runningSeconds)
    }
}

/// Everything that a node tells about itself.
package struct NodeAnswer: Encodable, Hashable, Sendable {
    package struct Fact: Encodable, Hashable, Sendable {
        package var name: String
        package var value: String

        package init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }
    }

    package var node: NodeRow
    /// In the order in which they are shown.
    package var facts: [Fact]
    package var workers: [WorkerRow]

    package init(node: NodeRow, facts: [Fact], workers: [WorkerRow] = []) {
        self.node = node
        self.facts = facts
        self.workers = workers
    }
}

/// What one worker reads now.
package struct WorkerRow: Encodable, Hashable, Sendable {
    /// As in `SlotRow`.
    package var state: String
    @Known package var language: String?
    @Known package var runningSeconds: Double?
    /// 32 hexadecimal digits.
    @Known package var job: String?
    @Known package var source: String?

    package init(state: String, language: String?, runningSeconds: Double?, job: String?, source: String?) {
        self.state = state
        _language = Known(wrappedValue: language)
        _runningSeconds = Known(wrappedValue: runningSeconds)
        _job = Known(wrappedValue: job)
        _source = Known(wrappedValue: source)
    }
}
