// `node submit --watch`, `node watch ls` and `node watch stop` (docs/guides/watch-folders.md).

import ClusterModel
import Coordination
import FoundationEssentials
import GRPCCore
import NodeEngine
import NodeSupport
import ObjectStorage
import Submission
import SystemSupport
import Wire

extension AdminService {
    package func startWatches(
        request: Ocr_V1_StartWatchesRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_WatchesResponse {
        guard (1...Limits.watchesPerBatchCount).contains(request.sources.count) else {
            throw OperationError.badUsage("1 to \(Limits.watchesPerBatchCount) locations can be watched at once")
        }
        var header = request.header
        guard !header.dryRun else { throw OperationError.badUsage("a watch does not support dry runs") }
        let rules = request.languageRules.map { Array($0) }
        do throws(SubmissionError) {
            // The client has added the digests of the models that it has uploaded.
            header.ruleLanguages = try LanguageRules(rules).languages.map { language in
                request.header.ruleLanguages.first { AdaptedModel.removingDigests(from: $0) == language } ?? language
            }
        } catch {
            throw OperationError.badUsage(error.description)
        }
        var drafts: [Watch] = []
        for bytes in request.sources {
            let source = SourceReference(bytes: Array(bytes))
            let draft = Watch(
                id: WatchID(Bits128(high: 0, low: 0)), batch: BatchID(name: ""), source: source, language: "-",
                languageRules: rules, priority: Int(header.priority),
                intervalSeconds: request.intervalSeconds == 0
                    ? Limits.watchIntervalDefaultSeconds : request.intervalSeconds,
                queueURL: request.queueURL, origin: facts.id,
                folder: try await folderIdentity(source, request.queueURL),
                writer: facts.id, createdSeconds: Int64(Date().timeIntervalSince1970))
            if let complaint = draft.complaint { throw OperationError.refused("watch-refused", complaint) }
            drafts.append(draft)
        }
        let running: Departure.RunningRequest = try departure.beginSubmission()
        defer { withExtendedLifetime(running) {} }
        let batch = try await open(header)
        let before: [Watch] = loop.snapshot?.watches ?? []
        let watches = drafts.map { $0.placed(in: batch, by: facts.id, among: before) }
        // Read before the watches start, so that the records of their runners supersede those written here.
        let stored: [UInt64: SubmissionRecord] = try await changes.inventory(of: batch.id).submissions
        for watch in watches { try await requireSameFolder(watch, among: before, stored) }
        switch try await changes.reply({ .startWatches($0, watches) }) {
        case .watches(let started):
            let opened: [SubmissionRecord] = started.compactMap { watch in
                guard !before.contains(where: { $0.id == watch.id && $0.isRunning }) else { return nil }
                let records = WatchRecords(watch, among: before)
                return records.nextRun(after: stored[records.id], owner: facts.id, boot: facts.boot)
            }
            let ids: [UInt64] = started.flatMap { WatchRecords($0, among: before).coveredIDs }
            let records: [SubmissionRecord] = try await opened + admissions.orders(resumedBy: ids, in: batch.id)
            if !records.isEmpty { try await changes.announce(records, in: batch.id) }
            // Starting a running watch again changes nothing else, and is how a user has its sink checked.
            try await admissions.openingSink(forRecorded: "watch") { try await sinks.reopenSink(of: batch.id) }
            let repeated: [Watch] = before.filter { watch in started.contains { $0.id == watch.id } }
            _ = try await withTimeout(Self.stopTimeout) { try await questions.scan(repeated) }
            return try await questions.details(of: started.map(\.id))
        case .refused(let reason): throw OperationError.refused("watch-refused", reason)
        default: throw OperationError("the node did not confirm the watch", code: "internal")
        }
    }

    /// Refuses to resume a watch on what may be a bare mount point, which does not have the files that it missed.
    private func requireSameFolder(_ watch: Watch, among known: [Watch], _ stored: [UInt64: SubmissionRecord])
        async throws
    {
        let earlier: Watch? = known.first { $0.id == watch.id }
        guard let folder = watch.folder, earlier?.folder?.matches(folder) != true else { return }
        let id: UInt64 = WatchRecords(earlier ?? watch, among: known).id
        var command: String = "`node batch accept \(watch.batch.name)`"
        if let earlier, earlier.isRunning {
            // A folder that was made again is younger than the watch.
            guard folder.madeNanoseconds < earlier.createdSeconds &* 1_000_000_000 else { return }
            command = "`node watch stop` and " + command
        } else {
            guard try await admissions.history(of: id, after: stored[id], in: watch.batch).isUnfinished else { return }
        }
        if earlier?.isRunning != false {
            // A backup records the folder, and a sink does not.
            let recorded: Ocr_V1_SubmitRecipe? = stored[id].flatMap { SubmissionCodec.recipe($0.recipe) }
            let mayBeMountPoint: Bool = await admissions.tasks.files.run {
                (recorded?.hasPaths != true || recorded?.displacedSource() != nil)
                    && FolderFacts.lacksWatchedScans(watch.source.bytes)
            }
            guard mayBeMountPoint else { return }
        }
        // The batch may be new here, and must inherit the watch before anything judges or accepts it.
        if stored[id] == nil { try await sinks.openSink(of: watch.batch) }
        throw OperationError.refused(
            "watch-refused", "the unfinished watch of \(watch.source.text) may have been reading another folder",
            hint: "mount that again, or give up its files with \(command)")
    }

    /// The identity of the folder that a source names; nil for a prefix. Throws if the source cannot be watched, before
    /// anything is changed.
    private func folderIdentity(_ source: SourceReference, _ queue: String) async throws -> FolderIdentity? {
        guard source.isPath else {
            try await checkPrefix(source, queue)
            return nil
        }
        guard queue.isEmpty else {
            throw OperationError.badUsage("a queue requires an s3:// prefix, not \(source.text)")
        }
        do {
            return try await own.reads.run { try FolderFacts.identity(of: source.bytes) }
        } catch let error as SubmissionError {
            throw OperationError.refused(
                "source-unwatchable", "\(source.text) \(error.message)",
                hint: "specify a folder that the node's user can read")
        }
    }

    /// Asks for the first key: a wrong name, a wrong key or a store that is away is found now.
    private func checkPrefix(_ source: SourceReference, _ queue: String) async throws {
        guard let location = S3Location(source) else {
            throw OperationError.refused(
                "source-unwatchable", "\(source.text) cannot be watched",
                hint: "specify a folder or an s3://bucket/prefix; web servers cannot be listed")
        }
        do throws(StoreError) {
            if !queue.isEmpty { _ = try stores.queue(queue) }
            _ = try await stores.s3.page(location, limit: 1)
        } catch {
            throw OperationError.refused("source-unwatchable", error.text)
        }
    }

    package func stopWatches(
        request: Ocr_V1_StopWatchesRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_WatchesResponse {
        guard request.hasBatch != !request.ids.isEmpty, request.ids.count <= Limits.watchCount else {
            throw OperationError.badUsage("specify watch IDs or one batch")
        }
        let selection: WatchSelection
        if request.hasBatch {
            selection = .batch(try await own.batch(named: request.batch).id)
        } else {
            let known = loop.snapshot?.watches.map(\.id) ?? []
            selection = .ids(try request.ids.map { try Self.find($0, among: known) })
        }
        let warnings: [String: String] = try await interrupt(selection)
        guard case .watches(let stopped) = try await changes.reply({ .stopWatches($0, selection) }) else {
            throw OperationError("the node did not confirm the watch", code: "internal")
        }
        var response: Ocr_V1_WatchesResponse = try await questions.details(of: stopped.map(\.id))
        for (index, watch) in response.watches.enumerated() {
            response.watches[index].reason = warnings[watch.id] ?? ""
        }
        return response
    }

    /// How long `watch stop` lets a watch that is working submit the files that it has found, and how often it checks.
    /// The watch may run on another node, which reports only when asked.
    private static let stopTimeout: Duration = .seconds(3)
    private static let stopPollInterval: Duration = .milliseconds(100)

    /// How long `watch stop` waits for the last scan, which may list millions of objects.
    private static let lastScanTimeout: Duration = .seconds(1_800)

    /// Records as interrupted those of some running watches that have not caught up. Their nodes may be unable to.
    ///
    /// - Returns: by the ID of a watch, why it may have missed files.
    private func interrupt(_ selection: WatchSelection) async throws -> [String: String] {
        let all: [Watch] = loop.snapshot?.watches ?? []
        let selected: [WatchRecords] = all.filter { watch in
            switch selection {
            case .ids(let ids): watch.isRunning && ids.contains(watch.id)
            case .batch(let batch): watch.isRunning && watch.batch == batch
            }
        }.map { WatchRecords($0, among: all) }
        var warnings: [String: String] = [:]
        for (batch, watches) in Dictionary(grouping: selected, by: \.watch.batch) {
            warnings.merge(try await interrupt(watches, of: batch)) { first, _ in first }
        }
        return warnings
    }

    private func interrupt(_ watches: [WatchRecords], of batch: BatchID) async throws -> [String: String] {
        let stored: [UInt64: SubmissionRecord] = try await changes.inventory(of: batch).submissions
        let serving: [NodeID] = loop.snapshot?.servingNodes ?? []
        let selected: [WatchRecords] = watches.filter { !$0.isDrained(stored[$0.id], serving: serving) }
        var outage: (any Error)?
        do { _ = try await sinks.hasOtherWriters(batch) } catch { outage = error }
        var warnings: [String: String] = [:]
        for id in try await questions.rescan(
            selected.map(\.watch), within: Self.lastScanTimeout, defersSinkCheck: outage != nil)
        {
            warnings[id] = "its node made no last scan"
        }
        let last: [SubmissionRecord] = try await lastRecords(Set(selected.map(\.id)), of: batch)
        for records in selected {
            let current: SubmissionRecord? = last.first { $0.id == records.id }
            var record: SubmissionRecord = records.nextRun(after: current, owner: facts.id, boot: facts.boot)
            if let current, current.isUnfinished {
                (record.state, record.count) = (.interrupted, current.count)
                warnings[records.watch.id.description] = "it had not caught up, so its batch is incomplete"
            } else if let outage {
                record.kind = .listing
                record.position.totals.error = "a stopped watch is waiting to check its sink: \(outage)"
            } else {
                continue
            }
            try await changes.announce(record, in: batch)
        }
        return warnings
    }

    /// The records of some watches, once those that are working have had time to catch up.
    private func lastRecords(_ ids: Set<UInt64>, of batch: BatchID) async throws -> [SubmissionRecord] {
        let end: ContinuousClock.Instant = .now + Self.stopTimeout
        while true {
            let records = try await questions.survey().submissions[batch, default: []].filter { ids.contains($0.id) }
            guard records.contains(where: { $0.isUnfinished && $0.problem == nil }), .now < end else { return records }
            try await Task.sleep(for: Self.stopPollInterval)
        }
    }

    private static func find(_ text: String, among known: [WatchID]) throws -> WatchID {
        let wanted = text.lowercased()
        let found = known.filter { !wanted.isEmpty && $0.description.hasPrefix(wanted) }
        guard let id = found.first else {
            throw OperationError.notFound("there is no watch \(text)", hint: "see `node watch ls`")
        }
        guard found.count == 1 else {
            throw OperationError(
                "\(found.count) watches begin with \(text)", hint: "use a longer ID prefix", code: "ambiguous")
        }
        return id
    }
}

extension Watch {
    /// The watch of a draft, in its batch. It resumes a stopped watch of the same folder, whichever node started that.
    fileprivate func placed(in batch: Batch, by node: NodeID, among known: [Watch]) -> Watch {
        let id: WatchID = WatchKeys.id(batch: batch.id, source: source, origin: node)
        let resumed: Watch? =
            known.first { $0.id == id }
            ?? known.first { other in
                !other.isRunning && other.batch == batch.id && other.source == source
                    && folder.map { other.folder?.matches($0) == true } == true
            }
        return Watch(
            id: resumed?.id ?? id, batch: batch.id, source: source,
            language: batch.language, languageRules: languageRules, priority: priority,
            intervalSeconds: intervalSeconds, queueURL: queueURL, origin: origin, folder: folder, writer: writer,
            createdSeconds: createdSeconds)
    }
}
