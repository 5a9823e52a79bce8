// Merges incoming membership updates. The greater (boot, incarnation, status) wins, and a false statement about this
// node is refuted (SWIM §4.2).

internal import ClusterModel

extension Membership {
    /// Takes in one update.
    ///
    /// - Parameter isFullState: it comes from a push/pull exchange, which is told also of the dead and in which the
    ///   sender's whole view must arrive, so that two nodes that compared themselves agree.
    mutating func merge(_ update: MemberUpdate, isFullState: Bool) {
        guard update.isConsistent else {
            counters.inconsistent += 1
            return
        }
        if update.identity.id == identity.id { return mergeAboutSelf(update) }
        if refusesRelease(of: update) { return }
        guard let member = table[update.identity.id] else { return introduce(update) }
        mergeAboutOther(update, member, isFullState: isFullState)
        if let serviceState = table[member.id]?.facts.serviceState, serviceState != member.facts.serviceState {
            effects.append(.event(.serviceStateChanged(member.id, serviceState)))
        }
        noticeHealth(of: member)
        noticeMove(of: member)
    }

    private mutating func mergeAboutOther(_ update: MemberUpdate, _ member: MemberView, isFullState: Bool) {
        if update.identity.boot > member.identity.boot { return replaceBoot(of: member, update) }
        // Another process with the same id and boot: the two settle it between them, and one of them takes a new boot.
        if update.identity.boot == member.identity.boot, update.identity.session != member.identity.session,
            member.status.isPresent
        {
            return
        }
        if update.status == .suspect, member.status == .suspect, update.rank == member.rank {
            return heardSuspicion(update, of: member)
        }
        guard update.rank > member.rank else { return }
        switch update.status {
        case .alive: revive(member, update)
        case .suspect: heardSuspicion(update, of: member)
        case .dead:
            // Its own word that it ends for a restart: this process (boot and session) will not refute it.
            if update.isRestartAnnouncement { return bury(member, update) }
            if isFullState {
                // Gone on both sides, and so is the judge: no suspicion would ever bring the two views together.
                if !member.status.isPresent, !isCredibleVerdict(update) { return bury(member, update) }
                // The other half of a healed partition buried this half: its verdict is a suspicion here, and the member
                // has its time to answer.
                var accusation = update
                accusation.status = .suspect
                if accusation.rank >= member.rank { heardSuspicion(accusation, of: member) }
                return
            }
            guard isCredibleVerdict(update) else { return }
            bury(member, update)
        case .left: bury(member, update)
        }
    }

    /// A verdict by a node that is not alive here, or whose links are bad, is not believed; who judged right is soon
    /// joined by others.
    private func isCredibleVerdict(_ update: MemberUpdate) -> Bool {
        guard let accuser = update.accuser, let member = table[accuser] else { return true }
        guard member.status == .alive, member.facts.health.symptom != .brokenLinks else { return false }
        // It may convict a healthy member in the seconds before it steps aside.
        return table.entries.count { $0.status == .alive && $0.facts.health.silentPeers.contains(accuser) } < 2
    }

    private mutating func introduce(_ update: MemberUpdate) {
        // Without facts nothing can be done with it; a full exchange will bring them.
        guard let facts = update.facts else { return }
        let age = Duration.seconds(Int64(update.statusAgeSeconds))
        // What is about to be forgotten everywhere is not added again.
        if !update.status.isPresent, age >= configuration.forgetAfter { return }
        if table.count >= Limits.memberCount, update.status.isPresent { forgetLongestGone() }
        guard table.count < Limits.memberCount else {
            effects.append(.event(.tableFull(update.identity.id)))
            return
        }
        var member = MemberView(
            identity: update.identity, incarnation: update.incarnation, status: update.status, facts: facts,
            since: now - age)
        member.accuser = update.accuser
        member.suspicion = suspicion(in: update, memberCount: table.presentCount + 1)
        table.insert(member)
        viewDigest &+= Self.digest(of: update.identity.id, update.rank)
        guard update.status.isPresent else { return }
        order.insert(update.identity.id, using: &generator)
        updates.insert(update, about: update.identity.id)
        remembered.isStale = true
        effects.append(.event(.appeared(update.identity, facts)))
    }

    /// The suspicion that the first update about a process brings along.
    private func suspicion(in update: MemberUpdate, memberCount: Int) -> Suspicion? {
        guard update.status == .suspect, let accuser = update.accuser else { return nil }
        return Suspicion(by: accuser, at: now, memberCount: memberCount, configuration)
    }

    /// Makes room for a member that is here: one that went is worth less.
    private mutating func forgetLongestGone() {
        let gone = table.entries.filter { !$0.status.isPresent && $0.id != identity.id }
        guard let longest = gone.min(by: { ($0.since, $0.id) < ($1.since, $1.id) }) else { return }
        forget(longest)
    }

    private mutating func replaceBoot(of member: MemberView, _ update: MemberUpdate) {
        // A suspicion of a boot that is not known here cannot be judged without its facts.
        guard update.facts != nil || !update.status.isPresent else { return }
        let wasPresent = member.status.isPresent
        let suspicion = suspicion(in: update, memberCount: table.presentCount)
        set(member.id, update) {
            $0.suspicion = suspicion
            $0.load = nil
            $0.loadReceived = nil
            $0.streamAnswers = 0
        }
        probes.removeAll { $0.target == member.id }
        loads.remove(about: member.id)
        updates.insert(toTell(update), about: member.id)
        remembered.isStale = true
        if update.status.isPresent {
            if !wasPresent { order.insert(member.id, using: &generator) }
            effects.append(.event(.restarted(update.identity, previous: member.identity.boot)))
        } else if wasPresent {
            order.remove(member.id)
            reportEnd(update)
        }
    }

    /// A higher incarnation of a known boot: refuted, or back from the dead.
    private mutating func revive(_ member: MemberView, _ update: MemberUpdate) {
        let before = member.status
        set(member.id, update) { $0.suspicion = nil }
        updates.insert(update, about: member.id)
        // Refutations are frequent under load, and change nothing that is kept.
        let facts = update.facts ?? member.facts
        if !before.isPresent || facts.name != member.facts.name || facts.endpoint != member.facts.endpoint {
            remembered.isStale = true
        }
        switch before {
        case .alive: break
        case .suspect: effects.append(.event(.cleared(member.id)))
        case .dead, .left:
            order.insert(member.id, using: &generator)
            effects.append(.event(.appeared(update.identity, facts)))
        }
    }

    // MARK: This node itself

    private mutating func mergeAboutSelf(_ update: MemberUpdate) {
        guard update.identity.boot >= identity.boot else { return }
        if update.identity.session != identity.session || update.identity.boot > identity.boot {
            return challengeIdentity(update)
        }
        guard !isLeaving else { return }
        let own = own
        let isAccusation = update.status != .alive && update.incarnation >= own.incarnation
        // Nobody else may say what this node is, nor with which facts.
        let isForged = update.status == .alive && update.incarnation > own.incarnation
        guard isAccusation || isForged else { return }
        if isAccusation {
            counters.suspicionsRefuted += 1
            health.worsen()
        }
        guard announce(above: update.incarnation), isAccusation else { return }
        effects.append(
            .event(.refuted(incarnation: self.own.incarnation, accuser: update.accuser ?? identity.id)))
    }

    /// Changes this node's service state and announces it. It spreads like a refutation, with a raised incarnation. A
    /// change to or from `failing` is also sent directly to every member that datagrams reach.
    mutating func changeServiceState(to serviceState: ServiceState) {
        guard !isLeaving, own.facts.serviceState != serviceState else { return }
        let isUrgent = own.facts.serviceState == .failing || serviceState == .failing
        table.update(identity.id) { $0.facts.serviceState = serviceState }
        announce(above: own.incarnation)
        effects.append(.event(.serviceStateChanged(identity.id, serviceState)))
        gossip()
        guard isUrgent else { return }
        // Gossip misses a member now and then, which would keep a failing primary until its next full exchange.
        let announcement = GossipPacket(sender: identity, kind: .gossip, updates: [ownUpdate])
        for member in table.entries where member.id != identity.id && member.status.isPresent && member.hasDatagrams {
            effects.append(.send(announcement, to: member.facts.endpoint))
        }
    }

    /// Tells everybody that this node is alive, with the incarnation after the one that was said. Returns whether there was
    /// one; otherwise this node took a new boot, which beats them all.
    @discardableResult
    mutating func announce(above incarnation: UInt32) -> Bool {
        let (next, overflow) = incarnation.addingReportingOverflow(1)
        // Only forged bytes get there; a new boot starts from 0.
        if overflow {
            raiseBoot(above: identity.boot)
            return false
        }
        var update = ownUpdate
        update.incarnation = next
        set(identity.id, update)
        updates.insert(update, about: identity.id)
        return true
    }

    /// This node as it describes itself.
    var ownUpdate: MemberUpdate {
        let own = own
        return MemberUpdate(
            identity: identity, incarnation: own.incarnation, status: own.status, accuser: own.accuser,
            facts: own.facts)
    }
}
