// Every route of the API. Dispatch, the checks of arguments and the OpenAPI document all come from this table.

import ClusterModel
import Dashboard
import HTTPTypes
import Operations

extension Route {
    /// The most items of one page of a list.
    static let pageLimit: Int = 500
    /// The longest long poll, below the idle timeouts of common proxies.
    private static let waitSeconds: Int = 55

    private static let batchName: Schema = .text(1...Limits.batchNameByteCount)
    private static let batch: Schema.Field = .required("batch", batchName, "The name of the batch.")
    private static let job: Schema.Field = .required("id", .hex(32), "The id of a job.")
    private static let wait: Schema.Field = .optional(
        "wait", .integer(0...waitSeconds), "Seconds to wait for a final state before responding.")
    private static let partial: Schema.Field = .optional("partial", .flag, "Accept a result that lacks pages or files.")
    private static let language: Schema.Field = .optional(
        "language", .text(1...Limits.languageByteCount), "Such as deu, deu+eng or auto. In a URL, write + as %2B.")
    private static let format: Schema.Field = .optional(
        "format", .choice(DocumentFormat.allCases.map(\.rawValue)), "The default is text.")
    private static let excel: Schema.Field = .optional(
        "excel", .flag,
        "With the format tables: add a byte order mark, and prefix text that looks like a formula with '.")
    private static let fileName: Schema.Field = .optional(
        "name", .text(1...IncomingFile.nameLength), "The name of a file that is sent as the body.")
    private static let paging: [Schema.Field] = [
        .optional("limit", .integer(1...pageLimit), "Items per page. The default is 100."),
        .optional("cursor", .hex(nil), "The `next` of the previous page."),
    ]
    private static let webhook: [Schema.Field] = [
        .required("url", .text(1...2_048), "Its host must be in [api] webhooks."),
        .required("secret", .text(16...256), "The key of the signature."),
    ]
    private static let submission: [Schema.Field] =
        [
            .optional(
                "batch", batchName, "Created if it does not exist. The default depends on the sources and options."),
            language, .optional("priority", .integer(Limits.priorityRange), "Higher runs first."),
            .optional("sink", .text(1...Limits.sourceByteCount), "A folder or S3 prefix in [api] sinks."),
        ] + Profile.options.map(Schema.Field.init)

    static let all: [Route] = recognition + batches + jobs + service + commandLine

    private static let documentTypes: [String] = DocumentFormat.allCases.map(\.mediaType)

    private static let recognition: [Route] = [
        Route(
            method: .post, path: "/v1/ocr", name: "recognise",
            summary: "Recognise one file ahead of batch work, and return its document.", role: .operating,
            parameters: [format, language, fileName, partial, excel]
                + Profile.options.filter { $0.name != "outputs" && $0.name != "reader" }.map(Schema.Field.init),
            body: .files, reply: .media(documentTypes), handle: { try await $0.recognise($1) }),
        Route(
            method: .get, path: "/v1/search", name: "search", summary: "Find pages, best file first.", role: .reading,
            parameters: [
                .required("q", .text(1...1_000), "Words, \"phrases\", prefix*, AND, OR and NOT."),
                .optional("batch", batchName, "The default is all batches."), partial,
            ] + paging, reply: .json(.page(of: .hit)), handle: { try await $0.search($1) }),
    ]

    private static let batches: [Route] = [
        Route(
            method: .post, path: "/v1/batches", name: "submitSources",
            summary: "Submit S3 prefixes, URLs, or paths on the node. Repeating the request adds nothing twice.",
            role: .operating,
            body: .json(
                [
                    .required(
                        "sources", .array(.text(1...Limits.sourceByteCount), 1...Limits.submissionChunkCount),
                        "Each must be in [api] sources."), .optional("webhook", .object(webhook)),
                ] + submission), reply: .json(.submission, status: 202), handle: { try await $0.submitSources($1) }),
        Route(
            method: .get, path: "/v1/batches", name: "listBatches", summary: "List the batches by name.",
            role: .reading,
            parameters: paging, reply: .json(.page(of: .listedBatch)), handle: { try await $0.listBatches($1) }),
        Route(
            method: .get, path: "/v1/batches/{batch}", name: "getBatch",
            summary: "Get or wait for the state of a batch.",
            role: .reading, parameters: [batch, wait], reply: .json(.batch), handle: { try await $0.batchState($1) }),
        Route(
            method: .delete, path: "/v1/batches/{batch}", name: "deleteBatch",
            summary: "Delete a batch with its jobs, results and uploads.", role: .operating, parameters: [batch],
            reply: .json(.changed), handle: { try await $0.deleteBatch($1) }),
        Route(
            method: .post, path: "/v1/batches/{batch}/retry", name: "retryBatch",
            summary: "Run the failed and cancelled jobs again.", role: .operating, parameters: [batch],
            reply: .json(.changed), handle: { try await $0.retry(batch: $1.text("batch")) }),
        Route(
            method: .post, path: "/v1/batches/{batch}/cancel", name: "cancelBatch", summary: "Cancel the pending jobs.",
            role: .operating, parameters: [batch], reply: .json(.changed),
            handle: { try await $0.cancel(batch: $1.text("batch")) }),
        Route(
            method: .post, path: "/v1/batches/{batch}/webhooks", name: "addWebhook",
            summary: "Have a URL notified when the batch has a final state.", role: .operating, parameters: [batch],
            body: .json(webhook), reply: .json(.batch, status: 202), handle: { try await $0.addWebhook($1) }),
        Route(
            method: .get, path: "/v1/batches/{batch}/export", name: "exportBatch",
            summary: "Stream all results. Formats with one file per source or table are tar archives.", role: .reading,
            parameters: [
                batch, .optional("format", .choice(Download.Format.allCases.map(\.rawValue)), "The default is jsonl."),
                partial, excel,
            ], reply: .media(Download.Format.allCases.map(\.type)), handle: { try await $0.export($1) }),
    ]

    private static let jobs: [Route] = [
        Route(
            method: .post, path: "/v1/jobs", name: "upload",
            summary: "Upload files to a batch. Repeating the request adds nothing twice.", role: .operating,
            parameters: [fileName] + submission, body: .files, reply: .json(.submission, status: 202),
            handle: { try await $0.upload($1) }),
        Route(
            method: .get, path: "/v1/jobs", name: "listJobs", summary: "List the files of a batch by source.",
            role: .reading, parameters: [batch, .optional("state", .jobState), partial] + paging,
            reply: .json(.page(of: .job)),
            handle: { try await $0.listJobs($1) }),
        Route(
            method: .get, path: "/v1/jobs/{id}", name: "getJob", summary: "Get or wait for the state of a file.",
            role: .reading, parameters: [job, wait], reply: .json(.job), handle: { try await $0.jobState($1) }),
        Route(
            method: .get, path: "/v1/jobs/{id}/document", name: "getDocument",
            summary:
                "Get the document of a file. Formats other than text, json and tables must be among the batch's outputs.",
            role: .reading, parameters: [job, format, partial, excel], reply: .media(documentTypes),
            handle: { try await $0.document($1) }),
        Route(
            method: .post, path: "/v1/jobs/{id}/retry", name: "retryJob",
            summary: "Run the failed and cancelled parts of a file again.", role: .operating, parameters: [job],
            reply: .json(.changed), handle: { try await $0.retry(jobs: $0.parts(of: $1)) }),
        Route(
            method: .post, path: "/v1/jobs/{id}/cancel", name: "cancelJob",
            summary: "Cancel the pending parts of a file.",
            role: .operating, parameters: [job], reply: .json(.changed),
            handle: { try await $0.cancel(jobs: $0.parts(of: $1)) }),
    ]

    private static let service: [Route] = [
        Route(
            method: .get, path: "/healthz", name: "health", summary: "Succeeds while the process responds.", role: nil,
            reply: .json(.health), handle: { api, _ in api.healthy }),
        Route(
            method: .get, path: "/readyz", name: "readiness",
            summary: "Succeeds while the node accepts work: not while it starts, drains, or cannot join or write.",
            role: nil,
            reply: .json(.health), handle: { api, _ in try await api.readiness() }),
        Route(
            method: .get, path: "/openapi.json", name: nil, summary: "This table.", role: nil, reply: .media([]),
            handle: { _, _ in OpenAPI.document.response() }),
    ]

    private static let named: [Schema.Field] = [
        batch, .required("source", .text()), .required("bytes", .integer()), .required("fingerprint", .integer()),
    ]

    /// For `--server` (docs/internals/protocol.md#remote-commands).
    private static let commandLine: [Route] = [
        Route(
            method: .get, path: "/v1/rpc/upload", name: nil, summary: "Whether a file is done already.",
            role: .operating,
            parameters: named, reply: .media([]), handle: { try await $0.uploadState($1) }),
        Route(
            method: .put, path: "/v1/rpc/upload", name: nil, summary: "Store a file.", role: .operating,
            parameters: named,
            body: .files, reply: .media([]), handle: { try await $0.storeUpload($1) }),
        Route(
            method: .post, path: "/v1/rpc/{method}", name: nil, summary: "Call the admin interface.", role: .reading,
            parameters: [.required("method", .text())], reply: .media([]), handle: { try await $0.tunnel($1) }),
    ]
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
