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
    ///   - expected: jobs that there must be; nil where nobody knows.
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
            let merge = try SegmentMerge(isNatural: asked.isNatural)
            try await place.names { names in
                for name in names where name.hasSuffix(SegmentWriter.nameEnding) {
                    try await Self.read(name, of: place, into: merge)
                }
            }
            let count = try merge.finish()
            if let expected, count != expected {
                throw CommandFailure(
                    "\(place.text) has \(HumanText.count(UInt64(count))) of \(HumanText.count(UInt64(expected))) jobs: "
                        + "nothing was written",
                    hint: "segments are missing from the sink; use --partial to export the rest", exitCode: 2)
            }
            var plan = asked
            // The lines would have to be sorted again.
            plan.isResumable = false
            return try await write(merge, count, plan, label, output, afterRow)
        } catch let error as SinkError {
            throw CommandFailure(error.message, hint: error.hint)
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
