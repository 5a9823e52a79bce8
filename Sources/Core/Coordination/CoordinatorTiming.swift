// The timeouts and intervals of the protocol between coordinators, and how they grow on a node that is starved of CPU.

/// The times of the protocol between coordinators (docs/internals/coordination.md).
package struct CoordinatorTiming: Hashable, Sendable {
    /// How long a dead member's shards wait for it before others take them over.
    package var replaceAfter = Duration.seconds(300)
    /// How long a lease lasts without a renewal, and how often a thief renews.
    package var lease = Duration.seconds(60)
    package var renewal = Duration.seconds(15)
    /// How long a new primary leaves jobs alone that another node, which is there, may be running.
    package var takeOverGrace = Duration.seconds(20)
    /// How long a new primary leaves all jobs of a shard alone whose old primary is still there.
    package var settling = Duration.seconds(2)
    /// The longest that a busy node collects results before it sends them to their replicas.
    package var batching = Duration.seconds(3)
    /// The same for the receipts of its peers' results.
    package var receiptBatching: Duration = .seconds(3)
    /// How often replicas compare their digests in a small cluster.
    package var comparison = Duration.seconds(10)
    /// How often the catalogue is compared with that of a random member.
    package var catalogue = Duration.seconds(10)
    /// A message that is not answered for so long is sent again.
    package var resend = Duration.seconds(5)
    /// How long a submission waits for its primaries, and for its copies.
    package var submission = Duration.seconds(15)
    package var copies = Duration.seconds(5)
    package var operation = Duration.seconds(20)
    /// Backoff of a thief that was refused.
    package var stealBackoffBase = Duration.milliseconds(100)
    package var stealBackoffCeiling = Duration.seconds(1)
    /// The least time from a refusal to the next request.
    package var stealPause: Duration = .zero
    /// How long a thief waits for the answer to a steal request.
    package var stealTimeout = Duration.seconds(2)
    /// How long a victim that has to take a job back from a slot first holds a thief's request.
    package var stealParking = Duration.milliseconds(300)
    /// The most work that a thief wants to have waiting, and the most that it gets at once, per slot.
    package var lowWater = Duration.seconds(4)
    package var grantCeiling = Duration.seconds(60)
    /// The minimum time that a job must have been running before it is executed speculatively on a second node.
    package var speculationFloor = Duration.seconds(10)
    /// How long records of a shard that this node does not replicate wait for receipts before a hand-over begins.
    package var strayTimeout = Duration.seconds(10)
    /// How often a node asks its peers whether the records that it holds as undelivered have reached their sinks.
    package var deliveryStatusInterval = Duration.seconds(10)
    /// How long a drain waits for the sinks to take this node's results before it hands them over with their texts.
    package var sinkFlush = Duration.seconds(5)
    /// How long a draining node whose jobs have ended waits for its outbox, once the replicas have everything.
    package var drainExtra = Duration.seconds(5)
    /// How long a check of which peers hold this node's records waits for their answers.
    package var proof = Duration.seconds(2)
    /// How soon a changed inventory is spread, and how soon an announcement is repeated, in a small cluster.
    package var inventorySpread: Duration = .seconds(1)
    package var announcementResend: Duration = .milliseconds(500)
    /// What a peer's answer may take beyond `LinkWatch.timeout` before the link is probed.
    package var linkAllowance: Duration = .zero

    private static let starvedBatchingFactor: Int = 10
    private static let starvedStealPause: Duration = .seconds(60)

    package init() {}

    /// The times of a node that is starved by that factor (docs/internals/membership.md#overload); 1 changes nothing.
    /// Repeating a request there only adds load.
    func stretched(by factor: Int) -> CoordinatorTiming {
        guard factor > 1 else { return self }
        var times = self
        times.resend *= factor
        times.submission *= factor
        times.copies *= factor
        times.inventorySpread *= factor
        times.announcementResend *= factor
        times.linkAllowance += LinkWatch.timeout * (factor - 1)
        // A starved node finishes few jobs per second. Results that it collects for longer are no strays.
        times.batching *= Self.starvedBatchingFactor
        times.strayTimeout += times.batching * 2
        // The receiver may not be starved, and would send its copies again.
        times.receiptBatching = .zero
        // Most requests in a large cluster cost two handshakes, so at the usual rate the idle nodes of an overloaded
        // machine would take the CPU that the last jobs need.
        times.stealPause = Self.starvedStealPause
        return times
    }
}
