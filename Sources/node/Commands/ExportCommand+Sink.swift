// An export of what a sink has: no node is asked.

internal import ClusterConfiguration
internal import ClusterModel
internal import NodeRuntime
internal import Results
internal import Submission

/// A sink as a command line names it.
enum SinkOption {
    /// An absolute path, or the URL as it is.
    static func absolute(_ text: String) throws -> String {
        String(decoding: try SourceFeed.absolute(Array(text.utf8)), as: UTF8.self)
    }
}

extension ExportCommand {
    /// Batches that are named where one has to be chosen.
    private static let namedBatchCount = 20

    /// Writes every job that the segments of a batch have, by its newest line. Returns how many are not done.
    ///
    /// - Parameters:
    ///   - expected: the number of jobs in the cluster; nil where only the sink can tell.
    ///   - output, afterRow: as of `transfer`.
    func transfer(
        from text: String, _ asked: ExportPlan, expected: Int?, output: (any ByteOutput)?,
        afterRow: (() async throws -> Void)?
    ) async throws -> UInt64 {
        do {
            guard let sink = Sink.normalised(try SinkOption.absolute(text)) else {
                throw SinkError("'\(text)' is not a sink", hint: "specify a folder or s3://bucket/prefix")
            }
            let stores = try StoreAccess.stores(try NodeConfiguration.found(flag: client.config))
            let (place, label) = try await find(try Sink.storage(sink, stores))
            try asked.checkOutputs(label.outputs, of: label.batch)
            // Before the listing: every segment that the inventory covers exists by then.
            let proof = expected == nil && label.options != nil ? try await place.proof() : nil
            let keys = proof?.inventory.map { BatchID(name: label.batch, generation: $0.generation) }
            let merge = try SegmentMerge(isNatural: asked.isNatural, batch: keys)
            try await place.names { names in
                for name in names where name.hasSuffix(SegmentWriter.nameEnding) {
                    try await Self.read(name, of: place, into: merge)
                }
            }
            let count = try merge.finish()
            var plan = asked
            // The cluster's count stands for an inventory.
            let counted = expected.map {
                SinkInventory(token: "", generation: 0, jobs: $0, checksum: nil, submissions: [])
            }
            if let proof = proof ?? counted.map({ SinkProof(opening: nil, inventory: $0) }) {
                if let (problem, hint) = Self.problem(proof, try merge.holdings(), place.text) {
                    guard partial else {
                        throw CommandFailure("\(problem): nothing was written", hint: hint, exitCode: 2)
                    }
                    Output.message("note: \(problem)")
                    plan.lacksShards = true
                }
            } else {
                Output.message("note: an earlier release wrote this sink; it does not record whether jobs are missing")
            }
            // The lines would have to be sorted again.
            plan.isResumable = false
            return try await write(merge, count, plan, label, output, afterRow)
        } catch let error as SinkError {
            throw CommandFailure(error.message, hint: error.hint)
        }
    }

    /// Why the segments cannot be called the whole batch, and what to do; nil where they can.
    private static func problem(_ proof: SinkProof, _ held: SinkHoldings, _ place: String) -> (String, String)? {
        let found = HumanText.count(UInt64(held.keys.count))
        let accept = "use --partial to export what is there"
        switch proof.completeness(of: held) {
        case .complete:
            return nil
        case .short(let count):
            return (
                "\(place) is short by \(HumanText.count(UInt64(count))) \(count == 1 ? "job" : "jobs"); it has \(found)",
                "restore the segments that were removed, or submit again on a new cluster; \(accept)"
            )
        case .unknown(.inventoryStale):
            return (
                "\(place) has \(found) jobs, more than were recorded for its batch, so others may be missing",
                "run `node wait` on its cluster, or \(accept)"
            )
        case .unknown:
            let command = proof.unfinished.map(\.command).first { !$0.isEmpty }
            let again =
                command.map { "`\(HumanText.printable($0))` and the same --sink and options" }
                ?? "the same `node submit`"
            return (
                "\(place) has \(found) jobs, and its batch is not known to have finished",
                "stop its watches and run `node wait`; if the cluster is gone, resume with \(again); or \(accept)"
            )
        }
    }

    private func write(
        _ merge: SegmentMerge, _ count: Int, _ plan: ExportPlan, _ label: SinkLabel, _ output: (any ByteOutput)?,
        _ afterRow: (() async throws -> Void)?
    ) async throws -> UInt64 {
        let facts = ExportFacts(batch: label.batch, generation: 0, createdSeconds: label.created)
        let run = try ExportRun(plan, facts, output: output)
        let progress = ExportProgress()
        do {
            while let record = try merge.next() {
                try run.write(record)
                try await afterRow?()
                progress.show(UInt64(run.tally.total), of: UInt64(count))
            }
            try run.finish()
            try await afterRow?()
        } catch {
            run.abandon()
            throw error
        }
        return progress.finish(run.tally, batch: from == nil ? batch : nil)
    }

    private static func read(_ name: String, of place: any SinkStorage, into merge: SegmentMerge) async throws {
        do {
            try merge.beginSegment()
            try await place.read(name) { try merge.add($0) }
            try merge.endSegment()
        } catch let error as ExportError {
            throw SinkError("\(place.text)/\(name): \(error.message)", hint: error.hint)
        }
    }

    /// The place of the batch that is meant, and its label.
    private func find(_ root: any SinkStorage) async throws -> (any SinkStorage, SinkLabel) {
        if let batch {
            if let label = try await root.child(batch).label() { return (try root.child(batch), label) }
            if let label = try await root.label(), label.batch == batch { return (root, label) }
            throw SinkError("\(root.text) has no results for batch \(batch)")
        }
        if let label = try await root.label() { return (root, label) }
        let names = try await root.children(limit: Self.namedBatchCount)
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
