// Addresses and what they answer.

import ClusterModel
import FoundationEssentials
import HTTPTypes
import Hummingbird
import NIOCore
import Reports
import Results
import ServiceLifecycle

/// Everything that is served. Who may see it is decided in `Gate` before.
struct Routes: Sendable {
    let answers: any Answers
    let feed: OverviewFeed
    let settings: DashboardSettings
    /// The routes for programs.
    var api: [Route] = []
    var meter = APIMeter(slots: 0)

    /// Addresses of pages; the one document fills itself.
    static let pages = ["/", "/batch", "/files", "/upload", "/page", "/review", "/search", "/nodes", "/node"]
    /// The one address that takes changes.
    static let changePath = "/api/change"
    static let metricsPath: String = "/metrics"
    private static let changeByteCount = 16 << 10
    private static let filterLength: Int = 1 << 10
    private static let usualLimit: Int = 50
    /// Whoever has seen more pages than that knows where to draw the line.
    private static let offsets = 0...9_500

    var table: RouteTable { RouteTable(routes: dashboard + api, spell: settings.spell, explain: answers.explain) }

    func router() -> Router<VisitContext> {
        let router = Router(context: VisitContext.self, options: .autoGenerateHeadEndpoints)
        router.add(middleware: Gate(settings: settings, table: table, meter: meter))
        let shell: Response = StaticFile.shell(program: settings.program)
        for path in Self.pages { router.get(RouterPath(path)) { _, _ in shell } }
        router.get("/assets/:name") { _, context in
            context.parameters.get("name").flatMap { StaticFile.assets[$0] }
                ?? OperationError("there is no such file", kind: .notFound).complaint()
        }
        return router
    }

    private var dashboard: [Route] {
        let name: Schema.Field = .required("name", .text())
        let batch: Schema.Field = .optional("batch", .text())
        let limit: Schema.Field = .optional("limit", .integer(1...500))
        let page: [Schema.Field] =
            [.required("job", .hex(32))]
            + ["page", "file_page"].map { .optional($0, .integer(1...Int(Int32.max))) }
        let files: [Schema.Field] = [
            batch, limit, .optional("state", .choice(Outcome.allCases.map(\.name))),
            .optional("q", .text(0...Self.filterLength)), .optional("after", .text()),
        ]
        let download: [Schema.Field] = [
            .required("batch", .text()), .required("format", .choice(ExportFormat.allCases.map(\.rawValue))),
            .optional("partial", .flag),
        ]
        let review: [Schema.Field] = [
            batch, limit, .optional("below", .decimal(0...100)), .optional("offset", .integer(Self.offsets)),
            .optional("accuracy", .decimal(0...100)),
        ]
        let search: [Schema.Field] = [
            .required("q", .text()), batch, limit, .optional("partial", .flag), .optional("name", .flag),
        ]
        return [
            Self.get(Self.metricsPath) { _ in
                var metrics = Exposition(try await answers.metrics())
                metrics.add(meter.counts)
                return Response(Array(metrics.text.utf8), type: Exposition.contentType)
            },
            Self.get("/api/session") {
                try Self.json(
                    JSONValue.object([
                        ("page_token", .text(settings.rules.pageToken)), ("may_change", .bool($0.role == .operating)),
                    ]))
            },
            Self.get("/api/overview") { _ in Response(Array(buffer: try await feed.poll()), type: "application/json") },
            Self.get("/api/events") { _ in try await events() },
            Self.get("/api/batch", [name]) { try Self.json(await answers.batch($0.text("name") ?? "")) },
            Self.get("/api/node", [name]) { try Self.json(await answers.node($0.text("name") ?? "").answer) },
            Self.get("/api/files", files) { try await self.files($0) },
            Self.get("/api/export", download) { try await export($0) },
            Self.get("/api/review", review) { call in
                let accuracy: Float = call.text("accuracy").flatMap { Float($0) } ?? PageThreshold.review.limit
                let confidence: PageThreshold? = call.text("below").flatMap { Float($0) }.map { PageThreshold($0) }
                return try Self.json(
                    await answers.review(
                        call.text("batch"), below: confidence ?? PageThreshold(accuracy, isAccuracy: true),
                        offset: call.integer("offset") ?? 0, limit: call.integer("limit") ?? Self.usualLimit))
            },
            Self.get("/api/search", search) { call in
                try Self.json(
                    await answers.search(
                        call.text("q") ?? "", in: call.text("batch"), limit: call.integer("limit") ?? Self.usualLimit,
                        isName: call.flag("name"), isPartial: call.flag("partial")))
            },
            Self.get("/api/page", page) { try Self.json(await answers.page(Self.page(of: $0))) },
            Self.get("/api/picture", page) { Response(try await answers.picture(Self.page(of: $0))) },
            Self.get("/api/thumbnail", page) { Response(try await answers.thumbnail(Self.page(of: $0))) },
            Self.get("/api/words", page) { try Self.json(await answers.words(Self.page(of: $0))) },
            Self.get("/api/upload-options") { _ in try Self.json(await answers.uploadOptions()) },
            Route(method: .post, path: Self.changePath, role: .operating) { try await change($0) },
        ]
    }

    private static func get(
        _ path: String, _ parameters: [Schema.Field] = [], handle: @escaping @Sendable (Call) async throws -> Response
    ) -> Route {
        Route(method: .get, path: path, role: .reading, parameters: parameters, handle: handle)
    }

    private static func page(of call: Call) -> PageQuestion {
        let ofFile: Int? = call.integer("file_page")
        return PageQuestion(job: call.text("job") ?? "", page: ofFile ?? call.integer("page"), isOfFile: ofFile != nil)
    }

    private func files(_ call: Call) async throws -> Response {
        guard let after = Data(base64Encoded: call.text("after") ?? "") else {
            throw OperationError("`after` is the `next` of the previous answer", kind: .badUsage)
        }
        let query = JobQuery(
            batch: call.text("batch"), state: call.text("state").flatMap(JobQuery.State.init),
            limit: call.integer("limit") ?? Self.usualLimit)
        return try Self.json(await answers.files(query, after: Array(after), containing: call.text("q") ?? ""))
    }

    private func change(_ call: Call) async throws -> Response {
        guard let body = try? await call.request.body.collect(upTo: Self.changeByteCount) else {
            throw OperationError("the change is too long", kind: .badUsage)
        }
        let answer: ChangeAnswer = try await answers.change(Change(json: Array(body.readableBytesView)))
        // Who has changed something wants to see it.
        _ = try? await feed.poll()
        return try Self.json(answer)
    }

    /// A batch as a file; a browser saves it under the name of the batch.
    private func export(_ call: Call) async throws -> Response {
        let (batch, isPartial): (String, Bool) = (call.text("batch") ?? "", call.flag("partial"))
        let format: ExportFormat = call.text("format").flatMap(ExportFormat.init(rawValue:)) ?? .jsonl
        let download = try await answers.download(
            batch, as: format, isPartial: isPartial, style: DocumentStyle(isForExcel: true))
        return Delivery(connection: call.connection).response(
            of: download, batch: batch, format: format, isPartial: isPartial)
    }

    /// Server-sent events: the overview now, and at every change.
    private func events() async throws -> Response {
        guard let changes = feed.follow() else {
            throw OperationError("too many dashboard tabs are open", hint: "close some", kind: .unavailable)
        }
        let first = try await feed.recent()
        return Response(
            status: .ok, headers: [.contentType: "text/event-stream"],
            body: ResponseBody { writer in
                // The browser comes back by itself, after so many milliseconds.
                try await writer.write(ByteBuffer(string: "retry: 2000\n"))
                try await writer.write(contentsOf: Self.event(first))
                for await overview in changes.cancelOnGracefulShutdown() {
                    try await writer.write(contentsOf: Self.event(overview))
                }
                try await writer.finish(nil)
            })
    }

    /// Written once for all pages: only what stands around it is each one's own.
    private static func event(_ json: ByteBuffer) -> [ByteBuffer] {
        [ByteBuffer(string: "data: "), json, ByteBuffer(string: "\n\n")]
    }

    private static func json(_ answer: some Encodable) throws -> Response {
        Response(Array(try JSONText.data(answer)), type: "application/json")
    }
}
