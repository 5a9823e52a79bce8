// A whole node of a simulated cluster: both cores, a disk, worker slots.

package import ClusterModel
internal import Coordination
internal import MemoryLedger
internal import NodeCore

/// One slot of a node as `WorkerPool` runs it: assignments in their order, the first of which runs.
struct SimulatedSlot {
    var running: Assignment?
    var waiting: [Assignment] = []
    /// Names the end of what runs; an end that was planned for another run does not count.
    var run = 0
}

/// A machine with a data directory. It outlives the processes that run on it one after the other.
package final class ClusterNode {
    let member: SimulatedNode
    let disk: SimulatedDisk
    let slotCount: Int
    /// Which of two separate clusters it started in. Its seeds are of the same one.
    var side: Int = 0
    /// Rises with each coordinator; what was meant for an earlier one is lost with it.
    var life = 0
    /// Nil while the process does not run, or its ledger has failed.
    var core: Coordinator?
    /// What has arrived and was not handed to the core yet, in order.
    var inbox: [CoordinatorInput] = []
    var slots: [SimulatedSlot] = []
    /// When the next step is planned for; nil while none is.
    var stepAt: Instant?
    /// The latest step goes on until then: its commit takes time.
    var busyUntil = Instant.origin
    /// Members have changed since the core was told.
    var isViewStale = false
    /// It is part of the cluster, or has looked for it in vain for a while: from then on the core is told of members.
    var isJoined = false
    /// Tracks what the coordination core has been told about the members.
    var memberChanges = MemberChangeTracker()
    /// The next step crashes before its commit.
    var crashesBeforeCommit = false
    /// The next step crashes after so many of its effects.
    var crashesAfterEffects: Int?
    /// How it is going; nil while it stays.
    var drain: DrainDirective.Mode?
    /// Whether the node has left permanently: it was drained, or its disk was destroyed.
    var isGone = false {
        didSet { if isGone, goneSince == nil { goneSince = world?.now } }
    }
    weak var world: World?
    /// The ledger has failed: the process waits for space.
    var hasFailed = false
    /// Whether the node is affected by a `Degradation`. Clients avoid such a node.
    var isDegraded: Bool = false
    /// It answers no question, although it gossips.
    var isDeaf: Bool = false
    /// Its workers fail every job.
    var isBroken: Bool = false
    /// How every job fails on a machine that passes the test page.
    var jobFailure: Failure?
    /// The next step that writes hangs in its commit, and this is the one that does.
    var isDiskStalled: Bool = false
    var stalledStep: [CoordinatorEffect]?
    /// Identifies the latest step.
    var stepNumber: UInt64 = 0
    /// The health core of the running process.
    var health: NodeHealth
    /// The delivery cores of the running process.
    var planner: DeliveryPlanner
    var sinks = SinkProcess()
    /// By the index of the peer.
    var outboxes: [Int: SimulatedOutbox] = [:]
    /// Mean time of a commit.
    var commitMean = Duration.milliseconds(2)
    /// Factor of all jobs' durations.
    var slowness = 1.0
    /// Share of the jobs whose worker dies.
    var workerDeaths = 0.0
    /// Until then nobody can reach the sources from here.
    var sourcesReturn = Instant.origin
    /// Which of several engines its workers have: results of two differ.
    var engine: UInt64 = 0
    /// Files that are fetched for it, by the number of the fetch, and those that are here.
    var fetches: [JobKey: Int] = [:]
    var fetchNumber = 0
    var files: Set<JobKey> = []
    /// Web servers that it does not reach.
    var farHosts: Set<Int> = []
    /// Languages that it has no models for, and since when.
    var lacked: Set<String> = []
    /// The adapted models on its disk, in a world whose jobs need one.
    var models: Set<AdaptedModel> = []
    var needsModels: Bool = false
    /// The uploads on its disk, by the key of their job, and whether it has room for no more.
    var spool: Set<JobKey> = []
    var isSpoolFull: Bool = false

    /// What its shell tells the core.
    var abilities: NodeAbilities {
        var abilities = NodeAbilities()
        if !lacked.isEmpty { abilities.lacked = [.fast: lacked, .best: lacked] }
        if needsModels { abilities.models = [.fast: Set(models.map(\.description))] }
        return abilities
    }
    var lackedSince = Instant.origin
    /// How it comes back after its ledger could not be written, and how often it did so in vain.
    var recovery = LedgerRecovery()
    var returnedAt: Instant?
    var relapses = 0
    /// Since when it is gone, and since when clients can talk to it.
    var goneSince: Instant?
    var openSince: Instant?
    /// An older state of the disk, to be restored.
    var image: InMemoryLedger?
    /// Who held shards by its latest step.
    var holders: Set<NodeID> = []

    init(member: SimulatedNode, disk: SimulatedDisk, slotCount: Int) {
        self.member = member
        self.disk = disk
        self.slotCount = slotCount
        health = NodeHealth(node: member.id)
        planner = DeliveryPlanner(node: member.id)
    }

    package var name: String { member.name }
    package var id: NodeID { member.id }
    var index: Int { member.index }
    var isRunning: Bool { member.isRunning }
    /// Whether clients can talk to it.
    var isOpen: Bool { isRunning && core != nil && isJoined }

    /// The service state that the node announces while its ledger is writable.
    var serviceState: ServiceState { drain == .leave ? .draining : health.verdict.isPassedOver ? .failing : .serving }

    /// The process has ended.
    func stopCore() {
        life += 1
        core = nil
        openSince = nil
        fetches = [:]
        files = []
        inbox = []
        slots = []
        stepAt = nil
        stalledStep = nil
        outboxes = [:]
        isJoined = false
        isViewStale = false
        memberChanges = MemberChangeTracker()
        crashesBeforeCommit = false
        crashesAfterEffects = nil
        drain = nil
    }
}
