// The results of one batch as a sink has them, for `export` and `run`.

import ClusterConfiguration
import ClusterModel
import NodeServices
import OCRClient
import Reports
import ResultDatabases
import Results
import Submission

/// Every job that the segments of a batch have, by its newest line.
struct SinkResults {
    /// Batches that are named where one has to be chosen.
    private static let namedBatchCount: Int = 20

    let label: SinkLabel
    /// Yields the jobs in order.
    let merge: SegmentMerge
    let count: Int
    /// False for a sink of an earlier release, which does not record whether jobs are missing.
    let isChecked: Bool
    /// Why these are not known to be the whole batch, and what to do.
    let problem: (text: String, hint: String)?

    /// A sink as an absolute path, or its URL as it is.
    static func absolute(_ text: String) throws -> String {
        String(decoding: try SourceFeed.absolute(Array(text.utf8)), as: UTF8.self)
    }

    /// Reads all segments. Throws `OperationError`.
    ///
    /// - Parameters:
    ///   - batch: nil for the only one in the sink.
    ///   - expected: what the cluster has found; nil where only the sink can tell.
    ///   - check: may refuse the batch before any segment is read.
    init(
        at text: String, batch: String?, context: OperationContext, expected: SinkInventory?, isNatural: Bool = false,
        check: (SinkLabel) throws -> Void = { _ in }
    ) async throws {
        do {
            guard let sink = Sink.normalised(try Self.absolute(text)) else {
                throw SinkError("'\(text)' is not a sink", hint: "specify a folder or s3://bucket/prefix")
            }
            let stores = try StoreAccess.stores(try context.configuration(), environment: context.environment)
            let (storage, label) = try await Self.find(batch, in: try Sink.storage(sink, stores))
            try check(label)
            // Before the listing: every segment that the inventory covers exists by then.
            let found: SinkProof? = label.options == nil ? nil : try await storage.proof()
            let recorded: SinkProof? = expected == nil ? found : nil
            let keys = (expected ?? recorded?.inventory).map { BatchID(name: label.batch, generation: $0.generation) }
            let merge = try SegmentMerge(isNatural: isNatural, batch: keys)
            let listing: SinkJobFiles = try await storage.jobFiles(label)
            var damaged: [String] = listing.damaged.filter { $0.hasSuffix(SegmentWriter.nameEnding) }
            func read(_ segments: some Sequence<SinkJobFiles.File>) async throws {
                for segment in segments where try await !Self.read(segment.name, of: storage, into: merge) {
                    damaged.append(segment.name)
                }
            }
            let foreign = (expected ?? recorded?.inventory).map(listing.foreignSegments) ?? []
            try await read(listing.segments.filter { !foreign.contains($0) })
            let provedChangeCount: Int = merge.changeCount
            try await read(listing.segments.filter(foreign.contains))
            for name in damaged { context.report(.warning("\(storage.text)/\(name) is damaged, and was skipped")) }
            var counted: SinkInventory? = expected
            counted?.token = ""
            // Epochs only rise, so the inventory of a watch or of an earlier closing gives a lower bound.
            counted?.epochs = [found?.inventory?.epochs, expected?.epochs].compactMap(\.self).max()
            let proof = recorded ?? counted.map { SinkProof(opening: nil, inventory: $0) }
            self.label = label
            self.merge = merge
            count = try merge.finish()
            isChecked = proof != nil
            var problem = try proof.flatMap { Self.problem($0, try merge.holdings(), storage.text) }
            if problem == nil, let proved = expected?.listing, !listing.listing.hashes.isEmpty,
                !proved.hashes.isSubset(of: listing.listing.hashes)
            {
                problem = (
                    "\(storage.text) lacks objects that its cluster has just found there",
                    "check that this machine sees the same sink as the nodes; use --partial to export what is there"
                )
            }
            if problem == nil, merge.changeCount > provedChangeCount {
                problem = (
                    "another cluster's results have replaced some of those that were proved in \(storage.text)",
                    "submit again, and run `node wait`; use --partial to export what is there"
                )
            }
            // The journal has grown since the closing, so the opening that says so may have been lost or rolled back.
            if problem == nil, let closed = recorded?.inventory?.listing, closed.journals != listing.listing.journals {
                let owed: Int = try await SinkIndexes.undeliveredCount(in: storage)
                if owed > 0 {
                    problem = (
                        "\(storage.text) has accepted jobs since it was closed, and lacks \(owed) of their results",
                        "run `node wait` on its cluster, or submit again; use --partial to export what is there"
                    )
                }
            }
            // Only the epochs show that no older line stands in for one of a damaged segment.
            if problem == nil, let name = damaged.first,
                found?.inventory?.epochs == nil || found?.inventory?.token != found?.token
            {
                problem = (
                    "\(storage.text)/\(name) is damaged, and the other segments are not known to replace it",
                    "restore the segment, or delete it and submit again; use --partial to export what is there"
                )
            }
            if problem != nil, let json = try await storage.contents(SinkStall.name, limit: SinkStall.byteLimit),
                let stall = SinkStall.decoded(json), stall.token == recorded?.token,
                stall.token != recorded?.inventory?.token
            {
                problem?.0 += "; its fleet stalled at \(HumanText.printable(stall.reason))"
            }
            self.problem = problem
        } catch let error as SinkError {
            throw OperationError(error.message, hint: error.hint)
        }
    }

    /// Why the segments cannot be called the whole batch, and what to do; nil where they can.
    private static func problem(_ proof: SinkProof, _ held: SinkHoldings, _ storage: String) -> (String, String)? {
        let found = HumanText.count(UInt64(held.keys.count))
        let accept = "use --partial to export what is there"
        switch proof.completeness(of: held) {
        case .complete:
            return nil
        case .short(let count):
            return (
                "\(storage) is short by \(HumanText.count(UInt64(count))) \(count == 1 ? "job" : "jobs"); it has \(found)"
                    + (held.epochs < proof.inventory?.epochs ?? 0 ? ", not all with their latest result" : ""),
                "restore the missing segments, or delete the damaged ones and submit again; \(accept)"
            )
        case .unknown(.inventoryStale):
            return (
                "\(storage) has \(found) jobs, more than were recorded for its batch, so others may be missing",
                "run `node wait` on its cluster, or \(accept)"
            )
        case .unknown:
            let commands = proof.unfinished.map(\.command).filter { !$0.isEmpty }
            let again =
                CompletenessReport.list(commands) + (commands.isEmpty ? "" : " and the same --sink and options")
            return (
                "\(storage) has \(found) jobs, and its batch is not known to have finished",
                "stop its watches and run `node wait`; if the cluster is gone, resume with \(again); or \(accept)"
            )
        }
    }

    /// Returns false, and adds nothing, for a damaged segment.
    private static func read(_ name: String, of storage: any SinkStorage, into merge: SegmentMerge) async throws -> Bool
    {
        let segment: [UInt8] = try await storage.segment(name)
        do {
            guard try SegmentReader.isIntact(segment) else { return false }
            try merge.beginSegment()
            try merge.add(segment)
            try merge.endSegment()
            return true
        } catch {
            throw SinkError(
                "\(storage.text)/\(name): \(error.message)",
                hint: error.hint.isEmpty ? "restore the segment, or delete it and submit again" : error.hint)
        }
    }

    /// Finds the requested batch in a sink, and returns its storage and its label.
    private static func find(_ batch: String?, in root: any SinkStorage) async throws -> (any SinkStorage, SinkLabel) {
        if let batch {
            if let label = try await root.child(batch).label() { return (try root.child(batch), label) }
            if let label = try await root.label(), label.batch == batch { return (root, label) }
            throw SinkError("\(root.text) has no results for batch \(batch)")
        }
        if let label = try await root.label() { return (root, label) }
        let names = try await root.children(limit: namedBatchCount)
        guard let only = names.first else {
            throw SinkError("\(root.text) is not a sink: it contains no output from `submit --sink`")
        }
        guard names.count == 1 else {
            throw SinkError(
                "\(root.text) has several batches", hint: "choose one with --batch: \(names.joined(separator: ", "))")
        }
        guard let label = try await root.child(only).label() else {
            throw SinkError("\(root.text)/\(only) has no \(SinkLabel.name)")
        }
        return (try root.child(only), label)
    }
}
