// Starting watches of folders and prefixes.

import ClusterModel
import FoundationEssentials
import OCRClient
import Submission
import Wire

extension OperationContext {
    /// How long the command waits for the first scan. The scan of a large folder continues without the command.
    private static let firstScanTimeout = Duration.seconds(10)
    /// The interval at which the command asks whether the first scan has finished.
    private static let pollInterval = Duration.milliseconds(100)

    /// Starts watches and reports them after their first scan. Then submits standard input until its end, if it is a source.
    ///
    /// - Parameters:
    ///   - intervalSeconds: between scans; 0 for the default.
    ///   - queueURL: an SQS queue that announces new objects.
    /// - Returns: the submission of standard input, if any.
    package func watch(_ request: SubmitRequest, intervalSeconds: UInt32 = 0, queueURL: String? = nil) async throws
        -> SubmissionTally?
    {
        var start = Ocr_V1_StartWatchesRequest()
        start.header = try request.header()
        start.sources = try request.list.sources.filter { $0 != SourceList.standardInput }.map {
            Data(try SourceFeed.absolute($0))
        }
        start.languageRules = request.list.rules.sources.map { Data($0) }
        start.intervalSeconds = intervalSeconds
        start.queueURL = queueURL ?? ""
        return try await withNode { [start] admin in
            var header = start.header
            if !start.sources.isEmpty {
                let watches = try await Self.firstScan(of: try await admin.startWatches(start).watches, admin)
                header.batch = watches.first?.batch ?? header.batch
                report(.watching(watches))
                if watches.contains(where: { $0.progress.knownCount > 0 }) {
                    try await warnOfLanguage(request, in: header.batch, admin)
                }
            }
            guard request.list.readsInput else { return nil }
            var input: SourceList = request.list
            input.sources = [SourceList.standardInput]
            return try await session(header, try await feed(input), isLive: true).run(admin)
        }
    }

    /// Returns the watches once each has finished its first scan or failed, or after `firstScanTimeout`.
    private static func firstScan(
        of started: [Ocr_V1_WatchDetail], _ admin: AdminClient
    ) async throws -> [Ocr_V1_WatchDetail] {
        guard let batch = started.first?.batch else { return started }
        let ids = started.map(\.id)
        var list = Ocr_V1_WatchesRequest()
        list.batch = batch
        var latest = started
        let end = ContinuousClock.now + firstScanTimeout
        while latest.contains(where: { !$0.hasProgress || ($0.progress.looks == 0 && $0.progress.error.isEmpty) }),
            ContinuousClock.now < end
        {
            try await Task.sleep(for: pollInterval)
            latest = try await admin.watches(list).watches.filter { ids.contains($0.id) }
        }
        return latest
    }

}
