// Lists of the pages of one book, as libraries publish them: METS and IIIF Presentation 2 and 3.

internal import ClusterModel

/// Reads such a list whole, since its order is known only at its end.
enum BookManifest {
    private static let byteLimit: Int = 64 << 20
    /// Bytes in which a manifest must say what it is.
    private static let markByteCount: Int = 16 << 10
    /// The same for XML, which may begin with comments, a document type or the header of a response.
    private static let xmlMarkByteCount: Int = 1 << 20

    /// The pages of a manifest. Nil, and nothing is taken of `source`, for another kind of list.
    ///
    /// - Parameters:
    ///   - fileGroup: as `--file-group` names it.
    ///   - remotes: tells whether a static IIIF service has its images in full size.
    ///   - resolve: the source that a row with this location would submit.
    static func read(
        _ source: inout ByteSource, name: String, at location: ManifestLocation, fileGroup: String?,
        remotes: any RemoteListing, resolve: ([UInt8]) -> SourceReference
    ) throws(SubmissionError) -> BookPages? {
        let head: Substring = try head(&source)
        if isMETS(head) || head.first == "<" && head.contains("loc.gov/METS") {
            let document = try METSDocument(try whole(&source, name: name), name: name)
            return try document.book(group: fileGroup) { locations in
                let reachable: [UInt8]? = locations.first(where: location.isReachable)
                let row: [UInt8] = location.source(reachable ?? locations[0])
                return BookPages.Image(location: row, source: resolve(row), isReachable: reachable != nil)
            }
        }
        guard fileGroup == nil else {
            throw SubmissionError("the manifest \(name) is not a METS file", hint: "leave out --file-group")
        }
        guard head.first == "{", let manifest = try iiif(&source, head: head, name: name) else { return nil }
        // An outage says nothing, and leaves the URLs of the full size.
        let offered = manifest.substitutes.filter { SourceFeed.isRemote($0.url) }
        let starts: [[UInt8]?] =
            offered.isEmpty ? [] : (try? remotes.beginnings(of: offered.map { resolve($0.url) })) ?? []
        let lacking = zip(offered, starts).filter { $1?.withUnsafeBytes(ImageFormat.sniff) == nil }
        let substitutes = Dictionary(lacking.map { ($0.0.url, $0.0.own) }) { first, _ in first }
        let pages: [BookPages.Versions] = manifest.pages.map { urls in
            let images: [BookPages.Image] = urls.map { substitutes[$0] ?? $0 }.map {
                BookPages.Image(location: $0, source: resolve($0), isReachable: true)
            }
            return images.isEmpty ? [:] : [0: images]
        }
        var book = BookPages(name: name, pages: pages)
        book.unreadParts = manifest.unreadParts
        for (page, terms) in zip(pages, manifest.terms) {
            for image in page[0] ?? [] { book.terms[image.source] = terms }
        }
        // The OCR of a canvas with several images is of none of them.
        for (page, urls) in zip(pages, manifest.readings) where page[0]?.count == 1 && !urls.isEmpty {
            for image in page[0] ?? [] {
                book.readings[image.source] = urls.filter(location.isReachable).map { resolve(location.source($0)) }
            }
        }
        return book
    }

    /// Whether a file is such a list, which may still be malformed. False if it cannot be read.
    static func recognises(_ given: ByteSource) -> Bool {
        guard var source = try? given.text(), let (first, _) = try? source.beginning(limit: 1),
            first.first.map({ $0 <= 0x20 || "<{".utf8.contains($0) }) ?? true, let head = try? head(&source)
        else { return false }
        guard head.first == "{" else { return isMETS(head) }
        return isIIIF(head) || (try? iiif(&source, head: head, name: ""))?.pages.contains { !$0.isEmpty } ?? false
    }

    private static func head(_ source: inout ByteSource) throws(SubmissionError) -> Substring {
        func text(_ limit: Int) throws(SubmissionError) -> Substring {
            let (beginning, _) = try source.beginning(limit: limit)
            return String(decoding: beginning.prefix(limit), as: UTF8.self).drop(while: \.isWhitespace)
        }
        let short: Substring = try text(markByteCount)
        return short.first == "<" && !isMETS(short) ? try text(xmlMarkByteCount) : short
    }

    /// The element may have any prefix, and may be inside an OAI-PMH response.
    private static func isMETS(_ head: Substring) -> Bool {
        head.first == "<"
            && head.split(separator: "<").contains { tag in
                tag.prefix { !$0.isWhitespace && $0 != ">" }.split(separator: ":").last == "mets"
            }
    }

    private static func isIIIF(_ head: Substring) -> Bool {
        head.contains("\"@context\"")
            && ["presentation/", "presentation\\/", "shared-canvas"].contains(where: head.contains)
    }

    /// A IIIF manifest, whose `@context` may come last; nil for JSON Lines.
    private static func iiif(_ source: inout ByteSource, head: Substring, name: String) throws(SubmissionError)
        -> IIIFManifest?
    {
        if isIIIF(head) { return try IIIFManifest.read(try whole(&source, name: name), name: name) }
        let firstLine: Substring = head.prefix { !$0.isNewline }
        let isOneLine: Bool = firstLine.last { !$0.isWhitespace } == "}" && firstLine.count < head.count
        guard !isOneLine || ["\"canvases\"", "\"Canvas\""].contains(where: firstLine.contains) else { return nil }
        let (document, isAll) = try source.beginning(limit: byteLimit)
        guard isAll, let manifest = try IIIFManifest.readAnyJSON(document, name: name) else { return nil }
        guard manifest.pages.isEmpty else { return manifest }
        guard document.split(separator: 0x0A).count(where: { $0.contains { $0 > 0x20 } }) > 1 else { return nil }
        throw SubmissionError(
            "the manifest \(name) is a JSON document, but not a IIIF manifest",
            hint: "write one object per line (JSON Lines), or CSV")
    }

    static func whole(_ source: inout ByteSource, name: String) throws(SubmissionError) -> [UInt8] {
        try source.whole(limit: byteLimit, name: "the manifest \(name)")
    }
}
