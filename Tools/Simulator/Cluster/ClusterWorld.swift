// A world of whole nodes (docs/internals/simulation.md#whole-nodes): membership core, coordination core, ledger,
// workers, and
// clients that submit and change things. It owns a `World` for membership and shares its clock, its queue, its network
// and its cuts.
//
// What is simulated and what is not:
// - A step takes what has arrived, and commits at once; its effects are released when the commit's drawn time is over,
//   and the next step begins then. A crash takes the step before the commit, or any part of its effects.
// - Messages between coordinators travel over TCP: late when packets are lost, lost where a path is cut or a process
//   ends. A world may lose, double and delay them besides, because the contract says so.
// - Sources and results have no bytes; a result follows from job, language and engine.

package import ClusterModel
internal import Coordination
internal import MemoryLedger
internal import Membership
internal import NodeCore

package final class ClusterWorld {
    package let world: World
    package let settings: ClusterSettings
    package internal(set) var nodes: [ClusterNode] = []
    package internal(set) var hash = TraceHash()
    /// Steps of coordinators.
    package internal(set) var stepCount = 0
    /// Called with all that coordinators take and want, as text; for people.
    package var onTrace: ((ClusterWorld, ClusterNode, String) -> Void)?

    var chance: Chance
    var messageLoss: Double
    var messageDuplication: Double
    var byID: [NodeID: ClusterNode] = [:]
    var jobs = JobRegistry()
    var checker = ClusterChecker()
    var client = ClusterClient()
    var store = SimulatedStore()
    /// The degradation that is currently active among the other faults, if any.
    var degradation: Degradation?
    let tables = PlacementTables()
    /// Until when a web server says nothing.
    var silentUntil: [Int: Instant] = [:]
    /// Ids that two processes have, or have had lately.
    var doubles: [NodeID: Instant] = [:]
    /// Until when a node whose disk was rolled back may lack results that it had acknowledged. Routine comparisons find them.
    var rolledBack: [NodeID: Instant] = [:]
    /// Disks lost so far, apart from those of drained nodes.
    var lossCount = 0
    /// A blocked connection fails at once instead of timing out.
    var refusesConnections: Bool = false
    /// When a delivery was first lost for its size.
    var firstOversizeLoss: Instant?

    package init(seed: UInt64, settings: ClusterSettings) {
        self.settings = settings
        world = World(seed: seed)
        chance = Chance(seed: seed ^ 0x5DEE_CE66_D1CE_4E5B)
        messageLoss = settings.messageLoss
        messageDuplication = settings.messageDuplication
        world.loadChangeMean = nil
        world.initialLoad = LoadMetrics()
        world.zoneCount = settings.zoneCount
        world.clockDriftPartsPerMillion = settings.clockDriftPartsPerMillion
        world.onEvent = { [unowned self] _, member, event in hear(event, nodes[member.index]) }
        world.onStep = { [unowned self] _, member in
            if member.index < nodes.count { tellMembers(nodes[member.index]) }
        }
        world.onEnd = { [unowned self] _, member, effect in
            let node = nodes[member.index]
            if case .refuseToRun = effect { refuse(node) } else { node.stopCore() }
        }
        world.onBoot = { [unowned self] _, member in if member.index < nodes.count { boot(nodes[member.index]) } }
        for _ in 0..<settings.nodeCount { addNode() }
        for node in nodes.suffix(settings.foreignNodeCount) { node.side = 1 }
        for node in nodes { start(node) }
    }

    package var now: Instant { world.now }
    package var violations: [ClusterViolation] { checker.violations }
    var running: [ClusterNode] { nodes.filter(\.isRunning) }
    var open: [ClusterNode] { nodes.filter(\.isOpen) }
    var disks: [ClusterNode] { nodes.filter { !$0.disk.isDestroyed } }

    func after(_ delay: Duration, _ action: @escaping (ClusterWorld) -> Void) {
        world.after(delay) { [unowned self] _ in action(self) }
    }

    func trace(_ node: ClusterNode, _ text: @autoclosure () -> String) {
        if let onTrace { onTrace(self, node, text()) }
    }

    // MARK: Members

    private func hear(_ event: MembershipEvent, _ node: ClusterNode) {
        switch event {
        case .joined: node.isJoined = true
        case .appeared, .restarted, .died, .departed, .forgotten, .serviceStateChanged, .healthChanged: break
        default: return
        }
        node.isViewStale = true
        if let onTrace { onTrace(self, node, "   membership: \(world.text(event))") }
    }

    /// Hands the view of members to the core after it has changed.
    func tellMembers(_ node: ClusterNode) {
        guard node.isViewStale, node.isJoined, node.core != nil else { return }
        node.isViewStale = false
        if node.openSince == nil { node.openSince = now }
        if let inputs = node.memberChanges.take(node.member.core.members, at: node.member.local(now)) {
            take(inputs, by: node)
        }
    }

    /// Once a second: the own load to the others, theirs to the core.
    func tellLoads(_ node: ClusterNode, _ life: Int) {
        guard node.life == life, let core = node.core else { return }
        after(.seconds(1)) { $0.tellLoads(node, life) }
        guard !world.isHeldUp(node.member) else { return }
        let snapshot = core.snapshot
        reviewHealth(of: node, links: snapshot.links)
        let metrics = LoadMetrics(
            of: snapshot, busy: node.slots.count { $0.running != nil }, isDraining: node.drain != nil)
        if metrics != node.member.metrics {
            node.member.metrics = metrics
            world.deliver(.load(metrics), to: node.member)
        }
        guard node.isJoined else { return }
        // Not every change is an event: a suspicion of a later incarnation brings a dead member back.
        node.isViewStale = true
        tellMembers(node)
        let loads = MemberChangeTracker.loads(node.member.core.members, at: node.member.local(now))
        if !loads.isEmpty { take(.loads(loads, stretch: node.member.core.gossipStretch), by: node) }
    }

    // MARK: Steps

    func take(_ input: CoordinatorInput, by node: ClusterNode) {
        guard node.core != nil else { return }
        node.inbox.append(input)
        planStep(node, at: now)
    }

    private func planStep(_ node: ClusterNode, at wanted: Instant) {
        let time = max(wanted, max(now, node.busyUntil))
        if let planned = node.stepAt, planned <= time { return }
        node.stepAt = time
        let life = node.life
        world.at(time) { [unowned self] _ in
            guard node.life == life, node.stepAt == now else { return }
            node.stepAt = nil
            if world.isHeldUp(node.member) {
                planStep(node, at: max(node.member.stalledUntil, now + .milliseconds(50)))
            } else {
                step(node)
            }
        }
    }

    private func step(_ node: ClusterNode) {
        guard node.core != nil, node.stalledStep == nil else { return }
        stepCount += 1
        node.stepNumber += 1
        let changeCount = node.disk.ledger.changeCount
        let local = node.member.local(now)
        let inputs: [CoordinatorInput]
        if node.inbox.count > Limits.stepInputCount {
            inputs = Array(node.inbox.prefix(Limits.stepInputCount))
            node.inbox.removeFirst(inputs.count)
        } else {
            inputs = node.inbox
            node.inbox = []
        }
        var effects: [CoordinatorEffect] = []
        hash.add(now.nanoseconds.magnitude &* 31 &+ UInt64(node.index))
        do throws(LedgerError) {
            try node.disk.begin()
            // As the step loop does. Not part of the trace: the fault that changed them is.
            if node.core?.configuration.abilities != node.abilities {
                try node.core?.handle(.abilities(node.abilities), at: local, ledger: node.disk, into: &effects)
            }
            for input in inputs {
                hash.add(input)
                trace(node, "<- \(ClusterText.text(input, self))")
                node.disk.takesCopies = if case .message(.copies, _) = input { true } else { false }
                try node.core?.handle(input, at: local, ledger: node.disk, into: &effects)
            }
            node.disk.takesCopies = false
            try node.core?.finishStep(at: local, ledger: node.disk, into: &effects)
            if node.crashesBeforeCommit {
                if settings.sabotage.contains(.acknowledgeBeforeCommit) { release(effects[...], by: node) }
                node.disk.rollback()
                trace(node, "crash before the commit")
                return crash(node)
            }
            try node.disk.commit()
        } catch {
            node.disk.rollback()
            return fail(node, error)
        }
        for effect in effects { hash.add(effect) }
        checkStep(node, inputs, effects)
        guard node.core != nil else { return }
        if node.isDiskStalled, node.disk.ledger.changeCount != changeCount {
            trace(node, "the commit hangs")
            node.stalledStep = effects
            return
        }
        finish(node, effects)
    }

    /// The commit takes its time; then the effects are released.
    func finish(_ node: ClusterNode, _ effects: [CoordinatorEffect]) {
        let took = chance.exponential(mean: node.commitMean) + .microseconds(100)
        node.busyUntil = now + took
        if !effects.isEmpty {
            let life = node.life
            world.at(node.busyUntil) { [unowned self] _ in
                guard node.life == life else { return }
                if let count = node.crashesAfterEffects {
                    release(effects.prefix(count), by: node)
                    trace(node, "crash after \(min(count, effects.count)) of \(effects.count) effects")
                    if node.life == life { crash(node) }
                    return
                }
                release(effects[...], by: node)
            }
        }
        if !node.inbox.isEmpty {
            planStep(node, at: node.busyUntil)
        } else if let deadline = node.core?.nextDeadline {
            planStep(node, at: deadline == .origin ? node.busyUntil : node.member.global(deadline))
        }
    }

    private func release(_ effects: ArraySlice<CoordinatorEffect>, by node: ClusterNode) {
        let life = node.life
        for effect in effects where node.life == life {
            trace(node, "-> \(ClusterText.text(effect, self))")
            switch effect {
            case .run(let slot, let assignment): run(assignment, in: slot, of: node)
            case .fetch(let assignment): fetch(assignment, by: node)
            case .abandon(let assignment): abandon(assignment, by: node)
            case .recall(let slot): recall(slot, of: node)
            case .interrupt(let slot): interrupt(slot, of: node)
            case .reply(let request, let reply): hear(reply, to: request)
            case .send(let id, let message): send(message, from: node, to: id)
            case .event(let event): hear(event, of: node)
            }
        }
    }

    private func hear(_ event: CoordinatorEvent, of node: ClusterNode) {
        switch event {
        case .drainPhase(.safe): end(node, drained: node.drain)
        case .speculated: checker.allowDuplicates(1)
        case .firstMissing(let key, _):
            let isHad = open.contains { isInReach($0, of: node) && record(key, on: $0)?.outcome == .done }
            if !isHad { jobs.edit(key) { $0.isFirstMissing = true } }
        case .rejectedCopy(let sender, let key, let why):
            if why != "unknown batch" {
                violate(.message, "\(node.name) rejected \(key) of \(name(of: sender)): \(why)")
            }
        default: break
        }
    }

    func name(of id: NodeID) -> String { byID[id]?.name ?? "?" }

    // MARK: Messages

    func send(_ message: CoordinationMessage, from node: ClusterNode, to id: NodeID) {
        if settings.deliversInCalls, let target = byID[id] { return post(message, from: node, to: target) }
        guard let target = reached(id, from: node), target.isRunning, target.core != nil, isOpen(node, target) else {
            return noteLost(message)
        }
        let life = target.life
        for copy in 0..<(chance.happens(messageDuplication) ? 2 : 1) {
            if chance.happens(messageLoss) {
                if copy == 0 { noteLost(message) }
                continue
            }
            var delay = world.latency()
            var timeout = StreamModel.dataTimeoutNanoseconds
            while chance.happens(world.network.loss), timeout < StreamModel.dataTimeoutNanoseconds << 6 {
                delay += timeout
                timeout *= 2
            }
            let sender = node.id
            world.at(now + .nanoseconds(delay)) { [unowned self] _ in
                guard target.life == life, target.isRunning, isOpen(node, target) else { return noteLost(message) }
                take(.message(message, from: sender), by: target)
            }
        }
    }

    func isOpen(_ left: ClusterNode, _ right: ClusterNode) -> Bool {
        world.cuts.isOpen(left.index, right.index) && world.cuts.isOpen(right.index, left.index)
    }

    /// What a lost message may lead to: jobs that it spoke of are given out again.
    func noteLost(_ message: CoordinationMessage) {
        switch message {
        case .grant(let grant): checker.allowDuplicates(grant.jobs.count)
        case .renew(let jobs), .giveBack(let jobs): checker.allowDuplicates(jobs.count)
        case .copies(let batch): checker.allowDuplicates(batch.copies.count)
        default: break
        }
    }
}
