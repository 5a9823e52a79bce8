// The object store of a simulated cluster: the named objects of each sink, and how requests to it fail.

internal import ClusterModel
internal import NodeCore

/// Identifies the state of a job that one line of a sink describes. The digest stands for the text.
struct SinkLine: Hashable {
    let key: JobKey
    let epoch: UInt32
    let outcome: Outcome
    let digest: Bits128?

    init(_ record: Record) {
        (key, epoch, outcome, digest) = (record.key, record.epoch, record.outcome, record.resultDigest)
    }
}

/// How a request fails, as far as a core can tell. The client sees an error in every case.
package enum RequestFault: String, CaseIterable, Sendable {
    case refused, unanswered
    /// Applied some seconds later.
    case late
    /// Applied after the next proof of its sink.
    case lateAfterProof
}

/// What somebody does to one object.
package enum ObjectDamage: String, CaseIterable, Sendable {
    case delete, empty, truncate, rollBack
    /// These keep the name and the size of a segment. Only `rot` keeps its tag too.
    case overwrite, rot, archive

    static let ofAnyObject: [ObjectDamage] = [.delete, .empty, .truncate, .rollBack]
}

/// One object of a sink.
struct StoredObject {
    enum Content {
        case file(any SinkFile)
        case model
        /// With the `Batch.identity` of the writer.
        case segment([SinkEntry], identity: String)
        case journal([SinkEntry], identity: String, journal: String?)
    }

    /// What a download finds of an object that has its size.
    enum Condition { case intact, overwritten, rotten, archived }

    static let wholeByteCount: UInt64 = 2

    /// The last is current. Only the small files are ever overwritten.
    var versions: [Content]
    var byteCount: UInt64 = wholeByteCount
    var condition: Condition = .intact
    /// Whether a check has found it damaged.
    var isMarked: Bool = false

    var content: Content { versions[versions.count - 1] }
    /// As far as an index can tell, which reads only the summaries of segments.
    var isWhole: Bool { byteCount == Self.wholeByteCount && !isMarked }

    var entries: [SinkEntry] {
        switch content {
        case .file, .model: []
        case .segment(let entries, _), .journal(let entries, _, _): entries
        }
    }

    var isSegment: Bool { if case .segment = content { true } else { false } }

    var identity: String? {
        switch content {
        case .file, .model: nil
        case .segment(_, let identity), .journal(_, let identity, _): identity
        }
    }
}

/// The folder or prefix of one batch name.
struct SinkLocation {
    /// Who has changed a small file, or damaged an object.
    enum Author: Hashable {
        case command(Int)
        case damage
    }

    private(set) var objects: [String: StoredObject] = [:]
    /// In the order in which they happened.
    private(set) var authors: [Author] = []
    /// The sabotage `readRemovedBatch`.
    var ignoresIdentities: Bool = false

    var damageCount: Int { authors.count { $0 == .damage } }
    var label: SinkLabel? { file() }
    var proof: SinkProof { SinkProof(opening: file(), inventory: file()) }

    /// Nil if it is absent or damaged.
    func file<File: SinkFile>() -> File? {
        guard let object = objects[File.name], object.isWhole, case .file(let file) = object.content else { return nil }
        return file as? File
    }

    /// The segments and journal files of a label, damaged ones included, as `SinkJobFiles` selects them by name.
    func jobFiles(of label: SinkLabel?) -> [String: StoredObject] {
        objects.filter { _, object in
            guard let identity = object.identity else { return false }
            if ignoresIdentities { return true }
            if case .journal(_, _, let journal) = object.content, journal != label?.journal { return false }
            return label?.removed?.contains(identity) != true
        }
    }

    func listing(of label: SinkLabel?) -> SinkListing {
        var listing = SinkListing()
        let files: [String: StoredObject] = jobFiles(of: label)
        let changed: [String] = files.filter { $1.condition == .overwritten || $1.isMarked }.map {
            "\($0) \($1.isMarked)"
        }
        listing.versions = changed.isEmpty ? nil : changed.sorted().joined()
        listing.archived = files.filter { $1.condition == .archived }.keys.min()
        for (name, object) in files {
            // Real segments differ in size, and the totals rely on that to tell one from another.
            let scale: UInt64 = 1 + InventoryHash.of(name.utf8) % 1_000_000
            listing.segments += object.isSegment ? 1 : 0
            listing.bytes += object.isSegment ? object.byteCount * scale : 0
            listing.journals += object.isSegment ? 0 : 1
        }
        listing.list(files.filter(\.value.isWhole).map(\.key))
        return listing
    }

    mutating func put(_ content: StoredObject.Content, as name: String, by author: Author? = nil) {
        objects[name] = StoredObject(versions: (objects[name]?.versions ?? []) + [content])
        if let author { authors.append(author) }
    }

    /// Returns false if there is no such object, or no earlier version to roll back to.
    mutating func damage(_ name: String, _ damage: ObjectDamage) -> Bool {
        guard let object = objects[name], damage != .rollBack || object.versions.count > 1 else { return false }
        switch damage {
        case .delete: objects[name] = nil
        case .empty: objects[name]?.byteCount = 0
        case .truncate: objects[name]?.byteCount = object.byteCount / 2
        case .rollBack: objects[name] = StoredObject(versions: object.versions.dropLast())
        case .overwrite: objects[name]?.condition = .overwritten
        case .rot: objects[name]?.condition = .rotten
        case .archive: objects[name]?.condition = .archived
        }
        authors.append(.damage)
        return true
    }

    /// Notes damage to a PDF, which is not one of `objects`.
    mutating func noteDamage() { authors.append(.damage) }

    mutating func mark(_ names: [String]) { for name in names { objects[name]?.isMarked = true } }

    /// Copies the archived objects back, as a verdict advises. Returns whether there were any.
    mutating func restoreArchived() -> Bool {
        let names: [String] = objects.filter { $1.condition == .archived }.map(\.key)
        for name in names { objects[name]?.condition = .intact }
        return !names.isEmpty
    }

    /// Deletes the segments of some batches, as `submit` advises after their removal.
    mutating func deleteSegments(of identities: Set<String>) {
        objects = objects.filter { !$0.value.isSegment || $0.value.identity.map(identities.contains) != true }
    }
}

/// What `SinkIndex` says of some segments and journal files.
struct SimulatedIndex {
    /// The greatest entry of each job and slot, in the order of pages and slots.
    private var winners: [SourceReference: [SinkEntry]] = [:]
    /// Every entry with a result.
    private var lines: [SourceReference: [SinkEntry]] = [:]
    private let writers: Set<String?>

    /// Leaves damaged objects out.
    init(_ objects: [String: StoredObject]) {
        writers = Set(objects.values.filter(\.isSegment).map(\.identity))
        for (_, object) in objects.sorted(by: { $0.key < $1.key }) where object.isWhole { add(object.entries) }
    }

    var sources: [SourceReference] { winners.keys.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) } }

    /// The newest entry of each job.
    var newest: [SinkEntry] { winners.values.joined().filter { $0.slot == .state } }

    var counts: SinkCounts {
        let states: [SinkEntry] = winners.values.flatMap(SinkEntry.states)
        return SinkCounts(
            jobs: states.count, files: states.count { $0.record.specification.pages == .all },
            undelivered: states.count { $0.kind == .journalled || $0.kind == .pdfPending })
    }

    var epochSum: Int { newest.reduce(0) { $0 + ($1.kind == .journalled ? 0 : Int($1.record.epoch)) } }

    var totals: SinkTotals {
        SinkTotals(
            counts: counts,
            epochs: epochSum, doneCount: newest.count { $0.record.outcome == .done },
            hasDisplaced: !displaced.isEmpty, writers: writers)
    }

    /// The newest line with a result of each job of a source.
    func earlierLines(of source: SourceReference) -> [SinkEntry] {
        jobs(of: source).compactMap { job in
            lines[source]?.filter { $0.record.specification.pages == job.record.specification.pages }
                .max { $0.rank.lexicographicallyPrecedes($1.rank) }
        }
    }

    var displaced: [DisplacedLine] {
        sources.flatMap(jobs).filter { $0.record.outcome != .done }.compactMap { latest in
            let job: JobSpecification = latest.record.specification
            return earlierLines(of: job.source).first { $0.record.specification.pages == job.pages }
                .flatMap { DisplacedLine(latest: latest, earlier: $0) { _ in nil } }
        }
    }

    func remains(in earlier: SimulatedIndex, of batch: BatchID) -> SinkRemains {
        sources.flatMap(jobs).map(\.record).reduce(into: SinkRemains()) { remains, record in
            let job: JobSpecification = record.specification
            remains.add(JobRegistry.key(batch, job.source, job.pages), record, among: earlier.jobs(of: job.source))
        }
    }

    /// The whole result of a done job, if some line has it.
    func result(of record: Record) -> StoredResult? {
        lines[record.specification.source]?.first { $0.record.resultDigest == record.resultDigest }?.stub?.whole
    }

    func jobs(of source: SourceReference) -> [SinkEntry] { SinkEntry.states(of: winners[source] ?? []) }

    mutating func add(_ entries: [SinkEntry]) {
        func position(_ entry: SinkEntry) -> (Int, Int) {
            (entry.record.specification.pages.firstPage, entry.slot.rawValue)
        }
        for entry in entries {
            if entry.slot == .state, entry.record.outcome == .done {
                lines[entry.record.specification.source, default: []].append(entry)
            }
            var known: [SinkEntry] = winners[entry.record.specification.source] ?? []
            let index: Int = known.firstIndex { position($0) >= position(entry) } ?? known.count
            if index == known.count || position(known[index]) != position(entry) {
                known.insert(entry, at: index)
            } else if known[index].rank.lexicographicallyPrecedes(entry.rank) {
                known[index] = entry
            }
            winners[entry.record.specification.source] = known
        }
    }
}

/// The sinks of all batches.
struct SimulatedStore {
    /// Until when it refuses all requests, those for PDFs, and those of single nodes by their index.
    var downUntil: Instant = .origin
    var refusesPDFsUntil: Instant = .origin
    var refusesNodeUntil: [Int: Instant] = [:]
    /// The share of requests that get a random `RequestFault`.
    var faultShare: Double = 0
    /// Jobs whose originals are gone, so that no PDF can be made of them.
    var lostOriginals: Set<JobKey> = []
    /// Every line that it has ever been given.
    var written: Set<SinkLine> = []
    /// The digests of the results that are in a PDF of a sink, and of those whose text layer it has.
    var deliveredPDFs: Set<Bits128> = []
    var layers: Set<Bits128> = []
    /// Those of `deliveredPDFs` whose PDF has been deleted or damaged since.
    var lostPDFs: Set<Bits128> = []
    /// For what each part has last stored a layer.
    var layerJobs: [JobKey: JobSpecification] = [:]
    /// By batch name.
    var locations: [String: SinkLocation] = [:]
    /// The number of `late` writes that have not been applied, and the `lateAfterProof` ones by batch name.
    var lateCount: Int = 0
    var heldWrites: [String: [() -> Void]] = [:]
    /// The number of requests and proofs so far, and of the names and tokens that were made.
    var momentCount: Int = 0
    var nameCount: Int = 0
    /// The one fault of a case of the matrix, and whether it was injected.
    var plannedFault: SinkMatrix.Fault?
    var hasInjectedFault: Bool = false
    /// Nil unless the run is being recorded.
    var moments: [SinkMatrix.Moment]?

    subscript(name: String) -> SinkLocation {
        get { locations[name] ?? SinkLocation() }
        _modify { yield &locations[name, default: SinkLocation()] }
    }

    func accepts(from node: ClusterNode, at now: Instant) -> Bool {
        now >= downUntil && now >= refusesNodeUntil[node.index] ?? .origin
    }

    mutating func makeName(_ stem: String) -> String {
        nameCount += 1
        return "\(stem)-\(nameCount)"
    }
}
