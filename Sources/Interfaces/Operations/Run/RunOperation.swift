// Recognising sources and writing their results in one call, with the local node or a temporary one.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Glibc
import Reports
import Results
import Submission
import SystemSupport
import Wire

/// Sources to recognise, and where their results go.
package struct RunRequest: Sendable {
    package let list: SourceList
    package let recognition: RecognitionRequest
    /// What each source gets.
    let kinds: [TreeKind]
    /// Nil writes to the stream.
    let folder: [UInt8]?
    /// The data directory of a temporary node, if the user named one.
    package var privateDirectory: String?
    /// Worker processes of a temporary node; nil for one per core.
    package var workers: Int?
    /// How long to wait for unavailable sources and readers.
    package var patience: Duration = .seconds(300)

    package init(_ list: SourceList, _ recognition: RecognitionRequest, kinds: [TreeKind], folder: [UInt8]?) throws {
        self.list = list
        self.recognition = recognition
        self.kinds = kinds
        self.folder = try folder.map { try SourceFeed.absolute($0) }
    }
}

/// What a run came to.
package struct RunResult: Sendable {
    package let submission: SubmissionTally
    package let summary: RunSummary
    /// Documents that are new or changed; nil for a stream.
    package let written: UInt64?
    /// Backups of files that were in the way.
    package let setAside: [String]
    /// Why work remains.
    package let obstacle: OperationError?

    /// Nil if every page has its text.
    package var shortfall: OperationError.Kind? {
        let isWhole: Bool =
            summary.damage.unreadCount == 0 && summary.failed + summary.cancelled + submission.failed == 0
        return obstacle?.kind ?? (isWhole ? nil : .failed)
    }
}

extension OperationContext {
    /// Submits the sources, waits for them and writes their results meanwhile. Ends early when the task is cancelled.
    ///
    /// - Parameter stream: takes the results of a request without a folder.
    package func run(_ request: RunRequest, stream: any ByteOutput) async throws -> RunResult {
        do {
            return try await RunOperation(request: request, context: self).run(stream)
        } catch let error as RPCError where error.code == .unavailable && OperationError(sent: error) == nil {
            throw RunOperation.stopped
        }
    }
}

private struct RunOperation: Sendable {
    let request: RunRequest
    let context: OperationContext

    static let stopped = OperationError(
        "the node stopped before everything was finished", hint: "rerun the command to resume", kind: .incomplete)
    /// A node that does not answer within this time is left alone.
    private static let answerPatience: Duration = .seconds(5)
    /// Failed jobs that one run begins again; more are left to the next.
    private static let retryLimit: Int = 10_000

    func run(_ stream: any ByteOutput) async throws -> RunResult {
        let place = try RunPlace(
            folder: request.folder, named: request.privateDirectory, environment: context.environment)
        // A temporary data directory is there for as long as this value.
        defer { withExtendedLifetime(place) {} }
        let input = try RunInput(request.list.sources, manifest: request.list.manifest, directory: place.imageFolder)
        try checkNames(input)
        let writer: RunWriter
        do {
            writer = try RunWriter(
                folder: request.folder, stream: stream, kinds: request.kinds, base: input.base, context: context)
        } catch let error as ExportError {
            throw OperationError(error.message, hint: error.hint, kind: .refused)
        }
        let (directory, own) = try await node(for: input, place)
        // An image that came by standard input to the stream is gone with this run, and so is its batch.
        let passing: String? =
            request.folder == nil && input.hasImage
            ? "standard-input-" + String(UInt64.random(in: 0 ..< .max), radix: 36) : nil
        let result: Result<RunResult, any Error>
        do {
            result = .success(try await perform(input, writer, directory, passing))
        } catch {
            result = .failure(error)
        }
        let isCancelled: Bool = Task.isCancelled
        // In a task that nobody has cancelled.
        await Task {
            if let passing { try? await Self.remove(passing, directory) }
            guard let own else { return }
            if isCancelled { context.report(.detail("stopping: rerun the command to resume")) }
            await own.stop(isHurried: isCancelled)
        }.value
        return try result.get()
    }

    /// Throws when nothing that is named is there. Of several names the last may be meant for the results, as other programs
    /// have it.
    private func checkNames(_ input: RunInput) throws {
        let missing: [[UInt8]] = input.missing
        if let last = missing.last {
            let name: String = HumanText.printable(SourceReference(bytes: last).text)
            if !input.isList, missing.count == input.named.count {
                throw OperationError("there is no \(name)", hint: "specify files, a folder or a URL")
            }
            if request.folder == nil, last == input.named.last {
                context.report(.note("there is no \(name); results go to standard output, or to a folder: --to DIR"))
            }
        }
        if let folder = request.folder, request.kinds.contains(.pdf), input.contains(folder) {
            throw OperationError(
                "the output PDFs would be inside the input folder, and the next run would read them",
                hint: "specify a separate folder with --to", kind: .refused)
        }
    }

    /// The data directory of the node that does the work, and the node itself where it was started for that.
    private func node(for input: RunInput, _ place: RunPlace) async throws -> (directory: [UInt8], own: PrivateNode?) {
        let usual = try context.dataDirectory.get()
        var options = CallOptions.defaults
        options.timeout = Self.answerPatience
        let callOptions = options
        if let process = try? await NodeClient.with(
            dataDirectory: usual, { try await $0.ping(.init(), options: callOptions).pid })
        {
            let isOurs = FileStatus("/proc/\(process)").map { $0.owner == geteuid() || $0.owner == 0 } ?? false
            if isOurs || input.isReadableByOthers { return (usual, nil) }
        }
        var flags = context.configurationFile.map { ["--config", DataDirectories.absolute($0)] } ?? []
        if let workers = request.workers { flags += ["--workers", "\(workers)"] }
        try Task.checkCancellation()
        let directory = try place.makeDirectory()
        if place.isScratch { flags.append("--scratch") }
        let own = try await PrivateNode.start(
            at: String(decoding: directory, as: UTF8.self), flags: flags, context: context)
        place.noteNode()
        return (directory, own)
    }

    private static func remove(_ batch: String, _ directory: [UInt8]) async throws {
        var request = Ocr_V1_RemoveBatchRequest()
        request.name = batch
        let wanted = request
        try await NodeClient.with(dataDirectory: directory) { _ = try await $0.removeBatch(wanted) }
    }

    /// - Parameter batch: the name of the batch; nil where its sources name it.
    private func perform(_ input: RunInput, _ writer: RunWriter, _ directory: [UInt8], _ batch: String?) async throws
        -> RunResult
    {
        var list: SourceList = request.list
        list.sources = input.sources
        let feed = try context.feed(list)
        let header = try header(input, batch)
        return try await NodeClient.with(dataDirectory: directory) { admin in
            let tally = try await SubmissionSession(header: header, feed: feed, report: context.report).run(admin)
            try tally.requireFinished(advice: "rerun the command with all of its inputs")
            guard tally.accepted > 0 else { throw OperationError("no scans were found") }
            // Texts follow each other in a stream; of the others two in one stream are none.
            if request.folder == nil, let kind = request.kinds.first, kind != .text, tally.accepted > 1 {
                throw OperationError(
                    "standard output takes one \(kind.rawValue) document, and there are \(HumanText.count(tally.accepted))",
                    hint: "specify a folder: --to DIR")
            }
            var gone = try await Self.retry("failed", after: tally, admin)
            if try await DamagedJobs.exist(in: tally.batch, admin) {
                gone.formUnion(try await Self.retry(DamagedJobs.outcome, after: tally, admin))
            }
            writer.leaveOut(gone)
            let obstacle = try await follow(tally.batch, writer, admin)
            let summary = try await writer.pass(admin, batch: tally.batch, isLast: obstacle == nil)
            return RunResult(
                submission: tally, summary: summary, written: writer.written, setAside: writer.setAside,
                obstacle: obstacle.map { failure($0, pending: summary.pending) })
        }
    }

    private func failure(_ obstacle: String, pending: UInt64) -> OperationError {
        guard pending > 0 else {
            return OperationError(
                "some low-confidence pages have only Tesseract's text: \(obstacle)",
                hint: "rerun the command when the reader is available; --source-patience waits longer",
                kind: .incomplete)
        }
        return OperationError(
            "timed out waiting for the sources of \(HumanText.count(pending)) jobs: \(obstacle)",
            hint: "check that the server or folder is available and rerun the command: "
                + (request.folder == nil ? "--source-patience waits longer" : "it resumes where it stopped"),
            kind: .incomplete)
    }

    private func header(_ input: RunInput, _ batch: String?) throws -> Ocr_V1_SubmitHeader {
        var recognition: RecognitionRequest = request.recognition
        let outputs: [String] = request.kinds.map(\.output.rawValue)
        if outputs != ["text"] { recognition.options["outputs"] = outputs.joined(separator: ",") }
        var header = recognition.header(request.list.rules)
        // The same sources and options are the same batch. What a list names is told by where its results go.
        if let batch {
            header.batch = batch
        } else if !input.isList {
            header.sources = input.named.map { Data($0) }
        } else if let folder = request.folder {
            header.sources = [Data(try SourceFeed.absolute(folder + Array("/-".utf8)))]
        }
        return header
    }

    /// Begins again what failed earlier, unless the file itself was the reason: that is new when it has changed.
    ///
    /// - Parameters:
    ///   - outcome: "failed", or that of `DamagedJobs` for jobs of which single pages failed.
    ///   - tally: of this command's submission. Nothing is begun again unless some of its sources were known.
    /// - Returns: failed jobs whose files are gone: whoever took them away wants no result.
    private static func retry(_ outcome: String, after tally: SubmissionTally, _ admin: AdminClient) async throws
        -> Set<String>
    {
        let (batch, isAgain, hasRejections) = (tally.batch, tally.known > 0, tally.failed > 0)
        var request = Ocr_V1_JobsRequest()
        request.batch = batch
        request.outcome = outcome
        let (jobs, gone) = try await admin.jobs(request) { response in
            var jobs: [String] = []
            var gone: Set<String> = []
            for try await line in response.messages {
                if line.isRejected, hasRejections { continue }
                // A rejected input of another list with the same --to is no failure of this command.
                if line.isRejected || RunInput.isMissing(Array(line.source)) {
                    if gone.count < retryLimit { gone.insert(line.job) }
                    continue
                }
                let code = Failure.Code.allCases.first { $0.name == line.failure.code }
                let isOfTheFile =
                    line.hasDamage
                    ? line.unreadCodes.allSatisfy(\.isOfTheFile) : code?.isOfTheFile == true
                if !isOfTheFile, jobs.count < retryLimit { jobs.append(line.job) }
            }
            return (jobs, gone)
        }
        guard isAgain, !jobs.isEmpty else { return gone }
        var retry = Ocr_V1_RetryRequest()
        retry.batch = batch
        retry.onlyFailed = true
        retry.jobs = jobs
        _ = try await admin.retry(retry)
        return gone
    }

    /// Waits for the end of the batch and writes results meanwhile. Returns why it does not come, where nobody should wait for it
    /// any longer.
    private func follow(_ batch: String, _ writer: RunWriter, _ admin: AdminClient) async throws -> String? {
        let obstacles = RunObstacles(batch: batch, patience: request.patience, report: context.report)
        defer { context.report(.phaseEnded) }
        return try await withThrowingTaskGroup(of: String?.self) { group in
            group.addTask {
                try await awaitEnd(batch, writer, admin)
                return nil
            }
            group.addTask { try await obstacles.watch(admin) }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
    }

    private func awaitEnd(_ batch: String, _ writer: RunWriter, _ admin: AdminClient) async throws {
        var request = Ocr_V1_WaitRequest()
        request.batch = batch
        let isFinished: Bool = try await admin.wait(request) { response in
            var due = ContinuousClock.now
            for try await progress in response.messages {
                if progress.finished { return true }
                if progress.stalled {
                    _ = try await writer.pass(admin, batch: batch, isLast: false)
                    throw progress.stall(of: batch)
                }
                context.report(.progress(progress))
                due = try await writer.passNow(admin, batch: batch, due: due)
            }
            return false
        }
        guard isFinished else { throw Self.stopped }
    }
}
