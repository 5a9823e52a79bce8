// One submission: a thread finds sources, chunks of them go to the node, each answered after its commit.
//
// Invariant: at most `Limits.submissionFlightCount` chunks are found and unanswered, so that memory does not grow with what
// is submitted.

import AdminCodec
import ClusterModel
import Dispatch
import FoundationEssentials
import GRPCCore
import ImageSources
import Results
import Submission
import Synchronization
import SystemSupport
internal import Wire

/// What a submission came to.
package struct SubmissionTally: Sendable {
    package var batch = ""
    package var new: UInt64 = 0
    package var known: UInt64 = 0
    /// How many of the known jobs have already been delivered to the batch's sink.
    package var delivered: UInt64 = 0
    /// Of the known ones, those whose jobs keep another language than the submitted one.
    package var otherLanguage: UInt64 = 0
    /// Whether a manifest gave any source a priority.
    package var listsPriorities: Bool = false
    /// What was asked for and not applied.
    package var warnings: [String] = []
    package var changed: UInt64 = 0
    /// The first 1,000; all of them went to standard error.
    package var skipped: [(source: String, reason: String)] = []
    package var skippedTotal: UInt64 = 0
    /// The fewest copies that any chunk has.
    package var copies: UInt32 = 0
    package var wantedCopies: UInt32 = 0
    /// Entries whose primary gave no answer: they may or may not be admitted.
    package var unanswered: UInt64 = 0
    /// Reading the sources ended before their end; what came before is submitted.
    var brokenOff: SubmissionError?
    /// Skipped sources that are inputs: each is a failed job.
    package var failed: UInt64 = 0
    /// Why the submission stays unfinished although everything was sent; empty when it is finished.
    var unfinished = ""
    var noteCount: UInt64 = 0
    /// The cluster's listing of the prefixes, as of its latest report.
    var listing = Ocr_V1_ListingTotals()
    /// Skipped objects of that listing whose names have arrived.
    var listedSkips: UInt64 = 0
    /// What is not said of each skipped source.
    var leftOut = SkippedSources()

    static let skippedLimit = 1_000
    /// Notes that are printed; further ones are counted.
    static let noteLimit: UInt64 = 10

    package init() {}

    /// Jobs that this submission added or raised.
    package var submitted: UInt64 { new + changed }
    /// Jobs that the cluster has now, whoever submitted them.
    package var accepted: UInt64 { new + changed + known }
    /// Those of them that the cluster has found under prefixes.
    package var listedCount: UInt64 { listing.newCount + listing.knownCount + listing.changedCount }

    mutating func skip(_ source: SourceReference, _ reason: String) {
        skippedTotal += 1
        if skipped.count < Self.skippedLimit { skipped.append((source.text, reason)) }
    }

    /// Adds the final totals of the cluster's listing.
    fileprivate mutating func addListing() {
        if listedCount > 0 {
            copies = accepted == 0 ? listing.copies : min(copies, listing.copies)
            wantedCopies = max(wantedCopies, listing.wantedCopies)
        }
        new += listing.newCount
        known += listing.knownCount
        delivered += listing.sunkCount
        otherLanguage += listing.otherLanguageCount
        changed += listing.changedCount
        failed += listing.failedCount
        skippedTotal += unnamedSkips
    }

    private var unnamedSkips: UInt64 { listing.skippedCount - min(listedSkips, listing.skippedCount) }

    /// What is printed at the end about sources and notes that were only counted.
    package var summary: [String] {
        var lines = leftOut.summary
        if unnamedSkips > 0 {
            lines.append("skipped \(HumanText.count(unnamedSkips, "object")) in the part that was listed elsewhere")
        }
        if noteCount > Self.noteLimit {
            lines.append("… and \(HumanText.count(noteCount - Self.noteLimit)) more notes")
        }
        return lines
    }

    /// Throws when the submission is not finished.
    /// - Parameter advice: what to do about it.
    package func requireFinished(advice: String) throws {
        if let brokenOff {
            throw OperationError(
                brokenOff.message, hint: brokenOff.hint.isEmpty ? advice : "\(brokenOff.hint); \(advice)")
        }
        if unanswered > 0 {
            throw OperationError(
                "timed out waiting for confirmation of \(HumanText.count(unanswered, "source"))",
                hint: "submit again: nothing is duplicated")
        }
        if !unfinished.isEmpty { throw OperationError(unfinished, hint: advice) }
    }

    package var json: JSONValue {
        .object([
            ("batch", .text(batch)), ("submitted", .unsigned(submitted)), ("new", .unsigned(new)),
            ("known", .unsigned(known)), ("in_sink", .unsigned(delivered)), ("changed", .unsigned(changed)),
            (
                "skipped",
                .array(skipped.map { .object([("source", .text($0.source)), ("reason", .text($0.reason))]) })
            ),
            ("skipped_total", .unsigned(skippedTotal)), ("copies", .unsigned(UInt64(copies))),
            ("wanted_copies", .unsigned(UInt64(wantedCopies))), ("unanswered", .unsigned(unanswered)),
            ("failed", .unsigned(failed)),
            ("finished", .bool(brokenOff == nil && unanswered == 0 && unfinished.isEmpty)),
        ])
    }
}

/// Carries a feed to a node.
package final class SubmissionSession: Sendable {
    /// A chunk is full at this many bytes of names: far below the message limit of the node.
    private static let chunkByteLimit = 1 << 20

    /// With a filter, a chunk is also full at this many bytes of files: an upload must become a job before the spool takes it
    /// for abandoned.
    private static let filteredByteLimit = 32 << 20
    /// What each entry counts for besides, so that small files start early, too.
    private static let filteredEntryByteCount = 256 << 10

    private let filter: (any SubmissionFilter)?
    private let filterError = Mutex<(any Error)?>(nil)
    private let header: Ocr_V1_SubmitHeader
    private let feed: SourceFeed
    private let inspect: @Sendable (FeedItem) -> [FeedItem]
    private let report: @Sendable (OperationEvent) -> Void
    private let tally = Mutex(SubmissionTally())
    private let isStopped = Mutex(false)
    /// Whether the feed was read to its end.
    private let isRead = Mutex(false)
    private let free = DispatchSemaphore(value: Limits.submissionFlightCount)

    /// - Parameters:
    ///   - isLive: standard input has no planned end, so nobody waits for it.
    ///   - inspect: sees each item of the feed, on the feed's thread, and returns what is submitted for it.
    package init(
        header: SubmitHeader, feed: SourceFeed, isLive: Bool = false,
        filter: (any SubmissionFilter)?,
        inspect: @escaping @Sendable (FeedItem) -> [FeedItem],
        report: @escaping @Sendable (OperationEvent) -> Void
    ) throws {
        var header = header
        filter?.adjust(&header)
        var message: Ocr_V1_SubmitHeader = header.message
        message.recipe = try Self.recipe(of: feed, isLive: isLive)
        if filter is FileUploader { message.sender = Sender.current }
        if let paths = header.remotePaths { message.confine(namesLocalFiles: paths == .checkedFiles) }
        self.filter = filter
        self.header = message
        self.feed = feed
        // A remote node cannot see which of this machine's folders belong to a sink.
        let outputs: SinkOutputs? =
            filter is FileUploader ? SinkOutputs(named: try feed.sources.map { try SourceFeed.absolute($0) }) : nil
        self.inspect = { item in
            guard let outputs, case .entry(let entry) = item, entry.source.isPath,
                !outputs.excluded(paths: [entry.source.bytes]).isEmpty
            else { return inspect(item) }
            return inspect(.skipped(source: entry.source, reason: SkipReason.sinkOutput))
        }
        self.report = report
    }

    /// Sources that a header carries at most. A longer command line is treated like a list on standard input.
    package static let namedByteLimit = 512 << 10

    /// What the cluster records of a feed, to recognise the same command and to list its sources again.
    private static func recipe(of feed: SourceFeed, isLive: Bool) throws -> Ocr_V1_SubmitRecipe {
        let input = [UInt8(ascii: "-")]
        var recipe = Ocr_V1_SubmitRecipe()
        let sources = try feed.sources.filter { $0 != input }.map { Data(try SourceFeed.absolute($0)) }
        recipe.omitsSources = sources.reduce(0) { $0 + $1.count } > namedByteLimit
        if !recipe.omitsSources { recipe.sources = sources }
        if let manifest = feed.manifest { recipe.manifest = Data(try SourceFeed.absolute(manifest)) }
        recipe.languageRules = feed.rules.sources.map { Data($0) }
        (recipe.include, recipe.exclude) = (feed.filter.include.map { Data($0) }, feed.filter.exclude.map { Data($0) })
        recipe.fileGroup = feed.book?.fileGroup ?? feed.filter.fileGroup ?? ""
        recipe.readsInput = feed.sources.contains(input)
        recipe.nullSeparated = feed.isNullSeparated
        recipe.live = isLive
        return recipe
    }

    /// Submits everything. Throws what the node refused; nothing was changed if that was the header.
    package func run(_ admin: AdminClient) async throws -> SubmissionTally {
        let result: SubmissionTally
        do { result = try await exchange(admin) } catch { throw filterError.withLock { $0 } ?? error }
        if let refusal = filterError.withLock({ $0 }) { throw refusal }
        return result
    }

    private func filtered(_ chunk: [SubmitEntry], batch: String) async throws -> [SubmitEntry] {
        guard let filter else { return chunk }
        let filtered: [SubmitEntry]
        do {
            filtered = try await filter.prepare(chunk, batch: batch)
        } catch {
            if !Task.isCancelled { filterError.withLock { $0 = error } }
            throw error
        }
        for (before, after) in zip(chunk, filtered) where before.failure == nil {
            guard let failure = after.failure else { continue }
            tally.withLock { $0.failed += 1 }
            skip(after.source, failure.detail)
        }
        return filtered
    }

    private func exchange(_ admin: AdminClient) async throws -> SubmissionTally {
        let (accepted, acceptance) = AsyncStream.makeStream(of: Ocr_V1_SubmitProgress.self)
        let (chunks, chunkInput) = AsyncStream.makeStream(of: [SubmitEntry].self)
        // Lets the feed's thread and the sending side end.
        @Sendable func end() {
            isStopped.withLock { $0 = true }
            for _ in 0..<Limits.submissionFlightCount { free.signal() }
            acceptance.finish()
            chunkInput.finish()
        }
        defer { end() }
        try await admin.stub.submit { [self] writer in
            var message = Ocr_V1_SubmitMessage()
            message.header = header
            try await writer.write(message)
            // Nothing is looked for before the node has accepted the header.
            guard let terms = await accepted.first(where: { _ in true }), !Task.isCancelled else { return }
            startFeed(into: chunkInput, terms)
            for await chunk in chunks {
                // Ending in order tells the node that the caller was refused, and not cut off.
                guard let entries = try? await filtered(chunk, batch: terms.batch) else {
                    return try Task.checkCancellation()
                }
                message.chunk.entries = entries.map(\.message)
                try await writer.write(message)
            }
            guard !Task.isCancelled, isRead.withLock({ $0 }) else { return }
            message.end = Ocr_V1_SubmitEnd()
            try await writer.write(message)
        } onResponse: { [self] response in
            // However the answers end, the other side must not wait for more of them.
            defer { end() }
            for try await progress in response.messages {
                if progress.hasListing {
                    take(listing: progress)
                } else if !progress.unfinished.isEmpty {
                    tally.withLock { $0.unfinished = progress.unfinished }
                } else {
                    take(progress)
                    if progress.chunk == 0 { acceptance.yield(progress) } else { free.signal() }
                }
            }
        }
        var result = tally.withLock { $0 }
        result.addListing()
        report(.phaseEnded)
        for line in result.summary { report(.detail(line)) }
        return result
    }

    /// - Parameter terms: the node's answer to the header.
    private func startFeed(into input: AsyncStream<[SubmitEntry]>.Continuation, _ terms: Ocr_V1_SubmitProgress) {
        OSThread.start("submit") { [self] in
            var feed = self.feed
            if terms.listsPrefixes { feed.sources.removeAll { SourceReference(bytes: $0).isInBucket } }
            let filling = ChunkBuffer { chunk in
                self.free.wait()
                input.yield(chunk)
            }
            // Entries that wait here for a slow producer would be unknown to the cluster if the command were killed.
            let timer = header.recipe.readsInput ? Self.sending(filling) : nil
            defer { timer?.cancel() }
            // The first entry identifies a list. It is sent at once, so that even an early interruption is recorded.
            var isFirst = header.recipe.readsInput
            do throws(SubmissionError) {
                func submit(_ item: FeedItem) -> Bool {
                    switch item {
                    case .skipped(let source, let reason):
                        skip(source, reason)
                        return !isStopped.withLock { $0 }
                    case .note(let text):
                        note(text)
                        return true
                    case .failed(let source, let failure):
                        tally.withLock { $0.failed += 1 }
                        skip(source, failure.detail)
                        filling.add(.rejected(source, failure), byteLimit: Self.chunkByteLimit)
                    case .entry(let entry):
                        if entry.priority != nil { tally.withLock { $0.listsPriorities = true } }
                        filling.add(.input(entry), weight: weight(of: entry), byteLimit: Self.chunkByteLimit)
                    }
                    if isFirst { filling.send() }
                    isFirst = false
                    return !isStopped.withLock { $0 }
                }
                let unused: [String] = try feed.read { inspect($0).allSatisfy(submit) }
                // A pattern may have matched in the cluster's listing.
                let isAll: Bool = feed.sources.count == self.feed.sources.count
                let warnings: [String] = (isAll ? unused : []) + self.feed.folderWarnings()
                for text in warnings { report(.warning(HumanText.printable(text))) }
                tally.withLock { $0.warnings += warnings }
                let isComplete = !isStopped.withLock { $0 }
                isRead.withLock { $0 = isComplete }
            } catch {
                tally.withLock { $0.brokenOff = error }
            }
            filling.send()
            input.finish()
        }
    }

    /// The part of `chunkByteLimit` that the upload of an entry takes.
    private func weight(of entry: SourceEntry) -> Int {
        guard filter != nil, entry.source.isPath else { return 0 }
        let byteCount = Int(clamping: entry.fingerprint?.byteCount ?? 0)
        return max(byteCount, Self.filteredEntryByteCount) / (Self.filteredByteLimit / Self.chunkByteLimit)
    }

    /// Sends what has gathered, twice a second.
    private static func sending(_ filling: ChunkBuffer) -> any DispatchSourceTimer {
        let timer = DispatchSource.makeTimerSource(queue: DispatchQueue(label: "live-submission"))
        timer.setEventHandler { filling.send() }
        timer.schedule(deadline: .now() + .milliseconds(500), repeating: .milliseconds(500))
        timer.resume()
        return timer
    }

    private func note(_ text: String) {
        let count = tally.withLock { tally in
            tally.noteCount += 1
            return tally.noteCount
        }
        if count <= SubmissionTally.noteLimit { report(.note(HumanText.printable(text))) }
    }

    private func skip(_ source: SourceReference, _ reason: String) {
        // The node skips these after `inspect` has seen them as entries.
        if reason == SkipReason.sinkOutput { _ = inspect(.skipped(source: source, reason: reason)) }
        let line = tally.withLock { tally in
            tally.skip(source, reason)
            return tally.leftOut.add(source, reason)
        }
        if let line { report(.detail(line)) }
    }

    private func take(_ progress: Ocr_V1_SubmitProgress) {
        if !progress.note.isEmpty { note(progress.note) }
        for rejection in progress.rejected {
            skip(SourceReference(bytes: Array(rejection.source)), rejection.reason)
        }
        let now = tally.withLock { tally in
            let isFirst = tally.accepted == 0
            tally.batch = progress.batch
            tally.failed += UInt64(progress.rejected.count { $0.reason != SkipReason.sinkOutput })
            tally.new += progress.newCount
            tally.known += progress.knownCount
            tally.delivered += progress.sunkCount
            tally.otherLanguage += progress.otherLanguageCount
            tally.changed += progress.changedCount
            tally.unanswered += progress.unanswered
            // A chunk of failures alone says nothing about replicas.
            if progress.chunk > 0, progress.newCount + progress.knownCount + progress.changedCount == 0 { return tally }
            tally.copies = isFirst ? progress.copies : min(tally.copies, progress.copies)
            tally.wantedCopies = max(tally.wantedCopies, progress.wantedCopies)
            return tally
        }
        reportTotals(now)
    }

    private func take(listing progress: Ocr_V1_SubmitProgress) {
        for object in progress.rejected { skip(SourceReference(bytes: Array(object.source)), object.reason) }
        let now = tally.withLock { tally in
            tally.listing = progress.listing
            tally.listedSkips += UInt64(progress.rejected.count)
            if !progress.listing.error.isEmpty, tally.brokenOff == nil {
                tally.brokenOff = SubmissionError(
                    progress.listing.error, hint: "node doctor tests the connection to S3")
            }
            return tally
        }
        reportTotals(now)
    }

    private func reportTotals(_ tally: SubmissionTally) {
        var now = tally
        now.addListing()
        report(.submitting(accepted: now.accepted, skipped: now.skippedTotal))
    }
}

/// A chunk that grows until it is full or is sent. Of two threads that send, one waits for the other.
private final class ChunkBuffer: Sendable {
    private struct State {
        var chunk: [SubmitEntry] = []
        var byteCount = 0
    }

    private let state = Mutex(State())
    private let deliver: @Sendable ([SubmitEntry]) -> Void

    /// - Parameter deliver: takes a chunk; may wait.
    init(deliver: @escaping @Sendable ([SubmitEntry]) -> Void) { self.deliver = deliver }

    func add(_ entry: SubmitEntry, weight: Int = 0, byteLimit: Int) {
        let isFull = state.withLock { state in
            state.chunk.append(entry)
            state.byteCount += entry.source.bytes.count + (entry.failure?.detail.utf8.count ?? 0) + weight
            if case .input(let own) = entry {
                state.byteCount += Companion.stored(own.companion, terms: own.terms).count
            }
            return state.chunk.count >= Limits.submissionChunkCount || state.byteCount >= byteLimit
        }
        if isFull { send() }
    }

    func send() {
        state.withLock { state in
            guard !state.chunk.isEmpty else { return }
            deliver(state.chunk)
            state = State()
        }
    }
}
