// Submitting over HTTP: sources that the configuration allows, and uploaded files.

import ClusterModel
import Dashboard
import HTTPTypes
import Hummingbird
import ImageSources
import NodeEngine
import NodeServices
import OCRClient
import Operations
import Results
import Submission
import Synchronization
import SystemSupport
import Wire

extension API {
    private static let noFile: OperationError = .refused(
        "unprocessable", "the sources contain no file to recognise", hint: "check that they are mounted and hold scans")

    /// `POST /v1/batches`.
    func submitSources(_ call: Call) async throws -> Response {
        guard case .array(let items) = call["sources"] else { throw OperationError.badUsage("`sources` is required") }
        let sources: [SourceReference] = items.map { SourceReference(text: $0.plainText) }
        try await rules.check(sources: sources)
        let webhook: Webhook? = try call["webhook"].map { try self.webhook(url: $0["url"], secret: $0["secret"]) }
        let receipt = Receipt()
        let hold: OpenStreams.Hold? = call.text("batch").map(host.incomingUploads.hold)
        defer { withExtendedLifetime(hold) {} }
        try await submitByKind(sources, call, receipt)
        guard receipt.hasJobs else { throw Self.noFile }
        if let webhook, let batch = receipt.batch { try await host.webhooks.register(webhook, for: batch) }
        return receipt.response(to: call, warnings: webhook.map { WebhookSecret($0.secret).warnings } ?? [])
    }

    /// Paths are read by this node, URLs by any, and prefixes are listed by the cluster, so each kind is a submission.
    private func submitByKind(_ sources: [SourceReference], _ call: Call, _ receipt: Receipt) async throws {
        // A malformed source must be refused before another kind has become jobs.
        let feed = try SourceFeed(
            sources: sources.map(\.bytes), manifest: nil, isNullSeparated: false, rules: LanguageRules([[UInt8]]()))
        if let sink = call.text("sink") { try await rules.check(sink: sink) }
        // Before the batch is created, since one without jobs counts as succeeded.
        if sources.allSatisfy(\.isPath), try await Self.isEmpty(feed) { throw Self.noFile }
        // Prefixes come last, because their jobs do not pass the filter that opens the record.
        let urls: [SourceReference] = sources.filter { !$0.isPath && !$0.isInBucket }
        let groups = [sources.filter(\.isPath), urls, sources.filter(\.isInBucket)].filter { !$0.isEmpty }
        let command: String = "POST /v1/batches (the same sources, from \(sources.first?.withoutSecrets.text ?? ""))"
        let compound = CompoundSubmission(of: sources, command: command, on: host)
        try await compound.run {
            for group in groups {
                let filter = SourceFilter(
                    api: self, receipt: receipt, named: sources, isLocal: group[0].isPath,
                    compound: groups.count > 1 ? compound : nil)
                try await submit(group, call, filter, receipt)
            }
        }
    }

    /// Reads no further than the first input.
    private static func isEmpty(_ feed: SourceFeed) async throws -> Bool {
        try await BlockingQueue("sources").run {
            var isEmpty: Bool = true
            try feed.read { item in
                if item.source != nil { isEmpty = false }
                return isEmpty
            }
            return isEmpty
        }
    }

    /// `POST /v1/jobs`.
    func upload(_ call: Call) async throws -> Response {
        var call: Call = call
        var hold: OpenStreams.Hold? = call.text("batch").map(host.incomingUploads.hold)
        let all: [IncomingFile] = try await incoming.receive(&call, skips: true) {
            hold = host.incomingUploads.hold(batch: $0)
        }
        defer { withExtendedLifetime((all, hold)) {} }
        let files: [IncomingFile] = all.filter { $0.skipReason == nil }
        let skipped: [String] = all.compactMap { file in file.skipReason.map { "skipped \(file.name): \($0)" } }
        guard !files.isEmpty else { throw OperationError.refused("skipped", skipped.joined(separator: "; ")) }
        let keepsFolders = call.flag("folders")
        let isRenamed = call["folders"] == nil && files.contains { !$0.folders.isEmpty }
        let renamed: [String] =
            isRenamed ? ["folder names were dropped; to keep volumes apart, use a new batch and folders=true"] : []
        let named: [UploadFilter.Named] = try await BlockingQueue("upload").run {
            try files.map { file in
                let fingerprint: SourceFingerprint = try self.open(file).uploadFingerprint(name: file.path)
                return UploadFilter.Named(
                    file: file, source: Self.source(for: file, fingerprint, keepsFolders: keepsFolders),
                    fingerprint: fingerprint)
            }
        }
        let receipt = Receipt()
        try await submit(files.map(\.path), call, UploadFilter(api: self, receipt: receipt, files: named), receipt)
        return receipt.response(to: call, warnings: renamed + skipped, skippedCount: skipped.count)
    }

    /// "/uploads/scan.3fa9c1d07b2e4411.png". The digits come from the content, so that no file replaces another of its name.
    private static func source(for file: IncomingFile, _ fingerprint: SourceFingerprint, keepsFolders: Bool)
        -> SourceReference
    {
        let (name, folders) = (file.name, keepsFolders ? file.folders : "")
        let digits = String(UInt64(bitPattern: fingerprint.modifiedNanoseconds), radix: 16)
        var dot: String.Index = name.dropFirst().lastIndex(of: ".") ?? name.endIndex
        // The number of "scan.001" must come first, because it orders the pages.
        if keepsFolders, name[dot...].dropFirst().allSatisfy(\.isNumber) { dot = name.endIndex }
        return SourceReference(path: "\(Uploads.folder)\(folders)\(name[..<dot]).\(digits)\(name[dot...])")
    }

    /// Blocks.
    func open(_ file: IncomingFile) throws -> OpenFile {
        do throws(Failure) {
            return try FileSource.openFile(file.path, maximumBytes: incoming.byteLimit).get()
        } catch {
            guard error.code == .tooManyBytes else { throw OperationError(error.text, kind: .unavailable) }
            throw OperationError.refused("too-large", "\(file.name) has \(error.detail)")
        }
    }

    private func submit(_ sources: [SourceReference], _ call: Call, _ filter: any SubmissionFilter, _ receipt: Receipt)
        async throws
    {
        var request = SubmitRequest(
            SourceList(sources.map(\.bytes), rules: try LanguageRules([[UInt8]]())),
            RecognitionRequest(language: call.language, options: call.options))
        request.batch = call.text("batch") ?? receipt.batch
        request.priority = call.integer("priority").map { Int32(clamping: $0) }
        request.sink = call.text("sink")
        if let sink = request.sink { try await rules.check(sink: sink) }
        let tally: SubmissionTally = try await context.submit(request, filter: filter)
        try tally.requireFinished(advice: "repeat the request, here or on another node")
        receipt.add(tally)
    }

    /// `POST /v1/batches/NAME/webhooks`.
    func addWebhook(_ call: Call) async throws -> Response {
        let batch: String = call.text("batch") ?? ""
        let webhook: Webhook = try webhook(url: call["url"], secret: call["secret"])
        try await host.webhooks.register(webhook, for: batch)
        let state: BatchState = try await context.state(ofBatch: batch, timeout: .zero)
        return await context.countingFiles(of: state).json.response(.accepted)
            .warning(WebhookSecret(webhook.secret).warnings)
    }

    private func webhook(url: JSONValue?, secret: JSONValue?) throws -> Webhook {
        let webhook = Webhook(url: url?.plainText ?? "", secret: secret?.plainText ?? "")
        try rules.check(webhook: webhook.url)
        return webhook
    }
}

/// What the submissions of one request came to.
private final class Receipt: Sendable {
    private struct State {
        var tallies: [SubmissionTally] = []
        var jobs: [JSONValue] = []
        var replicas: Int = .max
    }

    private let state = Mutex(State())

    var batch: String? { state.withLock { $0.tallies.first?.batch } }

    /// Failed jobs count: they report their inputs.
    var hasJobs: Bool { state.withLock { $0.tallies.contains { $0.submitted + $0.known + $0.failed > 0 } } }

    func add(_ tally: SubmissionTally) {
        state.withLock { state in
            state.tallies.append(tally)
            // The node skips these after the filter has seen them.
            let outputs = Set(tally.skipped.filter { $0.reason == SkipReason.sinkOutput }.map(\.source))
            state.jobs.removeAll { outputs.contains($0["source"]?.plainText ?? "") }
            state.replicas = min(state.replicas, Int(tally.copies))
        }
    }

    func add(_ entries: [SubmitEntry], to batch: Batch, replicas: Int = .max) {
        state.withLock { state in
            state.replicas = min(state.replicas, replicas)
            for entry in entries.prefix(Limits.submissionChunkCount - state.jobs.count) {
                let source: SourceReference = entry.source.withoutSecrets
                let key: JobKey = JobKeys.key(batch: batch.id, source: source, pages: .all)
                state.jobs.append(.object([("id", .text(key.description)), ("source", .text(source.text))]))
            }
        }
    }

    /// - Parameter more: warnings besides those of the submissions.
    /// - Parameter skippedCount: files that were left out before them.
    func response(to call: Call, warnings more: [String], skippedCount: Int = 0) -> Response {
        let state: State = state.withLock { $0 }
        func sum(_ count: (SubmissionTally) -> UInt64) -> JSONValue { .unsigned(state.tallies.map(count).reduce(0, +)) }
        let warnings: [String] = state.tallies.flatMap(\.warnings).map(call.spell) + more + call.overrideWarnings
        return JSONValue.object([
            ("batch", JSONValue(batch)), ("new", sum(\.new)), ("changed", sum(\.changed)), ("known", sum(\.known)),
            ("failed", sum(\.failed)), ("skipped", sum { $0.skippedTotal + UInt64(skippedCount) }),
            ("replicas", JSONValue(state.replicas)),
            ("jobs", .array(state.jobs)), ("warnings", .array(warnings.map(JSONValue.text))),
        ]).response(.accepted).warning(warnings)
    }
}

/// Checks every file that is found under an allowed folder, since a symbolic link may lead out of it.
private struct SourceFilter: SubmissionFilter {
    let api: API
    let receipt: Receipt
    /// All sources of the request.
    let named: [SourceReference]
    let isLocal: Bool
    /// Nil if this is the only submission of its request.
    let compound: CompoundSubmission?

    func adjust(_ header: inout SubmitHeader) {
        header.sources = named.map(\.bytes)
        header.exactOptions = true
        header.remotePaths = isLocal ? .checkedFiles : .uploads
    }

    func prepare(_ entries: [SubmitEntry], batch name: String) async throws -> [SubmitEntry] {
        let batch: Batch = try await api.host.batch(named: name)
        try await compound?.add(entries.count, in: batch.id)
        let allowed: [Bool] = await api.rules.allow(sources: entries.map { $0.source })
        let companions: [SourceReference] = entries.compactMap {
            if case .input(let own) = $0 { own.companion?.source } else { nil }
        }
        let forbidden = Set(zip(companions, await api.rules.allow(sources: companions)).filter { !$1 }.map(\.0))
        let checked: [SubmitEntry] = zip(entries, allowed).map { entry, isAllowed in
            if isAllowed, case .input(var own) = entry, let companion = own.companion,
                forbidden.contains(companion.source)
            {
                own.companion = nil
                return .input(own)
            }
            guard !isAllowed else { return entry }
            // Under a name that no file has: the dashboard shows the pictures of failed jobs, too.
            let name = SourceReference(bytes: entry.source.bytes + " (not allowed)".utf8)
            return .rejected(name, Failure(.sourceUnreadable, "it leads outside of [api] sources"))
        }
        receipt.add(checked, to: batch)
        return checked
    }
}

/// Replicates the files of a request, and gives their entries the names that they have in the cluster.
private struct UploadFilter: SubmissionFilter {
    struct Named {
        let file: IncomingFile
        let source: SourceReference
        let fingerprint: SourceFingerprint
    }

    let api: API
    let receipt: Receipt
    let files: [Named]

    func adjust(_ header: inout SubmitHeader) {
        // Not as paths, so that every node derives the same name for the batch.
        header.sources = files.map { Uploads.scheme.utf8 + $0.source.bytes }
        header.exactOptions = true
        header.remotePaths = .uploads
    }

    func prepare(_ entries: [SubmitEntry], batch name: String) async throws -> [SubmitEntry] {
        let batch: Batch = try await api.host.batch(named: name)
        return try await BlockingQueue("upload").run {
            try entries.map { found in
                guard let named = files.first(where: { $0.file.path == found.source }) else {
                    throw OperationError(
                        "an uploaded file has disappeared", hint: "repeat the request", kind: .unavailable)
                }
                let replicas: Int = try api.host.uploads.store(
                    try api.open(named.file), as: named.source, named.fingerprint, in: batch)
                let entry: SubmitEntry = .input(
                    SourceEntry(source: named.source, language: nil, priority: nil, fingerprint: named.fingerprint))
                receipt.add([entry], to: batch, replicas: replicas)
                return entry
            }
        }
    }
}
