// Submitting files.

import ClusterModel
import Reports
import Results
import Submission

/// The counts of a finished submission.
public struct SubmitResult: Sendable {
    /// Files that are new to the batch, or have changed.
    public let submittedCount: Int
    /// Files that the batch already had. They keep their language and their results.
    public let knownCount: Int
    /// Files in folders and prefixes that are not inputs, such as text beside the scans.
    public let skippedCount: Int
}

extension OCRCluster {
    /// Adds files to a batch. Repeating a call duplicates nothing.
    ///
    /// Throws if there is no input, or if one could not be submitted. The others are recognised all the same.
    ///
    /// - Parameters:
    ///   - sources: files, folders, URLs or `s3://` prefixes.
    ///   - batch: is created if necessary.
    ///   - language: such as "deu+eng"; nil for that of the batch or the node.
    ///   - options: recognition options by their keys in `[ocr]`, such as `["quality": "better"]`.
    @discardableResult
    public func submit(_ sources: [String], batch: String, language: String? = nil, options: [String: String] = [:])
        async throws -> SubmitResult
    {
        guard !batch.isEmpty else { throw OperationError.badUsage("the batch needs a name") }
        let tally: SubmissionTally = try await call { admin in
            var header = SubmitHeader(language: language, options: options)
            header.batch = batch
            // A library must not read the standard input of its program.
            let feed = try SourceFeed(
                sources: sources.map { Array(($0 == "-" ? "./-" : $0).utf8) }, manifest: nil, isNullSeparated: false,
                rules: LanguageRules([[UInt8]]()))
            let uploader: FileUploader? =
                if case .server(let server) = endpoint { FileUploader(server: server, isDryRun: false) } else { nil }
            return try await SubmissionSession(
                header: header, feed: feed, filter: uploader, inspect: { [$0] }, report: report
            ).run(admin)
        }
        // A cancelled submission ends early, without an error.
        try Task.checkCancellation()
        if let kind = try tally.shortfall(isDryRun: false) {
            throw OperationError("the sources contain no file to recognise", kind: kind)
        }
        return SubmitResult(
            submittedCount: Int(clamping: tally.submitted), knownCount: Int(clamping: tally.known),
            skippedCount: Int(clamping: tally.skippedTotal))
    }
}

extension SubmissionTally {
    /// Whether the sources named nothing at all.
    package var isEmpty: Bool { accepted == 0 && skippedTotal == 0 && brokenOff == nil }

    /// Nil if there were inputs and all are jobs. Throws where there is more to say than the counts do.
    package func shortfall(isDryRun: Bool) throws -> OperationError.Kind? {
        let name: String = ShellWord.quoted(batch)
        try requireFinished(advice: "repeat the complete command, or accept the gap: node batch accept \(name)")
        if failed > 0, !isDryRun {
            throw OperationError(
                "\(HumanText.count(failed, "input")) could not be submitted",
                hint:
                    "correct the input and submit again; node jobs --batch \(name) --outcome failed lists the failures")
        }
        return accepted > 0 && failed == 0 ? nil : .failed
    }
}
