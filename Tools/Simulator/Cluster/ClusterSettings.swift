// What a simulated cluster is made with.

package import ClusterModel
package import Coordination
internal import Synchronization

package struct ClusterSettings: Sendable {
    package var nodeCount = 3
    /// The last so many of the nodes start as a cluster of their own.
    package var foreignNodeCount: Int = 0
    package var replicas = 3
    package var layout = ShardLayout(exponent: 4)
    package var slots: ClosedRange<Int> = 1...3
    package var zoneCount = 0
    package var timing = CoordinatorTiming()
    package var maximumFailures: UInt32 = 3
    package var maximumInterruptions: UInt32 = 4
    package var backoffCeiling = Duration.seconds(4)
    package var unreachableWait = Duration.seconds(3)
    package var commitMean = Duration.milliseconds(2)
    package var clockDriftPartsPerMillion = 0
    /// Share of the messages between coordinators that are lost, and that arrive twice.
    package var messageLoss = 0.0
    package var messageDuplication = 0.0
    /// How many engines there are, whose results differ.
    package var engineCount = 1
    /// Files that a node fetches at the same time, and web servers that have some; 0: all are files of the machines.
    package var fetchCount = 0
    package var hostCount = 0
    /// Clients begin and stop watches too.
    package var startsWatches = false
    /// Results leave the cluster for a sink.
    package var writesToSinks = false
    /// Whether the sinks also receive PDFs.
    package var deliversPDFs: Bool = false
    /// The life of a sink that the world plays; nil if its clients act at random.
    package var sinkScript: SinkScript?
    /// Whether clients also request second passes.
    package var requestsSecondPasses = false
    /// Whether people correct results. Not with sinks.
    package var makesCorrections: Bool = false
    /// What runs when a node comes or goes may be run again. Whole nodes hardly ever do, so that a world without other
    /// faults can do without the excuse.
    package var excusesMoves = true
    /// Any number of disks may be lost (FleetDriver).
    package var isFleet = false
    /// Messages travel in calls, which may hang (ClusterWorld+Deliveries), instead of one by one.
    package var deliversInCalls: Bool = false
    /// Whether degradations start and end among the other faults.
    package var hasTransientDegradation: Bool = false
    package var sabotage: Set<Sabotage> = []

    package init() {
        timing.replaceAfter = .seconds(30)
        timing.lease = .seconds(12)
        timing.renewal = .seconds(3)
        timing.takeOverGrace = .seconds(4)
        timing.comparison = .seconds(4)
        timing.catalogue = .seconds(4)
        timing.resend = .seconds(2)
        timing.submission = .seconds(10)
        timing.copies = .seconds(4)
        timing.operation = .seconds(10)
        timing.strayTimeout = .seconds(4)
        timing.drainExtra = .seconds(3)
    }
}

/// Placement tables that the nodes of a world share: each set of members is placed once.
final class PlacementTables: Sendable {
    private struct Key: Hashable {
        let members: [PlacementMember]
        let replicas: Int
    }

    private let tables = Mutex<[Key: PlacementTable]>([:])

    func table(_ members: [PlacementMember], _ replicas: Int, _ layout: ShardLayout) -> PlacementTable {
        tables.withLock { tables in
            let key = Key(members: members, replicas: replicas)
            if let known = tables[key] { return known }
            let table = PlacementTable(members: members, wantedReplicas: replicas, layout: layout)
            tables[key] = table
            return table
        }
    }
}
