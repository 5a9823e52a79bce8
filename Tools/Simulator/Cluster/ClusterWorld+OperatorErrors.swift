// Faults that come from misconfiguration or unusual operation, and their checks: cloned data directories, unresponsive
// web servers, languages that some machines lack, disks with space only for a probe write, and dry-run drains.

internal import ClusterModel
internal import Coordination
internal import MemoryLedger
internal import Membership

extension ClusterWorld {
    /// How long a transfer waits for a host that says nothing.
    private static let silence = Duration.seconds(20)
    /// Returns of a node that last less than this are no returns.
    private static let steadyTime = Duration.seconds(15)
    private static let relapseCount = 2
    /// How long the other nodes may take to learn of a death or a start. A node that is paused meanwhile learns later.
    private static let propagationTime = Duration.seconds(70)
    /// A member is replaced so much later at most than his absence, as this node knows it, has lasted.
    private static let replacementDelay = Duration.seconds(4)
    /// How long a job may lie in a thief's own queue, which was granted when he still had its language.
    private static let heldTime = Duration.seconds(20)

    // MARK: Files from elsewhere

    /// The web server that has a file; nil for one of the machine.
    static func host(of source: SourceReference) -> Int? {
        guard source.remoteScheme != nil else { return nil }
        return source.text.split(separator: "/").dropFirst().first.flatMap { Int($0.dropFirst(4)) }
    }

    func source(_ number: Int) -> SourceReference {
        let host = number % 6
        return SourceReference(
            path: host < settings.hostCount ? "http://host\(host)/scans/\(number)" : "/scans/\(number)")
    }

    func fetch(_ assignment: Assignment, by node: ClusterNode) {
        let key = assignment.key
        node.fetchNumber += 1
        let (number, life) = (node.fetchNumber, node.life)
        node.fetches[key] = number
        node.files.remove(key)
        var took = chance.exponential(mean: .milliseconds(150)) + .milliseconds(5)
        var failure: Failure?
        if let host = Self.host(of: assignment.specification.source) {
            let left = (silentUntil[host] ?? now) - now
            if node.farHosts.contains(host) {
                failure = Failure(.sourceUnreachable, "no route to host\(host)")
            } else if left > Self.silence {
                took = Self.silence
                failure = Failure(.sourceUnreachable, "host\(host) says nothing")
            } else if left > .zero {
                took = took + left
            }
        }
        after(took) { world in
            guard node.life == life, node.fetches[key] == number else { return }
            node.fetches[key] = nil
            if failure == nil { node.files.insert(key) }
            world.take(.fetched(assignment, failure), by: node)
        }
    }

    func abandon(_ assignment: Assignment, by node: ClusterNode) {
        node.fetches[assignment.key] = nil
        node.files.remove(assignment.key)
    }

    /// Whether a slot may have this job now.
    func checkAssignment(_ assignment: Assignment, of node: ClusterNode) {
        let specification = assignment.specification
        if settings.fetchCount > 0, specification.source.remoteScheme != nil, !node.files.contains(assignment.key) {
            violate(.slot, "a slot of \(node.name) waits for the file of \(ClusterText.text(assignment.key))")
        }
        if node.lacked.contains(specification.language), now - node.lackedSince > Self.heldTime {
            violate(.slot, "\(node.name) is to read \(specification.language), which it lacks")
        }
    }

    // MARK: Copies of machines

    /// A copy of a node's data directory is started on another machine.
    func copy(_ original: ClusterNode) -> ClusterNode {
        let member = world.addNode(cloneOf: original.member)
        let disk = SimulatedDisk(layout: settings.layout, node: member.id, sabotage: settings.sabotage)
        disk.restore(original.disk.image())
        let node = ClusterNode(member: member, disk: disk, slotCount: original.slotCount)
        node.commitMean = settings.commitMean
        node.engine = original.engine
        nodes.append(node)
        doubles[node.id] = now + .seconds(60)
        openWindow(for: .seconds(10))
        start(node)
        return node
    }

    /// The node that another one means by an id: that at the address which it knows.
    func reached(_ id: NodeID, from node: ClusterNode) -> ClusterNode? {
        guard doubles[id] != nil, let endpoint = node.member.core.view(of: id)?.facts.endpoint,
            let found = world.node(at: endpoint)
        else { return byID[id] }
        return nodes[found.index]
    }

    /// A node is gone; its id means another one that has it too.
    func passIdentity(of node: ClusterNode) {
        if let other = nodes.first(where: { $0.id == node.id && !$0.isGone }) { byID[node.id] = other }
    }

    /// Another process has its identity and has run for longer: started again it becomes a node of its own, with what it has.
    func refuse(_ node: ClusterNode) {
        trace(node, "refuses to run: it is a copy")
        allowDuplicates(ofCrash: node)
        noteInterrupted(node)
        node.disk.rollback()
        node.stopCore()
        node.isGone = true
        doubles[node.id] = now + .seconds(60)
        passIdentity(of: node)
        let successor = addNode()
        successor.disk.take(over: node.disk, for: successor.id)
        after(.seconds(2)) { world in
            // Whoever heals the cluster has been faster.
            guard !successor.isRunning, !successor.isGone, successor.life == 0 else { return }
            world.allowDuplicates(ofMove: successor)
            world.start(successor)
            world.openWindow(whileUnknown: successor)
        }
    }

    /// A process was found to have had this node's boot, or a later one.
    func boot(_ node: ClusterNode) {
        node.isViewStale = true
        guard settings.sabotage.contains(.renewOnRaisedBoot), node.core != nil else { return }
        trace(node, "gives its ledger up")
        crash(node)
        node.disk.restore(InMemoryLedger(layout: settings.layout, node: node.id))
        checkPromises()
        after(.seconds(1)) { $0.restart(node) }
    }

    // MARK: Full disks

    /// A node that cannot write tries again after a while.
    func retry(_ node: ClusterNode, at time: Instant) {
        let life = node.life
        world.at(node.member.global(time)) { [unowned self] _ in
            guard node.life == life, node.hasFailed, node.isRunning else { return }
            let local = node.member.local(now)
            let isTried = settings.sabotage.contains(.returnAfterProbe)
            guard !node.disk.isFull, !node.disk.isTight || isTried else {
                return retry(node, at: node.recovery.retry(at: local))
            }
            node.recovery.succeed(at: local)
            node.returnedAt = now
            trace(node, "can write again")
            resume(node)
        }
    }

    /// The ledger has failed; a node that has come back lately must not do so again and again.
    func noteRelapse(_ node: ClusterNode) {
        guard let returned = node.returnedAt, now - returned < Self.steadyTime else {
            node.relapses = 0
            return
        }
        node.relapses += 1
        if node.relapses > Self.relapseCount {
            violate(.serviceState, "\(node.name) has come back \(node.relapses) times to a disk that has no room")
        }
    }

    // MARK: What must hold

    /// Nobody counts a member as one who may come back whose time is over, however lately he has started himself.
    func checkAbsences() {
        for gone in nodes where gone.isGone && byID[gone.id] === gone {
            guard let since = gone.goneSince else { continue }
            for node in open where !world.isHeldUp(node.member) && node.stalledStep == nil {
                guard let openSince = node.openSince, now - openSince > Self.replacementDelay else { continue }
                guard node.core?.placement.table.members.contains(where: { $0.id == gone.id }) == true,
                    let view = node.member.core.view(of: gone.id), !view.status.isPresent
                else { continue }
                let isLate =
                    node.member.local(now) - view.since > settings.timing.replaceAfter + Self.replacementDelay
                    || checker.openWindows == 0
                        && now - max(since, openSince) > settings.timing.replaceAfter + Self.propagationTime
                guard isLate else { continue }
                violate(
                    .absence, "\(node.name) still waits for \(gone.name), gone for \((now - since).inSeconds.text(0)) s"
                )
            }
        }
    }

    /// A node says that all it has is elsewhere, too.
    func hear(_ proof: CopyProof.Outcome, of node: ClusterNode) {
        guard proof.jobs + proof.results == 0, proof.silent.isEmpty, !proof.answered.isEmpty else { return }
        checkSafe(node, .leave)
    }
}
