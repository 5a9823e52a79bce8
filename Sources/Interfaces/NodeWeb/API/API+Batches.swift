// The routes about batches, and search.

import ClusterModel
import Dashboard
import Hummingbird
import NodeServices
import OCRClient
import Operations
import Reports
import Results

/// A request for one page of a list.
struct Paging {
    let limit: Int
    /// What the last item of the previous page was sorted by.
    let cursor: [UInt8]?

    init(_ call: Call) {
        limit = call.integer("limit") ?? 100
        cursor = call.text("cursor").flatMap(HexText.bytes).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// - Parameter more: further members of the object.
    func response(_ items: [JSONValue], next: [UInt8]?, more: [(String, JSONValue)] = []) -> Response {
        JSONValue.object([("items", .array(items)), ("next", JSONValue(next.map(HexText.text)))] + more).response()
    }
}

extension Call {

    /// Throws for an answer with a gap, unless the caller has asked for a partial one.
    func accept(_ gap: OperationError?) throws {
        guard let gap, !flag("partial") else { return }
        throw OperationError.refused("incomplete", gap.message, hint: "try again, or add partial=true")
    }
}

extension API {
    func listBatches(_ call: Call) async throws -> Response {
        let paging = Paging(call)
        let rest = try await admin.batches().batches.map { (key: Array($0.counts.label.utf8), batch: $0) }
            .filter { paging.cursor?.lexicographicallyPrecedes($0.key) ?? true }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }
        let items: [JSONValue] = rest.prefix(paging.limit).map { _, batch in
            let counts: BatchStatus = batch.counts
            return .object([
                ("name", .text(counts.label)), ("created", .integer(batch.createdSeconds)),
                ("language", .text(batch.language)),
                ("outputs", .array(batch.outputs.map(JSONValue.text))),
                ("sink", JSONValue(batch.sink)),
                ("files", JSONValue(counts.files)),
                ("jobs", counts.outcomesJSON), ("counts_complete", .bool(!counts.completeness.isIncomplete)),
            ])
        }
        return paging.response(items, next: rest.count > paging.limit ? rest[paging.limit - 1].key : nil)
    }

    func batchState(_ call: Call) async throws -> Response {
        let state: BatchState = try await context.state(
            ofBatch: call.text("batch") ?? "", timeout: .seconds(call.integer("wait") ?? 0))
        return await context.countingFiles(of: state).json.response()
    }

    func deleteBatch(_ call: Call) async throws -> Response {
        JSONValue.object([("changed", .unsigned(try await admin.remove(batch: call.text("batch") ?? "")))]).response()
    }

    func retry(_ selection: JobSelection) async throws -> Response {
        try Self.changed(try await admin.retry(selection))
    }

    func cancel(_ selection: JobSelection, _ call: Call) async throws -> Response {
        try Self.changed(try await call.flag("failed") ? admin.dismiss(selection) : admin.cancel(selection))
    }

    private static func changed(_ answer: ChangeResult) throws -> Response {
        if let gap = answer.gap {
            throw OperationError(
                "\(HumanText.count(answer.count, "job was", "jobs were")) changed, but \(gap.message)",
                hint: "repeat the request", kind: .unavailable)
        }
        return JSONValue.object([("changed", .unsigned(answer.count))]).response().warning(answer.warnings)
    }

    func export(_ call: Call) async throws -> Response {
        let (batch, isPartial): (String, Bool) = (call.text("batch") ?? "", call.flag("partial"))
        let format: ExportFormat = call.text("format").flatMap(ExportFormat.init(rawValue:)) ?? .jsonl
        if !isPartial {
            let state: BatchState = try await context.state(ofBatch: batch, timeout: .zero)
            guard state.files.hasAllText else {
                throw OperationError.refused(
                    "incomplete", "the state of the batch is \(state.verdict): \(state.summary)",
                    hint: "add partial=true to export what is there")
            }
        }
        let download: Download = try await answers.download(
            batch, as: format, isPartial: isPartial, style: call.documentStyle)
        return Delivery(connection: call.connection).response(
            of: download, batch: batch, format: format, isPartial: isPartial
        ).warning(call.styleWarnings)
    }

    func search(_ call: Call) async throws -> Response {
        let paging = Paging(call)
        let offset: Int = (paging.cursor ?? []).prefix(2).reduce(0) { $0 << 8 | Int($1) }
        let end: Int = offset + paging.limit
        guard offset < NodeAnswers.searchHitCeiling else {
            throw OperationError.refused(
                "too-many-hits", "search returns the best \(NodeAnswers.searchHitCeiling) pages",
                hint: "narrow the query")
        }
        let variants: [String]? =
            call.text("variants").map { $0.split(separator: ";").map(String.init) } ?? (call.flag("name") ? [] : nil)
        func best(_ count: Int) async throws -> SearchResult {
            let result: SearchResult = try await admin.search(
                call.text("q") ?? "", nameVariants: variants, in: call.text("batch"), limit: count)
            try call.accept(result.gap)
            return result
        }
        // Hits are grouped by file, so a longer list has the hits of a shorter one, but at other positions.
        let earlier = Set(offset == 0 ? [] : try await best(offset).hits.map { "\($0.job) \($0.page ?? 1)" })
        let result: SearchResult = try await best(end)
        let items: [JSONValue] = result.hits.filter { !earlier.contains("\($0.job) \($0.page ?? 1)") }.map { hit in
            .object(
                [
                    ("job", .text(hit.job)), ("batch", .text(hit.batch)), ("source", .text(hit.source)),
                    ("page", JSONValue(hit.page)),
                    ("snippet", .text(hit.snippet)),
                ] + hit.matchFields)
        }
        return paging.response(
            items, next: result.hasMore ? [UInt8(end >> 8), UInt8(end & 0xFF)] : nil,
            more: [
                ("suggestions", .array(result.suggestions.map(JSONValue.text))),
                ("suggested_query", JSONValue(result.suggestedQuery)),
            ]
        ).warning((result.gap.map { [$0.message] } ?? []) + result.warnings)
    }
}
