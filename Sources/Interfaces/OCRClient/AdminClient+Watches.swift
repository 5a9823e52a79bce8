// Starting, listing and stopping watches.

import ClusterModel
import FoundationEssentials
import GRPCCore
internal import Wire

/// A watch of a folder or a prefix.
package struct WatchDetail: Sendable {
    private let reply: Ocr_V1_WatchDetail

    init(_ reply: Ocr_V1_WatchDetail) { self.reply = reply }

    package var id: String { reply.id }
    package var batch: String { reply.batch }
    package var source: SourceReference { SourceReference(bytes: Array(reply.source)) }
    package var language: String { reply.language }
    package var languageRules: [String] { reply.languageRules.map { String(decoding: $0, as: UTF8.self) } }
    package var priority: Int { Int(reply.priority) }
    package var intervalSeconds: Int { Int(reply.intervalSeconds) }
    package var queueURL: String? { reply.queueURL.isEmpty ? nil : reply.queueURL }
    package var origin: String { reply.origin }
    package var running: Bool { reply.running }
    package var createdSeconds: Int64 { reply.createdSeconds }
    /// The node that runs it.
    package var runner: String? { reply.hasRunner ? reply.runner : nil }
    /// Nil if that node has not answered, or has not begun.
    package var progress: WatchProgress? { reply.hasProgress ? WatchProgress(reply.progress) : nil }
    /// Why no node runs it.
    package var reason: String? { reply.reason.isEmpty ? nil : reply.reason }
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
    package var skippedCount: UInt64 { reply.skippedCount }
    package var skippedReason: String { reply.skippedReason }
    /// Files that are still being written.
    package var unsettled: UInt64 { reply.unsettled }
    package var error: String? { reply.error.isEmpty ? nil : reply.error }
    package var note: String? { reply.note.isEmpty ? nil : reply.note }
    package var messageCount: UInt64 { reply.messageCount }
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
