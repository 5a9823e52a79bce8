// Starting, listing and stopping watches.

import ClusterModel
import FoundationEssentials
import GRPCCore
internal import Wire

/// A watch of a folder or a prefix.
package struct WatchDetail: Sendable {
    package let id: String
    package let batch: String
    package let source: SourceReference
    package let language: String
    package let languageRules: [String]
    package let priority: Int
    package let intervalSeconds: Int
    package let queueURL: String?
    package let origin: String
    package let running: Bool
    package let createdSeconds: Int64
    /// The node that runs it.
    package let runner: String?
    /// Nil if that node has not answered, or has not begun.
    package let progress: WatchProgress?
    /// Why no node runs it.
    package let reason: String?

    init(_ message: Ocr_V1_WatchDetail) {
        id = message.id
        batch = message.batch
        source = SourceReference(bytes: Array(message.source))
        language = message.language
        languageRules = message.languageRules.map { String(decoding: $0, as: UTF8.self) }
        priority = Int(message.priority)
        intervalSeconds = Int(message.intervalSeconds)
        queueURL = message.queueURL.isEmpty ? nil : message.queueURL
        origin = message.origin
        running = message.running
        createdSeconds = message.createdSeconds
        runner = message.hasRunner ? message.runner : nil
        progress = message.hasProgress ? WatchProgress(message.progress) : nil
        reason = message.reason.isEmpty ? nil : message.reason
    }
}

/// The counts of a watch since its node took it over.
package struct WatchProgress: Sendable {
    package let scans: UInt64
    package let secondsSinceScan: Double?
    package let newCount: UInt64
    package let changedCount: UInt64
    package let knownCount: UInt64
    package let skippedCount: UInt64
    package let skippedReason: String
    /// Files that are still being written.
    package let unsettled: UInt64
    package let error: String?
    package let note: String?
    package let messageCount: UInt64

    init(_ message: Ocr_V1_WatchProgress) {
        scans = message.looks
        secondsSinceScan = message.hasLastLookSecondsAgo ? message.lastLookSecondsAgo : nil
        newCount = message.newCount
        changedCount = message.changedCount
        knownCount = message.knownCount
        skippedCount = message.skippedCount
        skippedReason = message.skippedReason
        unsettled = message.unsettled
        error = message.error.isEmpty ? nil : message.error
        note = message.note.isEmpty ? nil : message.note
        messageCount = message.messageCount
    }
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
