// What a sink records of the jobs that its batch must contain (docs/reference/formats.md#sink-layout).
//
//     open ──the batch is complete, has ended and is in the sink──▶ closed ──a submission begins──▶ open
//
// A submission writes a new random token to `opened.json` before any of its jobs is admitted. The node that closes the sink
// reads the token first, then checks the cluster, then writes the totals with that token to `inventory.json`. The sink is
// closed only while both tokens are equal, so totals that are written late never cover a newer submission.

/// One of the small JSON files of a sink.
package protocol SinkFile: Codable, Sendable {
    static var name: String { get }
}

/// One run of a submission.
package struct SinkSubmission: Codable, Hashable, Sendable {
    /// `SubmissionRecord.id`, hexadecimal: the same for the same sources in every cluster.
    package let id: String
    /// With the node it tells this run from those of other clusters.
    package let run: UInt32
    package let node: String
    package let command: String
    /// See `SubmissionRecord.order`. Nil before version 0.5.
    package let order: String?

    package init(_ record: SubmissionRecord) {
        id = String(record.id, radix: 16)
        run = record.run
        node = record.owner.description
        command = record.command
        order = record.order
    }
}

/// Written before a submission or watch admits a job.
package struct SinkOpening: SinkFile, Hashable {
    package static let name: String = "opened.json"

    package let token: String
    package let submissions: [SinkSubmission]
    /// The `Batch.identity` of the cluster that wrote it; nil before version 0.4.
    package let identity: String?

    package init(token: String, submissions: [SinkSubmission], identity: String? = nil) {
        self.token = token
        self.identity = identity
        self.submissions = submissions
    }
}

/// The jobs of a batch when all its submissions had finished and every job was in the sink.
package struct SinkInventory: SinkFile, Hashable {
    package static let name: String = "inventory.json"

    /// That of the opening which it closes; empty where there was none.
    package var token: String
    /// Of the batch whose job keys `checksum` covers.
    package let generation: UInt32
    package let jobs: Int
    /// How many sources they have; nil before version 0.3. The journal has these, but not the further parts of split files.
    package var files: Int?
    /// How many segments there were; nil before version 0.3.
    package var segments: Int?
    /// Nil before version 0.4. While a listing finds the same, no object needs to be read again.
    package var listing: SinkListing?
    /// A hash of the listings of the PDFs and models; nil unless they were verified.
    package var outputs: String?
    /// The run of the batch's latest reopening, which tells that jobs have changed although their keys have not.
    package var reopening: UInt32?
    /// Rises whenever a job of the writer's cluster gets a new epoch or a result. Nil before version 0.4.
    package var revision: UInt64?
    /// The sum of the epochs of their newest lines, which falls if one is lost and an older one remains. Nil before 0.3.
    package var epochs: Int?
    /// The `Batch.identity` of the cluster that wrote it; nil before version 0.4.
    package var identity: String?
    /// `KeyTally.checksum`, hexadecimal; nil in some inventories of earlier releases.
    package let checksum: String?
    package var submissions: [SinkSubmission]

    package init(token: String, generation: UInt32, jobs: Int, checksum: UInt64?, submissions: [SinkSubmission]) {
        self.token = token
        self.generation = generation
        self.jobs = jobs
        self.checksum = checksum.map { String($0, radix: 16) }
        self.submissions = submissions
    }

    /// Whether a listing may lack some of the objects that this inventory was made of.
    package func hasLostObjects(_ now: SinkListing) -> Bool {
        listing.map { !$0.hashes.isSubset(of: now.hashes) } ?? (segments != now.untagged)
    }

    /// The ranks of lines and of summary entries begin with it.
    package static func epoch(ofRank rank: [UInt8]) -> Int { rank.prefix(4).reduce(0) { $0 << 8 | Int($1) } }
}

/// What a listing shows of a batch's objects.
package struct SinkListing: Codable, Hashable, Sendable {
    /// The number of segments, and their total size.
    package var segments: Int = 0
    package var bytes: UInt64 = 0
    /// The number of journal files.
    package var journals: Int = 0
    /// The number of segments of earlier releases that are whole, as far as a listing shows.
    package var untagged: Int = 0
    /// The sum of the `SinkObject.version` of these files and their summaries, hexadecimal; nil before version 0.5.
    package var versions: String?
    /// The name of one of them that is in cold storage.
    package var archived: String?
    /// Eight hexadecimal digits for each whole segment and journal file, sorted; empty if there are too many.
    private var objects: String = ""

    /// Keeps an inventory below 1 MB, since every submission reads it.
    private static let objectLimit: Int = 100_000

    package init() {}

    /// False if there are too many files to name them all. Each upload adds a journal file, so those are left out first.
    package var namesJournals: Bool { segments + journals <= Self.objectLimit }

    /// Records the names of the whole segments and journal files.
    package mutating func list(_ names: [String]) {
        guard names.count <= Self.objectLimit else { return }
        objects = HexText.text(names.map(Self.hash).sorted().flatMap { withUnsafeBytes(of: $0.bigEndian, Array.init) })
    }

    /// What stands for an object in `hashes`.
    package static func hash(_ name: String) -> UInt32 { UInt32(truncatingIfNeeded: InventoryHash.of(name.utf8)) }

    /// The objects that `list` has recorded.
    package var hashes: Set<UInt32> {
        let bytes: [UInt8] = HexText.bytes(objects) ?? []
        return Set(
            stride(from: 4, through: bytes.count, by: 4).map { bytes[($0 - 4)..<$0].reduce(0) { $0 << 8 | UInt32($1) } }
        )
    }
}

/// Why a fleet with `exit_when_idle` has shrunk before the batch was complete.
package struct SinkStall: SinkFile, Hashable {
    package static let name: String = "stalled.json"

    /// That of the opening during which it happened.
    package let token: String
    /// Seconds since 1970.
    package let time: Int64
    package let reason: String

    package init(token: String, time: Int64, reason: String) {
        self.token = token
        self.time = time
        self.reason = reason
    }
}

/// What the segments of a sink hold.
package struct SinkHoldings: Hashable, Sendable {
    package var keys: KeyTally
    /// Further parts that are absent although the first part of their file is done.
    package var lackingPartCount: Int
    /// See `SinkInventory.epochs`.
    package var epochs: Int = 0

    package init(keys: KeyTally, lackingPartCount: Int = 0) {
        self.keys = keys
        self.lackingPartCount = lackingPartCount
    }
}

/// Both files of a sink; each is nil where it is absent or damaged.
package struct SinkProof: Hashable, Sendable {
    package let opening: SinkOpening?
    package let inventory: SinkInventory?

    package init(opening: SinkOpening?, inventory: SinkInventory?) {
        self.opening = opening
        self.inventory = inventory
    }

    /// The token that an inventory needs to close the sink.
    package var token: String { opening?.token ?? "" }

    /// The submissions whose jobs may not all be in the sink.
    package var unfinished: [SinkSubmission] {
        guard let opening, inventory?.token != token else { return [] }
        let covered = Set(inventory?.submissions ?? [])
        return opening.submissions.filter { !covered.contains($0) }
    }

    /// The same for a sink that has so many jobs now. If fewer were left in its segments and its journal than it once had, it
    /// cannot tell whose they were.
    package func unfinished(holding counts: SinkCounts) -> [SinkSubmission] {
        guard let inventory, inventory.files.map({ counts.files < $0 }) ?? (counts.jobs < inventory.jobs) else {
            return unfinished
        }
        return unfinished + inventory.submissions
    }

    /// Whether the segments are all of the batch.
    package func completeness(of held: SinkHoldings) -> Completeness {
        var evidence = Completeness.Evidence(
            membership: .proved("a sink needs no cluster"), unknownShards: 0, isCurrent: true)
        guard let inventory, inventory.token == token else {
            evidence.submissions.interruptedCount = max(1, unfinished.count)
            return Completeness(evidence)
        }
        let isOtherSet = inventory.checksum.map { $0 != String(held.keys.checksum, radix: 16) } ?? false
        let shortfall = max(inventory.jobs, 0) - held.keys.count
        // Two different sets of equal size cannot contain each other.
        let lacksAny: Bool = shortfall == 0 && isOtherSet || held.epochs < inventory.epochs ?? 0
        evidence.missing = max(shortfall, held.lackingPartCount, lacksAny ? 1 : 0)
        evidence.isCurrent = shortfall >= 0
        return Completeness(evidence)
    }
}
