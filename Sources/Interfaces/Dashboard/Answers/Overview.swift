// The run at a glance. Names of fields are those of `node status --json` (docs/reference/json.md#status).

import Reports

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
}

/// A fallback engine, as the dashboard shows it.
package struct ReaderRow: Encodable, Hashable, Sendable {
    package var name: String
    /// Dollars; no part of what the machines cost.
    package var spent: Double

    /// Makes one row for each reader of those that the nodes tell, ordered by name.
    package static func sums(of rows: [ReaderRow]) -> [ReaderRow] {
        Dictionary(rows.map { ($0.name, $0.spent) }, uniquingKeysWith: +)
            .map { ReaderRow(name: $0.key, spent: $0.value) }.sorted { $0.name < $1.name }
    }
}

/// Job counts with their total, as one flat object.
package struct CountsRow: JobCounting, Encodable, Hashable, Sendable {
    private enum CodingKeys: CodingKey { case total, damaged }

    package let jobs: JobCounts
    /// Done although a page, or some of one, is lost; part of `done`.
    let damaged: UInt64?

    package func encode(to encoder: any Encoder) throws {
        try jobs.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(jobs.remaining + jobs.ended, forKey: .total)
        try container.encode(damaged ?? 0, forKey: .damaged)
    }
}

package struct WorkRow: Encodable, Hashable, Sendable {
    package var jobs: CountsRow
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
    /// The mean estimated accuracy of the pages, 0...100.
    @Known package var accuracy: Double?
}

/// A problem that needs an operator's attention, with its fix, as the dashboard shows it.
package struct ProblemRow: Encodable, Hashable, Sendable {
    package var text: String
    /// The fix for the problem. The name is serialised as a JSON key, so it must not change.
    package var cure: String
    package var nodes: [String]
}

package struct BatchRow: Encodable, Hashable, Sendable {
    package var name: String
    package var jobs: CountsRow
    /// The number of low-confidence pages in the batch. The name is serialised as a JSON key, so it must not change.
    @Known package var poorPages: UInt64?
    /// As in `WorkRow`.
    @Known package var files: UInt64?
    @Known package var pages: UInt64?
    @Known package var accuracy: Double?
    package var incompleteReason = ""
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
}

/// One worker.
package struct SlotRow: Encodable, Hashable, Sendable {
    /// starting, idle, busy, recycling or backing-off.
    package var state: String
    @Known package var language: String?
    /// Whole seconds, so that an overview in which nothing else has changed is the same.
    @Known package var runningSeconds: Int?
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
}
