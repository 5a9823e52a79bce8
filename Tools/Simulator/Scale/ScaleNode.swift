// One machine of a large simulation: the real core over a ledger in memory, and slots that only take time.

internal import ClusterModel
internal import Coordination
internal import MemoryLedger
internal import Membership
internal import NodeCore

final class ScaleNode {
    struct Slot {
        /// In the order in which they are run; the first one runs.
        var assignments: [Assignment] = []
        /// Tells the end of what runs now from that of what was interrupted.
        var run: UInt32 = 0
    }

    let index: Int
    let id: NodeID
    let machine: ScalePlan.Machine
    let ledger: InMemoryLedger
    var coordinator: Coordinator
    var slots: [Slot]

    /// What came while a step was being committed.
    var inbox: [CoordinatorInput] = []
    /// What the step under way releases when it is committed.
    var effects: [CoordinatorEffect] = []
    var isStepping = false
    var stepNumber: UInt64 = 0
    var health: NodeHealth
    /// The members as it last heard of them.
    var views: [MemberView] = []
    /// When the core wants to be called again.
    var timer: Instant?
    /// The node's load metrics, as computed when another node last heard them.
    var load = LoadMetrics()
    var loadTime = Instant(nanoseconds: -1)
    var serviceState = ServiceState.serving
    var isGone = false
    /// When it was told that its machine ends.
    var noticeTime: Instant?

    init(index: Int, machine: ScalePlan.Machine, configuration: CoordinatorConfiguration) {
        self.index = index
        id = configuration.node
        self.machine = machine
        health = NodeHealth(node: configuration.node)
        ledger = InMemoryLedger(layout: configuration.layout, node: configuration.node)
        coordinator = Coordinator(configuration: configuration)
        slots = Array(repeating: Slot(), count: machine.slots)
    }

    /// The index is in the low half, so that nobody has to look it up.
    static func id(_ index: Int, seed: UInt64) -> NodeID {
        var generator = SeededGenerator(seed: seed ^ UInt64(index) &* 0xA24B_AED4_963E_E407)
        return NodeID(Bits128(high: generator.next(), low: UInt64(index)))
    }

    static func index(_ id: NodeID) -> Int { Int(id.bits.low) }

    /// Calls `body` with the coordinator in place. Reading it through the property would copy all of it.
    func withCoordinator<Value>(_ body: (inout Coordinator) -> Value) -> Value { body(&coordinator) }

    /// The node's current load metrics, which are computed at most once for each instant.
    func metrics(at now: Instant) -> LoadMetrics {
        guard loadTime != now else { return load }
        loadTime = now
        load = withCoordinator { core in
            LoadMetrics(
                workers: UInt32(core.configuration.slotCount), busy: UInt32(core.busySlots),
                backlog: UInt64(core.unstarted),
                secondsToDrain: core.secondsToDrain.map { UInt32(clamping: Int64($0)) },
                isAccepting: true)
        }
        load.isDraining = serviceState == .draining
        return load
    }
}
