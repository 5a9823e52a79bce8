// The pages of a file, a folder or a batch, for the IIIF routes of a node (docs/guides/iiif.md#from-a-node).

import ClusterModel
import OCR
import OCRClient
import PageFormats
import PageModel
import Results
import SearchWords
import SystemSupport

/// The files that one manifest of a node shows.
package struct ServedDocument: Sendable {
    package enum Scope: String, CaseIterable, Sendable { case file, folder, batch }

    /// One occurrence of a search term.
    package struct Match: Sendable {
        package let job: String
        package let page: Int
        /// The words on each of its lines, with "#xywh=…".
        package let parts: [(text: String, fragment: String)]
        package let before: String
        package let after: String
    }

    /// A viewer loads a manifest whole, and a search reads all its pages.
    private static let pageLimit: Int = 10_000
    private static let matchLimit: Int = 100_000
    private static let contextWordCount: Int = 6
    /// As in the search index.
    private static let gapLimit: Int = 1 << 10

    private let scope: Scope
    package let batch: String
    /// What it is called after.
    package let name: SourceReference

    /// - Parameter source: the file, or one in the folder; nil for a batch.
    package init(_ scope: Scope, batch: String, source: SourceReference?) {
        (self.scope, self.batch) = (scope, batch)
        let path: [UInt8] = source?.bytes ?? Array(batch.utf8)
        name = SourceReference(
            bytes: scope == .folder ? Array(path[..<(path.lastIndex(of: UInt8(ascii: "/")) ?? 0)]) : path)
    }

    /// What `make` returns for each page, in the order of the pages. It may block.
    package func map<Item: Sendable>(
        _ context: OperationContext, _ admin: AdminClient,
        _ make: @escaping @Sendable (ExportRecord, _ page: Int) -> [Item]
    ) async throws -> [Item] {
        var (found, pageCount, itemCount): ([(key: [UInt8], items: [Item])], Int, Int) = ([], 0, 0)
        let (queue, folder): (BlockingQueue, [UInt8]) = (BlockingQueue("iiif"), name.bytes + "/".utf8)
        let visitor = RecordVisitor { record in
            let source: [UInt8] = record.source.bytes
            if scope == .folder {
                if !source.starts(with: folder), folder.lexicographicallyPrecedes(source) {
                    throw RecordVisitor.Passed()
                }
                guard source.starts(with: folder), !source[folder.count...].contains(UInt8(ascii: "/")) else { return }
            }
            guard !record.isRejected else { return }
            try TreeKind.iiif.require(in: record)
            let pages: Range<Int> = IIIFCanvas.pages(of: record)
            let items: [Item] = await queue.run { pages.flatMap { make(record, $0) } }
            (pageCount, itemCount) = (pageCount + pages.count, itemCount + items.count)
            guard pageCount <= Self.pageLimit, itemCount <= Self.matchLimit else {
                throw OperationError.refused(
                    "too-long", "the limits are \(Self.pageLimit) pages and \(Self.matchLimit) matches",
                    hint: "open a single folder or file, or narrow the query")
            }
            found.append((SourceOrder.pageKey(of: record.source.asUploaded.bytes), items))
        }
        var query = RecordQuery(batch: batch, acceptsPartial: true)
        if scope == .file { query.file = name }
        if scope == .folder {
            query.after = ExportState(identity: ExportIdentity(ExportPlan(format: .iiif, path: nil), ExportFacts()))
            query.after?.source = folder
        }
        do { try await context.readRecords(query, from: admin, into: visitor) } catch is RecordVisitor.Passed {}
        guard !visitor.lacksShards else {
            throw OperationError(
                "some shards are unavailable, so pages may be missing", hint: "try again", kind: .unavailable)
        }
        return found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.flatMap(\.items)
    }

    /// The `info.json` of an image service that has one picture in one size.
    package static func service(_ id: String, ofImage bytes: [UInt8]) async throws -> JSONValue {
        let size = try await PixelSize.read { Array(bytes.dropFirst($0).prefix($1)) }
        let sides: [(String, JSONValue)] = [("width", JSONValue(size?.width)), ("height", JSONValue(size?.height))]
        let members: [(String, JSONValue)] = [
            ("@context", .text("http://iiif.io/api/image/3/context.json")), ("id", .text(id)),
            ("type", .text("ImageService3")), ("protocol", .text("http://iiif.io/api/image")),
            ("profile", .text("level0")),
        ]
        return .object(members + sides + [("sizes", .array([.object(sides)]))])
    }

    /// The matches of a query on one page of a job. Its model is decoded only if its text has any.
    package static func matches(of query: String, in record: ExportRecord, page: Int) -> [Match] {
        let text: [UInt8] = Array((record.result?.pages[page - (record.page ?? 1)].text ?? "").utf8)
        let matches: [Range<Int>] = PhraseFinder(query).matches(in: text)
        guard !matches.isEmpty else { return [] }
        let canvas = IIIFCanvas(record, page: page)
        let words: [(word: Word, line: Int)] = (canvas.stored?.page.lines ?? []).enumerated().flatMap { line, own in
            own.words.map { ($0, line) }
        }
        let ranges: [Range<Int>?] = WordLayout.ranges(of: words.map(\.word.text), in: text, gapLimit: gapLimit)
        func joined(_ part: some Sequence<(word: Word, line: Int)>) -> String {
            part.map(\.word.text).joined(separator: " ")
        }
        return matches.compactMap { match in
            guard let first = ranges.firstIndex(where: { $0?.overlaps(match) == true }),
                let last = ranges.lastIndex(where: { $0?.overlaps(match) == true })
            else { return nil }
            let lines = Dictionary(grouping: words[first...last], by: \.line).sorted { $0.key < $1.key }.map(\.value)
            return Match(
                job: record.job, page: page,
                parts: lines.map { (joined($0), canvas.fragment(PageBox(around: $0.map(\.word.box)))) },
                before: joined(words[..<first].suffix(contextWordCount)),
                after: joined(words[(last + 1)...].prefix(contextWordCount)))
        }
    }
}
