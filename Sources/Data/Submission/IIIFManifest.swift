// The images of a IIIF Presentation manifest, version 2 or 3.

internal import ClusterModel
internal import FoundationEssentials

struct IIIFManifest {
    /// These describe a resource, point to it or offer it in another form. What any other member has may be a page.
    private static let descriptiveMembers: Set<String> = [
        "thumbnail", "logo", "provider", "placeholderCanvas", "rendering", "seeAlso", "service", "services", "target",
        "on",
    ]
    /// These hold the parts of a resource, so an address there refers to a part that is stored elsewhere.
    private static let partMembers: Set<String> = [
        "items", "item", "default", "source", "full", "sequences", "canvases", "members", "ranges", "structures",
        "images", "resource", "resources", "body", "elements", "mediaSequences", "annotations", "otherContent",
    ]

    /// Every job of a book carries its terms. A longer one is left out.
    private static let termByteLimit: Int = 4 << 10

    /// The URLs of the images on each canvas.
    let pages: [[[UInt8]]]
    /// The URLs of the ALTO, PAGE and hOCR of each canvas.
    let readings: [[[UInt8]]]
    /// The rights and the required statement of each canvas, or else of the manifest.
    let terms: [String]
    /// For `BookPages.unreadParts`.
    let unreadParts: [String]
    /// The manifest's own image for each URL of a static image service, which may lack the full size.
    let substitutes: [(url: [UInt8], own: [UInt8])]

    static func read(_ document: [UInt8], name: String) throws(SubmissionError) -> IIIFManifest {
        guard let manifest = try readAnyJSON(document, name: name) else {
            throw SubmissionError("the IIIF manifest \(name) is not valid JSON", hint: "download it again")
        }
        return manifest
    }

    /// The same of a file that may be something else: nil unless it is one JSON value, and empty without canvases.
    static func readAnyJSON(_ document: [UInt8], name: String) throws(SubmissionError) -> IIIFManifest? {
        guard let manifest = try? JSONDecoder().decode(JSONValue.self, from: Data(document)) else { return nil }
        if manifest.text("type")?.hasSuffix("Collection") == true {
            throw SubmissionError("\(name) is a IIIF collection", hint: "submit each of its manifests")
        }
        let sequences: [[JSONValue]] = manifest.all("sequences").map { $0.all("canvases") }
        var canvases: [JSONValue] = sequences.first ?? manifest.all("items")
        // Further sequences usually put the same canvases in another order.
        for sequence in sequences.dropFirst() {
            let seen: Set<[String]> = Set(canvases.map(identity))
            let ids: Set<String?> = Set(canvases.map { $0.text("id") } + [nil])
            canvases += sequence.filter {
                images(on: $0).isEmpty ? !ids.contains($0.text("id")) : !seen.contains(identity($0))
            }
        }
        return IIIFManifest(
            pages: canvases.map { images(on: $0).map { Array($0.utf8) } }, readings: canvases.map(readings),
            terms: canvases.map { terms(of: $0, in: manifest) },
            unreadParts: unreadParts(of: manifest, besides: canvases),
            substitutes: canvases.flatMap { canvas in bodies(on: canvas).flatMap { substitutes(for: $0, on: canvas) } })
    }

    private static func terms(of canvas: JSONValue, in manifest: JSONValue) -> String {
        let members: [(String, JSONValue)] = ["rights", "license", "requiredStatement", "attribution"].compactMap {
            name in
            (canvas[name] ?? manifest[name]).map { (name, $0) }
        }
        let fitting: [(String, JSONValue)] = members.filter { $0.1.line.utf8.count <= termByteLimit }
        return fitting.isEmpty ? "" : JSONValue.object(fitting).line
    }

    private static func readings(of canvas: JSONValue) -> [[UInt8]] {
        (canvas.all("seeAlso") + canvas.all("rendering")).compactMap { link in
            let kind: String = ["format", "profile"].compactMap(link.text).joined(separator: " ").lowercased()
            let isNamedXML: Bool = kind.contains("xml") && link.address?.lowercased().contains("alto") == true
            let isReading: Bool =
                isNamedXML || ["alto", "hocr", "page+xml", "primaresearch"].contains(where: kind.contains)
            return isReading ? link.address.map { Array($0.utf8) } : nil
        }
    }

    private static func substitutes(for body: JSONValue, on canvas: JSONValue) -> [(url: [UInt8], own: [UInt8])] {
        guard body.inner.isEmpty else { return body.inner.flatMap { substitutes(for: $0, on: canvas) } }
        let side: Double = body.sides.max() ?? .infinity
        let isThumbnail: Bool = side <= Double(BookPages.thumbnailPixels) && side < canvas.side ?? 0
        let isStatic: Bool = body.all("service").flatMap { $0.all("profile") }.contains {
            $0.string?.contains("level0") == true
        }
        guard isStatic, !isThumbnail, let own = body.text("id"), let url = url(of: body), url != own else { return [] }
        return [(Array(url.utf8), Array(own.utf8))]
    }

    /// Every image or document anywhere in a manifest that is not read, and every part that it only refers to.
    private static func unreadParts(of manifest: JSONValue, besides canvases: [JSONValue]) -> [String] {
        let taken: Set<String> = Set(canvases.flatMap(images))
        var present: Set<Substring> = Set(canvases.compactMap(\.address))
        var candidates: [JSONValue] = []
        func visit(_ node: JSONValue, isPart: Bool) {
            let members: [String] = node.memberNames.filter { !descriptiveMembers.contains($0) }
            let isContainer: Bool = members.contains(where: partMembers.contains)
            if isContainer, let address = node.address { present.insert(address) }
            if !isContainer, node.isImageOrDocument || isPart && node.address != nil && !node.isText {
                if !taken.contains(url(of: node) ?? "") { candidates.append(node) }
            }
            for name in members {
                for member in node.all(name) { visit(member, isPart: partMembers.contains(name)) }
            }
        }
        visit(manifest, isPart: false)
        var seen: Set<String> = ["rdf:nil"]
        return candidates.filter { $0.address.map(present.contains) != true }
            .map { $0.address.map(String.init) ?? "one without an ID" }.filter { seen.insert($0).inserted }
    }

    private static func identity(_ canvas: JSONValue) -> [String] { [canvas.text("id") ?? ""] + images(on: canvas) }

    private static func images(on canvas: JSONValue) -> [String] { bodies(on: canvas).flatMap(urls) }

    private static func bodies(on canvas: JSONValue) -> [JSONValue] {
        canvas.all("images").flatMap { $0.all("resource") }
            + canvas.all("items").flatMap { $0.all("items") }.flatMap { $0.all("body") }
    }

    /// One alternative of a choice, and all images of anything else.
    private static func urls(of body: JSONValue) -> [String] {
        guard !body.inner.isEmpty else { return [url(of: body)].compactMap(\.self).filter { $0 != "rdf:nil" } }
        guard body.text("type")?.hasSuffix("Choice") ?? true else { return body.inner.flatMap(urls) }
        let choices: [(urls: [String], side: Double?, isServed: Bool)] = body.inner.map { own in
            (urls(of: own), own.side, own.inner.isEmpty && own.text("id") != url(of: own))
        }.filter { !$0.urls.isEmpty }
        guard let first = choices.first else { return [] }
        // Alternatives of about the same size show the page in other light.
        let thumbnail = Double(BookPages.thumbnailPixels)
        let larger = choices.filter { $0.side ?? 0 > max(thumbnail, BookPages.copyFactor * (first.side ?? .infinity)) }
        let unsized = first.side ?? .infinity <= thumbnail ? choices.first { $0.side == nil || $0.isServed } : nil
        return (larger.max { $0.side ?? 0 < $1.side ?? 0 } ?? unsized ?? first).urls
    }

    /// The image in full size: a resource itself is often a smaller copy.
    private static func url(of body: JSONValue) -> String? {
        if let url = body.string { return url }
        guard body.text("type")?.lowercased().hasSuffix("image") ?? true else { return nil }
        var guess: String?
        for service in body.all("service") {
            let kind: String = ["type", "context", "profile", "protocol"].flatMap { service.all($0) }.compactMap(
                \.string
            )
            .joined(separator: " ")
            guard var base = service.string ?? service.text("id") else { continue }
            if base.hasSuffix("/info.json") { base.removeLast("/info.json".count) }
            while base.hasSuffix("/") { base.removeLast() }
            if kind.contains("ImageService3") || kind.contains("image/3") || kind.hasPrefix("level") {
                return base + "/full/max/0/default.jpg"
            }
            if kind.contains("ImageService2") || kind.contains("image/2") { return base + "/full/full/0/default.jpg" }
            if ["ImageService1", "image/1", "image-api/"].contains(where: kind.contains) {
                return base + "/full/full/0/native.jpg"
            }
            // A service that declares nothing shows in the resource's URL. One for logging in does not.
            let own: Substring = body.text("id")?.prefix { $0 != "?" } ?? ""
            let isRequest: Bool = own.hasPrefix(base + "/") && own.dropFirst(base.count).count { $0 == "/" } == 4
            guard isRequest || kind.contains("api/image") else { continue }
            let name: Substring? = isRequest ? own.split(separator: "/").last : nil
            guess = guess ?? "\(base)/full/\(body.isOfVersion2 ? "full" : "max")/0/\(name ?? "default.jpg")"
        }
        return guess ?? body.text("id")
    }
}

extension JSONValue {
    fileprivate var string: String? { if case .text(let text) = self { text } else { nil } }
    fileprivate var isOfVersion2: Bool { self["@id"] != nil }
    fileprivate var memberNames: [String] { if case .object(let members) = self { members.map(\.0) } else { [] } }

    fileprivate var isImageOrDocument: Bool {
        let format: String = text("format")?.lowercased() ?? ""
        return text("type")?.lowercased().hasSuffix("image") == true || format.hasPrefix("image/")
            || MediaType.isDocument(format)
    }

    /// Whether it is a transcription or a comment, so that there is nothing to recognise.
    fileprivate var isText: Bool {
        let type: String = text("type")?.lowercased() ?? ""
        return ["value", "chars", "bodyValue"].contains { !all($0).isEmpty }
            || MediaType.isText(text("format")?.lowercased() ?? "")
                && (type.isEmpty || type.contains("text") || type.contains("dataset"))
    }

    /// Its ID, without the fragment that selects an area.
    fileprivate var address: Substring? { (string ?? text("id"))?.prefix { $0 != "#" } }

    fileprivate func text(_ name: String) -> String? { all(name).first?.string }

    /// The alternatives of a choice, or the image that a resource is a part of.
    fileprivate var inner: [JSONValue] { ["default", "item", "items", "source", "full"].flatMap { all($0) } }

    /// The longest side that it, its service or its source declares.
    fileprivate var side: Double? { (sides + (inner + all("service")).compactMap(\.side)).filter { $0 > 0 }.max() }

    fileprivate var sides: [Double] { ["width", "height"].compactMap { self[$0].flatMap { Double($0.plainText) } } }
}
