// Submitting sources to the cluster.

import ClusterModel
import NodeServices
import OCRClient
import Reports
import Results
import Submission
import SystemSupport

/// Sources to submit, and the batch that takes them.
package struct SubmitRequest: Sendable {
    package let list: SourceList
    package let recognition: RecognitionRequest
    /// Nil: the batch with the same sources and options, or a new one.
    package var batch: String?
    package var priority: Int32?
    /// A folder or `s3://` URL that takes the results.
    package var sink: String?
    /// Counts without submitting.
    package var isDryRun: Bool = false

    package init(_ list: SourceList, _ recognition: RecognitionRequest) {
        self.list = list
        self.recognition = recognition
    }

    package func header() throws -> SubmitHeader {
        var header = recognition.header(list.rules)
        header.batch = batch
        // What comes by standard input cannot be asked for again.
        if !list.readsInput {
            let named: [[UInt8]] = try (list.sources + [list.manifest].compactMap(\.self)).map {
                try SourceFeed.absolute($0)
            }
            if named.reduce(0, { $0 + $1.count }) <= SubmissionSession.namedByteLimit { header.sources = named }
        }
        header.priority = priority ?? 0
        header.sink = try sink.map { try SinkResults.absolute($0) }
        header.dryRun = isDryRun
        return header
    }

    /// - Parameter files: those that keep their language.
    fileprivate func languageWarning(for files: String, in batch: String) -> String? {
        let isByFile: Bool = list.manifest != nil || !list.rules.languages.isEmpty
        guard isByFile || recognition.language != nil else { return nil }
        let language: String = isByFile ? "LANGUAGE" : ShellWord.quoted(recognition.language ?? "")
        return "the language was not applied to \(files); to change it: "
            + "node relabel --batch \(ShellWord.quoted(batch)) --language \(language) --match PATTERN --redo"
    }
}

extension OperationContext {
    /// Submits sources. A submission that broke off is returned too: see `SubmissionTally.shortfall`.
    package func submit(_ request: SubmitRequest, filter: (any SubmissionFilter)? = nil) async throws -> SubmissionTally
    {
        var feed: SourceFeed = try await feed(request.list)
        if request.list.readsInput {
            feed = try await BlockingQueue("standard-input").run { [feed] in
                var checked: SourceFeed = feed
                do throws(SubmissionError) {
                    try checked.checkStandardInput()
                } catch {
                    // The same exit status as when it is found later.
                    throw OperationError(error.message, hint: error.hint)
                }
                return checked
            }
        }
        let header: SubmitHeader = try request.header()
        // The node checks the folders of its own commands, but is not told those of other callers.
        if server != nil || filter != nil, let first = header.sources.first.map(SourceReference.init(bytes:)) {
            let isMistyped: Bool = await BlockingQueue("sources").run {
                header.sources.allSatisfy { SourceAccess.isMissingFolder(SourceReference(bytes: $0)) }
            }
            if isMistyped { throw SourceAccess.refusal("\(first.text): does not exist") }
        }
        return try await withNode { [feed] admin in
            let header: SubmitHeader = try await uploadModels(of: header, admin)
            let held: Set<SourceReference> = try await heldWitnesses(of: feed, header, filter: filter, admin)
            let chosen: SourceFeed = try await choosingImages(of: feed, held: held)
            var tally: SubmissionTally = try await session(header, chosen, filter: filter).run(admin)
            let unapplied = try await warnOfUnapplied(request, tally, countsLanguages: !request.isDryRun, admin)
            tally.warnings += unapplied
            return tally
        }
    }

    /// The batch that a submission will go to, by a dry run without sources.
    func batchName(
        _ header: SubmitHeader, _ feed: SourceFeed, filter: (any SubmissionFilter)?, _ admin: AdminClient
    ) async throws -> String {
        try await preview(of: [], header, feed, filter: filter, admin).batch
    }

    /// A silent dry run with some sources in the place of a feed's own.
    func preview(
        of sources: [SourceReference], _ header: SubmitHeader, _ feed: SourceFeed, filter: (any SubmissionFilter)?,
        _ admin: AdminClient
    ) async throws -> SubmissionTally {
        var (header, feed, quiet) = (header, feed, self)
        (header.dryRun, feed.sources, feed.manifest) = (true, [], nil)
        feed.entries = sources.map { SourceEntry(source: $0, language: nil, priority: nil, fingerprint: nil) }
        quiet.report = { _ in }
        return try await quiet.session(header, feed, filter: filter).run(admin)
    }

    /// Reports and returns what a request asked for in vain.
    ///
    /// - Parameter countsLanguages: false for a watch or a dry run, where the batch's language stands for its known files.
    @discardableResult
    func warnOfUnapplied(
        _ request: SubmitRequest, _ tally: SubmissionTally, countsLanguages: Bool, _ admin: AdminClient
    )
        async throws -> [String]
    {
        var warnings: [String] = []
        if tally.known > 0, request.priority != nil || tally.listsPriorities {
            warnings.append("jobs that were already submitted keep their priority")
        }
        var kept: String?
        if tally.otherLanguage > 0 {
            let files: String = HumanText.count(tally.otherLanguage, "file")
            kept = "\(files) that the batch already has in another language"
        } else if !countsLanguages, tally.known > 0 {
            let asked: String? = request.recognition.language
            if let asked, let usual = try await admin.batches().batch(named: tally.batch),
                !RunBatch.means(asked, usual.language)
            {
                kept = "the files that the batch already has"
            } else if !request.isDryRun, asked != nil || !request.list.rules.languages.isEmpty {
                report(.note("the files that the batch already has keep their languages; see `node relabel`"))
            }
        }
        if let kept, let warning = request.languageWarning(for: kept, in: tally.batch) { warnings.append(warning) }
        for warning in warnings { report(.warning(warning)) }
        return warnings
    }

    /// A submission to this context's node; to a remote one it uploads local files.
    func session(
        _ header: SubmitHeader, _ feed: SourceFeed, isLive: Bool = false, filter: (any SubmissionFilter)? = nil,
        inspect: @escaping @Sendable (FeedItem) -> [FeedItem] = { [$0] }
    ) throws -> SubmissionSession {
        let uploader: FileUploader? = try server.map { FileUploader(server: try $0.get(), isDryRun: header.dryRun) }
        return try SubmissionSession(
            header: header, feed: feed, isLive: isLive, filter: filter ?? uploader, inspect: inspect, report: report)
    }
}
