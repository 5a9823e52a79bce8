// Lists of the pages of one book, as libraries publish them: METS and IIIF Presentation 2 and 3.

internal import ClusterModel

/// Reads such a list whole, since its order is known only at its end.
enum BookManifest {
    private static let byteLimit: Int = 64 << 20
    /// Bytes in which a manifest must say what it is.
    private static let markByteCount: Int = 16 << 10

    /// One entry for each page, whose `line` is its number. Nil, and nothing is taken of `source`, for another kind of list.
    static func pages(_ source: inout ByteSource, name: String) throws(SubmissionError) -> [ManifestEntry]? {
        let (beginning, _) = try source.beginning(limit: markByteCount) { _ in false }
        let head: String = String(decoding: beginning.prefix(markByteCount), as: UTF8.self)
        let first: Character? = head.first { !$0.isWhitespace }
        let isIIIF: Bool =
            first == "{" && head.contains("\"@context\"")
            && ["presentation/", "presentation\\/", "shared-canvas"].contains { head.contains($0) }
        guard isIIIF || first == "<" && head.contains("loc.gov/METS") else { return nil }
        var document: [UInt8] = []
        while case let piece = try source.read(), !piece.isEmpty {
            document += piece
            guard document.count <= byteLimit else {
                throw SubmissionError("the manifest \(name) is larger than \(byteLimit >> 20) MiB")
            }
        }
        let pages: [[[UInt8]]] =
            isIIIF ? try IIIFManifest.pages(document, name: name) : try METSDocument(document, name: name).pages
        guard pages.contains(where: { !$0.isEmpty }) else {
            throw SubmissionError("the manifest \(name) names no image", hint: "pass the manifest of a single volume")
        }
        return pages.enumerated().flatMap { index, images -> [ManifestEntry] in
            guard !images.isEmpty else { return [.broken(line: index + 1, reason: "page \(index + 1) has no image")] }
            return images.map { .entry(ListedSource(source: $0, language: nil, priority: nil, line: index + 1)) }
        }
    }
}
