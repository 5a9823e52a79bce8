// One node's turn at restoring the lost jobs of a batch. Everything goes through normal admission, so results and job
// commands that are in the batch's sink are adopted. The sink also restores the jobs whose sources can no longer be
// listed.
//
// Invariant: a waiver is announced only for jobs that are proven to exist again: files by the checksum of their keys, parts
// because the parts of every finished first part were checked. Waivers date from before the pass, so they cannot cover a
// loss that happens during it.

import ClusterModel
import Coordination
import FoundationEssentials
import NodeEngine
import NodeSupport
import Results
import SystemSupport
import Wire

/// Restores what it can, then ends the repair or passes it to a node that sees other sources.
struct RepairRun: Sendable {
    /// Pauses before a pass is repeated after an error, such as an object store that is down.
    private static let retryPauses: [Duration] = [.seconds(5), .seconds(15), .seconds(45), .seconds(120)]
    /// Surveys that wait for the nodes to agree on the inventory, and for the primaries to recognise restored jobs.
    private static let agreementCount: Int = 120
    private static let settleCount: Int = 6
    private static let settlePause: Duration = .milliseconds(500)
    private static let checkpointInterval: Duration = .seconds(2)
    /// Ids of sources and nodes that the cursor keeps, within `SubmissionRecord.cursorByteCount`.
    private static let listedLimit: Int = 256
    private static let turnLimit: Int = 64

    private let admissions: Admissions
    private let id: BatchID
    private var record: SubmissionRecord
    private var cursor: Ocr_V1_RepairCursor
    private var lastCheckpoint: ContinuousClock.Instant = .now
    /// Whether `LostJobs` has selected jobs whose admission failed, so that its checksums prove nothing.
    private var hasUnsubmitted: Bool = false
    /// Whether the latest pass met an error that another pass might not.
    private var mayRecover: Bool = false
    /// Names the recorded sources, which tell whether the output of a sink was wanted.
    private var header = Ocr_V1_SubmitHeader()

    init(_ record: SubmissionRecord, batch: BatchID, _ admissions: Admissions) {
        self.admissions = admissions
        id = batch
        self.record = record
        cursor = record.position.repair
    }

    /// Jobs that the repair has restored, on all nodes.
    var restoredCount: UInt64 { record.count }

    /// Returns whether jobs are still missing.
    mutating func run() async throws -> Bool {
        guard let batch = try await admissions.own.batch(id) else { return false }
        let waivers = try await currentLoss()
        let isSameLoss = cursor.tried.isEmpty || cursor.loss == BatchRepair.digest(ofLoss: waivers)
        let inventory = try await admissions.changes.inventory(of: id)
        let sources = RecordedSource.all(of: id, inventory, watches: admissions.loop.snapshot?.watches ?? [])
        header.sources = sources.flatMap { $0.recipe?.sources ?? [] }
        var lost = LostJobs(inventory: inventory, waivers: waivers, layout: admissions.facts.layout)
        var pauses = Self.retryPauses[...]
        while true {
            cursor.problem = ""
            mayRecover = false
            await restoreFiles(of: batch, from: sources, waivers, &lost)
            await restoreParts(of: batch, waivers)
            try Task.checkCancellation()
            guard mayRecover, let pause = pauses.popFirst(), try await !currentLoss().isEmpty else { break }
            checkpoint()
            try await Task.sleep(for: pause)
        }
        var left = try await currentLoss()
        for _ in 0..<Self.settleCount where !left.isEmpty && record.count > 0 {
            try await Task.sleep(for: Self.settlePause)
            left = try await currentLoss()
        }
        // A loss that was confirmed during this repair is left for the next one.
        let isCovered = isSameLoss && left.cells.allSatisfy { waivers[$0.key].marks.first == $0.value.marks.first }
        cursor.loss = isCovered ? BatchRepair.digest(ofLoss: left) : 0
        let stillShort = shards(of: left.cells.keys.filter { !$0.holdsParts })
        cursor.unproven += UInt64(lost.selectedCount(in: stillShort))
        cursor.tried.append(Data(admissions.facts.id.bits.bytes))
        let serving = admissions.loop.snapshot?.servingNodes ?? []
        if isCovered, !left.isEmpty, cursor.tried.count < Self.turnLimit,
            let next = BatchRepair.nextLister(of: sources, serving: serving, tried: cursor.tried)
        {
            (record.run, record.owner) = (record.nextRun, next)
        } else {
            record.state = .finished
            cursor.tried = []
        }
        record.position.repair = cursor
        try await admissions.announce(record, in: id)
        return !left.isEmpty
    }

    /// The waivers of the loss that is proven now; empty if there is none. Waits until the nodes agree on the inventory.
    private func currentLoss() async throws -> ClusterModel.Inventory {
        for _ in 0..<Self.agreementCount {
            let survey = try await admissions.questions.survey()
            if let waivers = survey.waivers[id] { return waivers }
            guard (survey.evidence[id]?.missing ?? 0) > 0 else { return ClusterModel.Inventory() }
            try await Task.sleep(for: Self.settlePause)
        }
        throw OperationError("the nodes do not agree on what was submitted", code: "incomplete")
    }

    private mutating func checkpoint() {
        lastCheckpoint = .now
        record.step += 1
        record.position.repair = cursor
        admissions.changes.checkpoint(record, in: id)
    }

    private mutating func count(_ restored: Int) {
        record.count += UInt64(restored)
        if ContinuousClock.now - lastCheckpoint >= Self.checkpointInterval { checkpoint() }
    }

    private mutating func note(_ error: any Error, isTransient: Bool = true) {
        mayRecover = mayRecover || isTransient
        if cursor.problem.isEmpty { cursor.problem = Failure(.sourceUnreachable, "\(error)").detail }
    }

    private func shards(of cells: some Sequence<InventoryCell>) -> ShardSet {
        cells.reduce(into: ShardSet(layout: admissions.facts.layout)) { $0.insert($1.shard) }
    }

    /// Restores what the batch's sink knows of some shards. Returns the keys of the files among those jobs.
    private mutating func restoreFromSink(_ batch: Batch, in shards: ShardSet) async -> [JobKey] {
        let serving = admissions.loop.snapshot?.servingNodes ?? []
        var (files, restoredCount): ([JobKey], Int) = ([], 0)
        do {
            try await admissions.sinks.restoreFromSink(batch, in: shards) { record in
                // A file on a machine that is gone stays lost, so that it can be submitted through another.
                record.outcome != .pending || !record.specification.source.isPath
                    || serving.contains { $0 == record.specification.origin }
            } restored: { jobs in
                files += jobs.filter { $0.pages == .all }.map(\.key)
                restoredCount += jobs.count
            }
        } catch {
            note(error)
        }
        count(restoredCount)
        return files
    }

    // MARK: Files

    private mutating func restoreFiles(
        of batch: Batch, from sources: [RecordedSource], _ waivers: ClusterModel.Inventory, _ lost: inout LostJobs
    ) async {
        let short = shards(of: waivers.cells.keys.filter { !$0.holdsParts })
        guard !short.isEmpty else { return }
        let remotes = StoreListing(stores: admissions.stores)
        for source in sources where !Task.isCancelled {
            do {
                guard try await isToList(source) else { continue }
                let isClean = try await source.list(in: id, shards: short, remotes: remotes) { candidates in
                    let keys = try await admissions.questions.absent(candidates.map(\.key))
                    try await submit(lost.add(candidates.filter { keys.contains($0.key) }), to: batch)
                }
                if isClean, source.isFullyListable, !cursor.listed.contains(source.id),
                    cursor.listed.count < Self.listedLimit
                {
                    cursor.listed.append(source.id)
                }
            } catch {
                // A local manifest that cannot be read now will not be readable in a minute.
                let isLocal = source.recipe?.named.allSatisfy(\.isPath) ?? true
                note(error, isTransient: !isLocal || error is OperationError)
            }
        }
        do {
            try Task.checkCancellation()
            try await submit(lost.finish(), to: batch)
            lost.noteRestored(await restoreFromSink(batch, in: short))
            guard !hasUnsubmitted else { return }
            // The core recognises restored jobs only if no other admission came between them.
            let restored = lost.restoredShards
            let proven = waivers.cells.filter { !$0.key.holdsParts && restored.contains($0.key.shard) }
            if !proven.isEmpty { try await admissions.changes.announce(ClusterModel.Inventory(cells: proven), in: id) }
        } catch {
            note(error)
        }
    }

    private func isToList(_ source: RecordedSource) async throws -> Bool {
        guard let recipe = source.recipe, recipe.isListable else { return false }
        guard recipe.needsOrigin else { return cursor.tried.isEmpty }
        let node = admissions.facts.id
        if let origin = recipe.originID, admissions.loop.snapshot?.servingNodes.contains(origin) == true {
            return origin == node
        }
        return await admissions.tasks.files.run { recipe.isVisible(on: node) }
    }

    private mutating func submit(_ candidates: [LostJobs.Candidate], to batch: Batch) async throws {
        do {
            for entries in candidates.map(\.entry).chunked(by: Limits.submissionChunkCount) {
                repeat {
                    try Task.checkCancellation()
                } while try await admissions.admit(
                    entries, to: batch, header, submission: BatchRepair.id
                ).unanswered > 0
                count(entries.count)
            }
        } catch {
            hasUnsubmitted = true
            throw error
        }
    }

    // MARK: Parts

    /// Recreates the missing further parts of files whose first part is done. Any other first part creates them when it runs.
    private mutating func restoreParts(of batch: Batch, _ waivers: ClusterModel.Inventory) async {
        let cells = waivers.cells.filter { $0.key.holdsParts }
        guard !cells.isEmpty, !Task.isCancelled else { return }
        let short = shards(of: cells.keys)
        let questions = admissions.questions
        do {
            let survey = try await questions.survey()
            guard survey.choice.unknown.isEmpty else {
                throw OperationError(
                    "\(HumanText.count(survey.choice.unknown.count, "shard")) did not answer", code: "incomplete")
            }
            var request = Ocr_V1_PeerExportRequest(id)
            request.outcomes = [Outcome.done.name]
            request.splitFiles = true
            // Parts that the sink has must not run again.
            try await admissions.sinks.restoreFromSink(batch, in: short) {
                $0.outcome == .done
            } restored: {
                count($0.count)
            }
            var parts: [Submission] = []
            try await questions.merged(request, questions.chosenNodes(survey)) { row in
                parts += try Self.furtherParts(of: row).filter { short.contains($0.key) }
                guard parts.count >= Limits.submissionChunkCount else { return }
                try await submit(parts)
                parts = []
            }
            try await submit(parts)
            try await admissions.changes.announce(ClusterModel.Inventory(cells: cells), in: id)
        } catch {
            note(error)
        }
    }

    private static func furtherParts(of row: Ocr_V1_ExportRow) throws -> [Submission] {
        let first = try CoordinationCodec.decode(row.specification)
        return PageSplit.furtherParts(pageCount: Int(row.filePages)).map { pages in
            var part = first
            part.pages = pages
            return Submission(key: part.key, specification: part, fileEpoch: row.epoch)
        }
    }

    private mutating func submit(_ parts: [Submission]) async throws {
        for chunk in parts.chunked(by: Limits.lookupCount) {
            let keys = try await admissions.questions.absent(chunk.map(\.key))
            try await admissions.changes.admitAll(chunk.filter { keys.contains($0.key) })
            count(keys.count)
        }
    }
}
