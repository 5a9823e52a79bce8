// Processes incoming gossip packets and fills outgoing ones (SWIM §4.1, "infection-style dissemination").
//
// A packet is filled first with the sender's load and up to two other members' loads, so that a burst of updates never
// starves the load reports. Updates follow, the least often sent first, and then more loads.

internal import ClusterModel

extension Membership {
    // MARK: Arrived

    /// Takes a packet in. Returns the answer that goes back on the way it came.
    ///
    /// - Parameter source: where the datagram came from; nil for a packet over TCP.
    mutating func take(_ packet: GossipPacket, from source: Endpoint?) -> GossipPacket? {
        guard packet.sender.id != identity.id else {
            takeFromNamesake(packet, from: source)
            return nil
        }
        guard packet.updates.count <= Limits.packetUpdateCount, packet.loads.count <= Limits.packetLoadCount else {
            counters.inconsistent += 1
            return nil
        }
        guard !isMisdirected(packet), !oldProcesses.contains(packet.sender) else {
            counters.misdirected += 1
            return nil
        }
        for update in packet.updates { merge(update, isFullState: false) }
        for load in packet.loads { note(load) }
        let corrections = corrections(of: packet)
        switch packet.kind {
        case .ping(let sequence, _):
            return self.packet(
                .ack(sequence: sequence), to: table[packet.sender.id], saying: namesake(of: packet.sender) + corrections
            )
        case .ack(let sequence):
            // An ack over TCP says nothing about datagrams: `finishStreamProbe` deals with it.
            if source != nil { acknowledged(sequence, by: packet.sender) }
        case .nack(let sequence): noteNack(sequence)
        case .pingRequest(let sequence, let target, let endpoint):
            if let source { relay(sequence, target, endpoint, for: source) }
        case .gossip, .claim: break
        }
        if let source, !corrections.isEmpty {
            // Nothing else goes with it: an accusation in it could be corrected in turn, and two nodes that do not take
            // each other's word would answer each other without end.
            let answer = GossipPacket(sender: identity, kind: .gossip, updates: corrections)
            effects.append(.send(answer, to: source))
        }
        return nil
    }

    /// Whether a packet was meant for a node that had this address before. Taking in its updates would merge two clusters that
    /// share nothing but a key and a name. Packets that name no addressee count as ours when they mention any known member.
    private func isMisdirected(_ packet: GossipPacket) -> Bool {
        switch packet.kind {
        case .ping(_, let target): return target != nil && target != identity.id
        case .pingRequest(_, let target, _): return table[target] == nil && !mentionsMember(packet)
        case .gossip: return !mentionsMember(packet)
        case .ack, .nack, .claim: return false
        }
    }

    private func mentionsMember(_ packet: GossipPacket) -> Bool {
        table[packet.sender.id] != nil || packet.updates.contains { table[$0.identity.id] != nil }
            || packet.loads.contains { table[$0.node] != nil }
    }

    /// Corrections in one answer: with the longest labels they fit into a packet beside what every packet has.
    private static let correctionCount = 3
    /// Their bytes together: health reports make an update longer.
    private static let correctionByteCount = 830

    /// What this node knows better than the sender: members, itself included, that the packet accuses and that have
    /// refuted it. The refutation may have been lost on its way to the sender, who would convict on the strength of it;
    /// everybody whom it tells the old story answers with the new one. (Not in SWIM, which counts on the gossip alone.)
    private func corrections(of packet: GossipPacket) -> [MemberUpdate] {
        var corrections: [MemberUpdate] = []
        for update in packet.updates where update.status == .suspect || update.status == .dead {
            guard corrections.count < Self.correctionCount else { break }
            guard let member = table[update.identity.id], member.status == .alive, member.rank > update.rank else {
                continue
            }
            let correction = member.update(.alive)
            guard corrections.reduce(correction.byteCount, { $0 + $1.byteCount }) <= Self.correctionByteCount else {
                break
            }
            corrections.append(correction)
        }
        return corrections
    }

    // MARK: Sent

    /// Sends of one update by one node: lambda for each decimal digit of the cluster's size.
    private var retransmitLimit: Int {
        let size = Double(table.presentCount + 1)
        return configuration.retransmitFactor * max(1, Int(Logarithm.decimal(size).rounded(.up)))
    }

    /// Sends of one load by one node: newer ones follow soon.
    private static let loadSends = 4
    /// Loads of others that always have room, and how many at most go into one packet.
    private static let reservedLoads = 2
    private static let packetLoads = 4
    /// Bytes of the longest load there can be, and of the shortest accusation, their tags included.
    private static let longestLoad = 82
    private static let shortestAccusation = 55

    /// A packet for a member, or for somebody of whom only the address is known, as full as is useful.
    ///
    /// - Parameter first: updates that have to be in it.
    mutating func packet(_ kind: GossipPacket.Kind, to member: MemberView?, saying first: [MemberUpdate] = [])
        -> GossipPacket
    {
        var packet = GossipPacket(sender: identity, kind: kind, updates: first)
        var room = GossipPacket.payloadByteCount - packet.byteCount
        if let own = ownLoad() {
            packet.loads.append(own)
            room -= own.byteCount
        }
        takeLoads(Self.reservedLoads, excluding: member?.id, into: &packet, &room)
        // The buddy system (Lifeguard §IV-C): a suspect hears of its suspicion from everyone who talks to it.
        if let member, member.status == .suspect || member.status == .dead, let accuser = member.accuser {
            let update = member.update(member.status, by: accuser)
            packet.updates.append(update)
            room -= update.byteCount
        }
        let told = packet.updates.count == first.count ? nil : member?.id
        // A silent peer may hear nothing but the answers to its own pings, and miss the gossip about it. The datagram
        // that announced a failure may have been lost.
        if let member, own.facts.serviceState == .failing || own.facts.health.silentPeers.contains(member.id),
            ownUpdate.byteCount <= room
        {
            packet.updates.append(ownUpdate)
            room -= ownUpdate.byteCount
        }
        packet.updates += updates.take(
            count: Limits.packetUpdateCount - packet.updates.count, limit: retransmitLimit, excluding: told,
            while: { room >= Self.shortestAccusation }
        ) { update in
            guard update.byteCount <= room else { return false }
            room -= update.byteCount
            return true
        }
        takeLoads(Self.packetLoads - Self.reservedLoads, excluding: member?.id, into: &packet, &room)
        return packet
    }

    private mutating func takeLoads(
        _ count: Int, excluding excluded: NodeID?, into packet: inout GossipPacket, _ room: inout Int
    ) {
        // Assume that each record has the maximum size: a few spare bytes are not worth a second pass.
        var free = room
        let table = table
        let told = packet.loads.map(\.node)
        let ids = loads.take(
            count: count, limit: Self.loadSends, excluding: excluded, while: { free >= Self.longestLoad }
        ) { id in
            guard !told.contains(id), table.hasLoad(of: id) else { return false }
            free -= Self.longestLoad
            return true
        }
        for id in ids {
            guard let record = loadToSend(of: id) else { continue }
            packet.loads.append(record)
            room -= record.byteCount
        }
    }

    /// A round of gossip: while there is something to tell, a few random members are told, the lately dead included (they
    /// may be alive and must hear what is said of them).
    mutating func gossip() {
        nextGossip = nil
        guard !updates.isEmpty else { return }
        nextGossip = now + configuration.gossipInterval * gossipStretch
        let interval = configuration.exchangeInterval
        let targets = randomMembers(configuration.gossipFanout) { [now] member in
            guard !member.isSelf, member.hasDatagrams else { return false }
            return member.status.isPresent || (member.status == .dead && now - member.since < interval)
        }
        // Nobody is there to be told: what there is keeps.
        if targets.isEmpty { nextGossip = now + configuration.probeInterval }
        for target in targets {
            effects.append(.send(packet(.gossip, to: target), to: target.facts.endpoint))
            if updates.isEmpty { break }
        }
    }

    /// Up to `count` other members that are alive or suspect, at random.
    mutating func randomPeers(_ count: Int) -> [MemberView] {
        randomMembers(count) { $0.status.isPresent && !$0.isSelf }
    }

    /// Up to `count` different members that satisfy a condition, at random.
    mutating func randomMembers(_ count: Int, where condition: (MemberView) -> Bool) -> [MemberView] {
        var chosen: [MemberView] = []
        let entries = table.entries
        guard !entries.isEmpty, count > 0 else { return [] }
        // In a large cluster, a few random picks usually suffice. Otherwise all members are scanned.
        var tries = 3 * count
        while chosen.count < count, tries > 0, entries.count > 4 * count {
            tries -= 1
            let member = entries[Int.random(in: 0..<entries.count, using: &generator)]
            if condition(member), !chosen.contains(where: { $0.id == member.id }) { chosen.append(member) }
        }
        if chosen.count == count { return chosen }
        var rest = entries.filter { member in condition(member) && !chosen.contains { $0.id == member.id } }
        while chosen.count < count, !rest.isEmpty {
            rest.swapAt(Int.random(in: 0..<rest.count, using: &generator), rest.count - 1)
            chosen.append(rest.removeLast())
        }
        return chosen
    }

    // MARK: Loads

    /// Stores this node's current load as a new version of its load record.
    mutating func noteOwnLoad(_ metrics: LoadMetrics) {
        let version = (own.load?.version ?? 0) &+ 1
        store(
            LoadRecord(node: identity.id, boot: identity.boot, version: version, ageMilliseconds: 0, metrics: metrics))
    }

    private mutating func store(_ load: LoadRecord) {
        table.update(load.node) { member in
            member.load = load
            member.loadReceived = now
        }
    }

    /// This node's load record gets a new version when it is sent at this age or older, so that peers see that it is
    /// still current.
    private static let ownLoadLifetime = Duration.seconds(1)

    private mutating func ownLoad() -> LoadRecord? {
        guard var load = own.load, let made = own.loadReceived else { return nil }
        if now - made >= Self.ownLoadLifetime || load.boot != identity.boot {
            load.version &+= 1
            load.boot = identity.boot
            store(load)
        }
        return load
    }

    func loadToSend(of id: NodeID) -> LoadRecord? {
        guard var load = table[id]?.load, let received = table[id]?.loadReceived else { return nil }
        let age = Int64(load.ageMilliseconds) + (now - received).nanoseconds / 1_000_000
        load.ageMilliseconds = UInt32(clamping: age)
        return load
    }

    /// Takes a load that another node sent: the newest of each member is kept.
    mutating func note(_ record: LoadRecord) {
        guard record.node != identity.id, let member = table[record.node], record.boot == member.identity.boot else {
            return
        }
        guard member.load.map({ record.isNewer(than: $0) }) ?? true else { return }
        if member.load?.metrics.hasWork != false || record.metrics.hasWork { loadUpdateCount += 1 }
        store(record)
        if member.status.isPresent { loads.insert(record.node, about: record.node) }
    }
}

extension LoadMetrics {
    fileprivate var hasWork: Bool { busy > 0 || backlog > 0 }
}
