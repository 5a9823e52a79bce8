// Listing the sources of a submission or a watch again, for a repair.

import AdminCodec
import ClusterModel
import Coordination
import FoundationEssentials
import NodeSupport
import Submission
import SystemSupport
import Wire

/// Inputs that a batch was given at once, and that a node may be able to find again.
struct RecordedSource: Sendable {
    /// Inputs between two hand-overs from the listing thread, which notices a cancellation only then.
    private static let visitLimit: Int = 10_000
    /// What a running watch has not submitted this long after it appeared is lost, not new.
    private static let watchDelayNanoseconds: Int64 = 600_000_000_000

    /// The label of its rejected inputs.
    let id: UInt64
    /// Nil if it was too large to record.
    let recipe: Ocr_V1_SubmitRecipe?
    /// The command that submits it again.
    let command: String
    /// Inputs older than this, in nanoseconds since 1970, were submitted; nil if the submission did not finish.
    private let horizon: Int64?
    private let isWatch: Bool

    /// The recorded submissions of a batch, oldest first, then its watches.
    static func all(of batch: BatchID, _ inventory: ClusterModel.Inventory, watches: [Watch]) -> [RecordedSource] {
        let submissions = inventory.orderedSubmissions.filter {
            $0.kind != .repair && !$0.command.isEmpty && !$0.isWatch && $0.order == nil
        }
        .map { record in
            let recipe = SubmissionCodec.recipe(record.recipe)
            return RecordedSource(
                id: record.id, recipe: recipe, command: record.command,
                horizon: record.state == .finished ? recipe?.endedNanoseconds : nil, isWatch: false)
        }
        let now = Int64(Date().timeIntervalSince1970 * 1e9)
        return submissions
            + watches.filter { $0.batch == batch }.map { watch in
                let recipe = Ocr_V1_SubmitRecipe(watch)
                let created = watch.createdSeconds &* 1_000_000_000
                return RecordedSource(
                    id: watch.id.bits.high, recipe: recipe, command: recipe.command(batch: batch.name),
                    horizon: watch.isRunning ? max(created, now - watchDelayNanoseconds) : created, isWatch: true)
            }
    }

    /// Whether listing it again finds every input that it had.
    var isFullyListable: Bool { recipe.map { $0.isListable && !$0.isList } ?? false }

    /// Lists the inputs that fall into `shards` on a thread of its own, and passes them to `body` in chunks.
    /// - Returns: whether every input could be read.
    func list(
        in batch: BatchID, shards: ShardSet, remotes: any RemoteListing,
        _ body: ([LostJobs.Candidate]) async throws -> Void
    ) async throws -> Bool {
        let failures = Tally()
        let chunks = BoundedChannel<[LostJobs.Candidate]>(limit: 2)
        defer { chunks.close() }
        OSThread.start("repair") {
            do throws(SubmissionError) {
                try read(in: batch, shards: shards, remotes: remotes, failures: failures) { chunk in
                    BlockingCall.wait { (try? await chunks.send(chunk)) != nil }
                }
                chunks.finish(.success(()))
            } catch {
                chunks.finish(.failure(error))
            }
        }
        try await withTaskCancellationHandler {
            while let chunk = try await chunks.next() { try await body(chunk) }
        } onCancel: {
            chunks.finish(.failure(CancellationError()))
            chunks.close()
        }
        try Task.checkCancellation()
        return failures.value == 0
    }

    /// Blocks. `send` returns false to stop.
    private func read(
        in batch: BatchID, shards: ShardSet, remotes: any RemoteListing, failures: Tally,
        send: ([LostJobs.Candidate]) -> Bool
    ) throws(SubmissionError) {
        guard let recipe else { return }
        var feed = try SourceFeed(
            sources: recipe.sources.map { Array($0) }, manifest: recipe.hasManifest ? Array(recipe.manifest) : nil,
            isNullSeparated: false, rules: try LanguageRules(recipe.languageRules.map { Array($0) }), remotes: remotes,
            base: Array("/".utf8))
        feed.filter = recipe.filter
        // The rows of a manifest that was edited since may be new, however old their files are.
        let edited = feed.manifest.flatMap {
            SourceFeed.isRemote($0) ? nil : FolderFacts.statusChangeNanoseconds(of: $0)
        }
        let horizon = horizon.flatMap { (edited ?? .min) > $0 ? nil : $0 }
        var chunk: [LostJobs.Candidate] = []
        var visited = 0
        try feed.read { item in
            if let candidate = candidate(item, recipe, in: batch, shards: shards, horizon: horizon) {
                chunk.append(candidate)
            }
            if case .failed = item { failures.add(1) }
            visited += 1
            guard chunk.count >= Limits.lookupCount || visited % Self.visitLimit == 0 else { return true }
            defer { chunk = [] }
            return send(chunk)
        }
        _ = send(chunk)
    }

    private func candidate(
        _ item: FeedItem, _ recipe: Ocr_V1_SubmitRecipe, in batch: BatchID, shards: ShardSet, horizon: Int64?
    ) -> LostJobs.Candidate? {
        switch item {
        case .skipped, .note: return nil
        case .failed(let name, let failure):
            let key = JobKeys.key(batch: batch, source: RejectedInput.source(for: name.withoutSecrets), pages: .all)
            guard shards.contains(key) else { return nil }
            var entry = Ocr_V1_SubmitEntry(name, RejectedInput.failure(failure, of: id))
            entry.language = recipe.language
            // This node may fail to read what the client could.
            return LostJobs.Candidate(key: key, entry: entry, time: horizon == nil ? 0 : .max, isLikely: false)
        case .entry(let found):
            let key = JobKeys.key(batch: batch, source: found.source.withoutSecrets, pages: .all)
            guard shards.contains(key) else { return nil }
            let path = found.source.bytes
            if isWatch, found.source.isPath, let root = recipe.sources.first,
                FolderWatch.isTemporary(path, below: Array(root))
            {
                return nil
            }
            var entry = Ocr_V1_SubmitEntry(found)
            if !entry.hasLanguage { entry.language = recipe.language }
            if !entry.hasPriority { entry.priority = recipe.priority }
            // An unfinished submission got as far as some point of the listing order.
            guard let horizon else { return LostJobs.Candidate(key: key, entry: entry, time: 0, isLikely: false) }
            let time =
                found.source.isPath
                ? FolderFacts.statusChangeNanoseconds(of: path) ?? .max : found.fingerprint?.modifiedNanoseconds ?? 0
            return LostJobs.Candidate(key: key, entry: entry, time: time, isLikely: time <= horizon)
        }
    }
}
