// Lists of the pages of one book, as libraries publish them: METS and IIIF Presentation 2 and 3.

internal import ClusterModel

/// Reads such a list whole, since its order is known only at its end.
enum BookManifest {
    private static let byteLimit: Int = 64 << 20
    /// Bytes in which a manifest must say what it is.
    private static let markByteCount: Int = 16 << 10

    /// One entry for each page, whose `line` is its number. Nil, and nothing is taken of `source`, for another kind of list.
    ///
    /// - Parameters:
    ///   - fileGroup: as `--file-group` names it.
    ///   - note: gets what a person should know about the choice of images.
    static func pages(
        _ source: inout ByteSource, name: String, at location: ManifestLocation, fileGroup: String?,
        note: (String) -> Void = { _ in }
    ) throws(SubmissionError) -> [ManifestEntry]? {
        let (beginning, _) = try source.beginning(limit: markByteCount) { _ in false }
        let head: Substring = String(decoding: beginning.prefix(markByteCount), as: UTF8.self).drop(
            while: \.isWhitespace)
        let pages: [[[UInt8]]]
        if head.first == "<", head.contains("loc.gov/METS") {
            let document = try METSDocument(try whole(&source, name: name), name: name)
            let selection = try document.selection(group: fileGroup, isReachable: location.isReachable)
            selection.notes.forEach(note)
            pages = selection.pages.map { $0.map(location.source) }
        } else if fileGroup != nil {
            throw SubmissionError("the manifest \(name) is not a METS file", hint: "leave out --file-group")
        } else if head.first == "{", let canvases = try canvases(&source, head: head, name: name) {
            pages = canvases
        } else {
            return nil
        }
        guard pages.contains(where: { !$0.isEmpty }) else {
            throw SubmissionError("the manifest \(name) names no image", hint: "pass the manifest of a single volume")
        }
        return pages.enumerated().flatMap { index, images -> [ManifestEntry] in
            guard !images.isEmpty else { return [.broken(line: index + 1, reason: "page \(index + 1) has no image")] }
            return images.map { .entry(ListedSource(source: $0, language: nil, priority: nil, line: index + 1)) }
        }
    }

    /// The images of a IIIF manifest, whose `@context` may come last; nil for JSON Lines.
    private static func canvases(_ source: inout ByteSource, head: Substring, name: String) throws(SubmissionError)
        -> [[[UInt8]]]?
    {
        if head.contains("\"@context\""),
            ["presentation/", "presentation\\/", "shared-canvas"].contains(where: head.contains)
        {
            return try IIIFManifest.pages(try whole(&source, name: name), name: name)
        }
        let firstLine: Substring = head.prefix { !$0.isNewline }
        let isOneLine: Bool = firstLine.last { !$0.isWhitespace } == "}" && firstLine.count < head.count
        guard !isOneLine || ["\"canvases\"", "\"Canvas\""].contains(where: firstLine.contains) else { return nil }
        let (document, isAll) = try source.beginning(limit: byteLimit) { _ in false }
        guard isAll, let pages = try IIIFManifest.pagesOfAnyJSON(document, name: name) else { return nil }
        guard pages.isEmpty else { return pages }
        guard document.split(separator: 0x0A).count(where: { $0.contains { $0 > 0x20 } }) > 1 else { return nil }
        throw SubmissionError(
            "the manifest \(name) is a JSON document, but not a IIIF manifest",
            hint: "write one object per line (JSON Lines), or CSV")
    }

    private static func whole(_ source: inout ByteSource, name: String) throws(SubmissionError) -> [UInt8] {
        let (document, isAll) = try source.beginning(limit: byteLimit + 1) { _ in false }
        guard isAll else { throw SubmissionError("the manifest \(name) is larger than \(byteLimit >> 20) MiB") }
        return document
    }
}
