// `node submit --watch`, `node watch ls` and `node watch stop` (docs/guides/watch-folders.md).

import ClusterModel
import Coordination
import FoundationEssentials
import GRPCCore
import Ledger
import NodeEngine
import NodeSupport
import ObjectStorage
import Submission
import SystemSupport
import Wire

extension AdminService {
    package func startWatches(
        request: Ocr_V1_StartWatchesRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_WatchesResponse {
        guard (1...Limits.watchesPerBatchCount).contains(request.sources.count) else {
            throw OperationError.badUsage("1 to \(Limits.watchesPerBatchCount) locations can be watched at once")
        }
        var header = request.header
        guard !header.dryRun else { throw OperationError.badUsage("a watch does not support dry runs") }
        let rules = request.languageRules.map { Array($0) }
        do throws(SubmissionError) {
            header.ruleLanguages = try LanguageRules(rules).languages
        } catch {
            throw OperationError.badUsage(error.description)
        }
        var drafts: [Watch] = []
        for bytes in request.sources {
            let source = SourceReference(bytes: Array(bytes))
            let draft = Watch(
                id: WatchID(Bits128(high: 0, low: 0)), batch: BatchID(name: ""), source: source, language: "-",
                languageRules: rules, priority: Int(header.priority),
                intervalSeconds: request.intervalSeconds == 0
                    ? Limits.watchIntervalDefaultSeconds : request.intervalSeconds,
                queueURL: request.queueURL, origin: facts.id,
                folder: try await folderIdentity(source, request.queueURL),
                writer: facts.id, createdSeconds: Int64(Date().timeIntervalSince1970))
            if let complaint = draft.complaint { throw OperationError.refused("watch-refused", complaint) }
            drafts.append(draft)
        }
        let batch = try await open(header)
        let watches = drafts.map { $0.placed(in: batch, by: facts.id) }
        switch try await changes.reply({ .startWatches($0, watches) }) {
        case .watches(let started):
            // Starting a running watch again changes nothing else, and is how a user has its sink checked.
            try await sinks.reopenSink(of: batch.id)
            return try await questions.details(of: started.map(\.id))
        case .refused(let reason): throw OperationError.refused("watch-refused", reason)
        default: throw OperationError("the node did not confirm the watch", code: "internal")
        }
    }

    /// The identity of the folder that a source names; nil for a prefix. Throws if the source cannot be watched, before
    /// anything is changed.
    private func folderIdentity(_ source: SourceReference, _ queue: String) async throws -> FolderIdentity? {
        guard source.isPath else {
            try await checkPrefix(source, queue)
            return nil
        }
        guard queue.isEmpty else {
            throw OperationError.badUsage("a queue requires an s3:// prefix, not \(source.text)")
        }
        do {
            return try await own.reads.run { try FolderFacts.identity(of: source.bytes) }
        } catch let error as SubmissionError {
            throw OperationError.refused(
                "source-unwatchable", "\(source.text) \(error.message)",
                hint: "specify a folder that the node's user can read")
        }
    }

    /// Asks for the first key: a wrong name, a wrong key or a store that is away is found now.
    private func checkPrefix(_ source: SourceReference, _ queue: String) async throws {
        guard let location = S3Location(source) else {
            throw OperationError.refused(
                "source-unwatchable", "\(source.text) cannot be watched",
                hint: "specify a folder or an s3://bucket/prefix; web servers cannot be listed")
        }
        do throws(StoreError) {
            if !queue.isEmpty { _ = try stores.queue(queue) }
            _ = try await stores.s3.page(location, limit: 1)
        } catch {
            throw OperationError.refused("source-unwatchable", error.text)
        }
    }

    package func stopWatches(
        request: Ocr_V1_StopWatchesRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_WatchesResponse {
        guard request.hasBatch != !request.ids.isEmpty, request.ids.count <= Limits.watchCount else {
            throw OperationError.badUsage("specify watch IDs or one batch")
        }
        let selection: WatchSelection
        if request.hasBatch {
            selection = .batch(try await own.batch(named: request.batch).id)
        } else {
            let known = loop.snapshot?.watches.map(\.id) ?? []
            selection = .ids(try request.ids.map { try Self.find($0, among: known) })
        }
        guard case .watches(let stopped) = try await changes.reply({ .stopWatches($0, selection) }) else {
            throw OperationError("the node did not confirm the watch", code: "internal")
        }
        return try await questions.details(of: stopped.map(\.id))
    }

    private static func find(_ text: String, among known: [WatchID]) throws -> WatchID {
        let wanted = text.lowercased()
        let found = known.filter { !wanted.isEmpty && $0.description.hasPrefix(wanted) }
        guard let id = found.first else {
            throw OperationError.notFound("there is no watch \(text)", hint: "see `node watch ls`")
        }
        guard found.count == 1 else {
            throw OperationError(
                "\(found.count) watches begin with \(text)", hint: "use a longer ID prefix", code: "ambiguous")
        }
        return id
    }
}

extension Watch {
    /// The watch of a draft, in its batch.
    fileprivate func placed(in batch: Batch, by node: NodeID) -> Watch {
        Watch(
            id: WatchKeys.id(batch: batch.id, source: source, origin: node), batch: batch.id, source: source,
            language: batch.language, languageRules: languageRules, priority: priority,
            intervalSeconds: intervalSeconds, queueURL: queueURL, origin: origin, folder: folder, writer: writer,
            createdSeconds: createdSeconds)
    }
}
