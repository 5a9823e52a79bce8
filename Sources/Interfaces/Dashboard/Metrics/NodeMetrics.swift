// The values that a node exposes at `/metrics` (docs/reference/http.md#metrics). `Exposition` renders them for
// Prometheus.

/// The metrics that one node reports, about itself and about its cluster. A value that is not known is nil.
package struct NodeMetrics: Sendable {
    /// Each bucket has its upper end in seconds, and the count of all that took no longer.
    package typealias Histogram = (buckets: [(end: Double, count: UInt64)], sum: Double, count: UInt64)

    /// Of all members. The per-node metrics are those of the member that answered.
    let overview: Overview
    /// Pages that were recognised here since the start.
    package var pages: UInt64?
    /// From the start of a job in a worker to its end.
    package var recognition: Histogram?
    package var commits: UInt64?
    package var droppedLogLines: UInt64?

    package init(_ overview: Overview) { self.overview = overview }
}
