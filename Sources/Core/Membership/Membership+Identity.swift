// Resolves the conflict between two processes with the same node id, which a cloned or restored disk image causes
// (docs/internals/membership.md#duplicate-node-ids).
//
// When a node hears of its own id with another session and a boot at least as high as its own, it challenges that
// address with a claim that states its uptime. If a process answers, the one with the longer uptime stays and takes a
// boot above the other's; the newer one stops and reports why. If none answers, the data directory is older than the
// cluster's record of this node, so the node takes a boot above the recorded one and continues.

internal import ClusterModel

/// A pending challenge to an address at which another process may be running with this node's id.
struct IdentityChallenge: Hashable, Sendable {
    let endpoint: Endpoint
    /// The process that is asked.
    let session: UInt64
    var boot: Boot
    var triesLeft: Int
    var nextTry: Instant
}

extension Membership {
    private static let claimTries = 3
    /// Most identity challenges that are pending at once.
    private static let challengeCount = 8
    private static let claimsUntilTieBreak = 20
    /// Processes whose times of running differ by less are told apart by their session number.
    private static let uptimeTolerance = Duration.milliseconds(100)

    private var uptime: Duration { now - startedAt }

    /// Handles an update that attributes this node's id to another process. Challenges that process if it is reported
    /// alive or suspect, and otherwise takes a boot above its boot.
    mutating func challengeIdentity(_ update: MemberUpdate) {
        guard update.status.isPresent else { return raiseBoot(above: update.identity.boot) }
        guard let endpoint = update.facts?.endpoint else { return }
        challengeIdentity(of: update.identity, at: endpoint)
    }

    /// Starts to send claims to the process `other` at `endpoint`, unless it is already being challenged or the limit
    /// is reached.
    private mutating func challengeIdentity(of other: MemberIdentity, at endpoint: Endpoint) {
        if let position = challenges.firstIndex(where: { $0.endpoint == endpoint && $0.session == other.session }) {
            challenges[position].boot = max(challenges[position].boot, other.boot)
            return
        }
        guard challenges.count < Self.challengeCount else { return }
        challenges.append(
            IdentityChallenge(
                endpoint: endpoint, session: other.session, boot: other.boot, triesLeft: Self.claimTries, nextTry: now))
        effects.append(.event(.identityChallenged(endpoint)))
        advanceChallenges()
    }

    /// Sends the claims that are due. When a challenge ends unanswered, takes a boot above that of the challenged
    /// process.
    mutating func advanceChallenges() {
        for position in challenges.indices
        where now >= challenges[position].nextTry && challenges[position].triesLeft > 0 {
            challenges[position].triesLeft -= 1
            challenges[position].nextTry = now + configuration.probeTimeout
            effects.append(.send(claim(to: challenges[position].session), to: challenges[position].endpoint))
        }
        // The last claim had its time too.
        for challenge in challenges where challenge.triesLeft == 0 && now >= challenge.nextTry {
            challenges.removeAll { $0 == challenge }
            raiseBoot(above: challenge.boot)
        }
    }

    /// For the answer to a ping by one of two processes with one id, of which this node knows the other. Nobody else tells it:
    /// gossip goes to the address of the one that is known, and views that differ in the session alone have equal digests.
    func namesake(of sender: MemberIdentity) -> [MemberUpdate] {
        guard let member = table[sender.id], member.status.isPresent, member.identity.boot >= sender.boot,
            member.identity.session != sender.session
        else { return [] }
        return [member.update(.alive)]
    }

    private func claim(to session: UInt64) -> GossipPacket {
        let milliseconds = UInt64(max(0, uptime.nanoseconds / 1_000_000))
        return GossipPacket(sender: identity, kind: .claim(uptimeMilliseconds: milliseconds, session: session))
    }

    /// A packet whose sender has this node's id.
    mutating func takeFromNamesake(_ packet: GossipPacket, from source: Endpoint?) {
        // An own packet that came back, or one that an earlier boot of this node had sent.
        guard packet.sender.session != identity.session, let source else { return }
        guard case .claim(let milliseconds, let session) = packet.kind else {
            if packet.sender.boot >= identity.boot {
                challengeIdentity(of: packet.sender, at: source)
            }
            return
        }
        // One that was recorded and sent again, or that was meant for an earlier start.
        guard session == identity.session else { return }
        claimsHeard += 1
        let theirs = Duration.milliseconds(Int64(clamping: milliseconds))
        let difference = uptime - theirs
        let isClose = difference < Self.uptimeTolerance && difference > .zero - Self.uptimeTolerance
        // Times on the way can make each of two that began together take itself for the older one: they do not go on
        // claiming for ever.
        let isNewer =
            isClose || claimsHeard > Self.claimsUntilTieBreak
            ? identity.session > packet.sender.session : difference < .zero
        if isNewer {
            // The other one must know of this boot, to take one above it.
            effects.append(.send(claim(to: packet.sender.session), to: source))
            effects.append(
                .refuseToRun(DuplicateIdentity(id: identity.id, otherEndpoint: source, otherUptime: theirs)))
            hasEnded = true
            return
        }
        challenges.removeAll { $0.session == packet.sender.session }
        effects.append(.send(claim(to: packet.sender.session), to: source))
        raiseBoot(above: packet.sender.boot)
    }

    /// Takes the boot after `boot` and tells everybody.
    mutating func raiseBoot(above boot: Boot) {
        guard boot >= identity.boot else { return }
        let (next, overflow) = boot.rawValue.addingReportingOverflow(1)
        guard !overflow else { return }
        var update = ownUpdate
        identity = MemberIdentity(id: identity.id, boot: Boot(next), session: identity.session)
        update.identity = identity
        update.incarnation = 0
        set(identity.id, update)
        updates.insert(update, about: identity.id)
        table.forgetIntroductions()
        effects.append(.raiseBoot(identity.boot))
    }
}
