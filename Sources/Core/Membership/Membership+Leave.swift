// Leaving the cluster, forgetting members that are gone, saving members for a restart, and recovering from a pause of
// this process.

internal import ClusterModel

/// The member list that was last handed to the shell to save for a restart, and when the next save is due.
struct SavedMembers: Hashable, Sendable {
    /// Whether something has changed since.
    var isStale = false
    var due: Instant?
    var lastWrite: Instant?
    var last: [RememberedMember] = []
}

/// The progress of this node's announcement that it is leaving the cluster or stopping for a restart.
struct LeaveAnnouncement: Hashable, Sendable {
    /// What this node says of itself: left, or dead.
    let status: MemberStatus
    /// Somebody has answered: it will be told on whatever becomes of this machine.
    var isHeard = false
    var tries = 0
}

extension Membership {
    /// Members that are kept on disk at most, and the least time between two writes.
    private static let rememberedCount = 64
    private static let rememberInterval = Duration.seconds(2)

    // MARK: Leaving

    /// The number of members that are told of a departure over TCP, where an answer proves receipt. Datagrams do not
    /// suffice: the machine may disappear, with those still unsent, as soon as the process exits.
    private static let leaveFanout = 2
    /// Most TCP exchanges for one leave announcement. A member that does not answer is replaced by another.
    private static let leaveAttempts = 6

    /// Announces this node's departure as `.left`, or as `.dead` if it will come back. `.left` may still follow
    /// `.dead`.
    mutating func leave(saying status: MemberStatus) {
        guard leaveAnnouncement.map({ $0.status < status }) ?? true else { return }
        leaveAnnouncement = LeaveAnnouncement(status: status)
        seeds.nextTry = nil
        probes = []
        var update = ownUpdate
        update.status = status
        update.accuser = status == .dead ? identity.id : nil
        set(identity.id, update)
        guard table.presentCount > 0 else { return finishLeaving() }
        updates.insert(toTell(update), about: identity.id)
        leaveBy = now + configuration.leaveTimeout
        gossip()
        for partner in randomPeers(Self.leaveFanout) { announceLeave(to: partner) }
    }

    /// Starts a TCP exchange that tells `member` of this node's departure, and counts the attempt.
    private mutating func announceLeave(to member: MemberView) {
        leaveAnnouncement?.tries += 1
        beginExchange(.leaveAnnouncement(leaveAnnouncement?.status ?? .left), with: member.contact)
    }

    /// Records the end of one exchange of the leave announcement: tries another member if none has confirmed, and
    /// finishes leaving once the announcement is complete. Ignores an exchange that announced an earlier status.
    /// Only a state reply from the same cluster confirms the announcement.
    mutating func endLeaveAnnouncement(_ said: MemberStatus, _ outcome: ExchangeOutcome) {
        guard let current = leaveAnnouncement, current.status == said else { return }
        if case .answered(.state(let state)) = outcome, state.mismatch(with: cluster) == nil {
            leaveAnnouncement?.isHeard = true
        } else if !current.isHeard, current.tries < Self.leaveAttempts, let other = randomPeers(1).first {
            announceLeave(to: other)
        }
        if hasAnnouncedLeave { finishLeaving() }
    }

    /// Whether the leave announcement is complete: it has left the gossip queue, and a member has confirmed it or no
    /// exchange for it is still under way.
    var hasAnnouncedLeave: Bool {
        guard let leaveAnnouncement, !updates.contains(identity.id) else { return false }
        return leaveAnnouncement.isHeard
            || !exchanges.values.contains { $0.purpose == .leaveAnnouncement(leaveAnnouncement.status) }
    }

    mutating func finishLeaving() {
        hasEnded = true
        effects.append(.left)
    }

    // MARK: Forgetting and remembering

    /// Forgets those that have been dead or gone for long.
    mutating func forgetExpired() {
        nextForgetting = now + Self.forgettingInterval
        for member in table.entries where !member.status.isPresent && member.id != identity.id {
            guard now - member.since >= configuration.forgetAfter else { continue }
            forget(member)
        }
    }

    mutating func forget(_ member: MemberView) {
        viewDigest &-= Self.digest(of: member.id, member.rank)
        table.remove(member.id)
        updates.remove(about: member.id)
        loads.remove(about: member.id)
        remembered.isStale = true
        effects.append(.event(.forgotten(member.id)))
    }

    /// Gives out the members to keep when they have changed, but not at every change.
    mutating func remember() {
        if remembered.isStale, remembered.due == nil {
            // At once after a quiet time: a node that is killed soon after it joined must find its way back.
            remembered.due = remembered.lastWrite.map { max(now, $0 + Self.rememberInterval) } ?? now
        }
        guard let due = remembered.due, now >= due else { return }
        remembered.due = nil
        remembered.isStale = false
        // The present ones first: they are the likeliest to answer after a restart. Keys are sorted, not whole members.
        let keys = table.entries.lazy.filter { !$0.isSelf && $0.status != .left }
            .map { (rank: $0.status.isPresent ? 0 : 1, id: $0.id) }.sorted { $0 < $1 }
        let list = keys.prefix(Self.rememberedCount).compactMap { key in
            table[key.id].map { RememberedMember(id: $0.id, name: $0.facts.name, endpoint: $0.facts.endpoint) }
        }
        guard list != remembered.last else { return }
        remembered.last = list
        remembered.lastWrite = now
        effects.append(.remember(list))
    }

    // MARK: Pauses

    /// Lateness that is nothing to speak of.
    private static let latenessTolerance = Duration.milliseconds(200)
    /// How long after a pause this node waits for a peer's view before it may declare members dead again.
    private static let refreshTimeout = Duration.seconds(15)
    private static let refreshPartners = 3

    /// Compares the time with that at which this core wanted to run: what was missed counts for nobody.
    mutating func noticeMissedTime() {
        guard let wanted = askedFor, now > wanted else { return }
        let missed = now - max(wanted, lastRun)
        guard missed > Self.latenessTolerance else { return }
        for position in probes.indices {
            probes[position].indirectAt = probes[position].indirectAt.map { $0 + missed }
            probes[position].endsAt = probes[position].endsAt + missed
            // Like the suspicion that it is evidence for, below.
            probes[position].startedAt = probes[position].startedAt + missed
        }
        for id in table.suspects { table.update(id) { $0.suspicion?.shift(by: missed) } }
        if missed >= configuration.probeTimeout { health.worsen() }
        guard missed >= configuration.pauseGuard else { return }
        effects.append(.event(.paused(missed)))
        probes = []
        let partners = randomPeers(Self.refreshPartners)
        guard !partners.isEmpty else { return }
        refreshUntil = now + Self.refreshTimeout
        for id in table.suspects { table.update(id) { $0.suspicion?.restart(at: now) } }
        for partner in partners { beginExchange(.refresh, with: partner.contact) }
    }

    mutating func refreshed() {
        refreshUntil = nil
        for id in table.suspects { table.update(id) { $0.suspicion?.restart(at: now) } }
        effects.append(.event(.refreshed))
    }
}
