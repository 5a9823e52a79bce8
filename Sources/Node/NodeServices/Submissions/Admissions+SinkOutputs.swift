// Keeps the PDFs that a sink has received apart from the inputs of a batch (`SinkOutputs`).

import ClusterModel
import Coordination
import FoundationEssentials
import ObjectStorage
import Results
import Submission
import SystemSupport
import Wire

extension BatchSinks {
    /// Refuses a new batch whose output folder has files of the user. Every submission would skip them.
    func refuseScansInOutputFolder(of draft: BatchDraft) async throws {
        guard let sink = draft.sink, draft.profile.outputs.contains(.pdfLayer)
        else { return }
        try await using(sink) { root in
            let storage: any SinkStorage = try root.child(draft.name)
            guard try await storage.child("pdf").hasEntries(), try await storage.intactLabel() == nil,
                try await storage.listing(nil) == SinkListing()
            else { return }
            throw OperationError.refused(
                "sink-taken", "\(storage.text)/pdf is where this batch would write its PDFs, but it has other files",
                hint: "submit to another --batch or --sink, or move them")
        }
    }
}

extension Admissions {
    /// The sources of those entries that are the output of a sink, and are not wanted.
    func sinkOutputs(among entries: [Ocr_V1_SubmitEntry], for batch: Batch, _ header: Ocr_V1_SubmitHeader) async throws
        -> Set<[UInt8]>
    {
        var sources: [[UInt8]] = []
        // Neighbours mostly share their extension, and judging it would take a fifteenth of a submission's time.
        var imageEnding: ArraySlice<UInt8>?
        for index in entries.indices where !entries[index].hasFailure {
            let source: [UInt8] = Array(entries[index].source)
            if let imageEnding, source.suffix(imageEnding.count) == imageEnding { continue }
            if SinkOutputs.mayBePDF(source) {
                sources.append(source)
            } else {
                imageEnding = source.lastIndex(of: UInt8(ascii: ".")).map { source[$0...] }
            }
        }
        guard !sources.isEmpty else { return [] }
        let recipe: Ocr_V1_SubmitRecipe = header.recipe
        let named: [Data] = recipe.sources + header.sources
        // A command line that is too long to record has named each file.
        let isEachNamed: Bool = recipe.omitsSources && named.isEmpty && !recipe.readsInput && !header.isFromRemoteCaller
        var outputs = SinkOutputs(named: isEachNamed ? nil : named.map { Array($0) })
        outputs.known = try await own.batches(named: nil).compactMap(SinkOutputs.folder(of:))
        outputs.own = SinkOutputs.folder(of: batch)
        let objects: Set<[UInt8]> = try await outputs.excluded(
            objects: sources.filter { SourceReference(bytes: $0).isInBucket }, label: { try await label(at: $0) })
        // The paths of a remote caller are those of its own machine.
        let paths: [[UInt8]] = header.isFromRemoteCaller ? [] : sources.filter { SourceReference(bytes: $0).isPath }
        guard !paths.isEmpty else { return objects }
        // A queue of its own: a file server that hangs must hold up only this submission.
        return objects.union(await BlockingQueue("sink-outputs").run { [outputs] in outputs.excluded(paths: paths) })
    }

    /// The beginning of an object; nil if there is none, or if it is not for this node to read.
    private func label(at source: SourceReference) async throws -> [UInt8]? {
        guard S3Location(source) != nil else { return nil }
        var bytes: [UInt8] = []
        do throws(StoreError) {
            let transfer = try stores.transfer(source, expected: nil)
            _ = try await transfer.open()
            while bytes.count <= SinkLabel.byteLimit, let piece = try await transfer.next() { bytes += piece }
        } catch {
            // Without permission to list the bucket, a missing object is denied too.
            guard error.kind == .unavailable || error.kind == .cancelled, error.reply?.needsControl != true else {
                return nil
            }
            throw OperationError(
                "cannot tell whether \(source.text) marks a sink: \(error.text)", hint: "submit again",
                kind: .unavailable)
        }
        return bytes
    }
}

extension Ocr_V1_SubmitRejection {
    /// Whether the input was skipped as the output of a sink. Other inputs that a node rejects become failed jobs.
    package var isSinkOutput: Bool { reason == SkipReason.sinkOutput }
}
