// Recognising a sample again on other nodes.

import GRPCCore
internal import Wire

/// How many of the done jobs are verified.
package enum SampleSize: Hashable, Sendable {
    case count(UInt64)
    /// Above 0 and up to 1.
    case share(Double)
}

extension AdminClient {
    /// Verifies a sample of one batch, or of all (nil).
    ///
    /// - Parameter progress: gets the report after each message of the node.
    package func verify(_ sample: SampleSize, of batch: String?, progress: @escaping @Sendable (VerifyReport) -> Void)
        async throws -> VerifyReport
    {
        var request = Ocr_V1_VerifyRequest()
        if let batch { request.batch = batch }
        switch sample {
        case .count(let count): request.count = count
        case .share(let share): request.share = share
        }
        return try await stub.verify(request, options: options) { response in
            var report = VerifyReport()
            for try await message in response.messages {
                report.take(message)
                progress(report)
            }
            return report
        }
    }
}
