// IIIF Presentation 3 and Content Search 1 (docs/guides/iiif.md#from-a-node). No answer contains a token.

import ClusterModel
import Dashboard
import HTTPTypes
import Hummingbird
import OCRClient
import Operations
import Reports
import Results
import SystemSupport

extension API {
    private static let mediaType: String = "application/ld+json"
    private static let hitsPerPage: Int = 500
    private static let searchContext: String = "http://iiif.io/api/search/1/context.json"

    var iiifRoutes: [Route] {
        let document: [Schema.Field] = [
            .required("scope", .choice(ServedDocument.Scope.allCases.map(\.rawValue)), "What the manifest shows."),
            .required("name", .text(1...Limits.batchNameByteCount), "The name of the batch, or else the id of a job."),
        ]
        let search: [Schema.Field] = [
            .required("q", .text(1...1_000), "Words, \"phrases\", prefix* and name~, which one page must all have."),
            .optional("page", .integer(1...1_000), "Of the list of hits."),
        ]
        // Below its batch, so that a proxy can publish one batch by a prefix.
        let pagePath: String = "/v1/iiif/batch/{name}/page/{id}/{page}"
        let page: [Schema.Field] = [
            .required("name", .text()), .required("id", .hex(32)),
            .required("page", .integer(1...Limits.filePageCount)),
        ]
        return [
            Route(
                method: .get, path: "/v1/iiif/{scope}/{name}/manifest", name: "getManifest",
                summary: "Get the IIIF manifest of a file, of its folder or of a batch.", role: .reading,
                parameters: document, reply: .media([Self.mediaType]), handle: { try await manifest($0) }),
            Route(
                method: .get, path: "/v1/iiif/{scope}/{name}/search", name: "searchManifest",
                summary: "Search the pages of a manifest with IIIF Content Search 1.", role: .reading,
                parameters: document + search + Self.ignoredFilters.map { .optional($0, .text(), "Ignored.") },
                reply: .media([Self.mediaType]), handle: { try await searchWithin($0) }),
            // Only manifests lead to these. The image is a service of level 0, because viewers send no token for a plain one.
            Route(
                method: .get, path: "\(pagePath)/{part}", role: .reading,
                parameters: page + [.required("part", .choice(["annotations", "alto"]))], handle: { try await text($0) }
            ),
            Route(
                method: .get, path: "\(pagePath)/image/info.json", role: .reading, parameters: page,
                handle: { call in
                    let id: String =
                        Self.canvas(
                            call.text("id") ?? "", page: call.integer("page") ?? 1, in: call.text("name") ?? "",
                            base: call.iiifURL) + "/image"
                    return try await ServedDocument.service(id, ofImage: picture(call).bytes).response()
                }),
            Route(
                method: .get, path: "\(pagePath)/image/full/{size}/0/default.jpg", role: .reading,
                parameters: page + [.required("size", .text())],
                handle: { Response(try await picture($0)) }),
        ]
    }

    private static let ignoredFilters: [String] = ["motivation", "date", "user"]

    /// The document that a request names, and the URL of its routes.
    private func document(of call: Call) async throws -> (document: ServedDocument, url: String) {
        let (scope, name): (String, String) = (call.text("scope") ?? "", call.text("name") ?? "")
        let url: String = "\(call.iiifURL)/\(scope)/\(PercentEncoding.encode(name.utf8, keepsSlash: false))"
        guard let kind = ServedDocument.Scope(rawValue: scope), kind != .batch else {
            return (ServedDocument(.batch, batch: name, source: nil), url)
        }
        guard let id = Bits128(hex: name) else { throw OperationError.notFound("there is no such job") }
        let job: JobDetail = try await admin.jobs(of: JobTarget(id: id.hex), withResults: false)[0]
        return (ServedDocument(kind, batch: job.line.batch, source: job.line.source), url)
    }

    private func manifest(_ call: Call) async throws -> Response {
        let ((document, url), base) = (try await document(of: call), call.iiifURL)
        let canvases: [JSONValue] = try await document.map(context, admin) { record, page in
            let label: String = IIIFCanvas.label(of: record, page: page)
            return [IIIFCanvas(record, page: page).json(Self.links(record, page: page, base: base), label: label)]
        }
        guard !canvases.isEmpty else { throw OperationError.notFound("there are no pages to show") }
        let service: JSONValue = .object([
            ("@context", .text(Self.searchContext)), ("@id", .text(url + "/search")),
            ("@type", .text("SearchService1")),
            ("profile", .text("http://iiif.io/api/search/1/search")),
        ])
        let manifest: JSONValue = IIIFCanvas.manifest(
            id: url + "/manifest", of: document.name, canvases: canvases, more: [("service", .array([service]))])
        return Response(manifest.bytes, type: Self.mediaType)
    }

    private static func canvas(_ job: String, page: Int, in batch: String, base: String) -> String {
        "\(base)/batch/\(PercentEncoding.encode(batch.utf8, keepsSlash: false))/page/\(job)/\(page)"
    }

    /// An image service stays the source's own.
    private static func links(_ record: ExportRecord, page: Int, base: String) -> IIIFCanvas.Links {
        let url: String = canvas(record.job, page: page, in: record.batch, base: base)
        let source: String = record.source.withoutSecrets.text
        return IIIFCanvas.Links(
            canvas: url, annotations: url + "/annotations", alto: url + "/alto",
            image: IIIFOrigin.service(ofImage: source) == nil ? url + "/image/full/max/0/default.jpg" : source)
    }

    private func job(of call: Call, withResult: Bool) async throws -> JobDetail {
        let job: JobDetail = try await admin.jobs(of: JobTarget(id: call.text("id") ?? ""), withResults: withResult)[0]
        guard job.line.batch == call.text("name") else { throw OperationError.notFound("there is no such job") }
        return job
    }

    private func picture(_ call: Call) async throws -> Picture {
        try await answers.pictures.canvas(of: job(of: call, withResult: false), page: call.integer("page") ?? 1)
    }

    private func text(_ call: Call) async throws -> Response {
        let (page, part, base): (Int, String?, String) = (call.integer("page") ?? 1, call.text("part"), call.iiifURL)
        let make: @Sendable (ExportRecord) -> [[UInt8]] = { record in
            guard IIIFCanvas.pages(of: record).contains(page) else { return [] }
            let canvas = IIIFCanvas(record, page: page)
            guard canvas.stored != nil else { return [] }
            return [part == "alto" ? canvas.alto : canvas.annotations(Self.links(record, page: page, base: base)).bytes]
        }
        let record: ExportRecord = try await job(of: call, withResult: true).record.get()
        // A sink may have the text.
        let found: [[UInt8]] =
            record.result?.isWhole == false
            ? try await ServedDocument(.file, batch: record.batch, source: record.source).map(context, admin) {
                $1 == page ? make($0) : []
            } : await BlockingQueue("iiif").run { make(record) }
        guard let bytes = found.first else { throw OperationError.notFound("the job has no text for page \(page)") }
        return Response(bytes, type: part == "alto" ? "application/xml" : Self.mediaType)
    }

    private func searchWithin(_ call: Call) async throws -> Response {
        let ((document, url), query) = (try await document(of: call), call.text("q") ?? "")
        let matches: [ServedDocument.Match] = try await document.map(context, admin) {
            ServedDocument.matches(of: query, in: $0, page: $1)
        }
        let list: String = "\(url)/search?q=\(PercentEncoding.encode(query.utf8, keepsSlash: false))&page="
        let (number, last): (Int, Int) = (call.integer("page") ?? 1, max(matches.count - 1, 0) / Self.hitsPerPage + 1)
        var (resources, hits): ([JSONValue], [JSONValue]) = ([], [])
        for match in matches.dropFirst((number - 1) * Self.hitsPerPage).prefix(Self.hitsPerPage) {
            let canvas: String = Self.canvas(match.job, page: match.page, in: document.batch, base: call.iiifURL)
            let ids: [JSONValue] = match.parts.map {
                .text("\(canvas)/match/\($0.fragment.drop { $0 != "=" }.dropFirst())")
            }
            resources += zip(ids, match.parts).map { id, part in
                .object([
                    ("@id", id), ("@type", .text("oa:Annotation")), ("motivation", .text("sc:painting")),
                    ("resource", .object([("@type", .text("cnt:ContentAsText")), ("chars", .text(part.text))])),
                    ("on", .text(canvas + part.fragment)),
                ])
            }
            hits.append(
                .object([
                    ("@type", .text("search:Hit")), ("annotations", .array(ids)),
                    ("match", .text(match.parts.map(\.text).joined(separator: " "))),
                    ("before", .text(match.before + " ")), ("after", .text(" " + match.after)),
                ]))
        }
        let within: JSONValue = .object([
            ("@type", .text("sc:Layer")), ("total", JSONValue(matches.count)), ("first", .text(list + "1")),
            ("last", .text(list + String(last))),
            ("ignored", .array(Self.ignoredFilters.filter { call[$0] != nil }.map(JSONValue.text))),
        ])
        let contexts: [JSONValue] = [
            .text("http://iiif.io/api/presentation/2/context.json"), .text(Self.searchContext),
        ]
        let members: [(String, JSONValue)] = [
            ("@context", .array(contexts)), ("@id", .text(list + String(number))),
            ("@type", .text("sc:AnnotationList")),
            ("within", within), ("startIndex", JSONValue((number - 1) * Self.hitsPerPage)),
            ("resources", .array(resources)), ("hits", .array(hits)),
        ]
        let next: [(String, JSONValue)] = number < last ? [("next", .text(list + String(number + 1)))] : []
        return Response(JSONValue.object(members + next).bytes, type: Self.mediaType)
    }
}

extension Call {
    /// The URL of the IIIF routes as the caller sees it. The gate has checked the host, and set the scheme.
    fileprivate var iiifURL: String {
        let prefix: String = HTTPField.Name("X-Forwarded-Prefix").flatMap { request.headers[$0] } ?? ""
        let path: String = prefix.split(separator: "/").map { "/" + PercentEncoding.encode($0.utf8, keepsSlash: false) }
            .joined()
        return "\(request.head.scheme ?? "http")://\(request.head.authority ?? "localhost")\(path)/v1/iiif"
    }
}
