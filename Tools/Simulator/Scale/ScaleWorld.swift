// Hundreds of coordination cores in virtual time: what the cluster makes of its slots when machines are given notice,
// degraded or overloaded. Membership is an oracle with the delays that the membership core was measured to have; networks and
// disks take time and lose nothing. The simulation of faults is another one (World).

package import ClusterModel
internal import Coordination
internal import MemoryLedger
internal import Membership
internal import Synchronization

/// A cache of placement tables, so that all nodes with the same member list share one table.
private final class TableCache: Sendable {
    private let tables = Mutex<[[PlacementMember]: PlacementTable]>([:])

    func table(_ members: [PlacementMember], _ replicas: Int, _ layout: ShardLayout) -> PlacementTable {
        tables.withLock { tables in
            if let known = tables[members] { return known }
            let made = PlacementTable(members: members, wantedReplicas: replicas, layout: layout)
            tables[members] = made
            return made
        }
    }
}

package final class ScaleWorld {
    enum Event {
        /// A node's transaction is on disk.
        case committed(Int)
        case timer(Int)
        case message(CoordinationMessage, from: Int, to: Int)
        case jobEnds(node: Int, slot: Int, run: UInt32)
        case hearLoads(Int)
        case hearMembers(Int)
        case submit(client: Int)
        case notice
        case cutOff(Int)
        case progress
    }

    struct Client {
        var node: Int
        var next: Int
        let end: Int
        /// The chunk that was sent and not answered.
        var sent: Range<Int>?
    }

    let plan: ScalePlan
    let mix: JobMix
    let batch: BatchID
    private let tableCache = TableCache()
    var nodes: [ScaleNode] = []
    var queue = EventQueue<Event>()
    var chance: Chance
    package internal(set) var now = Instant.origin
    /// The measurements of the run so far.
    package internal(set) var metrics: ScaleMetrics
    var clients: [Client] = []
    /// The truth about the members, in the same order for the coordination core and for the health core.
    var memberList: [ClusterMember] = []
    var memberViews: [MemberView] = []
    private var done: Set<Int> = []
    package var doneCount: Int { done.count }

    // Slots that work, and those that could, over time.
    private var busy = 0
    private var capacity = 0
    private var busyTime = 0.0
    private var capacityTime = 0.0
    private var countedUntil = Instant.origin

    /// Called for every so much virtual time.
    package var onProgress: ((ScaleWorld) -> Void)?
    package var progressInterval = Duration.seconds(30)

    package init(plan: ScalePlan) {
        self.plan = plan
        mix = plan.mix
        batch = BatchID(name: "scale")
        chance = Chance(seed: plan.seed)
        metrics = ScaleMetrics(plan: plan)
        for machine in plan.machines { addNode(machine) }
    }

    @discardableResult
    func addNode(_ machine: ScalePlan.Machine) -> ScaleNode {
        let id = ScaleNode.id(nodes.count, seed: plan.seed)
        var configuration = CoordinatorConfiguration(
            node: id, slotCount: machine.slots, replicas: ScalePlan.replicas, isAlone: false,
            seed: plan.seed &+ UInt64(nodes.count))
        let tableCache = tableCache
        configuration.makeTable = { tableCache.table($0, $1, $2) }
        configuration.makeKey = { [mix] in mix.key(of: $1, $2) }
        let node = ScaleNode(index: nodes.count, machine: machine, configuration: configuration)
        nodes.append(node)
        count(slots: machine.slots)
        return node
    }

    // MARK: Running

    /// Runs until all jobs are done, then until everything is at rest; gives up after ten times the ideal, or a
    /// hundred times if the nodes are overloaded.
    package func run() throws(LedgerError) -> ScaleMetrics {
        begin()
        let limit = ScalePlan.start + metrics.ideal * (plan.stepDelay > .zero ? 100 : 10) + .seconds(600)
        while doneCount < metrics.jobCount, let event = queue.removeFirst() {
            now = event.time
            if now > limit { return metrics }
            try take(event.event)
        }
        metrics.hasEnded = true
        metrics.makespan = now - ScalePlan.start
        sumUp()
        // Two comparisons of all replicas.
        let rest = now + .seconds(60)
        while let next = queue.next, next <= rest, let event = queue.removeFirst() {
            now = event.time
            try take(event.event)
        }
        try inspect()
        return metrics
    }

    private func begin() {
        noteMembers()
        for node in nodes {
            node.views = memberViews
            node.inbox.append(.members(memberList))
            queue.insert(.timer(node.index), at: .origin)
            node.timer = .origin
            queue.insert(.hearLoads(node.index), at: now + chance.uniform(.zero, .seconds(1)))
        }
        nodes[0].inbox.append(
            .openBatch(
                RequestID(0), BatchDraft(name: batch.name, profile: .standard, language: "eng", createdSeconds: 0)))
        // Degraded machines come last, and have no clients.
        let healthyCount = plan.machines.count { $0.degradation == nil }
        for client in 0..<plan.clientCount {
            clients.append(
                Client(
                    node: client * healthyCount / plan.clientCount, next: client * plan.jobCount / plan.clientCount,
                    end: (client + 1) * plan.jobCount / plan.clientCount))
            queue.insert(.submit(client: client), at: ScalePlan.start)
        }
        for number in 0..<plan.replacementCount {
            let share = 0.1 + 0.75 * Double(number) / Double(max(1, plan.replacementCount))
            queue.insert(.notice, at: ScalePlan.start + .nanoseconds(Int64(Double(metrics.ideal.nanoseconds) * share)))
        }
        if onProgress != nil { queue.insert(.progress, at: now + progressInterval) }
    }

    private func take(_ event: Event) throws(LedgerError) {
        switch event {
        case .committed(let index): try release(nodes[index])
        case .timer(let index):
            let node = nodes[index]
            guard node.timer == now else { return }
            node.timer = nil
            if !node.isStepping { try step(node) }
        case .message(let message, let sender, let receiver):
            try hand(.message(message, from: nodes[sender].id), to: nodes[receiver])
        case .jobEnds(let index, let slot, let run): try endJob(nodes[index], slot, run)
        case .hearLoads(let index): try hearLoads(nodes[index])
        case .hearMembers(let index): try hearMembers(nodes[index])
        case .submit(let client): try submit(client)
        case .notice: try giveNotice()
        case .cutOff(let index): cutOff(nodes[index])
        case .progress:
            onProgress?(self)
            queue.insert(.progress, at: now + progressInterval)
        }
    }

    // MARK: Steps

    func hand(_ input: CoordinatorInput, to node: ScaleNode) throws(LedgerError) {
        guard !node.isGone else { return }
        node.inbox.append(input)
        if !node.isStepping { try step(node) }
    }

    private func step(_ node: ScaleNode) throws(LedgerError) {
        guard !node.isGone else { return }
        var inputs = node.inbox
        if inputs.count > Limits.stepInputCount {
            node.inbox = Array(inputs[Limits.stepInputCount...])
            inputs.removeSubrange(Limits.stepInputCount...)
        } else {
            node.inbox = []
        }
        let before = node.ledger.changeCount
        try node.ledger.begin()
        for input in inputs {
            try node.coordinator.handle(input, at: now, ledger: node.ledger, into: &node.effects)
        }
        try node.coordinator.finishStep(at: now, ledger: node.ledger, into: &node.effects)
        try node.ledger.commit()
        let changes = node.ledger.changeCount - before
        metrics.steps += 1
        node.isStepping = true
        node.stepNumber += 1
        if changes > 0, node.machine.degradation == .stalledDisk { return }
        var duration = changes == 0 ? ScalePlan.idleStep : ScalePlan.commit + ScalePlan.row * changes
        if plan.stepDelay > .zero { duration += chance.exponential(mean: plan.stepDelay) }
        queue.insert(.committed(node.index), at: now + duration)
    }

    /// The transaction is on disk: what it decided happens.
    private func release(_ node: ScaleNode) throws(LedgerError) {
        guard !node.isGone else { return }
        node.isStepping = false
        let effects = node.effects
        node.effects.removeAll(keepingCapacity: true)
        for effect in effects { try carryOut(effect, of: node) }
        guard !node.isGone, !node.isStepping else { return }
        guard node.inbox.isEmpty else { return try step(node) }
        guard let deadline = node.withCoordinator({ $0.nextDeadline }) else { return }
        let time = max(deadline, now + .microseconds(1))
        if let timer = node.timer, timer <= time, timer > now { return }
        node.timer = time
        queue.insert(.timer(node.index), at: time)
    }

    private func carryOut(_ effect: CoordinatorEffect, of node: ScaleNode) throws(LedgerError) {
        switch effect {
        case .run(let slot, let assignment):
            node.slots[slot.rawValue].assignments.append(assignment)
            if node.slots[slot.rawValue].assignments.count == 1 { start(node, slot.rawValue) }
        case .recall(let slot):
            guard node.slots[slot.rawValue].assignments.count > 1 else { return }
            let assignment = node.slots[slot.rawValue].assignments.removeLast()
            node.inbox.append(.finished(slot, assignment, .returned))
        case .interrupt(let slot):
            guard !node.slots[slot.rawValue].assignments.isEmpty else { return }
            let assignment = node.slots[slot.rawValue].assignments.removeFirst()
            stop(node, slot.rawValue)
            node.inbox.append(.finished(slot, assignment, .returned))
        case .send(let peer, let message):
            metrics.messages += 1
            metrics.bytes += MessageSize.of(message)
            if case .grant(let grant) = message {
                metrics.stealAnswers += 1
                if grant.jobs.isEmpty { metrics.refusals += 1 }
            }
            let receiver = ScaleNode.index(peer)
            guard nodes.indices.contains(receiver), node.machine.degradation != .tcpDown,
                nodes[receiver].machine.degradation != .tcpDown
            else { return }
            let time = now + chance.uniform(ScalePlan.latency, ScalePlan.latency * 3 / 2)
            queue.insert(.message(message, from: node.index, to: receiver), at: time)
        case .reply(let request, let reply): try take(reply, to: request, from: node)
        case .event(.drainPhase(.safe)): leave(node)
        // All files are where the slots are: `fetchCount` is 0.
        case .fetch, .abandon, .event: break
        }
    }

    // MARK: Slots

    private func start(_ node: ScaleNode, _ slot: Int) {
        guard let assignment = node.slots[slot].assignments.first else { return }
        count(working: 1)
        let job = JobMix.job(assignment.key)
        if let count = mix.splitPageCount(job) { node.inbox.append(.counted(assignment, pageCount: count)) }
        let work = Double(mix.nanoseconds(job)) / node.machine.speed
        queue.insert(
            .jobEnds(node: node.index, slot: slot, run: node.slots[slot].run), at: now + .nanoseconds(Int64(work)))
    }

    /// What runs is no more; the next one begins.
    private func stop(_ node: ScaleNode, _ slot: Int) {
        count(working: -1)
        node.slots[slot].run &+= 1
        start(node, slot)
    }

    private func endJob(_ node: ScaleNode, _ slot: Int, _ run: UInt32) throws(LedgerError) {
        guard !node.isGone, node.slots[slot].run == run else { return }
        let assignment = node.slots[slot].assignments.removeFirst()
        stop(node, slot)
        let job = JobMix.job(assignment.key)
        metrics.runs += 1
        if done.insert(job).inserted, doneCount == metrics.jobCount / 100 * 99 { metrics.busyShare = busyShare }
        let result = StoredResult(digest: assignment.key.bits, body: [])
        let outcome = mix.splitPageCount(job).map { WorkOutcome.recognisedFirstPart(result, pageCount: $0) }
        try hand(.finished(SlotIndex(slot), assignment, outcome ?? .recognised(result)), to: node)
    }

    /// Work of a machine that is cut off ends without a word.
    func silence(_ node: ScaleNode) {
        for slot in node.slots where !slot.assignments.isEmpty { count(working: -1) }
    }

    func count(working: Int = 0, slots: Int = 0) {
        let passed = max(0, (now - max(countedUntil, ScalePlan.start)).inSeconds)
        busyTime += passed * Double(busy)
        capacityTime += passed * Double(capacity)
        countedUntil = now
        busy += working
        capacity += slots
    }

    /// Share of all slots' time that they have worked so far.
    package var busyShare: Double {
        count()
        return capacityTime > 0 ? busyTime / capacityTime : 0
    }

    package var idleSlots: Int { capacity - busy }
    /// Jobs that wait at their primaries.
    package var waiting: Int { nodes.reduce(0) { $0 + ($1.isGone ? 0 : $1.coordinator.backlog) } }
    /// Jobs that lie in a slot behind another.
    package var behind: Int { nodes.reduce(0) { $0 + $1.slots.reduce(0) { $0 + max(0, $1.assignments.count - 1) } } }

    // MARK: The end

    private func sumUp() {
        for node in nodes {
            let counters = node.coordinator.counters
            metrics.stolen += counters.stolenIn
            metrics.speculativeRuns += counters.speculativeRuns
            metrics.leasesExpired += counters.leasesExpired
            metrics.writes += node.ledger.changeCount
        }
    }

    /// Compares what lies in the ledgers with what should.
    private func inspect() throws(LedgerError) {
        var copies = 0
        for node in nodes where !node.isGone && node.machine.degradation == nil {
            let counts = try node.ledger.counts(batch)
            metrics.pendingLeft += counts.pending
            copies += counts.total
        }
        metrics.misplacedCopyCount = abs(copies - metrics.jobCount * min(ScalePlan.replicas, plan.machines.count))
    }
}
