// Replicates the catalogue: the batches, cluster settings and watches, which are small enough for every node to hold. A
// change is broadcast at once. A node finds the changes that it missed by comparing digests with a random member
// (docs/internals/coordination.md#replication).

import ClusterModel

extension Coordinator {
    /// In a cluster of up to this size every node talks to every other anyway.
    package static let smallClusterCount: Int = 16
    /// Members of a large cluster that a node greets until it has seen a catalogue.
    private static let greetedCount: Int = 3
    /// A large cluster compares catalogues this much less often, because each comparison needs a new connection.
    private static let largeClusterFactor: Int = 3

    var isSmallCluster: Bool { members.alivePeers.count < Self.smallClusterCount }

    /// Reads settings, watches and digest from the ledger.
    mutating func readCatalogue(ledger: some Ledger) throws(LedgerError) {
        for name in ClusterSetting.Name.allCases {
            guard let text = try ledger.setting(Self.settingKey(name)),
                let setting = Self.decode(name, text)
            else { continue }
            catalogue.settings[name] = setting
        }
        try readWatches(ledger: ledger)
        try computeDigest(ledger: ledger)
        try readPauses(ledger: ledger)
        try readInventories(ledger: ledger)
    }

    private static func settingKey(_ name: ClusterSetting.Name) -> String { "cluster.\(name.rawValue)" }

    static func encode(_ setting: ClusterSetting) -> String {
        "\(setting.version) \(setting.writer) \(setting.value)"
    }

    static func decode(_ name: ClusterSetting.Name, _ text: String) -> ClusterSetting? {
        let parts = text.split(separator: " ", maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, let version = UInt64(parts[0]), let writer = Bits128(hex: parts[1]) else { return nil }
        return ClusterSetting(name: name, value: String(parts[2]), version: version, writer: NodeID(writer))
    }

    private mutating func computeDigest(ledger: some Ledger) throws(LedgerError) {
        var state = CatalogueState.emptyDigest
        func add(_ bytes: some Sequence<UInt8>) {
            for byte in bytes { state = (state ^ UInt64(byte)) &* 0x100_0000_01B3 }
        }
        for batch in try ledger.batches() {
            add(batch.id.name.utf8)
            add("/\(batch.id.generation) \(batch.version) \(batch.writer) \(batch.isRemoved);".utf8)
        }
        for name in ClusterSetting.Name.allCases {
            if let setting = catalogue.settings[name] { add("\(name.rawValue)=\(Self.encode(setting));".utf8) }
        }
        for watch in watches { add("\(watch.id)=\(watch.text);".utf8) }
        catalogue.digest = state
    }

    /// Sets a value of the whole cluster and tells everybody.
    mutating func set(
        _ name: ClusterSetting.Name, to value: String, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        try beginLineage(ledger: step.ledger)
        let latest = catalogue.pauses.values.reduce(catalogue.settings[name]?.version ?? 0) { max($0, $1.version) }
        let setting = ClusterSetting(name: name, value: value, version: latest + 1, writer: node)
        try applyToKnownLineages(setting, ledger: step.ledger)
        try merge(Catalogue(batches: [], settings: [setting]), in: &step)
        publish(Catalogue(batches: [], settings: [setting]), in: &step)
    }

    /// Broadcasts catalogue changes to every live peer.
    mutating func publish(_ changes: Catalogue, in step: inout Step<some Ledger>) {
        let changes = withPauses(changes)
        for peer in members.alivePeers { send(.catalogue(changes, wantsAnswer: false), to: peer, in: &step) }
    }

    /// Merges batches, settings and watches of another node.
    mutating func merge(_ incoming: Catalogue, in step: inout Step<some Ledger>) throws(LedgerError) {
        var hasChanged = false
        for batch in incoming.batches {
            let known = try step.ledger.batch(batch.id)
            let merged = try step.ledger.merge(batch)
            guard merged != known else { continue }
            hasChanged = true
            inventories.note(merged, inventoryDigest: try step.ledger.inventory(of: batch.id).digest)
            spreadSoon(at: step.now)
            if merged.isRemoved, known?.isRemoved != true {
                dropWork(of: batch.id)
                try dropWatches(of: batch.id, ledger: step.ledger)
                if known != nil { step.report(.batchRemoved(merged)) }
            } else if !merged.isRemoved, batch.isRemoved || known?.isRemoved == true {
                queue.rescan()
                step.report(.removalSparedBatch(merged))
            }
        }
        for setting in incoming.settings {
            let known = catalogue.settings[setting.name]
            let merged = known.map { ClusterSetting.merge($0, setting) } ?? setting
            guard merged != known else { continue }
            hasChanged = true
            catalogue.settings[setting.name] = merged
            try step.ledger.setSetting(Self.settingKey(setting.name), to: Self.encode(merged))
        }
        if try merge(watches: incoming.watches, ledger: step.ledger) { hasChanged = true }
        guard hasChanged else { return }
        try computeDigest(ledger: step.ledger)
        try storeLineage(ledger: step.ledger)
    }

    /// A batch was removed: its waiting jobs are forgotten, its records dropped in bounded steps.
    mutating func dropWork(of batch: BatchID) {
        for (key, claim) in claims where claim.batch == batch { claims[key]?.wasRemoved = true }
        isDroppingRemoved = true
        _ = held.removeAll { $0.record.specification.batch == batch }
        for (key, fetch) in fetches.byKey where fetch.assignment.specification.batch == batch {
            giveUpFetch(key)
        }
        setAside.removeAll()
        queue.rescan()
    }

    func sendCatalogue(to peer: NodeID, wantsAnswer: Bool, in step: inout Step<some Ledger>) throws(LedgerError) {
        var parts = try step.ledger.batches().chunked(by: Limits.catalogueChunkCount).map { Catalogue(batches: $0) }
        var last = parts.popLast() ?? Catalogue(batches: [])
        last.settings = ClusterSetting.Name.allCases.compactMap { catalogue.settings[$0] }
        parts = (parts + [last]).map(withPauses)
        parts += watches.chunked(by: Limits.watchChunkCount).map { Catalogue(batches: [], watches: $0) }
        for (index, part) in parts.enumerated() {
            step.effects.append(.send(peer, .catalogue(part, wantsAnswer: wantsAnswer && index == parts.count - 1)))
        }
    }

    /// Offers the catalogue's digest to members that have joined or returned. In a large cluster that would take a TLS
    /// handshake between every pair of nodes. There a newcomer greets a few members, and some others greet one of several arrivals,
    /// which may be the other side of a partition.
    mutating func greet(_ arrivals: Set<NodeID>, in step: inout Step<some Ledger>) {
        var greeted = arrivals.sorted()
        if !isSmallCluster {
            // Each arrival is greeted about once, however many nodes see it arrive.
            let isChosen =
                arrivals.count > 1 && Int.random(in: 0...members.alivePeers.count, using: &generator) < arrivals.count
            let count = !catalogue.isCompared ? Self.greetedCount : isChosen ? 1 : 0
            greeted = Array(greeted.shuffled(using: &generator).prefix(count))
        }
        for peer in greeted { send(.catalogueDigest(catalogue.digest), to: peer, in: &step) }
    }

    /// Compares the digest with that of a random member, now and then.
    mutating func compareCatalogue(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard !timers.isAhead(.catalogue, at: step.now) else { return }
        timers[.catalogue] = step.now + jittered(timing.catalogue * (isSmallCluster ? 1 : Self.largeClusterFactor))
        // Frequent comparisons go to replica partners, a random sample to which this node is already connected.
        let partners = catalogue.isSpreading && !isSmallCluster ? sharedShards().map(\.peer) : []
        catalogue.isSpreading = false
        guard let peer = (partners.isEmpty ? members.alivePeers : partners).randomElement(using: &generator) else {
            return
        }
        synchronise(with: [peer], in: &step)
    }

    /// A duration ± 25 %, so that nodes do not fall into step.
    mutating func jittered(_ duration: Duration) -> Duration {
        .nanoseconds(duration.nanoseconds / 100 * Int64.random(in: 75...125, using: &generator))
    }
}
