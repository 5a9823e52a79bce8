// Addresses and what they answer.

import ClusterModel
import FoundationEssentials
import HTTPTypes
import Hummingbird
import NIOCore
import ServiceLifecycle

/// Everything that is served. Who may see it is decided in `Gate` before.
struct Routes: Sendable {
    let answers: any Answers
    let feed: OverviewFeed
    let rules: AccessRules
    let isSecure: Bool
    /// See `DashboardSettings.program`.
    var program = "node"
    /// See `Delivery`.
    var patience = Delivery.usualPatience
    var api: (any ProgramInterface)?

    /// Addresses of pages; the one document fills itself.
    static let pages = ["/", "/batch", "/files", "/upload", "/page", "/review", "/search", "/nodes", "/node"]
    /// The one address that takes changes.
    static let changePath = "/api/change"
    private static let changeByteCount = 16 << 10
    private static let filterByteCount = 1 << 10
    private static let listLimit = 1...500
    /// Whoever has seen more pages than that knows where to draw the line.
    private static let offsets = 0...9_500

    func router() -> Router<VisitContext> {
        let router = Router(context: VisitContext.self)
        router.add(middleware: Gate(rules: rules, isSecure: isSecure, api: api))
        let shell = StaticFile.shell(program: program)
        for path in Self.pages { router.get(RouterPath(path)) { _, _ in Self.file(shell) } }
        router.get("/assets/:name") { _, context in
            guard let file = context.parameters.get("name").flatMap({ StaticFile.assets[$0] }) else {
                return Self.failure(OperationError("there is no such file", kind: .notFound))
            }
            return Self.file(file)
        }
        router.get("/metrics") { _, _ in
            await Self.answer { () throws(OperationError) in
                let text = Exposition(try await answers.figures()).text
                return Self.response(Exposition.contentType, ByteBuffer(string: text))
            }
        }
        addQuestions(to: router)
        router.post(RouterPath(Self.changePath)) { request, _ in
            guard let body = try? await request.body.collect(upTo: Self.changeByteCount) else {
                return Self.failure(OperationError("the change is too long", kind: .badUsage))
            }
            return await Self.json { () throws(OperationError) in
                let answer = try await answers.change(Change(json: Array(body.readableBytesView)))
                // Who has changed something wants to see it.
                _ = try? await feed.look()
                return answer
            }
        }
        return router
    }

    private struct Session: Encodable {
        let pageToken: String
        let mayChange: Bool
    }

    private func addQuestions(to router: Router<VisitContext>) {
        router.get("/api/session") { _, context in
            await Self.json { () throws(OperationError) in
                Session(pageToken: rules.pageToken, mayChange: context.role == .operating)
            }
        }
        router.get("/api/overview") { _, _ in
            await Self.answer { () throws(OperationError) in
                Self.response("application/json", try await feed.look())
            }
        }
        router.get("/api/events") { _, _ in await events() }
        router.get("/api/batch") { request, _ in
            await Self.json { () throws(OperationError) in try await answers.batch(Self.text("name", of: request)) }
        }
        router.get("/api/files") { request, _ in
            await Self.json { () throws(OperationError) in try await answers.files(Self.files(of: request)) }
        }
        router.get("/api/export") { request, context in
            await Self.answer { () throws(OperationError) in try await export(request, over: context.connection) }
        }
        router.get("/api/node") { request, _ in
            await Self.json { () throws(OperationError) in try await answers.node(Self.text("name", of: request)) }
        }
        router.get("/api/review") { request, _ in
            await Self.json { () throws(OperationError) in
                let below = Self.value("below", of: request).flatMap { Float($0) } ?? 60
                guard (0...100).contains(below) else {
                    throw OperationError("`below` is a confidence, 0 to 100", kind: .badUsage)
                }
                let offset = Self.value("offset", of: request).map { Int($0) } ?? 0
                guard let offset, Self.offsets.contains(offset) else {
                    throw OperationError("`offset` is 0 to \(Self.offsets.upperBound)", kind: .badUsage)
                }
                return try await answers.review(
                    ReviewQuestion(
                        batch: Self.value("batch", of: request), below: below, offset: offset,
                        limit: try Self.limit(of: request)))
            }
        }
        router.get("/api/search") { request, _ in
            await Self.json { () throws(OperationError) in
                try await answers.search(
                    SearchQuestion(
                        query: Self.text("q", of: request), batch: Self.value("batch", of: request),
                        limit: try Self.limit(of: request)))
            }
        }
        router.get("/api/page") { request, _ in
            await Self.json { () throws(OperationError) in try await answers.page(Self.page(of: request)) }
        }
        router.get("/api/picture") { request, _ in
            await Self.answer { () throws(OperationError) in
                let picture = try await answers.picture(Self.page(of: request))
                return Self.response(picture.format.rawValue, ByteBuffer(bytes: picture.bytes))
            }
        }
    }

    // MARK: Questions

    /// A part of the address behind the question mark; nil where it is not there or empty.
    private static func value(_ name: String, of request: Request) -> String? {
        let value = request.uri.queryParameters.get(name)
        return value.flatMap { $0.isEmpty ? nil : $0 }
    }

    private static func text(_ name: String, of request: Request) throws(OperationError) -> String {
        guard let value = value(name, of: request) else {
            throw OperationError("the URL is missing `\(name)`", kind: .badUsage)
        }
        return value
    }

    private static func limit(of request: Request) throws(OperationError) -> Int {
        guard let text = value("limit", of: request) else { return 50 }
        guard let limit = Int(text), listLimit.contains(limit) else {
            throw OperationError("`limit` is \(listLimit.lowerBound) to \(listLimit.upperBound)", kind: .badUsage)
        }
        return limit
    }

    private static func page(of request: Request) throws(OperationError) -> PageQuestion {
        let job = try text("job", of: request)
        guard job.utf8.count == 32, job.utf8.allSatisfy({ Character(UnicodeScalar($0)).isHexDigit }) else {
            throw OperationError("`job` is 32 hexadecimal digits", kind: .badUsage)
        }
        let name = value("file_page", of: request) == nil ? "page" : "file_page"
        guard let text = value(name, of: request) else { return PageQuestion(job: job, page: nil) }
        guard let page = Int(text), page > 0 else {
            throw OperationError("`\(name)` is a number from 1", kind: .badUsage)
        }
        return PageQuestion(job: job, page: page, isOfFile: name == "file_page")
    }

    private static func files(of request: Request) throws(OperationError) -> FilesQuestion {
        let stateName = value("state", of: request)
        let state = stateName.flatMap(FilesQuestion.State.init)
        guard (state == nil) == (stateName == nil) else {
            let states = FilesQuestion.State.allCases.map(\.rawValue).joined(separator: ", ")
            throw OperationError("there is no such state", hint: "states: \(states)", kind: .badUsage)
        }
        let text = value("q", of: request) ?? ""
        guard text.utf8.count <= filterByteCount else {
            throw OperationError("`q` is longer than \(filterByteCount) bytes", kind: .badUsage)
        }
        guard let after = Data(base64Encoded: value("after", of: request) ?? "") else {
            throw OperationError("`after` is the `next` of the previous answer", kind: .badUsage)
        }
        return FilesQuestion(
            batch: value("batch", of: request), text: text, state: state, after: Array(after),
            limit: try limit(of: request))
    }

    // MARK: Answers

    /// A batch as a file; a browser saves it under the name of the batch.
    private func export(
        _ request: Request, over connection: any Channel
    ) async throws(OperationError) -> Response {
        let batch = try Self.text("batch", of: request)
        guard let format = Download.Format(rawValue: try Self.text("format", of: request)) else {
            let formats = Download.Format.allCases.map(\.rawValue).joined(separator: ", ")
            throw OperationError("there is no such format", hint: "formats: \(formats)", kind: .badUsage)
        }
        guard let isPartial = Bool(Self.value("partial", of: request) ?? "false") else {
            throw OperationError("`partial` is true or false", kind: .badUsage)
        }
        let download = try await answers.download(batch, as: format, isPartial: isPartial, isForExcel: true)
        return Delivery(connection: connection, patience: patience).response(
            of: download, batch: batch, format: format, isPartial: isPartial)
    }

    /// Server-sent events: the overview now, and at every change.
    private func events() async -> Response {
        guard let news = feed.follow() else {
            return Self.failure(
                OperationError("too many dashboard tabs are open", hint: "close some", kind: .unavailable))
        }
        return await Self.answer { () throws(OperationError) in
            let first = try await feed.recent()
            var response = Response(
                status: .ok,
                body: ResponseBody { writer in
                    // The browser comes back by itself, after so many milliseconds.
                    try await writer.write(ByteBuffer(string: "retry: 2000\n"))
                    try await writer.write(contentsOf: Self.event(first))
                    for await overview in news.cancelOnGracefulShutdown() {
                        try await writer.write(contentsOf: Self.event(overview))
                    }
                    try await writer.finish(nil)
                })
            response.headers[.contentType] = "text/event-stream"
            return response
        }
    }

    /// Written once for all pages: only what stands around it is each one's own.
    private static func event(_ json: ByteBuffer) -> [ByteBuffer] {
        [ByteBuffer(string: "data: "), json, ByteBuffer(string: "\n\n")]
    }

    private static func json(
        _ make: () async throws(OperationError) -> some Encodable
    ) async -> Response {
        await answer { () throws(OperationError) in
            response("application/json", ByteBuffer(bytes: try JSONText.data(try await make())))
        }
    }

    private static func answer(_ make: () async throws(OperationError) -> Response) async -> Response {
        do throws(OperationError) { return try await make() } catch { return failure(error) }
    }

    private struct Complaint: Encodable {
        let error: String
        let hint: String
    }

    static func failure(_ failure: OperationError, status: HTTPResponse.Status? = nil) -> Response {
        let body = (try? JSONText.data(Complaint(error: failure.message, hint: failure.hint))) ?? Data()
        return response("application/json", ByteBuffer(bytes: body), status: status ?? failure.usualStatus)
    }

    static func file(_ file: StaticFile, status: HTTPResponse.Status = .ok) -> Response {
        response(file.type, file.body, status: status)
    }

    private static func response(
        _ type: String, _ body: ByteBuffer, status: HTTPResponse.Status = .ok
    ) -> Response {
        Response(status: status, headers: [.contentType: type], body: ResponseBody(byteBuffer: body))
    }
}
