// The names and URLs of the static files of `--format iiif` (docs/guides/iiif.md).

import ClusterModel

/// Where the manifests of one export will be published. A manifest names its files by URL, so their paths are fixed
/// here and not by the writer.
package final class IIIFSite: Hashable, Sendable {
    /// That of `python3 -m http.server`.
    package static let usualURL: String = "http://localhost:8000/"
    private static let browserExtensions: Set<String> = ["jpg", "jpeg", "png", "gif", "webp", "bmp", "avif"]

    private let baseURL: String
    private let imageURL: String?
    private let root: [[UInt8]]
    private let origin: IIIFOrigin?

    /// - Parameters:
    ///   - imageURL: the template of `--image-url`.
    ///   - root: the folder of sources that the output mirrors.
    package init(baseURL: String?, imageURL: String?, root: SourceReference, origin: IIIFOrigin?) {
        self.baseURL = baseURL.map { $0.hasSuffix("/") ? $0 : $0 + "/" } ?? Self.usualURL
        self.root = root.bytes.allSatisfy { $0 == UInt8(ascii: "/") } ? [] : TreeName.components(of: root)
        (self.imageURL, self.origin) = (imageURL, origin)
    }

    package static func == (left: IIIFSite, right: IIIFSite) -> Bool { left === right }
    package func hash(into hasher: inout Hasher) { hasher.combine(baseURL) }

    /// What the publisher must know about a source; nil if its canvases will work as they are.
    package func warning(about source: SourceReference) -> String? {
        guard imageURL == nil else { return nil }
        let ending: String = source.text.split(separator: ".").last?.lowercased() ?? ""
        if ImageFormat.hasExtension(source.bytes), !Self.browserExtensions.contains(ending) {
            return "viewers cannot show .\(ending) files; name their images or an image server with --image-url"
        }
        return source.isOnWeb
            ? nil
            : "the manifests expect the scans in the same folders at \(baseURL); --image-url names another location"
    }

    /// The files of one page, and its canvas.
    ///
    /// - Parameter first: the first row of its document.
    func files(of canvas: IIIFCanvas, first: ExportRecord) -> (json: JSONValue, files: [([[UInt8]], [UInt8])]) {
        let number: Int = (canvas.record.joined?.offset ?? 0) + canvas.page
        let annotations: [[UInt8]] = path(of: first, mark: TreeName.mark(ofPage: number))
        var alto: [[UInt8]] = annotations
        alto[alto.count - 1] = alto[alto.count - 1].dropLast("json".utf8.count) + "xml".utf8
        let links = IIIFCanvas.Links(
            canvas: url(path(of: first)) + "/canvas/\(number)", annotations: url(annotations), alto: url(alto),
            image: image(of: canvas.record.source, page: canvas.page))
        let json: JSONValue = canvas.json(
            links, label: String(number), origin: origin?.canvas(of: canvas.record.source))
        guard canvas.stored != nil else { return (json, []) }
        return (json, [(annotations, canvas.annotations(links).bytes), (alto, canvas.alto)])
    }

    /// The manifest of the document that begins with a row.
    func manifest(of first: ExportRecord, canvases: [JSONValue]) -> (path: [[UInt8]], bytes: [UInt8]) {
        let isListed: Bool = first.isRejected || origin?.sources.contains(first.source) == true
        let json: JSONValue = IIIFCanvas.manifest(
            id: url(path(of: first)), of: first.document, canvases: canvases,
            more: isListed ? origin?.description ?? [] : [])
        return (path(of: first), json.bytes)
    }

    /// A document outside the root goes without its folders, which are nobody's business.
    private func path(of first: ExportRecord, mark: String = "") -> [[UInt8]] {
        let folder: [[UInt8]] = TreeName.components(of: first.document).dropLast()
        let isBelow: Bool = folder.starts(with: root)
        return TreeName.path(
            of: first.document, below: isBelow ? root : folder, .iiif,
            piece: isBelow ? mark : "~\(first.job.prefix(16))\(mark)", job: first.job)
    }

    private func url(_ path: [[UInt8]]) -> String {
        baseURL + PercentEncoding.encode(path.joined(separator: "/".utf8), keepsSlash: true)
    }

    private func image(of source: SourceReference, page: Int) -> String {
        let parts: [[UInt8]] = TreeName.components(of: source.asUploaded)
        let below: [[UInt8]] = parts.dropLast().starts(with: root) ? Array(parts[root.count...]) : parts.suffix(1)
        guard let imageURL else { return source.isOnWeb ? source.withoutSecrets.text : url(below) }
        let path: [UInt8] = Array(below.joined(separator: "/".utf8))
        let end: Int = (ImageFormat.hasExtension(path) ? path.lastIndex(of: UInt8(ascii: ".")) : nil) ?? path.count
        return imageURL.replacing("{page}", with: String(page))
            .replacing("{path}", with: PercentEncoding.encode(path, keepsSlash: true))
            .replacing("{stem}", with: PercentEncoding.encode(path[..<end], keepsSlash: true))
            .replacing("{id}", with: PercentEncoding.encode(path, keepsSlash: false))
    }
}

extension SourceReference {
    /// Whether a browser can fetch it.
    var isOnWeb: Bool { remoteScheme != nil && !isInBucket }
}
