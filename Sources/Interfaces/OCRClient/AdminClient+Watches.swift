// Starting, listing and stopping watches.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Reports
import Results
internal import Wire

/// A watch of a folder or a prefix.
package struct WatchDetail: Sendable {
    private let reply: Ocr_V1_WatchDetail

    init(_ reply: Ocr_V1_WatchDetail) { self.reply = reply }

    package var id: String { reply.id }
    package var batch: String { reply.batch }
    package var source: SourceReference { SourceReference(bytes: Array(reply.source)) }
    package var running: Bool { reply.running }
    /// The node that runs it.
    package var runner: String? { reply.hasRunner ? reply.runner : nil }
    /// Nil if that node has not answered, or has not begun.
    package var progress: WatchProgress? { reply.hasProgress ? WatchProgress(reply.progress) : nil }
    /// Why no node runs it.
    package var reason: String? { reply.reason.isEmpty ? nil : reply.reason }

    package var state: String {
        if !running { return "stopped" }
        if runner == nil { return "waiting" }
        return progress?.error != nil ? "failing" : "running"
    }

    /// What is wrong, in sentences.
    package var remarks: [String] {
        var texts: [String] = [reason, progress?.error, progress?.note].compactMap(\.self)
        if case let counts = reply.progress, counts.skippedCount > 0 {
            texts.append("\(HumanText.count(counts.skippedCount)) refused, the last one \(counts.skippedReason)")
        }
        return texts
    }

    /// The watch as `watch ls` and `submit --watch` write it.
    package var json: JSONValue {
        func count(_ value: UInt64) -> JSONValue { reply.hasProgress ? .unsigned(value) : .null }
        let counts: Ocr_V1_WatchProgress = reply.progress
        return .object([
            ("id", .text(id)), ("batch", .text(batch)), ("source", .text(source.text)), ("state", .text(state)),
            ("node", JSONValue(runner)), ("origin", .text(reply.origin)), ("language", .text(reply.language)),
            ("language_for", .array(reply.languageRules.map { .text(String(decoding: $0, as: UTF8.self)) })),
            ("priority", .double(Double(reply.priority))),
            ("interval_seconds", .unsigned(UInt64(reply.intervalSeconds))), ("queue", .nonEmpty(reply.queueURL)),
            ("created", .text(Date(timeIntervalSince1970: Double(reply.createdSeconds)).formatted(.iso8601))),
            ("looks", count(counts.looks)), ("last_look_seconds_ago", JSONValue(progress?.secondsSinceScan)),
            ("new", count(counts.newCount)), ("changed", count(counts.changedCount)),
            ("known", count(counts.knownCount)), ("skipped", count(counts.skippedCount)),
            ("unsettled", count(counts.unsettled)), ("messages", count(counts.messageCount)),
            ("error", JSONValue(reason ?? progress?.error)), ("note", JSONValue(progress?.note)),
        ])
    }
}

/// The counts of a watch since its node took it over.
package struct WatchProgress: Sendable {
    private let reply: Ocr_V1_WatchProgress

    init(_ reply: Ocr_V1_WatchProgress) { self.reply = reply }

    package var scans: UInt64 { reply.looks }
    package var secondsSinceScan: Double? { reply.hasLastLookSecondsAgo ? reply.lastLookSecondsAgo : nil }
    package var newCount: UInt64 { reply.newCount }
    package var changedCount: UInt64 { reply.changedCount }
    package var knownCount: UInt64 { reply.knownCount }
    /// Files that are still being written.
    package var unsettled: UInt64 { reply.unsettled }
    package var error: String? { reply.error.isEmpty ? nil : reply.error }
    package var note: String? { reply.note.isEmpty ? nil : reply.note }
}

extension AdminClient {
    /// Starts a watch for each source, or none at all.
    ///
    /// - Parameters:
    ///   - rules: each "GLOB=language".
    ///   - intervalSeconds: 0 for the default.
    package func startWatches(
        of sources: [[UInt8]], _ header: SubmitHeader, rules: [[UInt8]], intervalSeconds: UInt32, queueURL: String?
    ) async throws -> [WatchDetail] {
        var request = Ocr_V1_StartWatchesRequest()
        request.header = header.message
        (request.sources, request.languageRules) = (sources.map { Data($0) }, rules.map { Data($0) })
        (request.intervalSeconds, request.queueURL) = (intervalSeconds, queueURL ?? "")
        return try await stub.startWatches(request, options: options).watches.map(WatchDetail.init)
    }

    /// The watches of one batch, or of all (nil).
    package func watches(of batch: String?) async throws -> [WatchDetail] {
        var request = Ocr_V1_WatchesRequest()
        if let batch { request.batch = batch }
        return try await stub.watches(request, options: options).watches.map(WatchDetail.init)
    }

    /// Stops watches by their IDs or their batch. Returns those that were running.
    package func stopWatches(_ ids: [String], of batch: String?) async throws -> [WatchDetail] {
        var request = Ocr_V1_StopWatchesRequest()
        request.ids = ids
        if let batch { request.batch = batch }
        return try await stub.stopWatches(request, options: options).watches.map(WatchDetail.init)
    }
}
