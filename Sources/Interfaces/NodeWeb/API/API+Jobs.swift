// The routes about single files. To a caller, a job is a whole file, however many parts the cluster has made of it.

import ClusterModel
import Dashboard
import Hummingbird
import NodeServices
import NodeSupport
import OCRClient
import Operations
import Reports
import Results
import Submission

extension API {
    /// The range of pauses between two checks of a job during a long poll.
    private static let pollPauses: ClosedRange<Duration> = .milliseconds(25) ... .milliseconds(500)

    private func file(of call: Call) async throws -> FileDetail {
        guard let bits = Bits128(hex: call.text("id") ?? "") else {
            throw OperationError.badUsage("`id` is not a job's id")
        }
        return try await file(of: JobTarget(id: bits.hex))
    }

    private func file(of target: JobTarget, in batch: String? = nil) async throws -> FileDetail {
        guard let file = try await admin.file(of: target, in: batch) else {
            throw OperationError("jobs are moving between nodes", hint: "try again", kind: .unavailable)
        }
        return file
    }

    /// The current parts of the file that a request names.
    func parts(of call: Call) async throws -> JobSelection {
        JobSelection(ids: try await file(of: call).jobs.map(\.line.job))
    }

    /// All parts of that file. `parts` has only the first one while that is pending.
    func allParts(of call: Call) async throws -> JobSelection {
        let file: FileDetail = try await file(of: call)
        return JobSelection(batch: file.batch, sources: [file.jobs[0].line.source.bytes])
    }

    func jobState(_ call: Call) async throws -> Response {
        let deadline: ContinuousClock.Instant = .now + .seconds(call.integer("wait") ?? 0)
        var pause: Duration = Self.pollPauses.lowerBound
        while true {
            let file: FileDetail = try await file(of: call)
            guard file.result.outcome == .pending, .now < deadline else { return file.json.response() }
            try await Task.sleep(until: min(.now + pause, deadline))
            pause = min(pause * 3 / 2, Self.pollPauses.upperBound)
        }
    }

    func listJobs(_ call: Call) async throws -> Response {
        let paging = Paging(call)
        let outcome: Outcome? = call.text("state").flatMap { Outcome(name: $0) }
        let query = JobQuery(
            batch: call.text("batch") ?? "", state: call.text("state").flatMap(JobQuery.State.init), limit: paging.limit
        )
        let page: FilePage = try await admin.files(query, after: paging.cursor ?? [])
        try call.accept(page.gap)
        var items: [JSONValue] = []
        for (job, _) in page.files {
            let file: FileDetail = try await file(of: JobTarget(source: job.source.bytes), in: query.batch)
            if file.result.outcome == outcome ?? file.result.outcome { items.append(file.json) }
        }
        return paging.response(items, next: page.next)
    }

    /// - Parameter usual: the format unless the caller names one.
    func document(_ call: Call, as usual: DocumentFormat = .text) async throws -> Response {
        let file: FileDetail = try await file(of: call)
        let format: DocumentFormat = call.text("format").flatMap(DocumentFormat.init) ?? usual
        guard file.result.outcome != .pending || call.flag("partial") else {
            throw OperationError.refused(
                "pending", "the file is not finished", hint: "wait for it with GET /v1/jobs/ID?wait=30")
        }
        let source: [UInt8] = file.jobs[0].line.source.bytes
        let request = DownloadProcess.Request(
            batch: file.batch, format: format.rawValue, isPartial: call.flag("partial"),
            dataDirectory: host.facts.dataDirectory, source: source,
            style: call.documentStyle)
        let download: Download = try await DownloadProcess.start(request, context, try documents.take())
        let name = String(decoding: RawPath.name(of: SourceReference(bytes: source).asUploaded.bytes), as: UTF8.self)
        return Delivery(connection: call.connection).response(
            of: download, type: format.mediaType, fileName: name + (format.kind?.ending ?? ".json")
        ).warning(call.styleWarnings)
    }
}

extension Call {
    /// How the caller wants documents written.
    var documentStyle: DocumentStyle {
        var style = DocumentStyle(isForExcel: flag("excel"), omitsRunningHeads: flag("omit_running_heads"))
        (style.baseURL, style.imageURL) = (text("base_url"), text("image_url"))
        return style
    }

    /// Not errors, because the schema allows these parameters with every format.
    var styleWarnings: [String] {
        let formats: KeyValuePairs<String, [String]> = [
            "omit_running_heads": ["markdown"], "excel": ["tables", "csv"], "base_url": ["iiif"], "image_url": ["iiif"],
        ]
        return formats.filter { text($0) ?? "false" != "false" && !$1.contains(text("format") ?? "") }
            .map { "\($0) has no effect without format=\($1.joined(separator: " or "))" }
    }

    /// About the parameters of a request for recognition that others override.
    var overrideWarnings: [String] {
        let isForm: Bool = (try? MultipartReader(contentType: request.headers[.contentType] ?? "")) != nil
        let assignments: [String] = text("variables")?.split(whereSeparator: \.isNewline).map(String.init) ?? []
        return VariableAssignments.warnings(about: assignments)
            + (isForm && text("name") != nil ? ["name has no effect on a form, whose parts name their files"] : [])
    }
}

extension FileDetail {
    fileprivate var json: JSONValue {
        let first: JobLine = jobs[0].line
        let error: JSONValue? = result.failure.map {
            .object([("code", .text($0.code.name)), ("detail", .text($0.detail))])
        }
        return .object([
            ("id", .text(first.job)), ("batch", .text(first.batch)), ("source", .text(first.source.text)),
            ("state", .text(result.outcome.name)), ("final", .bool(result.outcome != .pending)),
            ("language", .text(first.part.language)), ("pages", JSONValue(result.pageCount)),
            ("has_unread_pages", .bool(result.parts.contains(where: \.hasUnreadPages))),
            ("lacks_pdf", .bool(result.parts.contains(where: \.lacksPDF))), ("damage", JSONValue(result.damage)),
            ("error", error ?? .null),
        ])
    }
}
