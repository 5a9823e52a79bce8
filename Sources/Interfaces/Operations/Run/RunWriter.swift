// The results of `node run` on their way to where they belong, in passes over the batch while it is worked at.

import ClusterModel
import OCRClient
import Reports
import ResultDatabases
import Results
import Submission
import SystemSupport

/// Writes what has ended, and sums up the last pass.
///
/// `@unchecked Sendable`: gRPC's response handler captures it, but `readRecords` awaits each call before the next.
final class RunWriter: RecordConsumer, @unchecked Sendable {
    private enum Target {
        case folder(DocumentFolder)
        case stream(DocumentStream)
        case export
    }

    private let target: Target
    private let context: OperationContext
    private let stage: DocumentStage
    private var summary = RunSummary()
    /// Why the sink's records are not known to be the whole batch.
    private var sinkProblem: String?
    private let selection: RunSelection
    /// The file that `-o` names, or those of the exports in a folder.
    private var files: [OutputFile] = []
    private var exports: [(plan: ExportPlan, output: any ByteOutput)] = []
    /// Those that this pass writes; nil while it is not the one to write them.
    private var exportRuns: [ExportRun]?
    /// Whether the file of `-o` was there before this run, and whether it was left as it was.
    private let hasEarlierFile: Bool
    private var keepsEarlierFile: Bool = false
    var history = RunBatch.History()
    /// The source of the previous row, and whether its further rows are left out.
    private var previous: (source: SourceReference, isClosed: Bool)?
    /// Whether `--include` or `--exclude` leave files out on purpose.
    private let isFiltered: Bool
    /// Sources of the selection that had a row in this pass.
    private var namedCount: Int = 0
    private let kinds: [TreeKind]
    private var quality: String?
    /// Of the folder's list of pages to review.
    private let reviewPath: [UInt8]?
    private let hasEarlierReviews: Bool
    /// What each pass begins with: the pages that earlier runs have listed.
    private let initialSummary: RunSummary
    /// Nil without a folder.
    private var unfinished: UnfinishedRuns?
    private let inputs: [UnfinishedRuns.Input]
    /// Whether the node has accepted the whole submission.
    var isSubmitted: Bool = false
    /// Of this pass.
    private var tableCount: Int = 0
    /// Set during the pass of `carryEdits`.
    private var edits: RunEdits?
    private static let reviewByteLimit: Int = 1 << 30
    /// Time between two passes is so many times what one takes: reading results again must not slow down the work.
    private static let restFactor = 20
    private static let shortestRest = Duration.seconds(2)

    /// - Parameter stream: gets everything in one pass at the end, if the request has neither a folder nor a file.
    init(
        _ request: RunRequest, stream: any ByteOutput, input: RunInput, selection: RunSelection,
        context: OperationContext
    ) throws {
        let base: [UInt8] = input.base
        inputs = try input.recorded(request.list.filter)
        self.context = context
        self.selection = selection
        stage = DocumentStage(request.documents, makesPDFs: request.kinds.contains(.pdf), context: context)
        stage.isChoiceReported = true
        stage.acceptsUnfinished = false
        isFiltered = !request.list.filter.isEmpty
        hasEarlierFile = request.file.map { FileStatus($0) != nil } ?? false
        kinds = request.kinds
        reviewPath = request.folder.map { $0 + "/pages-to-review.tsv".utf8 }
        let earlierReviews: [String] = try reviewPath.map(Self.reviews) ?? []
        (hasEarlierReviews, initialSummary) = (!earlierReviews.isEmpty, RunSummary(earlierList: earlierReviews))
        var style = DocumentStyle(
            isForExcel: request.isForExcel, omitsRunningHeads: request.documents.omitsRunningHeads)
        style.base = base
        // The document of a folder stands beside the others' folders, and that of the whole input needs a name too.
        let parent: [UInt8] = Array(base[..<(base.lastIndex(of: UInt8(ascii: "/")) ?? 0)])
        let root: [UInt8] = request.documents.join == nil ? base : parent
        if kinds.contains(.iiif) { stage.siteRoot = SourceReference(bytes: root) }
        if let folder = request.folder {
            let documents = try DocumentFolder(
                folder, kinds: request.kinds, base: root,
                overwrites: request.overwrites, stripsExtension: request.documents.stripsExtension, style: style)
            stage.hasPDF = documents.hasPDF
            unfinished = try UnfinishedRuns(in: folder)
            try unfinished?.begin(inputs)
            target = .folder(documents)
            files = try request.exports.map { try OutputFile(path: folder + "/".utf8 + ($0.name ?? [])) }
            let owner: UInt64 = InventoryHash.of(inputs.flatMap { $0.source + [0] })
            for (plan, file) in zip(request.exports, files) {
                file.owner = (owner, folder + Array("/.ocr-".utf8) + (plan.name ?? []) + Array(".origin".utf8))
            }
            exports = zip(request.exports, files).map { ($0, $1) }
        } else {
            let file: OutputFile? = try request.file.map { try OutputFile(path: $0) }
            files = file.map { [$0] } ?? []
            exports = request.exports.map { ($0, file ?? stream) }
            target =
                request.exports.isEmpty
                ? .stream(try DocumentStream(request.kinds.first ?? .text, style: style, to: file ?? stream)) : .export
        }
        for file in files { file.keepsEdits = !request.overwrites }
    }

    /// The lines of a review list, without those of scans that are gone.
    private static func reviews(at path: [UInt8]) throws -> [String] {
        guard let bytes = FileStatus(path) == nil ? [] : CPath.contents(of: path, limit: reviewByteLimit) else {
            throw OperationError("\(SourceReference(bytes: path).text) cannot be read", hint: "move it away")
        }
        return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).map(String.init).filter {
            !$0.hasPrefix("/") || !RunInput.isMissing(Array($0.utf8.prefix { $0 != UInt8(ascii: "\t") }))
        }
    }

    /// Removes the temporary files of the outputs that were not finished.
    func abandon() { for file in files { file.abandon() } }

    /// Takes note of the error that ends the run. One that was refused leaves its folder as complete as it was.
    func fail(_ error: any Error) {
        guard !isSubmitted, !Task.isCancelled, !OperationError.isLostConnection(error),
            OperationError(from: error).kind != .incomplete
        else { return }
        // If this fails, a search says that the run has not finished.
        try? unfinished?.begin([])
    }

    /// Documents that are new or changed.
    var written: UInt64 {
        switch target {
        case .folder(let folder): folder.report.written
        case .stream(let stream): keepsEarlierFile ? 0 : stream.count
        case .export: keepsEarlierFile ? 0 : 1
        }
    }

    /// Whether tables were asked for, and the last pass found results but no table.
    private var lacksTables: Bool { kinds.contains(.tables) && tableCount == 0 && summary.done > 0 }
    var tablesWarning: String? { lacksTables ? NoTables.text(at: quality) : nil }

    var report: FolderReport? {
        if case .folder(let folder) = target { folder.report } else { nil }
    }

    /// Finds the outdated documents of a folder, after the last pass. Blocks.
    ///
    /// - Parameter prefixes: the S3 prefixes that the run has listed.
    func findStale(prunes: Bool, prefixes: [[UInt8]]) throws {
        guard case .folder(let folder) = target else { return }
        var known: [[UInt8]: Bool] = [:]
        // A dropped mount leaves a folder without scans.
        func mayBeUnmounted(_ path: [UInt8]) -> Bool {
            guard RunInput.isMissing(path) else {
                if known[path] == nil { known[path] = FolderFacts.lacksScans(path) }
                return known[path] == true
            }
            return path.lastIndex(of: UInt8(ascii: "/")).map { $0 > 0 && mayBeUnmounted(Array(path[..<$0])) } ?? false
        }
        try folder.findStale(prunes: prunes, isSpared: { $0.isPath && mayBeUnmounted($0.bytes) }) {
            source in
            if source.isPath { return RunInput.isMissing(source.bytes) || FolderFacts.lacksScans(source.bytes) }
            return selection.role(of: source) == .foreign && prefixes.contains { source.bytes.starts(with: $0) }
        }
        try unfinished?.finish(inputs) { RunInput.isMissing($0.bytes) && !mayBeUnmounted($0.bytes) }
    }

    /// Reads the whole batch once and writes every document that is new. Returns what the batch is now.
    ///
    /// - Parameters:
    ///   - isLast: whether every job must be there; before, what no node answers for comes with a later pass.
    ///   - lacksJobs: the batch is known to be incomplete, even if no job is pending.
    func pass(_ admin: AdminClient, batch: String, isLast: Bool, lacksJobs: Bool = false) async throws -> RunSummary {
        summary = initialSummary
        (sinkProblem, previous, namedCount, tableCount) = (nil, nil, 0, 0)
        if case .folder(let folder) = target { folder.beginPass() }
        exportRuns = isLast || report == nil ? [] : nil
        let request = RecordQuery(batch: batch, acceptsPartial: !isLast)
        try await stage.begin(admin)
        try await context.readRecords(request, from: admin, into: self)
        try await stage.finish(write)
        if case .folder(let folder) = target { try folder.endPass() }
        if isLast { try requireAllSources() }
        if isLast, kinds == [.tables], lacksTables, NoTables.isExpected(at: quality) { throw NoTables.error }
        // The earlier file may have the texts that this run did not get.
        keepsEarlierFile = hasEarlierFile && !isLast && (lacksJobs || summary.pending > 0)
        guard !keepsEarlierFile, let exportRuns else { return summary }
        if case .stream(let stream) = target { try stream.finish() }
        for run in exportRuns { try run.finish() }
        for kept in files.compactMap(\.editsPath) {
            let name: String = HumanText.printable(SourceReference(bytes: kept).text)
            context.report(
                .warning("the earlier output may have been edited or be of other sources, so it was kept as \(name)"))
        }
        return summary
    }

    /// Makes the edits of the folder's texts corrections, so that the next pass writes them in the other formats.
    ///
    /// - Parameter isOnlyCopy: see `EditedDocument.isOnlyCopy`.
    func carryEdits(_ admin: AdminClient, batch: String, isOnlyCopy: Bool) async throws -> CorrectionReport {
        guard case .folder = target else { return CorrectionReport() }
        func edited(among earlier: Set<[UInt8]>?) async -> [SourceReference: [UInt8]] {
            await BlockingQueue("run-edits").run { [unowned self] in
                guard case .folder(let folder) = target else { return [:] }
                return folder.editedTexts { earlier?.contains($0) ?? true }
            }
        }
        defer { edits = nil }
        var paths: [SourceReference: [UInt8]] = await edited(among: nil)
        while !paths.isEmpty {
            edits = RunEdits(paths)
            _ = try await pass(admin, batch: batch, isLast: false)
            // A pass renames the texts whose scans have changed, and gives those of moved scans their new sources.
            let remaining: [SourceReference: [UInt8]] = await edited(among: Set(paths.values))
            if let edits, remaining == paths { return try await edits.save(isOnlyCopy: isOnlyCopy, admin) }
            paths = remaining
        }
        return CorrectionReport()
    }

    /// Writes the pages to review beside the documents, unless there are none and never were any.
    func writeReviewList(of summary: inout RunSummary, overwrites: Bool) throws {
        summary.quality = quality
        guard let reviewPath, summary.lowConfidencePages > 0 || hasEarlierReviews else { return }
        let file = try OutputFile(path: reviewPath)
        defer { file.abandon() }
        file.keepsEdits = !overwrites
        for line in summary.reviewList { try file.write(Array(line.utf8) + [0x0A]) }
        try file.finish()
        summary.reviewListName = SourceReference(bytes: reviewPath).text
    }

    private func requireAllSources() throws {
        try stage.requireListed(acceptsPartial: isFiltered)
        if let sinkProblem {
            throw OperationError(
                sinkProblem, hint: "restore the sink, or remove the batch (node batch rm) and rerun the command",
                kind: .incomplete)
        }
        guard namedCount < selection.count else { return }
        throw OperationError(
            "the node has no job for \(HumanText.count(UInt64(selection.count - namedCount))) of the sources",
            hint: "rerun the command", kind: .incomplete)
    }

    /// A pass while jobs run, if one is due. Returns when the next one is.
    func passNow(
        _ admin: AdminClient, batch: String, due: ContinuousClock.Instant
    ) async throws -> ContinuousClock.Instant {
        let start = ContinuousClock.now
        guard start >= due, case .folder = target else { return due }
        _ = try await pass(admin, batch: batch, isLast: false)
        let end = ContinuousClock.now
        return end + max(Self.shortestRest, (end - start) * Self.restFactor)
    }

    func begin(_ header: ExportHeader) throws {
        let facts = ExportFacts(
            batch: header.counts.name, generation: header.generation, createdSeconds: header.createdSeconds)
        if exportRuns != nil { exportRuns = try exports.map { try ExportRun($0.plan, facts, output: $0.output) } }
        quality = header.counts.quality
        // A sink has no lines of pending jobs.
        if header.sink != nil { summary.addPending(header.counts.remaining) }
    }

    func check(_ label: SinkLabel) {}

    func begin(_ results: SinkResults) { sinkProblem = results.problem?.text }

    func take(_ row: ExportRecord) async throws {
        if let record = selected(row) { try await stage.take(record, write) }
    }

    private func write(_ record: ExportRecord) throws {
        if record.joined?.isRepeat != true { summary.add(record, isUnchanged: history.isUnchanged(job: record.job)) }
        edits?.add(record)
        if kinds.contains(.tables) { tableCount += record.result?.tableCount ?? 0 }
        switch target {
        case .folder(let folder): try folder.write(record)
        case .stream(let stream): try stream.write(record)
        case .export: break
        }
        for run in exportRuns ?? [] where run.plan.format.isJoinable || record.joined?.isRepeat != true {
            var row: ExportRecord = record
            if !run.plan.format.isJoinable { row.joined = nil }
            try run.write(row)
        }
    }

    /// A row of the batch as it counts for this run; nil for one that only earlier runs wanted.
    private func selected(_ row: ExportRecord) -> ExportRecord? {
        let isFirst: Bool = previous?.source != row.source
        if isFirst { previous = (row.source, false) }
        guard previous?.isClosed == false else { return nil }
        switch selection.role(of: row.source) {
        case .foreign: return nil
        case .rejected(let failure):
            // The batch keeps the result of a file that was readable in an earlier run.
            previous?.isClosed = true
            if row.isRejected, !row.part.isWithdrawn { return row }
            return ExportRecord(
                job: row.job, source: row.source, batch: row.batch, outcome: .failed, language: row.language,
                attempts: 0, failure: failure)
        case .named: if isFirst { namedCount += 1 }
        case .listed: if row.part.isWithdrawn { return nil }
        }
        guard selection.isOfAnotherUpload(row) else { return row.part.isBeyondEnd ? nil : row }
        var replaced: ExportRecord = row
        replaced.end(as: .failed, Failure(.sourceChanged, "another client has uploaded other content under this name"))
        return replaced
    }
}
