// Starting watches of folders and prefixes.

import OCRClient
import Submission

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
        let header: SubmitHeader = try request.header()
        let sources: [[UInt8]] = try request.list.sources.filter { $0 != SourceList.standardInput }.map {
            try SourceFeed.absolute($0)
        }
        return try await withNode { admin in
            var header: SubmitHeader = try await uploadModels(of: header, admin)
            if !sources.isEmpty {
                let earlier: [String] = try await admin.watches(of: nil).filter(\.running).map(\.id)
                let started: [WatchDetail] = try await admin.startWatches(
                    of: sources, header, rules: request.list.rules.sources, intervalSeconds: intervalSeconds,
                    queueURL: queueURL)
                let watches = try await Self.firstScan(of: started, admin)
                header.batch = watches.first?.batch ?? header.batch
                report(.watching(watches))
                let isUpdate: Bool = started.contains { earlier.contains($0.id) }
                if isUpdate {
                    report(
                        .note(
                            "the watch was already running: counts may include earlier scans, and new options apply only to new files"
                        ))
                }
                var tally = SubmissionTally()
                tally.batch = header.batch ?? ""
                tally.known = watches.compactMap(\.progress).reduce(0) {
                    $0 + $1.knownCount + (isUpdate ? $1.newCount : 0)
                }
                try await warnOfUnapplied(request, tally, countsLanguages: false, admin)
            }
            guard request.list.readsInput else { return nil }
            var input: SourceList = request.list
            input.sources = [SourceList.standardInput]
            let tally: SubmissionTally = try await session(header, try await feed(input), isLive: true).run(admin)
            try await warnOfUnapplied(request, tally, countsLanguages: true, admin)
            return tally
        }
    }

    /// Returns the watches once each has finished its first scan or failed, or after `firstScanTimeout`.
    private static func firstScan(of started: [WatchDetail], _ admin: AdminClient) async throws -> [WatchDetail] {
        guard let batch = started.first?.batch else { return started }
        let ids = started.map(\.id)
        var latest = started
        let end = ContinuousClock.now + firstScanTimeout
        while latest.contains(where: { $0.progress?.scans ?? 0 == 0 && $0.progress?.error == nil }),
            ContinuousClock.now < end
        {
            try await Task.sleep(for: pollInterval)
            latest = try await admin.watches(of: batch).filter { ids.contains($0.id) }
        }
        return latest
    }

}
