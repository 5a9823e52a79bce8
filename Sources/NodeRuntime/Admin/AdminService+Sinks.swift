// The sink of a batch when it is made: what cannot work is refused before anything is changed.

internal import ClusterModel
internal import Coordination
internal import Results
internal import Wire

extension AdminService {
    /// The sink that a submission goes with: that which it names, or that of the batch.
    func sink(_ header: Ocr_V1_SubmitHeader, _ existing: Batch?) throws -> String? {
        guard !header.sink.isEmpty else { return existing?.sink }
        guard let sink = Sink.normalised(header.sink) else {
            throw AdminError.refused(
                "sink", "'\(header.sink)' is not a sink", hint: "specify a folder or s3://bucket/prefix")
        }
        if let existing, existing.sink != sink { throw sinkDiffers(existing) }
        return sink
    }

    func sinkDiffers(_ existing: Batch) -> AdminError {
        let place = existing.sink.map { "its results go to \($0)" } ?? "its results stay in the cluster"
        return AdminError.refused(
            "sink-differs", "the batch \(existing.id.name) exists, and \(place)",
            hint: "submit without --sink, or to another --batch")
    }

    /// Writes the label of a new batch to its sink: proof that it can be written, and that nobody else's results are there.
    func beginSink(_ draft: BatchDraft) async throws {
        guard let sink = draft.sink, BatchName.complaint(about: draft.name) == nil else { return }
        do {
            let place = try Sink.storage(sink, stores).child(draft.name)
            if try await place.contents(SinkLabel.name, limit: SinkLabel.byteLimit) != nil {
                var hasSegments = false
                try await place.names { names in
                    if names.contains(where: { $0.hasSuffix(SegmentWriter.nameEnding) }) { hasSegments = true }
                }
                guard !hasSegments else {
                    throw AdminError.refused(
                        "sink-taken", "\(place.text) has the results of an earlier batch \(draft.name)",
                        hint: "submit to another --batch or --sink, or remove them")
                }
            }
            let label = SinkLabel(
                batch: draft.name, created: draft.createdSeconds, outputs: draft.profile.outputs.map(\.rawValue))
            try await place.begin(label.json, name: SinkLabel.name)
        } catch let error as SinkError {
            throw AdminError.refused(
                "sink", "results cannot be written to \(sink): \(error.message)",
                hint: error.hint.isEmpty ? "nothing was submitted; fix it and submit again" : error.hint)
        }
    }
}
