// Joins a cluster through seeds, and merges clusters that formed separately.
//
// A node that has not joined, or is alone, contacts its seeds with backoff until one answers. A node with peers still
// occasionally contacts each seed at which it knows no live member, because a replaced seed may have started its own
// cluster. A member saved by an earlier run is contacted by its id, so an unrelated node that now has its address is
// never joined.

internal import ClusterModel

/// An address through which a cluster may be found, and where it came from.
struct Seed: Hashable, Sendable {
    enum Origin: Hashable, Sendable {
        /// Given by the operator.
        case named
        /// A member of the previous run. Asked only while this node has not joined or is alone.
        case remembered
        /// The current result of a host name or a registry.
        case discovered(source: Int)
    }

    let contact: SeedContact
    let origin: Origin

    var endpoint: Endpoint { contact.endpoint }
}

/// All seeds of a node, and the state of its search.
struct SeedList: Hashable, Sendable {
    /// At most `Limits.seedCount` of each origin.
    var all: [Seed] = []
    /// Addresses that turned out to lead to this node itself.
    var aliases: [Endpoint] = []
    /// Set while no seed has answered since they were named, or since this node found itself alone.
    var nextTry: Instant?
    var failures = 0
    /// Where a try is under way.
    var pending: [Endpoint] = []

    /// Each address once, in the order of asking. An address that any node may answer is not narrowed to one member.
    var contacts: [SeedContact] {
        let open = Set(all.filter { $0.contact.member == nil }.map(\.endpoint))
        var seen: Set<SeedContact> = []
        return all.map(\.contact).filter {
            ($0.member == nil || !open.contains($0.endpoint)) && seen.insert($0).inserted
        }
    }

    /// Replaces the seeds of one origin and puts the new ones first.
    mutating func replace(_ origin: Seed.Origin, with contacts: [SeedContact]) {
        var seen: Set<SeedContact> = []
        let seeds = contacts.filter { seen.insert($0).inserted }.prefix(Limits.seedCount)
            .map { Seed(contact: $0, origin: origin) }
        let others = all.filter { $0.origin != origin }
        all = origin == .remembered ? others + seeds : seeds + others
    }

    func contacts(of origin: Seed.Origin) -> [SeedContact] { all.filter { $0.origin == origin }.map(\.contact) }
}

extension Membership {
    /// Seeds that are asked at the same time.
    private static let concurrentSeeds = 3
    /// Lowest probability of a seed check per reconnect interval: a seed that only one node of many knows is still asked.
    private static let lowestCheckChance = 1.0 / 12

    /// Whether this node knows another member in any state, or knew one in its previous run.
    package var hasHadPeers: Bool { members.contains { !$0.isSelf } || seeds.all.contains { $0.origin == .remembered } }

    /// Whether it has seeds, and none of them has answered.
    package var awaitsSeed: Bool { !isJoined && !seeds.all.isEmpty }

    // MARK: Seeds coming in

    mutating func join(_ endpoints: [Endpoint]) {
        // Those named last come first: an earlier one that answers would end the search before they are asked.
        let named = endpoints.filter { $0 != own.facts.endpoint }.map { SeedContact($0) }
        seeds.replace(.named, with: named + seeds.contacts(of: .named))
        beginSearch()
    }

    mutating func rejoin(_ members: [RememberedMember]) {
        seeds.replace(.remembered, with: members.map { SeedContact($0.endpoint, member: $0.id) }.filter { isOther($0) })
        beginSearch()
    }

    mutating func discover(_ found: [SeedContact], source: Int) {
        let origin = Seed.Origin.discovered(source: source)
        let before = Set(seeds.contacts(of: origin))
        let usable = found.filter { isOther($0) && !seeds.aliases.contains($0.endpoint) }
        let new = usable.filter { !before.contains($0) }
        seeds.replace(origin, with: new + usable)
        if seeds.all.isEmpty { isJoined = true }
        if isJoined, table.presentCount > 1 {
            for contact in strangers(among: new + usable).prefix(Self.concurrentSeeds) { check(contact) }
        } else if !new.isEmpty {
            beginSearch()
        }
    }

    private func isOther(_ contact: SeedContact) -> Bool {
        contact.endpoint != own.facts.endpoint && contact.member != identity.id
    }

    // MARK: Searching

    private mutating func beginSearch() {
        guard !seeds.all.isEmpty, !isLeaving else { return }
        isJoined = false
        seeds.failures = 0
        trySeeds()
    }

    mutating func trySeeds() {
        seeds.nextTry = nil
        guard !isLeaving else { return }
        if isJoined, table.presentCount > 1 { return }
        var candidates = seeds.contacts.filter { !seeds.pending.contains($0.endpoint) }
        // The order in which they were named at first; later at random, so that one that hangs holds nobody up.
        if seeds.failures > 0 { candidates.shuffle(using: &generator) }
        for contact in candidates.prefix(max(0, Self.concurrentSeeds - seeds.pending.count)) {
            seeds.pending.append(contact.endpoint)
            beginExchange(.join, with: contact)
        }
        if seeds.pending.isEmpty, !seeds.all.isEmpty { seeds.nextTry = now + backoff() }
    }

    /// Doubles from a probe interval to the ceiling, with full jitter in its upper half.
    private mutating func backoff() -> Duration {
        let doubled = configuration.probeInterval * (1 << min(seeds.failures, 10))
        let ceiling = min(doubled, configuration.joinBackoffCeiling)
        return ceiling.scaled(by: Double.random(in: 0.5...1, using: &generator))
    }

    private mutating func planNextTry() -> Duration {
        let wait = backoff()
        if seeds.nextTry == nil { seeds.nextTry = now + wait }
        return seeds.nextTry.map { $0 - now } ?? wait
    }

    mutating func seedAnswered(_ endpoint: Endpoint) {
        seeds.pending.removeAll { $0 == endpoint }
        seeds.failures = 0
        seeds.nextTry = nil
        guard !isJoined else { return }
        isJoined = true
        // First: whoever hears of the join lets go of the seeds.
        remember()
        effects.append(.event(.joined(through: endpoint, members: table.presentCount)))
    }

    mutating func seedFailed(_ endpoint: Endpoint, why: String) {
        seeds.pending.removeAll { $0 == endpoint }
        if isJoined, table.presentCount > 1 { return }
        seeds.failures += 1
        let wait = planNextTry()
        effects.append(.event(.joinFailed(endpoint, why: why, retryIn: wait)))
    }

    mutating func seedRefused(_ endpoint: Endpoint, _ refusal: ExchangeRefusal) {
        seeds.pending.removeAll { $0 == endpoint }
        if case .yourself = refusal {
            // The list may be the same on all machines: this node's own address is in it.
            seeds.all.removeAll { $0.endpoint == endpoint }
            seeds.aliases = (seeds.aliases.filter { $0 != endpoint } + [endpoint]).suffix(Limits.seedCount)
            if seeds.all.isEmpty { isJoined = true } else if !isJoined { _ = planNextTry() }
            return
        }
        if isJoined, table.presentCount > 1 { return }
        seeds.failures += 1
        let wait = planNextTry()
        effects.append(.event(.joinRefused(endpoint, refusal, retryIn: wait)))
    }

    /// Schedules another attempt to contact the seeds if this node is alone, is not leaving, and has no attempt planned
    /// or under way.
    mutating func searchForCluster() {
        guard table.presentCount == 1, !seeds.all.isEmpty, seeds.nextTry == nil, seeds.pending.isEmpty,
            !isLeaving
        else { return }
        seeds.failures = min(seeds.failures + 1, 10)
        seeds.nextTry = now + backoff()
    }

    // MARK: Merging

    /// Asks a seed at which no live member is known. All nodes together ask each such seed about once a reconnect interval.
    mutating func checkSeeds() {
        guard isJoined, table.presentCount > 1 else { return }
        let candidates = strangers(among: seeds.all.filter { $0.origin != .remembered }.map(\.contact))
        guard !candidates.isEmpty else { return }
        let chance = max(Self.lowestCheckChance, Double(candidates.count) / Double(table.presentCount))
        guard Double.random(in: 0..<1, using: &generator) < chance,
            let contact = candidates.randomElement(using: &generator)
        else { return }
        check(contact)
    }

    /// The seeds that may belong to another cluster and are not being asked, each address once.
    private func strangers(among contacts: [SeedContact]) -> [SeedContact] {
        guard !contacts.isEmpty else { return [] }
        var taken = Set(table.entries.filter(\.status.isPresent).map(\.facts.endpoint))
        for exchange in exchanges.values where exchange.purpose == .seedCheck { taken.insert(exchange.endpoint) }
        return contacts.filter { contact in
            let status = contact.member.flatMap { table[$0]?.status }
            return (status == nil || status == .dead) && taken.insert(contact.endpoint).inserted
        }
    }

    private mutating func check(_ contact: SeedContact) {
        guard !isLeaving else { return }
        beginExchange(.seedCheck, with: contact)
    }
}
