// One pass over the S3 prefixes of a submission, resumable on any node from its cursor.
//
// Invariant: the cursor moves past a key only after that object's job is committed, so a listing that resumes repeats at
// most the pages since its last checkpoint and misses none.

import AdminCodec
import ClusterModel
import FoundationEssentials
import ObjectStorage
import Submission
import SwiftProtobuf
import Wire

/// Lists prefixes and submits their images.
actor PrefixListing {

    /// Prefixes that are listed at the same time. Their last keys must fit into `SubmissionRecord.cursorByteCount`.
    static let laneCount: Int = 3
    private static let retryPause: Duration = .seconds(5)
    private static let checkpointInterval: Duration = .seconds(2)

    private let prefixes: [SourceReference]
    private let ruleTexts: [[UInt8]]
    private let filter: SourceFilter
    private let admissions: Admissions
    private let batch: Batch
    private let header: Ocr_V1_SubmitHeader
    private var record: SubmissionRecord
    private var cursor: Ocr_V1_SubmissionCursor
    private var errors: [Int: String] = [:]
    private var lastCheckpoint: ContinuousClock.Instant = .now
    /// The inputs that were recorded as failures in this pass.
    private(set) var rejected: [SourceReference] = []

    init(_ recipe: Ocr_V1_SubmitRecipe, from record: SubmissionRecord, in batch: Batch, _ admissions: Admissions) {
        prefixes = recipe.named
        ruleTexts = recipe.languageRules.map { Array($0) }
        filter = recipe.filter
        (self.admissions, self.batch, self.record) = (admissions, batch, record)
        header = .with { ($0.priority, $0.sources) = (recipe.priority, recipe.sources) }
        var cursor: Ocr_V1_SubmissionCursor = record.position
        if cursor.lanes.count != Self.laneCount {
            cursor.lanes = (0..<Self.laneCount).map { lane in .with { $0.prefix = UInt32(lane) } }
        }
        self.cursor = cursor
    }

    /// Lists to the end. Outages are waited out; any other error ends the listing and is in the result's totals.
    func run() async throws(CancellationError) -> Ocr_V1_SubmissionCursor {
        do {
            let rules = try LanguageRules(ruleTexts)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for lane in 0..<Self.laneCount { group.addTask { try await self.run(lane, rules) } }
                for try await _ in group {}
            }
            cursor.totals.error = ""
        } catch {
            if Task.isCancelled { throw CancellationError() }
            cursor.totals.error = Self.text(error)
        }
        return cursor
    }

    private static func text(_ error: any Error) -> String { Failure(.sourceUnreachable, "\(error)").detail }

    private func run(_ lane: Int, _ rules: LanguageRules) async throws {
        while Int(cursor.lanes[lane].prefix) < prefixes.count {
            do {
                try await list(lane, rules)
            } catch {
                try Task.checkCancellation()
                if let error = error as? StoreError, error.kind != .unavailable { throw error }
                errors[lane] = Self.text(error)
                checkpoint(isUrgent: true)
                try await Task.sleep(for: Self.retryPause)
            }
        }
    }

    /// Lists the rest of a lane's present prefix, and moves the lane to its next one.
    private func list(_ lane: Int, _ rules: LanguageRules) async throws {
        let start = cursor.lanes[lane]
        let prefix = prefixes[Int(start.prefix)]
        guard let location = S3Location(prefix) else {
            throw StoreError(.unusable, "\(prefix.text) is not an s3://bucket/prefix")
        }
        let lister = StorePrefix(s3: admissions.stores.s3, prefix: location)
        var current: ListedPage? = try await lister.page(
            token: nil, startAfter: start.hasLastKey ? Array(start.lastKey) : nil)
        var finder = ListedCompanions(lister: lister, isResumed: start.hasLastKey)
        while let page = current {
            try Task.checkCancellation()
            async let next = Self.page(after: page, from: lister)
            let items = page.objects.compactMap { object in
                let source = location.with(key: object.key).source
                return SourceFeed.item(
                    for: RemoteObject(source: source, fingerprint: object.fingerprint), below: prefix, rules: rules,
                    filter: filter)
            }
            try await take(finder.pair(lister.identified(items), on: page))
            if let last = page.objects.last { cursor.lanes[lane].lastKey = Data(last.key) }
            checkpoint(isUrgent: errors.removeValue(forKey: lane) != nil)
            current = try await next
        }
        if !cursor.lanes[lane].hasLastKey { try await take([SourceFeed.item(forEmptyPrefix: prefix)]) }
        cursor.lanes[lane].prefix += UInt32(Self.laneCount)
        cursor.lanes[lane].clearLastKey()
    }

    private static func page(after page: ListedPage, from lister: any PrefixLister) async throws -> ListedPage? {
        guard let token = page.continuationToken else { return nil }
        return try await lister.page(token: token, startAfter: nil)
    }

    /// Submits the inputs of one page, and counts them once all are committed.
    private func take(_ items: [FeedItem]) async throws {
        var entries: [Ocr_V1_SubmitEntry] = []
        var skipped: [Ocr_V1_SubmitRejection] = []
        var failed: [SourceReference] = []
        for item in items {
            switch item {
            case .entry(let entry): entries.append(Ocr_V1_SubmitEntry(entry))
            case .skipped(let source, let reason): skipped.append(Ocr_V1_SubmitRejection(source, reason))
            case .failed(let source, let failure):
                entries.append(Ocr_V1_SubmitEntry(source, failure))
                skipped.append(Ocr_V1_SubmitRejection(source, failure.detail))
                failed.append(source)
            case .note: break
            }
        }
        // A store may return more keys than it was asked for.
        for chunk in entries.chunked(by: Limits.submissionChunkCount) {
            let refused = try await submit(chunk)
            skipped += refused
            failed += refused.filter { !$0.isSinkOutput }.map { SourceReference(bytes: Array($0.source)) }
        }
        cursor.totals.skippedCount += UInt64(skipped.count)
        cursor.totals.failedCount += UInt64(failed.count)
        rejected += failed.prefix(max(0, Limits.operationJobCount - rejected.count))
        admissions.tasks.report(skipped, to: SubmissionTasks.Key(batch: batch.id, id: record.id))
    }

    /// Repeats a chunk until every primary has answered. Returns the entries that the node rejected.
    private func submit(_ entries: [Ocr_V1_SubmitEntry]) async throws -> [Ocr_V1_SubmitRejection] {
        var added: UInt64 = 0
        while true {
            let progress = try await admissions.admit(entries, to: batch, header, submission: record.id)
            cursor.totals.newCount += progress.newCount
            cursor.totals.changedCount += progress.changedCount
            guard progress.unanswered == 0 else {
                added += progress.newCount + progress.changedCount
                try Task.checkCancellation()
                continue
            }
            // What an earlier attempt added is known to this one.
            cursor.totals.knownCount += progress.knownCount - min(added, progress.knownCount)
            cursor.totals.sunkCount += progress.sunkCount
            cursor.totals.otherLanguageCount += progress.otherLanguageCount
            if progress.wantedCopies > 0 {
                let totals = cursor.totals
                cursor.totals.copies = totals.wantedCopies == 0 ? progress.copies : min(totals.copies, progress.copies)
                cursor.totals.wantedCopies = max(totals.wantedCopies, progress.wantedCopies)
            }
            return progress.rejected
        }
    }

    private func checkpoint(isUrgent: Bool) {
        let error = errors.min { $0.key < $1.key }?.value ?? ""
        let isNew = isUrgent && error != cursor.totals.error
        cursor.totals.error = error
        guard isNew || ContinuousClock.now - lastCheckpoint >= Self.checkpointInterval else { return }
        lastCheckpoint = .now
        admissions.changes.checkpoint(advance(to: cursor), in: batch.id)
    }

    /// The next step of the listing's record.
    func advance(to cursor: Ocr_V1_SubmissionCursor) -> SubmissionRecord {
        record.step += 1
        record.position = cursor
        record.count = cursor.totals.newCount + cursor.totals.knownCount + cursor.totals.changedCount
        return record
    }
}

extension Ocr_V1_SubmitRejection {
    init(_ source: SourceReference, _ reason: String) {
        self.init()
        self.source = Data(source.bytes)
        self.reason = reason
    }
}
