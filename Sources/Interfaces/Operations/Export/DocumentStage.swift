// Between the rows of a batch and their writer: joins sources into documents, and has searchable PDFs put together.
//
// Invariant: every row is passed on exactly once, and again as a repeat for each further position at which a manifest
// lists its source. A row whose PDF cannot be made is passed on as failed, so that it is counted and listed like any
// other failure.

import ClusterModel
import NodeServices
import OCRClient
import PageFormats
import Results
import Submission
import SystemSupport
import WorkerPool

/// Holds the rows of a document until its last has come.
///
/// `@unchecked Sendable`: each call is awaited before the next.
final class DocumentStage: @unchecked Sendable {
    typealias Forward = (ExportRecord) async throws -> Void

    private let options: DocumentOptions
    private var join: DocumentOptions.Join? { options.join }
    private let makesPDFs: Bool
    private let context: OperationContext
    private var originals: Originals
    /// The documents whose rows may still come, outermost folder first.
    private var open: [(name: SourceReference, rows: RecordBuffer)] = []
    /// The document that a manifest describes, and the sources that may be part of it: those of every file group.
    private var listed: (name: SourceReference, feed: SourceFeed, members: Set<SourceReference>)?
    /// The positions of the sources in that document.
    private var positions: [SourceReference: [Int]] = [:]
    /// Sources that had a row in this pass.
    private var joined: Set<SourceReference> = []
    private var scratch: ScratchFolder?
    private var workers: AssemblyPool?
    private let queue = BlockingQueue("documents")
    /// The folder that IIIF manifests mirror; nil if none are written.
    var siteRoot: SourceReference?
    private var site: IIIFSite?
    private var siteWarnings: Set<String> = []
    /// Whether a document with pending pages gets its PDF too.
    var acceptsUnfinished: Bool = true
    /// Whether the command has said already which images of a METS file it takes.
    var isChoiceReported: Bool = false
    /// The kind of error that a PDF that cannot be made throws; nil passes its rows on as failed.
    var missingPDF: OperationError.Kind?
    /// Whether the writer has a document's PDF already, by its name, its first job and its recipe.
    var hasPDF: (SourceReference, String, UInt64) -> Bool = { _, _, _ in false }

    init(_ options: DocumentOptions, makesPDFs: Bool, context: OperationContext) {
        (self.options, self.makesPDFs, self.context) = (options, makesPDFs, context)
        originals = Originals(context: context, relocations: options.relocations)
    }

    /// Begins a pass over the rows.
    ///
    /// - Parameter admin: the node that fetches originals; nil without a cluster.
    func begin(_ admin: AdminClient?) async throws {
        (open, joined) = ([], [])
        originals.cluster = admin
        guard case .manifest(let path) = join, listed == nil else { return }
        let feed: SourceFeed = try await feed(ofManifest: path)
        let name: SourceReference = SourceReference(bytes: try SourceFeed.absolute(path)).withoutSecrets
        positions = try await positions(in: feed, name: name)
        listed = (name, feed, Set(feed.book?.sources.map(\.withoutSecrets) ?? []).union(positions.keys))
    }

    private func feed(ofManifest path: [UInt8]) async throws -> SourceFeed {
        var list = SourceList([], manifest: path, rules: try LanguageRules([[UInt8]]()))
        list.filter = SourceFilter(fileGroup: options.fileGroup)
        return try await context.feed(list)
    }

    /// Where each source of a manifest stands in its document.
    private func positions(in feed: SourceFeed, name: SourceReference) async throws -> [SourceReference: [Int]] {
        let sources: [SourceReference] = try await queue.run {
            var sources: [SourceReference] = []
            try feed.read { item in
                if let source = item.source { sources.append(source.withoutSecrets) }
                return sources.count <= Limits.filePageCount
            }
            return sources
        }
        guard sources.count <= Limits.filePageCount else { throw Self.tooLong(name) }
        return Dictionary(grouping: sources.indices) { sources[$0] }
    }

    private static func tooLong(_ name: SourceReference) -> OperationError {
        OperationError(
            "\(name.text) has more than \(Limits.filePageCount) parts to join", hint: "leave out --join", kind: .refused
        )
    }

    /// Takes the next row, and passes on the documents that have ended.
    func take(_ given: ExportRecord, _ forward: Forward) async throws {
        var row: ExportRecord = given
        if let siteRoot { row.site = try await site(below: siteRoot, for: row) }
        guard makesPDFs || join != nil else { return try await forward(row) }
        let name: SourceReference = document(of: row.source)
        while let last = open.last, last.name != name, !mayContinue(last.name, after: row.source) {
            try await close(open.removeLast(), forward)
        }
        let position: Int = open.lastIndex { $0.name == name } ?? open.count
        while open.count > position + 1 { try await close(open.removeLast(), forward) }
        if position == open.count { open.append((name, RecordBuffer())) }
        guard open[position].rows.summaries.count < Limits.filePageCount else { throw Self.tooLong(name) }
        try open[position].rows.add(row)
    }

    private func site(below root: SourceReference, for row: ExportRecord) async throws -> IIIFSite? {
        if site == nil {
            var feed: SourceFeed? = listed?.feed
            if feed == nil, let path = options.manifest { feed = try await self.feed(ofManifest: path) }
            let origin: IIIFOrigin? = try await queue.run { [feed] in
                try feed?.iiifDocument().flatMap {
                    IIIFOrigin($0, sources: Set(feed?.book?.sources.map(\.withoutSecrets) ?? []))
                }
            }
            site = IIIFSite(baseURL: options.baseURL, imageURL: options.imageURL, root: root, origin: origin)
            if options.baseURL == nil {
                context.report(.note("the manifests are for \(IIIFSite.usualURL); --base-url names another location"))
            }
        }
        if row.result != nil, let warning = site?.warning(about: row.source), siteWarnings.insert(warning).inserted {
            context.report(.warning(warning))
        }
        return site
    }

    /// Sets `siteRoot` to the folder that all documents have in common, in a pass of its own: the first manifest
    /// needs its URL before the last row has come.
    func findSiteRoot(_ read: (RecordVisitor) async throws -> Void) async throws {
        var common: [ArraySlice<UInt8>]?
        try await read(
            RecordVisitor { row in
                guard !row.isRejected else { return }
                let folder = self.document(of: row.source).bytes.split(separator: UInt8(ascii: "/")).dropLast()
                common = zip(common ?? Array(folder), folder).prefix { $0 == $1 }.map(\.0)
            })
        siteRoot = SourceReference(bytes: (common ?? []).flatMap { [UInt8(ascii: "/")] + $0 })
    }

    /// Passes on what is left, after the last row.
    func finish(_ forward: Forward) async throws {
        while let last = open.popLast() { try await close(last, forward) }
    }

    /// Throws, after `finish`, if the manifest to join names files that had no row.
    ///
    /// - Parameter acceptsPartial: only warns.
    func requireListed(acceptsPartial: Bool) throws {
        let count: Int = positions.keys.count { !joined.contains($0) }
        guard let listed, count > 0 else { return }
        let problem: String = "the batch lacks \(count) of the files that \(listed.name.text) names"
        guard acceptsPartial else {
            throw OperationError(problem, hint: "submit them with --manifest", kind: .incomplete)
        }
        context.report(.warning(problem))
    }

    private func document(of source: SourceReference) -> SourceReference {
        switch join {
        case nil: return source
        case .manifest:
            guard let listed else { return source }
            // Which pages fail for lack of an image depends on the file group.
            let isFailedRow: Bool = source.bytes.starts(with: listed.name.bytes + " line ".utf8)
            return listed.members.contains(source) || isFailedRow && listed.feed.book != nil ? listed.name : source
        case .folder:
            let path: ArraySlice<UInt8> = source.bytes.prefix {
                source.isPath || source.isInBucket || $0 != UInt8(ascii: "?")
            }
            return SourceReference(bytes: Array(path[..<max(path.lastIndex(of: UInt8(ascii: "/")) ?? 0, 1)]))
        }
    }

    /// Whether rows of a document may follow that of another source.
    private func mayContinue(_ document: SourceReference, after source: SourceReference) -> Bool {
        join == .folder ? source.bytes.starts(with: document.bytes + [UInt8(ascii: "/")]) : document == listed?.name
    }

    private func close(_ document: (name: SourceReference, rows: RecordBuffer), _ forward: Forward) async throws {
        let (name, rows) = document
        var sources: [HeldSource] = rows.sources
        // The manifest itself may be a source too, which has the name of its document.
        let isJoined: Bool = name == listed?.name || sources.first?.source != name
        if let listed, name == listed.name {
            joined.formUnion(sources.map(\.source))
            var feed: SourceFeed = listed.feed
            if feed.book?.hasFileGroups == true {
                // The batch decides, because a server may answer differently today than at the submission.
                if feed.book?.restrict(to: joined) == true {
                    feed = try await context.choosingImages(of: feed, isReported: isChoiceReported)
                }
                positions = try await positions(in: feed, name: name)
            }
            for other in sources where positions[other.source] == nil {
                let own = RecordBuffer()
                for index in other.rows { try own.add(try rows.record(index)) }
                try await pass(own.sources, of: (other.source, own), isJoined: false, forward)
            }
            sources = sources.flatMap { source in
                (positions[source.source] ?? []).map { (position: $0, source: source) }
            }
            .sorted { $0.position < $1.position }.map(\.source)
            if sources.isEmpty { return }
        } else if isJoined {
            sources = sources.map { (key: SourceOrder.pageKey(of: $0.source.asUploaded.bytes), source: $0) }
                .sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.source)
            let names = sources.map(\.source.asUploaded)
            if let repeated = zip(names, names.dropFirst()).first(where: ==)?.0 {
                let text =
                    "several uploads are named \(repeated.text), so the pages of \(name.text) may be out of order"
                context.report(.warning(HumanText.printable(text)))
            }
        }
        try await pass(sources, of: document, isJoined: isJoined, forward)
    }

    /// Passes on the rows of a document in the order of `sources`, with its PDF.
    private func pass(
        _ sources: [HeldSource], of document: (name: SourceReference, rows: RecordBuffer), isJoined: Bool,
        _ forward: Forward
    ) async throws {
        let (name, rows) = document
        let (pdf, failures) = makesPDFs ? try await assemble(name, rows, sources) : (nil, [:])
        if let missingPDF, let (source, failure) = failures.min(by: { $0.key < $1.key }) {
            throw OperationError(
                "there is no PDF of \(HumanText.printable(source.text)): \(failure.text)", kind: missingPDF,
                code: "pages-missing")
        }
        let pageCount: Int = sources.reduce(0) { $0 + $1.pageCount }
        var offset: Int = 0
        var passed: Set<Range<Int>> = []
        for source in sources {
            let isRepeat: Bool = !passed.insert(source.rows).inserted
            for index in source.rows {
                var row: ExportRecord = try rows.record(index)
                row.pdf = pdf
                if isJoined {
                    row.joined = JoinedPosition(
                        document: name, offset: offset, pageCount: pageCount, isRepeat: isRepeat)
                }
                if let failure = failures[source.source], row.result != nil {
                    row.end(as: .failed, failure)
                } else if makesPDFs {
                    // That is about the sink's copy.
                    row.result?.pdfFailure = nil
                }
                try await forward(row)
            }
            offset += source.pageCount
        }
    }

    /// The PDF of a document, and why sources are missing in it. No PDF is needed of one self-contained result.
    private func assemble(_ name: SourceReference, _ rows: RecordBuffer, _ sources: [HeldSource]) async throws
        -> (AssembledPDF?, [SourceReference: Failure])
    {
        var (recipe, hasLayer, hasAny) = (UInt64(0), false, false)
        for index in sources.flatMap(\.rows) {
            let result: JobResult? = try rows.record(index).result
            recipe = InventoryHash.of(result?.sourceSHA256 ?? [], seed: recipe)
            for output in result?.outputs ?? [] where output.kind == .pdf || output.kind == .pdfLayer {
                recipe = InventoryHash.of(output.bytes, seed: recipe)
                (hasLayer, hasAny) = (hasLayer || output.kind == .pdfLayer, true)
            }
            guard let result, result.hasModels, result.output(.pdf) == nil, result.output(.pdfLayer) == nil else {
                continue
            }
            for page in result.pages { recipe = InventoryHash.of(page.model + page.text.utf8, seed: recipe) }
            (hasLayer, hasAny) = (true, true)
        }
        let isSingle: Bool = rows.summaries.count == 1 && rows.summaries[0].result?.filePageCount == nil
        guard hasAny, hasLayer || !isSingle else { return (nil, [:]) }
        guard acceptsUnfinished || rows.summaries.haveEnded,
            !hasPDF(name, rows.summaries[sources[0].rows.lowerBound].job, recipe)
        else { return (AssembledPDF(path: nil, recipe: recipe), [:]) }
        try Task.checkCancellation()
        scratch = try scratch ?? ScratchFolder()
        workers =
            try workers ?? AssemblyPool(NodeSettings.workers(try context.configuration(), slotCount: 1, tessdata: ""))
        guard let folder = scratch?.path, let workers else { return (nil, [:]) }
        let path: [UInt8] = folder + Array("/document.pdf".utf8)
        // nonisolated(unsafe): nothing else uses it until the call has returned.
        nonisolated(unsafe) let assembly = PDFAssembly(rows, sources: sources)
        do {
            let report: PDFAssembly.Report = try await queue.run { [originals] in
                try assembly.write(to: path, with: workers) { source throws(Failure) in
                    try originals.open(source, scratch: folder)
                }
            }
            for warning in report.warnings { context.report(.warning(HumanText.printable("\(name.text): \(warning)"))) }
            // A document with empty pages is made again in the next pass.
            return (AssembledPDF(path: path, recipe: report.lost.isEmpty ? recipe : 0), report.lost)
        } catch let failure as Failure {
            return (nil, Dictionary(sources.map { ($0.source, failure) }) { first, _ in first })
        }
    }
}
