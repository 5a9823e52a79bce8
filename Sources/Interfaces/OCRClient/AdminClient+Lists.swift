// Listing jobs and files.

import AdminCodec
import ClusterModel
import FoundationEssentials
import GRPCCore
import Reports
internal import Wire

/// One page of a list of files.
package struct FilePage: Sendable {
    /// Each file with its first failed or damaged job, or else its first job.
    package fileprivate(set) var files: [(job: JobLine, counts: BatchStatus)] = []
    /// Where the next page starts; nil at the end.
    package fileprivate(set) var next: [UInt8]?
    /// Why files may be missing.
    package fileprivate(set) var gap: OperationError?
}

extension AdminClient {
    /// Adds each job of a query to a value. Throws if jobs may be missing.
    package func reduce<Value: Sendable>(
        _ query: JobQuery, into initial: Value, _ add: @escaping @Sendable (inout Value, JobLine) throws -> Void
    ) async throws -> Value {
        try await stub.jobs(Ocr_V1_JobsRequest(query), options: options) {
            try await $0.messages.reduce(into: initial) { try add(&$0, JobLine($1)) }
        }
    }

    /// Collects a value for each job of a query, unless it is nil.
    package func collect<Value: Sendable>(_ query: JobQuery, _ value: @escaping @Sendable (JobLine) -> Value?)
        async throws -> [Value]
    {
        try await reduce(query, into: []) { values, line in if let value = value(line) { values.append(value) } }
    }

    /// Passes on the output of `node jobs`. The nodes format it where they can, which is much faster.
    package func format(_ query: JobQuery, as form: JobFormatter.Form, to write: @escaping @Sendable ([UInt8]) -> Void)
        async throws
    {
        var request = Ocr_V1_JobsRequest(query)
        request.form = form == .json ? .json : .text
        try await stub.jobs(request, options: options) { response in
            for try await line in response.messages {
                var text = [UInt8](line.printed.text)
                if !line.hasPrinted { JobFormatter(form).format(JobLine(line), to: &text) }
                write(text)
            }
        }
    }

    /// The number of done jobs whose worst page has a confidence of 0 to 1, of 1 to 2, and so on.
    package func confidences(of batch: String?, byAccuracy: Bool = false) async throws -> [UInt64] {
        var request = Ocr_V1_JobsRequest(JobQuery(batch: batch))
        (request.distribution, request.byAccuracy) = (true, byAccuracy)
        return try await stub.jobs(request, options: options) { response in
            try await response.messages.reduce([]) { $1.distribution.isEmpty ? $0 : $1.distribution }
        }
    }

    /// Lists files instead of jobs.
    ///
    /// - Parameters:
    ///   - after: `next` of the previous page.
    ///   - isNatural: sorts 1, 2, 10 instead of 1, 10, 2.
    package func files(_ query: JobQuery, after: [UInt8], containing text: String = "", isNatural: Bool = false)
        async throws -> FilePage
    {
        var request = Ocr_V1_JobsRequest(JobQuery(batch: query.batch, state: query.state))
        (request.files.after, request.files.limit) = (Data(after), UInt32(clamping: query.limit ?? 0))
        (request.files.contains, request.files.natural) = (text, isNatural)
        return try await stub.jobs(request, options: options) { response in
            var page = FilePage()
            do {
                for try await line in response.messages {
                    if line.hasNextFiles { page.next = Array(line.nextFiles) }
                    if line.hasFile { page.files.append((JobLine(line), BatchStatus(line.file.jobs))) }
                }
            } catch  where OperationError(from: error).kind == .incomplete {
                page.gap = OperationError(from: error)
            }
            return page
        }
    }
}
