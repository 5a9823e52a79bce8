// The life cycle of a suspicion. A failed probe or another node's report raises it, other nodes confirm it, and it ends
// when the member refutes it or is declared dead (SWIM §4.2; Lifeguard §IV-B, §IV-C).

internal import ClusterModel

extension Membership {
    /// Others that could confirm a suspicion: neither this node nor the suspect.
    var possibleConfirmers: Int { table.presentCount - 2 }

    /// How long a node that only heard of a suspicion leaves the conviction to those that found it, in probe intervals.
    private static let hearsayGrace = 2

    /// How old the latest failed probe of one's own may be at a conviction.
    private var evidenceLifetime: Duration { configuration.probeInterval * (3 * probeMultiplier) }

    /// This node's own probe of an alive member has failed.
    mutating func raiseSuspicion(of member: MemberView) {
        guard table.suspects.count < Limits.suspicionCount else { return }
        counters.suspicionsRaised += 1
        suspect(member, member.update(.suspect, by: identity.id), by: identity.id)
    }

    /// Somebody says that a member is suspect.
    mutating func heardSuspicion(_ update: MemberUpdate, of member: MemberView) {
        guard let accuser = update.accuser, isCredible(accuser) else { return }
        if member.status == .suspect, member.incarnation == update.incarnation {
            return confirmSuspicion(of: member, by: accuser)
        }
        guard table.suspects.count < Limits.suspicionCount else { return }
        suspect(member, update, by: accuser)
        // About twice as many nodes probe the suspect as confirmations are wanted, at once and not when their round
        // comes to it: that finds a crash sooner, and a healthy member answers that much sooner too.
        let wanted = Double(2 * configuration.confirmations) / Double(max(1, possibleConfirmers))
        guard Double.random(in: 0..<1, using: &generator) < wanted, !isStarved,
            let suspected = table[member.id], !probes.contains(where: { $0.target == suspected.id })
        else { return }
        beginProbe(of: suspected, .suspicion)
    }

    /// Whether an accusation by that node is believed: a node that is itself suspect or dead here may be the one that
    /// hears nobody.
    private func isCredible(_ accuser: NodeID) -> Bool {
        accuser == identity.id || table[accuser].map { $0.status == .alive } ?? true
    }

    private mutating func suspect(_ member: MemberView, _ heard: MemberUpdate, by accuser: NodeID) {
        let suspicion = Suspicion(
            by: accuser, at: now, memberCount: table.presentCount, stretch: stretch, configuration)
        let update = MemberUpdate(
            identity: member.identity, incarnation: heard.incarnation, status: .suspect, accuser: accuser,
            facts: heard.facts)
        set(member.id, update) { $0.suspicion = suspicion }
        updates.insert(toTell(update), about: member.id)
        effects.append(.event(.suspected(member.id, by: accuser)))
    }

    /// One more node has found the same; the first few of them are passed on (Lifeguard §IV-B).
    mutating func confirmSuspicion(of member: MemberView, by accuser: NodeID) {
        guard isCredible(accuser) else { return }
        let isNew = table.update(member.id) { $0.suspicion?.confirm(by: accuser) ?? false } ?? false
        guard isNew, let current = table[member.id] else { return }
        updates.insert(toTell(current.update(.suspect, by: accuser)), about: member.id)
    }

    /// When something is to be done about a suspicion; nil while the end of a probe is waited for.
    func convictionTime(of id: NodeID) -> Instant? {
        guard refreshUntil == nil, let suspicion = table[id]?.suspicion else { return nil }
        let deadline = suspicion.deadline(possible: possibleConfirmers)
        // No probe can begin before one of those under way has ended, and that wakes this core.
        guard !probes.contains(where: { $0.target == id }), probes.count < Limits.probeCount else {
            // With evidence that holds until the deadline the end of the next probe need not be waited for. One that has
            // passed was handled already.
            guard let failure = suspicion.lastOwnFailure, deadline > lastRun, deadline - failure <= evidenceLifetime
            else { return nil }
            return deadline
        }
        // Who has no failed probe of its own leaves it to the others for a while, then probes the suspect itself.
        if suspicion.lastOwnFailure == nil { return deadline + configuration.probeInterval * Self.hearsayGrace }
        return deadline
    }

    /// Ends the suspicions whose time is over: with a conviction where an own probe has failed lately, else by probing.
    mutating func convict() {
        // After a pause, this node's view is too stale for a conviction until it has been refreshed.
        guard refreshUntil == nil, !table.suspects.isEmpty else { return }
        let lifetime = evidenceLifetime
        for id in table.suspects {
            guard let member = table[id], let suspicion = member.suspicion,
                now >= suspicion.deadline(possible: possibleConfirmers)
            else { continue }
            if let failure = suspicion.lastOwnFailure, now - failure <= lifetime {
                counters.convictions += 1
                bury(member, member.update(.dead, by: identity.id))
            } else if let time = convictionTime(of: id), now >= time {
                beginProbe(of: member, .suspicion)
            }
        }
    }

    /// A member is dead or has left: by this node's own verdict, by another's word or by its own.
    mutating func bury(_ member: MemberView, _ update: MemberUpdate) {
        set(member.id, update) { $0.suspicion = nil }
        order.remove(member.id)
        loads.remove(about: member.id)
        // One that has gone owes no answer, and this node is not the slow one for having none.
        probes.removeAll { $0.target == member.id }
        updates.insert(toTell(update), about: member.id)
        remembered.isStale = true
        reportEnd(update)
    }

    /// Reports that a member has died or left.
    mutating func reportEnd(_ update: MemberUpdate) {
        let id = update.identity.id
        effects.append(.event(update.status == .left ? .departed(id) : .died(id, accuser: update.accuser ?? id)))
    }

    /// An update that has been taken in, as it is told on: with facts only where they are needed (`MemberUpdate.facts`).
    func toTell(_ update: MemberUpdate) -> MemberUpdate {
        var told = update
        if let facts = table[update.identity.id]?.facts {
            let isOrdinary = facts.serviceState == .serving && facts.health.isEmpty
            told.facts = update.status == .alive || !isOrdinary ? facts : nil
        }
        return told
    }

    /// Writes an update into the table and keeps the digest in step. The update must stand above the entry's rank.
    mutating func set(_ id: NodeID, _ update: MemberUpdate, _ change: (inout MemberView) -> Void = { _ in }) {
        guard let before = table[id] else { return }
        viewDigest &-= Self.digest(of: id, before.rank)
        table.update(id) { member in
            if member.status != update.status || member.identity.boot != update.identity.boot {
                member.since = now - .seconds(Int64(update.statusAgeSeconds))
            }
            if member.identity.boot != update.identity.boot { member.isIntroduced = false }
            let isNewer =
                (member.identity.boot, member.incarnation) < (update.identity.boot, update.incarnation)
            member.identity = update.identity
            member.incarnation = update.incarnation
            member.status = update.status
            member.accuser = update.accuser
            if let facts = update.facts {
                member.facts = facts
            } else if isNewer {
                member.facts.serviceState = .serving
                member.facts.health = MemberHealth()
            }
            change(&member)
        }
        if let after = table[id] { viewDigest &+= Self.digest(of: id, after.rank) }
    }
}
