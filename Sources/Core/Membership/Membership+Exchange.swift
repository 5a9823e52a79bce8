// Push/pull synchronisation: two nodes compare their whole membership views over TCP, and each merges the other's newer
// entries (docs/internals/membership.md).
//
// A digest is sent first, and the member list follows only if the digests differ. In a stable cluster, a comparison
// costs a few hundred bytes regardless of the number of members.
//
//     requester                            responder
//       state(digest, members?)   ──────▶  merges members, if any
//                                 ◀──────  state(digest, members where the digests differ)
//     merges; where its digest still differs and it sent no members, a second exchange with them follows

internal import ClusterModel

/// An exchange that this node began.
struct Exchange: Hashable, Sendable {
    enum Purpose: Hashable, Sendable {
        case periodic
        /// First contact through an address of the seed list.
        case join
        /// With a seed at which no live member is known, while this node has company.
        case seedCheck
        /// An attempt to reconnect to a dead member.
        case reconnect
        /// After a pause.
        case refresh
        /// The members for a peer whose digest differed.
        case push
        /// Announces that this node is leaving with this status: left, or dead if it will restart.
        case leaveAnnouncement(MemberStatus)

        /// Whether the first message has all members, and not only their digest.
        var sendsMembers: Bool { self == .join || self == .reconnect || self == .push }
    }

    let purpose: Purpose
    let contact: SeedContact

    var endpoint: Endpoint { contact.endpoint }
}

extension Membership {
    /// Exchanges under way at most, those with seeds included.
    private static let exchangeCount = 2 * Limits.seedCount

    mutating func beginExchange(_ purpose: Exchange.Purpose, with contact: SeedContact) {
        guard exchanges.count < Self.exchangeCount else { return }
        let stream = takeStream()
        exchanges[stream] = Exchange(purpose: purpose, contact: contact)
        counters.exchanges += 1
        let state = state(sendsMembers: purpose.sendsMembers)
        effects.append(
            .exchange(
                stream, state, with: contact.endpoint, member: contact.member, timeout: configuration.exchangeTimeout))
    }

    mutating func beginPeriodicExchange() {
        // As many exchanges reach each node whatever the size; how long an update can be missed grows slowly with it.
        let digits = Logarithm.natural(Double(max(32, table.presentCount)) / 32) / Logarithm.natural(2) + 1
        let interval = configuration.exchangeInterval.scaled(by: digits) * gossipStretch
        nextExchange = now + interval.scaled(by: Double.random(in: 0.8...1.2, using: &generator))
        guard let partner = randomPeers(1).first else { return }
        beginExchange(.periodic, with: partner.contact)
    }

    /// Occasionally contacts a dead member, so that the cluster merges again when a network partition ends. All nodes
    /// together contact each dead member about once per interval.
    mutating func reconnect() {
        nextReconnect =
            now + configuration.reconnectInterval.scaled(by: Double.random(in: 0.8...1.2, using: &generator))
        let dead = table.deadCount
        guard dead > 0, !isLeaving else { return }
        let share = Double(dead) / Double(table.presentCount)
        guard Double.random(in: 0..<1, using: &generator) < share,
            let member = randomMembers(1, where: { $0.status == .dead }).first
        else { return }
        beginExchange(.reconnect, with: member.contact)
    }

    /// This node's view as it is sent.
    func state(sendsMembers: Bool) -> StateExchange {
        let loads = table.entries.compactMap { member -> (received: Instant, id: NodeID)? in
            guard member.status.isPresent, let received = member.loadReceived else { return nil }
            return (received, member.id)
        }
        let freshest = loads.sorted { ($0.received, $0.id) > ($1.received, $1.id) }.prefix(Limits.exchangedLoadCount)
        return StateExchange(
            cluster: cluster, sender: ownUpdate, digest: viewDigest,
            members: sendsMembers ? table.entries.compactMap { fullUpdate($0) } : nil,
            loads: freshest.compactMap { loadToSend(of: $0.id) })
    }

    private func fullUpdate(_ member: MemberView) -> MemberUpdate? {
        let age = member.status.isPresent ? 0 : max(0, (now - member.since).nanoseconds / 1_000_000_000)
        let blames = member.status == .suspect || member.status == .dead
        return MemberUpdate(
            identity: member.identity, incarnation: member.incarnation, status: member.status,
            accuser: blames ? member.accuser ?? identity.id : nil, facts: member.facts,
            statusAgeSeconds: UInt32(clamping: age))
    }

    private mutating func take(_ state: StateExchange) {
        let members = state.members ?? []
        guard members.count <= Limits.memberCount, state.loads.count <= Limits.exchangedLoadCount else {
            counters.inconsistent += 1
            return
        }
        merge(state.sender, isFullState: true)
        for update in members { merge(update, isFullState: true) }
        for load in state.loads { note(load) }
    }

    // MARK: Asked

    mutating func answer(_ asked: StateExchange) -> ExchangeReply {
        let sender = asked.sender
        if sender.identity.id == identity.id, sender.identity.session == identity.session {
            return .refused(.yourself)
        }
        if let mismatch = asked.mismatch(with: cluster) {
            reject(sender, for: mismatch)
            return .refused(.mismatch(mismatch.reversed))
        }
        take(asked)
        return .state(state(sendsMembers: asked.digest != viewDigest))
    }

    private mutating func reject(_ update: MemberUpdate, for mismatch: ClusterMismatch) {
        if case .release = mismatch {
            guard oldProcesses.count < Limits.memberCount, oldProcesses.insert(update.identity).inserted else { return }
        }
        guard let facts = update.facts else { return }
        effects.append(.event(.rejected(update.identity.id, facts.endpoint, mismatch)))
    }

    /// Whether an update presents a node whose release is too old. Such a process is reported once, and gets no answers.
    mutating func refusesRelease(of update: MemberUpdate) -> Bool {
        guard let mismatch = update.releaseMismatch else { return false }
        reject(update, for: mismatch)
        return true
    }

    // MARK: Answered

    mutating func finishExchange(_ stream: StreamID, _ outcome: ExchangeOutcome) {
        guard let exchange = exchanges.removeValue(forKey: stream) else { return }
        if case .leaveAnnouncement(let status) = exchange.purpose {
            return endLeaveAnnouncement(status, outcome)
        }
        switch outcome {
        case .failed(let why):
            if exchange.purpose == .join { seedFailed(exchange.endpoint, why: why) }
        case .answered(.refused(let refusal)):
            if exchange.purpose == .join || (exchange.purpose == .seedCheck && refusal == .yourself) {
                seedRefused(exchange.endpoint, refusal)
            }
        case .answered(.state(let state)):
            if let mismatch = state.mismatch(with: cluster) {
                // The old cluster has taken in this node's request, so any of its members may begin to probe.
                for update in [state.sender] + (state.members ?? []) { _ = refusesRelease(of: update) }
                if exchange.purpose == .join { seedRefused(exchange.endpoint, .mismatch(mismatch)) }
                return
            }
            let isStranger = table[state.sender.identity.id] == nil
            take(state)
            if exchange.purpose == .seedCheck, isStranger {
                effects.append(.event(.joined(through: exchange.endpoint, members: table.presentCount)))
            }
            if viewDigest != state.digest, [.periodic, .refresh, .seedCheck].contains(exchange.purpose) {
                beginExchange(.push, with: exchange.contact)
            }
            if exchange.purpose == .join { seedAnswered(exchange.endpoint) }
            if refreshUntil != nil { refreshed() }
        }
    }
}
