// Recognising sources and writing their results in one call, with the local node or a temporary one.

import ClusterConfiguration
import ClusterModel
import FoundationEssentials
import Glibc
import OCRClient
import ObjectStorage
import Reports
import Results
import Submission
import Synchronization
import SystemSupport

extension OperationContext {
    /// Submits the sources, waits for them and writes their results meanwhile. Ends early when the task is cancelled.
    ///
    /// - Parameter stream: takes the results of a request without a folder or a file.
    package func run(_ request: RunRequest, stream: any ByteOutput) async throws -> RunResult {
        do {
            return try await RunOperation(request: request, context: self).run(stream)
        } catch  where OperationError.isLostConnection(error) {
            throw RunOperation.stopped
        }
    }
}

private final class RunOperation: Sendable {
    /// The node that does the work.
    private struct Worker: Sendable {
        let cluster: OCRCluster
        let node: RunNode
        /// Set if the node was started for this run.
        var own: PrivateNode?
        /// Whether all of its batches are those of runs that have ended.
        var isExclusive: Bool = false
    }

    private let request: RunRequest
    private let context: OperationContext
    private let selection = RunSelection()
    /// See `FileUploader.clientID`.
    private let clientID: String?
    /// Set before anything is submitted.
    private let batch = Mutex<RunBatch?>(nil)

    init(request: RunRequest, context: OperationContext) {
        self.request = request
        self.context = context
        clientID = context.server == nil ? nil : request.folder.flatMap(RunDirectory.clientID)
    }

    static let stopped = OperationError(
        "the node stopped before everything was finished", hint: "rerun the command to resume", kind: .incomplete)
    /// The timeout of calls that must not hold up the run: pinging a node, and cancelling or removing the batch.
    private static let answerTimeout: Duration = .seconds(5)

    func run(_ stream: any ByteOutput) async throws -> RunResult {
        let runDirectory = try RunDirectory(
            folder: request.folder, named: request.privateDirectory, environment: context.environment)
        // A temporary data directory is there for as long as this value.
        defer { withExtendedLifetime(runDirectory) {} }
        let input = try RunInput(request.list.sources, manifest: request.list.manifest) {
            try StandardInput(
                byteLimit: { try context.configuration().limits.maxByteCount }, directory: runDirectory.imageFolder)
        }
        try checkNames(input)
        let writer: RunWriter
        do {
            writer = try RunWriter(request, stream: stream, input: input, selection: selection, context: context)
        } catch let error as ExportError {
            throw OperationError(error.message, hint: error.hint, kind: .refused)
        }
        defer { writer.abandon() }
        if let clientID, let folder = request.folder { RunDirectory.keep(clientID: clientID, in: folder) }
        let worker: Worker
        do { worker = try await self.worker(for: input, runDirectory) } catch {
            writer.fail(error)
            throw error
        }
        // Without a folder a run leaves nothing in a running node, nor a batch that no later run could find.
        let isPassing: Bool = request.folder == nil && (worker.own == nil || input.hasImage || input.isList)
        let passing: String? = isPassing ? "run-" + String(UInt64.random(in: 0 ..< .max), radix: 36) : nil
        let result: Result<RunResult, any Error>
        do {
            result = .success(try await perform(input, writer, worker, passing))
        } catch {
            writer.fail(error)
            result = .failure(error)
        }
        let isCancelled: Bool = Task.isCancelled
        // In a task that nobody has cancelled.
        await Task { await leave(worker, passing: passing, isCancelled: isCancelled) }.value
        return try result.get()
    }

    /// Ends what the run has started in its node.
    private func leave(_ worker: Worker, passing: String?, isCancelled: Bool) async {
        if let own = worker.own {
            if isCancelled {
                let isKept: Bool = if case .temporary(.some) = worker.node { true } else { false }
                context.report(.detail("stopping" + (isKept ? ": rerun the command to resume" : "")))
            }
            if let passing, case .temporary(.some) = worker.node { await remove(passing, worker) }
            return await own.stop(isHurried: isCancelled)
        }
        if let passing { return await remove(passing, worker) }
        guard isCancelled, case .running(let name) = worker.node, let batch = batch.withLock({ $0 }) else { return }
        let node: String = HumanText.printable(name)
        if !batch.wasBusy {
            do {
                let count: UInt64 = try await worker.cluster.withNode {
                    try await batch.cancel($0.within(Self.answerTimeout))
                }
                return context.report(
                    .detail(
                        "stopping: cancelled \(HumanText.count(count, "job")) on \(node); rerun the command to resume"))
            } catch {
                if OperationError(from: error).kind == .notFound { return }
            }
        }
        let reason: String = batch.wasBusy ? "had work before this run" : "could not be cancelled"
        context.report(
            .warning(
                "the batch \(reason), and continues on \(node); to stop it: node cancel --batch \(ShellWord.quoted(batch.name))"
            ))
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
            if request.folder == nil, request.file == nil, last == input.named.last {
                if input.named.count == 2, name.lowercased().hasSuffix(".pdf") || !ImageFormat.hasExtension(last) {
                    throw OperationError(
                        "there is no \(name)",
                        hint: "every argument is a source; name the output with -o FILE or --to DIR")
                }
                context.report(.note("there is no \(name); results go to standard output, -o FILE or --to DIR"))
            }
        }
        if let file = request.file, input.names(file) {
            throw OperationError(
                "\(HumanText.printable(SourceReference(bytes: file).text)) is both a source and the output",
                hint: "specify another file with -o", kind: .refused)
        }
        if let output = request.folder ?? request.file, request.kinds.contains(.pdf), input.contains(output) {
            throw OperationError(
                "the output PDFs would be inside the input folder, and the next run would read them",
                hint: "specify a separate folder with --to", kind: .refused)
        }
    }

    /// The remote node, or the running node if it can do the work as asked, or else a new one.
    private func worker(for input: RunInput, _ runDirectory: RunDirectory) async throws -> Worker {
        if context.server != nil {
            if request.workers != nil {
                context.report(.warning("--workers is ignored, because a remote node does the work"))
            }
            let name: String = try await context.withNode { try await $0.ping().name }
            return Worker(cluster: try context.cluster(), node: .running(name: name))
        }
        let usual = try context.dataDirectory.get()
        // Only a node of its own can keep to a number of workers.
        if request.workers == nil || request.privateDirectory != nil,
            let answer = try? await NodeClient.with(
                dataDirectory: usual, { try await $0.within(Self.answerTimeout).ping() })
        {
            let isOurs = FileStatus("/proc/\(answer.pid)").map { $0.owner == geteuid() || $0.owner == 0 } ?? false
            if isOurs || input.isReadableByOthers {
                if request.workers != nil {
                    context.report(.warning("--workers is ignored, because --data-dir names a running node"))
                }
                return Worker(cluster: try context.cluster(), node: .running(name: answer.name))
            }
        }
        var flags = context.configurationFile.map { ["--config", DataDirectories.absolute($0)] } ?? []
        if let workers = request.workers { flags += ["--workers", "\(workers)"] }
        try Task.checkCancellation()
        let directory = try runDirectory.makeDirectory()
        if runDirectory.isScratch { flags.append("--scratch") }
        // Looking for an equal image begins with hashing every model.
        if runDirectory.isScratch, !input.isList, input.named.count == 1, FileStatus(input.named[0])?.isFile == true {
            flags.append("--no-reuse")
        }
        let path = String(decoding: directory, as: UTF8.self)
        let own = try await PrivateNode.start(at: path, flags: flags, context: context)
        runDirectory.noteNode()
        return Worker(
            cluster: OCRCluster(.dataDirectory(directory)),
            node: .temporary(state: runDirectory.isScratch ? nil : path), own: own,
            isExclusive: runDirectory.isForRunsOnly)
    }

    private func remove(_ batch: String, _ worker: Worker) async {
        do {
            _ = try await worker.cluster.withNode { try await $0.within(Self.answerTimeout).remove(batch: batch) }
        } catch {
            guard OperationError(from: error).kind != .notFound else { return }
            context.report(.warning("the batch of this run could not be removed; to remove it: node batch rm \(batch)"))
        }
    }

    /// - Parameter name: that of the batch; nil where its sources name it.
    private func perform(_ input: RunInput, _ writer: RunWriter, _ worker: Worker, _ name: String?) async throws
        -> RunResult
    {
        var list: SourceList = request.list
        list.sources = input.sources
        var listed: SourceFeed = try await context.feed(list)
        if !Set(request.kinds).isDisjoint(with: [.alto, .hocr, .page, .iiif]) {
            listed.finder.outputFolder = try request.folder.map(SourceFeed.absolute)
        }
        let feed: SourceFeed = listed
        return try await worker.cluster.withNode { [self] admin in
            func submission(of outputs: [Profile.Output]) async throws -> SubmitHeader {
                let header: SubmitHeader = try self.header(input, name, outputs: outputs)
                return worker.own == nil ? try await context.uploadModels(of: header, admin) : header
            }
            var outputs: [Profile.Output] = request.kinds.map(\.preferredOutput)
            if name == nil, !input.hasImage {
                outputs = try await context.outputs(for: request.kinds, admin) {
                    let header: SubmitHeader = try await submission(of: $0)
                    return try await context.batchName(header, feed, filter: self.uploader(for: header), admin)
                }
            }
            let header: SubmitHeader = try await submission(of: outputs)
            let uploader: FileUploader? = try uploader(for: header)
            var batch = try await RunBatch(named: context.batchName(header, feed, filter: uploader, admin), admin)
            if worker.isExclusive { try await batch.cancelOthers(admin) }
            if request.comparesChecksums, !batch.isNew {
                let question = RecordQuery(batch: batch.name, acceptsPartial: true)
                try await context.readRecords(question, from: admin, into: RecordVisitor(selection.expectChecksum))
            }
            let unlisted: SubmissionError? = try await select(input.prefixes, in: batch, feed)
            self.batch.withLock { [batch] in $0 = batch }
            let held = try await admin.held(batch.isNew ? [] : feed.book?.witnesses ?? [], in: batch.name).held
            let chosen: SourceFeed = try await context.choosingImages(of: feed, held: held)
            let tally = try await context.session(header, chosen, filter: uploader) { [selection] in
                selection.inspect($0)
            }.run(admin)
            // The name of a new batch has the date, which may have changed.
            batch.name = tally.batch
            self.batch.withLock { [batch] in $0 = batch }
            try check(tally, input)
            writer.isSubmitted = true
            writer.history = try await batch.align(with: selection, input, admin)
            if let unlisted, writer.history.listedCount > tally.listedCount {
                throw OperationError(
                    "objects were deleted since the previous run, and this command cannot find out which: \(unlisted.message)",
                    hint:
                        "give it the credentials to list the bucket, or remove the batch: node batch rm \(tally.batch)")
            }
            let obstacle = try await follow(tally.batch, writer, admin)
            let edits = try await writer.carryEdits(admin, batch: tally.batch, isOnlyCopy: worker.isExclusive)
            var summary = try await writer.pass(admin, batch: tally.batch, isLast: obstacle == nil)
            try writer.writeReviewList(of: &summary, overwrites: request.overwrites)
            if obstacle == nil {
                let prefixes: [[UInt8]] = await scopes(of: input.prefixes)
                // The queue's thread must not be the last owner: the writer cleans up when it is released.
                try await BlockingQueue("run-stale").run { [unowned writer, prunes = request.prunes] in
                    try writer.findStale(prunes: prunes, prefixes: prefixes)
                }
            }
            return RunResult(
                submission: tally, summary: summary, node: worker.node, written: writer.written, folder: writer.report,
                tablesWarning: writer.tablesWarning, obstacle: obstacle.map { failure($0, pending: summary.pending) },
                edits: edits)
        }
    }

    /// What the sources under S3 prefixes begin with. The results of `scans-closed/` are not stale to a run of `scans`.
    private func scopes(of prefixes: [[UInt8]]) async -> [[UInt8]] {
        guard request.folder != nil, !prefixes.isEmpty, let s3 = try? context.stores().s3 else {
            return []
        }
        var scopes: [[UInt8]] = []
        for prefix in prefixes.compactMap({ S3Location(SourceReference(bytes: $0)) }) {
            if let scope = try? await s3.scope(of: prefix) { scopes.append(scope.source.bytes) }
        }
        return scopes
    }

    /// Nil for a node on this machine.
    private func uploader(for header: SubmitHeader) throws -> FileUploader? {
        try context.server.map { server in
            FileUploader(server: try server.get(), isDryRun: header.dryRun, clientID: clientID) { [selection] in
                selection.note(upload: $1, of: $0)
            }
        }
    }

    /// Selects the objects under S3 prefixes. The cluster lists those itself, and does not say which objects of earlier runs
    /// are gone.
    ///
    /// - Returns: why they cannot be listed here. All jobs under the prefixes are selected then.
    private func select(_ prefixes: [[UInt8]], in batch: RunBatch, _ feed: SourceFeed) async throws -> SubmissionError?
    {
        guard !batch.isNew, !prefixes.isEmpty else {
            selection.includeAll(under: prefixes)
            return nil
        }
        var listing: SourceFeed = feed
        (listing.sources, listing.manifest) = (prefixes, nil)
        do {
            try await BlockingQueue("run-listing").runCancellably { [listing, selection] isCancelled in
                _ = try listing.read { item in
                    _ = selection.inspect(item)
                    return !isCancelled()
                }
            }
        } catch let error as SubmissionError {
            selection.includeAll(under: prefixes)
            return error
        }
        try Task.checkCancellation()
        return nil
    }

    /// Throws if a submission is not one to wait for.
    private func check(_ tally: SubmissionTally, _ input: RunInput) throws {
        try input.standardInput?.requireWhole()
        try tally.requireFinished(advice: "rerun the command with all of its inputs")
        guard tally.accepted > 0, !selection.isEmpty else {
            let example: String = tally.skipped.first.map { "; skipped \($0.source): \($0.reason)" } ?? ""
            throw OperationError("no scans were found" + (tally.failed > 0 ? HumanText.printable(example) : ""))
        }
        let count: UInt64 = input.prefixes.isEmpty ? UInt64(selection.count) : tally.accepted
        if request.folder == nil, let kind = request.kinds.first, !kind.isConcatenable, count > 1,
            request.documents.join == nil, request.exports.isEmpty
        {
            throw OperationError(
                "\(request.file == nil ? "standard output" : "the output file") can hold only one \(kind.rawValue) document, but there are "
                    + HumanText.count(count), hint: "specify a folder: --to DIR")
        }
    }

    private func failure(_ abortReason: RunAbortReason, pending: UInt64) -> OperationError {
        switch abortReason {
        case .machine(let problem):
            OperationError(problem.text, hint: "\(problem.action); then rerun the command", kind: .incomplete)
        case .unavailable(let obstacle) where pending == 0:
            OperationError(
                "some low-confidence pages have only Tesseract's text: \(obstacle)",
                hint: "rerun the command when the fallback engine is available; --source-patience waits longer",
                kind: .incomplete)
        case .unavailable(let obstacle):
            OperationError(
                "timed out waiting for the sources of \(HumanText.count(pending, "job")): \(obstacle)",
                hint: "check that the server or folder is available and rerun the command: "
                    + (request.folder == nil ? "--source-patience waits longer" : "it resumes where it stopped"),
                kind: .incomplete)
        }
    }

    private func header(_ input: RunInput, _ batch: String?, outputs kinds: [Profile.Output]) throws -> SubmitHeader {
        var recognition: RecognitionRequest = request.recognition
        // Tables are made of the text.
        let outputs: [String] = kinds.enumerated().filter { kinds.firstIndex(of: $1) == $0 }.map(\.element.rawValue)
        if outputs != ["text"] { recognition.options["outputs"] = outputs.joined(separator: ",") }
        var header = recognition.header(request.list.rules)
        header.exactOptions = true
        // The same sources and options are the same batch. What a list names is told by where its results go.
        if let batch {
            header.batch = batch
        } else if !input.isList {
            header.sources = input.named
        } else if let folder = request.folder {
            header.sources = [try SourceFeed.absolute(folder + Array("/-".utf8))]
        }
        return header
    }

    /// Waits for the end of the batch and writes results meanwhile. Returns why it does not come, where nobody should wait for it
    /// any longer.
    private func follow(_ batch: String, _ writer: RunWriter, _ admin: AdminClient) async throws -> RunAbortReason? {
        let obstacles = RunObstacleMonitor(batch: batch, timeout: request.timeout, report: context.report)
        defer { context.report(.phaseEnded) }
        return try await withThrowingTaskGroup(of: RunAbortReason?.self) { group in
            group.addTask { [self] in
                try await awaitEnd(batch, writer, admin)
                return nil
            }
            group.addTask { try await obstacles.watch(admin) }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
    }

    private func awaitEnd(_ batch: String, _ writer: RunWriter, _ admin: AdminClient) async throws {
        let isFinished: Bool = try await admin.progress(of: batch) { [context] updates in
            var due = ContinuousClock.now
            for try await progress in updates {
                if progress.finished { return true }
                if progress.stalled {
                    _ = try await writer.pass(admin, batch: batch, isLast: false, lacksJobs: true)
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
