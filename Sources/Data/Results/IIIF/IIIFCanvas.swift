// One page as IIIF Presentation 3 describes it, for static files and for the routes of a node.

import ClusterModel
import PageFormats
import PageModel

/// A page in the pixels of its image as a viewer shows that, however it was rotated or deskewed for recognition.
package struct IIIFCanvas {
    /// The URLs of a canvas and of what belongs to it.
    package struct Links {
        let canvas: String
        let annotations: String
        let alto: String
        let image: String

        package init(canvas: String, annotations: String, alto: String, image: String) {
            (self.canvas, self.annotations, self.alto, self.image) = (canvas, annotations, alto, image)
        }
    }

    /// Of a page whose image could not be read: a sheet of A4.
    private static let usualSize: (width: Int, height: Int) = (1_000, 1_414)
    private static let context: JSONValue = .text("http://iiif.io/api/presentation/3/context.json")

    package let record: ExportRecord
    /// In its file, from 1.
    package let page: Int
    /// Nil for a page without text. Its output is the canvas.
    package let stored: StoredPage?

    /// The numbers of a job's pages. A page that has failed keeps its position.
    package static func pages(of record: ExportRecord) -> Range<Int> {
        let first: Int = record.page ?? 1
        if let result = record.result { return first..<first + result.pages.count }
        return record.part.isBeyondEnd || record.part.isWithdrawn ? 0..<0 : first..<(record.lastPage ?? first) + 1
    }

    package init(_ record: ExportRecord, page: Int) {
        (self.record, self.page) = (record, page)
        var stored: StoredPage? = record.storedPage(page)
        if let geometry = stored?.geometry { stored?.geometry.output = geometry.canvas }
        self.stored = stored
    }

    /// The number of a page in a file of several, and otherwise the name of its file.
    package static func label(of record: ExportRecord, page: Int) -> String {
        record.page != nil || pages(of: record).count > 1 ? String(page) : record.source.lastName
    }

    /// A manifest around its canvases.
    ///
    /// - Parameter more: further members, which replace the label if they have one.
    package static func manifest(
        id: String, of document: SourceReference, canvases: [JSONValue], more: [(String, JSONValue)]
    ) -> JSONValue {
        let label: [(String, JSONValue)] =
            more.contains { $0.0 == "label" } ? [] : [("label", .label(document.lastName))]
        // Viewers show the terms of the manifest. A page that was not read has none.
        let read: [JSONValue] = canvases.filter { $0["annotations"] != nil }
        let terms: [(String, JSONValue)] = ["rights", "requiredStatement", "metadata"].compactMap { name in
            guard !more.contains(where: { $0.0 == name }), let first = read.first?[name] else { return nil }
            return read.allSatisfy { $0[name]?.line == first.line } ? (name, first) : nil
        }
        return .resource(id, "Manifest", [("@context", context)] + label + terms + more + [("items", .array(canvases))])
    }

    /// - Parameter origin: the canvas of the manifest that its source came from.
    package func json(_ links: Links, label: String, origin: IIIFOrigin.Canvas? = nil) -> JSONValue {
        let size: (width: Int, height: Int) =
            stored.map { ($0.geometry.output.width, $0.geometry.output.height) } ?? origin?.size ?? Self.usualSize
        var members: [(String, JSONValue)] = origin?.description ?? IIIFOrigin.description(ofTerms: stored?.terms ?? "")
        if !members.contains(where: { $0.0 == "label" }) { members.append(("label", .label(label))) }
        members += [("width", JSONValue(size.width)), ("height", JSONValue(size.height))]
        let own: [JSONValue] = origin?.services ?? []
        let services: [JSONValue] = own.isEmpty ? IIIFOrigin.service(ofImage: links.image).map { [$0] } ?? [] : own
        let image: JSONValue = .resource(links.image, "Image", services.isEmpty ? [] : [("service", .array(services))])
        let painting: JSONValue = .resource(
            links.canvas + "/image", "Annotation",
            [("motivation", .text("painting")), ("body", image), ("target", .text(links.canvas))])
        // The source of a rejected row is no image, but a line of a list.
        let paintings: [(String, JSONValue)] = [("items", .array(record.isRejected ? [] : [painting]))]
        members.append(("items", .array([.resource(links.canvas + "/images", "AnnotationPage", paintings)])))
        guard stored != nil else { return .resource(links.canvas, "Canvas", members) }
        let file: [(String, JSONValue)] = [("label", .label("ALTO")), ("format", .text("application/xml+alto"))]
        let profile: (String, JSONValue) = ("profile", .text("http://www.loc.gov/standards/alto/ns-v4#"))
        members += [
            ("annotations", .array([.resource(links.annotations, "AnnotationPage", [])])),
            ("seeAlso", .array([.resource(links.alto, "Dataset", file + [profile])])),
            ("rendering", .array([.resource(links.alto, "Text", file)])),
        ]
        return .resource(links.canvas, "Canvas", members)
    }

    /// The annotation page with its lines.
    package func annotations(_ links: Links) -> JSONValue {
        var items: [JSONValue] = []
        for paragraph in stored?.page.regions.flatMap(\.paragraphs) ?? [] {
            let language: [(String, JSONValue)] = paragraph.languageTag.map { [("language", .text($0))] } ?? []
            for line in paragraph.lines where !line.words.isEmpty {
                let body: [(String, JSONValue)] = [
                    ("type", .text("TextualBody")), ("format", .text("text/plain")),
                    ("value", .text(line.unmarkedText)),
                ]
                let members: [(String, JSONValue)] = [
                    ("motivation", .text("supplementing")), ("textGranularity", .text("line")),
                    ("body", .object(body + language)), ("target", .text(links.canvas + fragment(line.box))),
                ]
                items.append(.resource("\(links.canvas)/line/\(items.count + 1)", "Annotation", members))
            }
        }
        let contexts: [JSONValue] = [.text("http://iiif.io/api/extension/text-granularity/context.json"), Self.context]
        return .resource(
            links.annotations, "AnnotationPage", [("@context", .array(contexts)), ("items", .array(items))])
    }

    /// An ALTO file of this page alone.
    package var alto: [UInt8] { stored.map { TreeKind.alto.file(of: $0, number: page, in: record) } ?? [] }

    /// "#xywh=…" for a box of the page as it was read.
    package func fragment(_ box: PageBox) -> String {
        guard let (left, top, right, bottom) = stored?.geometry.output.box(box) else { return "" }
        return "#xywh=\(left),\(top),\(max(right - left, 1)),\(max(bottom - top, 1))"
    }
}

extension PageGeometry {
    /// In the file, after the rotation that the file itself asks for.
    fileprivate var canvas: PagePlacement {
        let area = PageBox(left: 0, top: 0, right: Double(file.width), bottom: Double(file.height)).mapped(shown)
        let turns: Int = SIMD2(shown.a, shown.b).quarterTurns
        guard area.area > 0 else { return file }
        var canvas: PagePlacement = file
        if turns % 2 == 1 { (canvas.width, canvas.height) = (file.height, file.width) }
        let map: PageMap = shown.then(.shift(-area.left, -area.top))
            .then(.scale(Double(canvas.width) / area.width, Double(canvas.height) / area.height))
        (canvas.left, canvas.right) = (file.left.then(map), file.right.then(map))
        canvas.leftDegrees -= Double(90 * turns)
        canvas.rightDegrees -= Double(90 * turns)
        return canvas
    }
}

extension JSONValue {
    /// An object of IIIF Presentation 3. JSON-LD wants its context first.
    static func resource(_ id: String, _ type: String, _ members: [(String, JSONValue)]) -> JSONValue {
        let count: Int = members.first?.0 == "@context" ? 1 : 0
        return .object(members.prefix(count) + [("id", .text(id)), ("type", .text(type))] + members.dropFirst(count))
    }

    /// A text in no particular language.
    static func label(_ text: String) -> JSONValue { .object([("none", .array([.text(text)]))]) }
}
