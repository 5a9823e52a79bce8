// Every route of the API. Dispatch, the checks of arguments and the OpenAPI document all come from these rows.

import ClusterModel
import Dashboard
import HTTPTypes
import Hummingbird
import OCRClient
import Operations
import Results

/// The parameters that several routes share.
private enum Parameter {
    /// The most items of one page of a list.
    static let pageLimit: Int = 500
    /// The longest long poll, below the idle timeouts of common proxies.
    static let waitSeconds: Int = 55

    static let batchName: Schema = .text(1...Limits.batchNameByteCount)
    static let batch: Schema.Field = .required("batch", batchName, "The name of the batch.")
    static let job: Schema.Field = .required("id", .hex(32), "The id of a job.")
    static let wait: Schema.Field = .optional(
        "wait", .integer(0...waitSeconds), "Seconds to wait for a final state before responding.")
    static let partial: Schema.Field = .optional(
        "partial", .flag, "Accept a result that is damaged, or lacks pages or files.")
    static let language: Schema.Field = .optional(
        "language", .text(1...Limits.languageByteCount), "Such as deu, deu+eng or auto.")
    static let format: Schema.Field = .optional(
        "format", .choice(DocumentFormat.allCases.map(\.rawValue)), "The default is text.")
    static let excel: Schema.Field = .optional(
        "excel", .flag,
        "With the format tables: add a byte order mark, and prefix text that looks like a formula with '.")
    static let omitRunningHeads: Schema.Field = .optional(
        "omit_running_heads", .flag, "With the format markdown: leave out running heads and page numbers.")
    static let failed: Schema.Field = .optional("failed", .flag, "Dismiss the failed jobs instead.")
    static let fileName: Schema.Field = .optional(
        "name", .text(1...IncomingFile.nameLength), "The name of a file that is sent as the body.")
    static let folders: Schema.Field = .optional(
        "folders", .flag, "Keep the folders in the names of the files.")
    static let paging: [Schema.Field] = [
        .optional("limit", .integer(1...pageLimit), "Items per page. The default is 100."),
        .optional("cursor", .hex(nil), "The `next` of the previous page."),
    ]
    static let webhook: [Schema.Field] = [
        .required("url", .text(1...2_048), "Its host must be in [api] webhooks."),
        .required("secret", .text(16...256), "The key of the signature: whsec_ and Base64."),
    ]
    static let submission: [Schema.Field] =
        [
            .optional(
                "batch", batchName, "Created if it does not exist. The default depends on the sources and options."),
            language, .optional("priority", .integer(Limits.priorityRange), "Higher runs first."),
            .optional("sink", .text(1...Limits.sourceByteCount), "A folder or S3 prefix in [api] sinks."),
        ] + options
    static let options: [Schema.Field] = Profile.options.map(Schema.Field.init)
    /// The options that apply without a batch.
    static let localOptions: [Schema.Field] = options.filter { $0.name != "outputs" && $0.name != "reader" }
    static let named: [Schema.Field] = [
        batch, .required("source", .text()), .required("bytes", .integer()), .required("fingerprint", .integer()),
    ]
}

extension API {
    private static let documentTypes: [String] = DocumentFormat.allCases.map(\.mediaType)

    /// All routes of the API. A request holds a permit while it runs, if its route has a limit.
    var routes: [Route] {
        (recognitionRoutes + batchRoutes + jobRoutes + lineRoutes + iiifRoutes + probeRoutes + commandLineRoutes).map {
            route in
            var limited: Route = route
            limited.handle = { call in
                let permit: Permits.Permit? = try permits(for: route)?.take()
                defer { withExtendedLifetime(permit) {} }
                return switch route.body {
                case .file, .files: try await serving { try await route.handle(call) }
                case .none, .json: try await route.handle(call)
                }
            }
            return limited
        }
    }

    /// Returns the permits that limit concurrent requests to a route; nil if it needs neither a body nor a role.
    private func permits(for route: Route) -> Permits? {
        switch route.body {
        case .none: route.role == nil ? nil : queries
        case .json, .file, .files: transfers
        }
    }

    private var recognitionRoutes: [Route] {
        [
            Route(
                method: .post, path: "/v1/ocr", name: "recognise",
                summary: "Recognise one file ahead of batch work, and return its document.", role: .operating,
                parameters: [
                    Parameter.format, Parameter.language, Parameter.fileName, Parameter.partial, Parameter.excel,
                    Parameter.omitRunningHeads,
                ] + Parameter.localOptions, body: .file, reply: .media(Self.documentTypes), endsWithCaller: true,
                handle: { try await recognise($0) }),
            Route(
                method: .post, path: "/v1/ocr/json", name: "recogniseJson",
                summary: "The same with format=json, for clients that parse a response by its operation.",
                role: .operating,
                parameters: [Parameter.language, Parameter.fileName, Parameter.partial] + Parameter.localOptions,
                body: .file, reply: .json(.document), endsWithCaller: true,
                handle: { try await recognise($0, as: .json) }),
            Route(
                method: .get, path: "/v1/search", name: "search",
                summary: "Find pages, exact matches and best file first.",
                role: .reading,
                parameters: [
                    .required(
                        "q", .text(1...1_000),
                        "Words, \"phrases\", prefix*, AND, OR and NOT. name~ also finds the name with OCR errors."),
                    .optional(
                        "name", .flag, "The words are names: also find their misreadings and names that sound alike."),
                    .optional(
                        "variants", .text(1...4_000),
                        "Groups of names that stand for one another, as in Schwarz,Black;Weiss,White. Implies name."),
                    .optional("batch", Parameter.batchName, "The default is all batches."), Parameter.partial,
                ] + Parameter.paging, reply: .json(.hits), handle: { try await search($0) }),
        ]
    }

    private var batchRoutes: [Route] {
        [
            Route(
                method: .post, path: "/v1/batches", name: "submitSources",
                summary: "Submit S3 prefixes, URLs, or paths on the node. Repeating the request adds nothing twice.",
                role: .operating,
                body: .json(
                    [
                        .required(
                            "sources", .array(.text(1...Limits.sourceByteCount), 1...Limits.submissionChunkCount),
                            "Each must be in [api] sources."), .optional("webhook", .object(Parameter.webhook)),
                    ] + Parameter.submission), reply: .json(.submission, status: 202),
                handle: { try await submitSources($0) }),
            Route(
                method: .get, path: "/v1/batches", name: "listBatches", summary: "List the batches by name.",
                role: .reading,
                parameters: Parameter.paging, reply: .json(.page(of: .listedBatch)),
                handle: { try await listBatches($0) }),
            Route(
                method: .get, path: "/v1/batches/{batch}", name: "getBatch",
                summary: "Get or wait for the state of a batch.",
                role: .reading, parameters: [Parameter.batch, Parameter.wait], reply: .json(.batch),
                handle: { try await batchState($0) }),
            Route(
                method: .delete, path: "/v1/batches/{batch}", name: "deleteBatch",
                summary: "Delete a batch with its jobs, results and uploads.", role: .operating,
                parameters: [Parameter.batch],
                reply: .json(.changed), handle: { try await deleteBatch($0) }),
            Route(
                method: .post, path: "/v1/batches/{batch}/retry", name: "retryBatch",
                summary: "Run the failed and cancelled jobs again.", role: .operating, parameters: [Parameter.batch],
                reply: .json(.changed), handle: { try await retry(JobSelection(batch: $0.text("batch"))) }),
            Route(
                method: .post, path: "/v1/batches/{batch}/cancel", name: "cancelBatch",
                summary: "Cancel the pending jobs.",
                role: .operating, parameters: [Parameter.batch, Parameter.failed], reply: .json(.changed),
                handle: { try await cancel(JobSelection(batch: $0.text("batch")), $0) }),
            Route(
                method: .post, path: "/v1/batches/{batch}/webhooks", name: "addWebhook",
                summary: "Have a URL notified when the batch has a final state.", role: .operating,
                parameters: [Parameter.batch],
                body: .json(Parameter.webhook), reply: .json(.batch, status: 202), handle: { try await addWebhook($0) }),
            Route(
                method: .get, path: "/v1/batches/{batch}/export", name: "exportBatch",
                summary: "Stream all results. Formats with one file per source or table are tar archives.",
                role: .reading,
                parameters: [
                    Parameter.batch,
                    .optional("format", .choice(ExportFormat.allCases.map(\.rawValue)), "The default is jsonl."),
                    Parameter.partial, Parameter.excel, Parameter.omitRunningHeads,
                    .optional("base_url", .text(1...2_048), "With the format iiif: where it will be published."),
                    .optional("image_url", .text(1...2_048), "With the format iiif: the template of image URLs."),
                ], reply: .media(ExportFormat.allCases.map(\.mediaType)), handle: { try await export($0) }),
        ]
    }

    private var jobRoutes: [Route] {
        [
            Route(
                method: .post, path: "/v1/jobs", name: "upload",
                summary: "Upload files to a batch. Repeating the request adds nothing twice.", role: .operating,
                parameters: [Parameter.fileName, Parameter.folders] + Parameter.submission, body: .files,
                reply: .json(.submission, status: 202),
                handle: { try await upload($0) }),
            Route(
                method: .get, path: "/v1/jobs", name: "listJobs", summary: "List the files of a batch by source.",
                role: .reading,
                parameters: [Parameter.batch, .optional("state", .jobState), Parameter.partial] + Parameter.paging,
                reply: .json(.page(of: .job)),
                handle: { try await listJobs($0) }),
            Route(
                method: .get, path: "/v1/jobs/{id}", name: "getJob", summary: "Get or wait for the state of a file.",
                role: .reading, parameters: [Parameter.job, Parameter.wait], reply: .json(.job),
                handle: { try await jobState($0) }),
            Route(
                method: .get, path: "/v1/jobs/{id}/document", name: "getDocument",
                summary:
                    "Get the document of a file. Formats other than text, json, tables and markdown must be among the batch's outputs.",
                role: .reading,
                parameters: [
                    Parameter.job, Parameter.format, Parameter.partial, Parameter.excel, Parameter.omitRunningHeads,
                ],
                reply: .media(Self.documentTypes),
                handle: { try await document($0) }),
            Route(
                method: .get, path: "/v1/jobs/{id}/document/json", name: "getDocumentJson",
                summary: "The same with format=json, for clients that parse a response by its operation.",
                role: .reading, parameters: [Parameter.job, Parameter.partial], reply: .json(.document),
                handle: { try await document($0, as: .json) }),
            Route(
                method: .post, path: "/v1/jobs/{id}/retry", name: "retryJob",
                summary: "Run the failed and cancelled parts of a file again.", role: .operating,
                parameters: [Parameter.job],
                reply: .json(.changed), handle: { try await retry(parts(of: $0)) }),
            Route(
                method: .post, path: "/v1/jobs/{id}/cancel", name: "cancelJob",
                summary: "Cancel the pending parts of a file.",
                role: .operating, parameters: [Parameter.job, Parameter.failed], reply: .json(.changed),
                handle: { try await cancel(allParts(of: $0), $0) }),
        ]
    }

    private var probeRoutes: [Route] {
        [
            Route(
                method: .get, path: "/healthz", name: "health", summary: "Succeeds while the process responds.",
                role: nil,
                reply: .json(.health), handle: { _ in healthy }),
            Route(
                method: .get, path: "/readyz", name: "readiness",
                summary: "Succeeds while the node accepts work: not while it starts, drains, or cannot join or write.",
                role: nil,
                reply: .json(.health), handle: { _ in try await readiness() }),
            Route(
                method: .get, path: "/openapi.json", summary: "This table.", role: nil,
                handle: { _ in OpenAPI.document(of: routes).response() }),
        ]
    }

    /// For `--server` (docs/internals/protocol.md#remote-commands).
    private var commandLineRoutes: [Route] {
        [
            Route(
                method: .get, path: "/v1/rpc/upload", summary: "Whether a file is done already.",
                role: .operating,
                parameters: Parameter.named + [.optional("companion", .integer())],
                handle: { try await uploadState($0) }),
            Route(
                method: .put, path: "/v1/rpc/upload", summary: "Store a file.", role: .operating,
                parameters: Parameter.named,
                body: .file, handle: { try await storeUpload($0) }),
            Route(
                method: .post, path: "/v1/rpc/{method}", summary: "Call the admin interface.", role: .reading,
                parameters: [.required("method", .text())], endsWithCaller: true, handle: { try await tunnel($0) }),
        ]
    }
}

extension Schema.Field {
    /// Integers among which an option's values are looked for.
    private static let searched: ClosedRange<Int> = 0...10_000

    /// A recognition option as an argument.
    fileprivate init(_ option: Profile.Option) {
        let schema: Schema
        switch option.kind {
        case .flag: schema = .flag
        case .choice(let names): schema = .choice(names)
        case .list: schema = .array(.choice(Profile.Output.allCases.map(\.rawValue)), 1...Profile.Output.allCases.count)
        case .text, .assignments, .lines: schema = .text()
        case .integer:
            let valid: [Int] = Self.searched.filter { option.accepts(String($0)) }
            let span: ClosedRange<Int> = (valid.first ?? 0)...(valid.last ?? 0)
            schema = span.count == valid.count ? .integer(span) : .integers(valid)
        }
        self = .optional(option.name, schema, option.help)
    }
}
