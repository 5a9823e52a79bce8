// Exports for a browser.

import ClusterModel
import Dashboard
import NodeServices
import NodeSupport
import Operations
import Results

private let partialHint: String = "add partial=true to the URL to download what is there"

extension AdminAnswers {
    func download(_ batch: String, as format: ExportFormat, isPartial: Bool, style: DocumentStyle)
        async throws -> Download
    {
        if !isPartial, !format.listsFailures {
            let state: BatchState = try await context.state(ofBatch: batch, timeout: .zero)
            guard state.files.hasAllText else {
                throw OperationError(
                    "some jobs lack text, and \(format.rawValue) would omit that: \(state.summary)",
                    hint: partialHint, kind: .refused)
            }
        }
        let request = DownloadProcess.Request(
            batch: batch, format: format.rawValue, isPartial: isPartial, dataDirectory: host.facts.dataDirectory,
            style: style)
        do {
            return try await DownloadProcess.start(request, context, try downloads.take())
        } catch let error as OperationError where error.kind == .incomplete {
            throw OperationError(error.message, hint: partialHint, kind: .refused)
        }
    }
}
