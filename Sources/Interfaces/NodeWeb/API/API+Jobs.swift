// The routes about single files. To a caller, a job is a whole file, however many parts the cluster has made of it.

import ClusterModel
import Dashboard
import FoundationEssentials
import Hummingbird
import NodeEngine
import NodeServices
import NodeSupport
import Operations
import Results
import Submission
import Wire

extension API {
    /// The range of pauses between two checks of a job during a long poll.
    private static let pollPauses: ClosedRange<Duration> = .milliseconds(25) ... .milliseconds(500)

    private func file(of call: Call) async throws -> FileJobs {
        guard let bits = Bits128(hex: call.text("id") ?? "") else {
            throw OperationError.badUsage("`id` is not a job's id")
        }
        return try await service.questions.file(ofJob: JobKey(bits))
    }

    /// The current parts of the file that a request names.
    func parts(of call: Call) async throws -> JobSelection {
        JobSelection(ids: try await file(of: call).jobs.map(\.line.job))
    }

    func jobState(_ call: Call) async throws -> Response {
        let deadline: ContinuousClock.Instant = .now + .seconds(call.integer("wait") ?? 0)
        var pause: Duration = Self.pollPauses.lowerBound
        while true {
            let file: FileJobs = try await file(of: call)
            guard file.result.outcome == .pending, .now < deadline else { return file.json.response() }
            try await Task.sleep(until: min(.now + pause, deadline))
            pause = min(pause * 3 / 2, Self.pollPauses.upperBound)
        }
    }

    func listJobs(_ call: Call) async throws -> Response {
        let paging = Paging(call)
        let batch: Batch = try await service.own.batch(named: call.text("batch") ?? "")
        let outcome: Outcome? = call.text("state").flatMap { Outcome(name: $0) }
        var request = Ocr_V1_JobsRequest()
        (request.batch, request.files.limit) = (batch.id.selector, UInt32(paging.limit))
        request.files.after = Data(paging.cursor ?? [])
        if let outcome { request.outcome = outcome.name }
        let lines: [Ocr_V1_JobLine] = try await admin.jobs(request) { try await call.all(of: $0) }
        var items: [JSONValue] = []
        for line in lines where line.hasFile {
            guard let file = try await service.questions.file(SourceReference(bytes: Array(line.source)), in: batch)
            else {
                throw OperationError("jobs are moving between nodes", hint: "try again", kind: .unavailable)
            }
            if file.result.outcome == outcome ?? file.result.outcome { items.append(file.json) }
        }
        return paging.response(items, next: lines.first(where: \.hasNextFiles).map { Array($0.nextFiles) })
    }

    /// - Parameter usual: the format unless the caller names one.
    func document(_ call: Call, as usual: DocumentFormat = .text) async throws -> Response {
        let file: FileJobs = try await file(of: call)
        let format: DocumentFormat = call.text("format").flatMap(DocumentFormat.init) ?? usual
        guard file.result.outcome != .pending || call.flag("partial") else {
            throw OperationError.refused(
                "pending", "the file is not finished", hint: "wait for it with GET /v1/jobs/ID?wait=30")
        }
        let source: [UInt8] = Array(file.jobs[0].line.source)
        let request = DownloadProcess.Request(
            batch: file.batch.id.selector, format: format.rawValue, isPartial: call.flag("partial"),
            dataDirectory: service.facts.dataDirectory, source: source,
            isForExcel: call.flag("excel"))
        let download: Download = try await DownloadProcess.start(request, context, try documents.take())
        let name = String(decoding: RawPath.name(of: SourceReference(bytes: source).asUploaded.bytes), as: UTF8.self)
        return Delivery(connection: call.connection).response(
            of: download, type: format.mediaType, fileName: name + (format.kind?.ending ?? ".json"))
    }
}

extension FileJobs {
    fileprivate var json: JSONValue {
        let first: Ocr_V1_JobLine = jobs[0].line
        let error: JSONValue? = result.failure.map {
            .object([("code", .text($0.code.name)), ("detail", .text($0.detail))])
        }
        return .object([
            ("id", .text(first.job)), ("batch", .text(batch.id.name)), ("source", .text(SourceText.text(first.source))),
            ("state", .text(result.outcome.name)), ("final", .bool(result.outcome != .pending)),
            ("language", .text(first.language)), ("pages", JSONValue(result.pageCount)),
            ("has_unread_pages", .bool(result.parts.contains(where: \.hasUnreadPages))),
            ("lacks_pdf", .bool(result.parts.contains(where: \.lacksPDF))), ("damage", JSONValue(result.damage)),
            ("error", error ?? .null),
        ])
    }
}
