// One export from its first row to its last: a writer, what is counted, what failed, and the state from which it can go on.

import ClusterModel
internal import Glibc
internal import Synchronization
import SystemPackage
import SystemSupport

/// Writes an export. Call `write` for each row, then `finish` once; or `abandon`, or `suspend`, if it failed.
package final class ExportRun {
    package let plan: ExportPlan
    private let facts: ExportFacts
    private let writer: any ExportWriter
    /// failures.jsonl: a line for each source of which something failed, was cancelled, was not read or got no PDF.
    /// `node submit --manifest` takes it.
    private let failures: OutputFile
    private let failuresPath: [UInt8]
    private var lastFailed: SourceReference?
    private var state: ExportState
    /// Of the row before.
    private var source: SourceReference?
    /// Holds failures.jsonl while nobody wants to have it, and the database, of an export without a path.
    private let scratch: ScratchFolder?
    private let output: (any ByteOutput)?

    /// - Parameters:
    ///   - output: where the bytes go of an export without a path; standard output where it is nil.
    ///   - resuming: what `ExportState.load` gave, if it is of the same plan and facts.
    ///   - database: opens the writer of the format `sqlite`, which this target does not link.
    package init(
        _ plan: ExportPlan, _ facts: ExportFacts, output: (any ByteOutput)?, resuming: ExportState?,
        database: ([UInt8], ExportState?) throws(ExportError) -> any ExportWriter
    ) throws(ExportError) {
        self.plan = plan
        (self.facts, self.output) = (facts, output)
        state = resuming ?? ExportState(identity: ExportIdentity(plan, facts))
        scratch = plan.path == nil ? try ScratchFolder() : nil
        let unwanted: [UInt8] = (scratch?.path ?? []) + "/failures.jsonl".utf8
        failuresPath = plan.beside(".failures.jsonl") ?? plan.failuresPath ?? unwanted
        failures = try OutputFile(path: failuresPath, keeping: state.failuresByteCount)
        do throws(ExportError) {
            if plan.format == .sqlite, let path = plan.path ?? scratch?.database {
                writer = try database(path, resuming)
            } else {
                writer = try Self.writer(plan, facts, output, resuming)
            }
        } catch {
            if resuming == nil { failures.abandon() } else { failures.suspend() }
            throw error
        }
        if resuming == nil { ExportState.remove(plan) }
    }

    private static func writer(
        _ plan: ExportPlan, _ facts: ExportFacts, _ output: (any ByteOutput)?, _ resuming: ExportState?
    ) throws(ExportError) -> any ExportWriter {
        /// The one file.
        func stream() throws(ExportError) -> any ByteOutput {
            let file: any ByteOutput =
                if let output { output } else { try OutputFile(path: plan.path, keeping: resuming?.byteCount ?? 0) }
            return plan.isCompressed ? try ZstandardOutput(file) : file
        }
        if let format = plan.format.lines(facts, index: plan.index, isForExcel: plan.isForExcel) {
            return LineWriter(try stream(), format: format, isResumed: resuming != nil)
        }
        if let kind = plan.format.tree {
            let style = DocumentStyle(
                hasParagraphs: plan.hasParagraphs, isForExcel: plan.isForExcel,
                omitsRunningHeads: plan.omitsRunningHeads)
            if plan.isOneTable { return TableStream(style: style, to: try stream()) }
            if plan.isPacked {
                return try TarWriter(
                    try stream(), kind: kind, style: style, isBare: plan.stripsExtension)
            }
            if let path = plan.path {
                return try TreeWriter(
                    path: path, kind: kind, style: style, overwrites: plan.overwrites,
                    isBare: plan.stripsExtension, resuming: resuming)
            }
        }
        throw ExportError(
            "the format \(plan.format.rawValue) cannot be written to standard output", hint: "add -o PATH")
    }

    /// Rows so far, those included that were there before.
    package var tally: ExportTally { state.tally }

    /// Adds a row. May make a checkpoint before it.
    package func write(_ record: ExportRecord) throws(ExportError) {
        let isNew = record.source != source
        if isNew, source != nil, (record.joined?.offset ?? 0) == 0, writer.isCheckpointDue { try checkpoint() }
        try writer.write(record)
        guard record.joined?.isRepeat != true else { return }
        if record.part.verdict.shortfall == .failed, record.source != lastFailed {
            lastFailed = record.source
            try failures.write(record.failureLine)
        }
        state.tally.add(record, isNewSource: isNew)
        if plan.format == .tables { state.tally.addTables(record.result?.tableCount ?? 0) }
        state.source = record.source.bytes
        state.firstPage = record.page ?? 0
        state.lastPage = record.lastPage ?? 0
        state.job = record.job
        source = record.source
    }

    private func checkpoint() throws(ExportError) {
        try failures.synchronise()
        state.failuresByteCount = failures.digest.byteCount
        try writer.checkpoint(&state)
        if plan.isResumable, plan.path != nil, !plan.isPacked { try state.save(plan) }
    }

    /// Completes the export, and puts manifest and failures where they belong.
    package func finish() throws(ExportError) {
        try failures.synchronise()
        let (plan, facts, tally, digest) = (plan, facts, tally, failures.digest)
        let closing = ExportTrailer(
            manifest: { ManifestText.json(plan, facts, tally, $0, failures: digest) },
            failures: OutputFile.partialName(for: failuresPath))
        let files = try writer.finish(closing)
        // A database is not written from start to end.
        if plan.format == .sqlite, let path = scratch?.database { try copy(path) }
        // A tree has both inside.
        if plan.isFolder, plan.path != nil {
            failures.abandon()
        } else {
            if plan.path != nil || plan.failuresPath != nil { try failures.finish() } else { failures.abandon() }
            if let path = plan.beside(".manifest.json") ?? plan.manifestPath {
                try OutputFile.replace(path, with: closing.manifest(files))
            }
        }
        ExportState.remove(plan)
    }

    private func copy(_ path: [UInt8]) throws(ExportError) {
        let target: any ByteOutput = if let output { output } else { try OutputFile(path: nil) }
        try FileDescriptor.readPieces(of: path, "the database", target.write)
        try target.finish()
    }

    /// Removes what was begun.
    package func abandon() {
        writer.abandon()
        failures.abandon()
        ExportState.remove(plan)
    }

    /// Closes the files, and leaves them.
    package func close() {
        writer.suspend()
        failures.suspend()
    }
}

/// A folder in the system's temporary directory, which is removed when this object is released.
package final class ScratchFolder: Sendable {
    package let path: [UInt8]
    fileprivate var database: [UInt8] { path + "/database".utf8 }
    private static let prefix = "node-export-"
    /// Those that go with this process.
    private static let own = Mutex<Set<[UInt8]>>([])

    package init() throws(ExportError) {
        let temporaryRoot: String = Files.temporaryFolder()
        var template = Array("\(temporaryRoot)/\(Self.prefix)XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw .system("cannot create a temporary folder in \(temporaryRoot)") }
        let made = template.dropLast().map { UInt8(bitPattern: $0) }
        path = made
        Self.own.withLock { _ = $0.insert(made) }
    }

    deinit {
        handOver()
        TemporaryTree.remove(path)
    }

    func open() throws(ExportError) -> OpenFolder {
        try OpenFolder(path, failure: "\(SourceReference(bytes: path).text) cannot be written")
    }

    /// Leaves it to another process to remove the folder, should this one end at once.
    package func handOver() { Self.own.withLock { _ = $0.remove(path) } }

    /// Removes those that this process still has, which is about to end at once.
    package static func removeAll() { for path in own.withLock({ $0 }) { TemporaryTree.remove(path) } }

    /// Removes a folder that another process has handed over; nothing that is not one of these.
    package static func remove(_ path: [UInt8]) {
        let name = path.split(separator: UInt8(ascii: "/")).last ?? []
        if name.starts(with: prefix.utf8) { TemporaryTree.remove(path) }
    }
}
