// The values that a node exposes at `/metrics` (docs/reference/http.md#metrics). `Exposition` renders them for
// Prometheus.

/// The metrics that one node reports, about itself and about its cluster. A value that is not known is nil.
package struct NodeMetrics: Sendable {
    /// Times in buckets that only grow.
    package struct Histogram: Sendable {
        /// Upper ends in seconds, rising, each with the count of all that took no longer.
        package var buckets: [(end: Double, count: UInt64)]
        package var sum: Double
        package var count: UInt64

        package init(buckets: [(end: Double, count: UInt64)], sum: Double, count: UInt64) {
            self.buckets = buckets
            self.sum = sum
            self.count = count
        }
    }

    package var version: String
    package var engine: String
    /// Jobs that ended here since the start, by outcome.
    package var ended: [(name: String, count: UInt64)] = []
    /// Pages that were recognised here since the start.
    package var pages: UInt64?
    /// Jobs of the whole cluster, by outcome, "running" among them.
    package var jobs: [(name: String, count: UInt64)] = []
    /// Whether `jobs` are exact.
    package var isComplete = true
    package var missingJobs: UInt64 = 0
    /// Failed jobs of the whole cluster by reason.
    package var failures: [(name: String, count: UInt64)] = []
    package var slots: UInt64?
    package var busySlots: UInt64?
    package var queued: UInt64?
    package var outbox: UInt64?
    package var stolenIn: UInt64?
    package var stolenOut: UInt64?
    package var underReplicatedShards: UInt64?
    package var members: [(name: String, count: UInt64)] = []
    /// Members that report a symptom or are passed over.
    package var unhealthyMembers: [(node: String, symptom: String)] = []
    package var droppedDatagrams: [(name: String, count: UInt64)] = []
    package var suspicionsRefuted: UInt64?
    package var residentBytes: UInt64?
    package var diskFreeBytes: UInt64?
    package var diskBytes: UInt64?
    /// Dollars.
    package var cost: Double?
    package var costPerHour: Double?
    /// Dollars that all machines have cost, including those that have left.
    package var clusterCost: Double?
    package var uptimeSeconds: Double?
    /// Time that slots waited for images.
    package var waitingSeconds: Double?
    package var isLedgerWritable = true
    /// From the start of a job in a worker to its end.
    package var recognition: Histogram?
    package var commits: UInt64?
    package var droppedLogLines: UInt64?

    package init(version: String, engine: String) {
        self.version = version
        self.engine = engine
    }
}
