// The record of one client's submission, from its header to its end.
//
//     (header) ──▶ open ──end, all accepted──▶ finished
//                   ├──the client gives up before its first entry──▶ as it was before
//                   └──anything else──▶ interrupted
//
// The first entry identifies a list. Until it arrives, a provisional record stands in for the list's own.
//
// The record of `submit --watch -` is also finished whenever its client is idle, and each later chunk opens it again.
//
// Invariant: a record is open before the first of its entries is admitted, so no job of an unfinished submission exists
// without the record that says so.

import ClusterModel
import Coordination
import FoundationEssentials
import NodeSupport
import SystemSupport
import Wire

/// Follows one Submit call. S3 prefixes have a record of their own, whether the cluster or the client lists them.
actor SubmissionIntake {
    /// How often the number of received inputs is stored.
    private static let checkpointInterval: Duration = .seconds(2)
    /// Rejected inputs that are remembered. Beyond this, a rerun withdraws no failures.
    private static let rejectedLimit: Int = 1_000_000
    /// Lists of one batch that have a provisional record each. Further ones share the first.
    private static let provisionalLimit: UInt64 = 16
    /// The client of `submit --watch -` sends the lines that it has read twice a second, so after this long it has none.
    private static let idleTime: Duration = .seconds(1)

    private struct Part {
        var record: SubmissionRecord
        let recipe: Ocr_V1_SubmitRecipe
        let required: Resumption
        let hadFailures: Bool
        /// Whether it supersedes a run that did not finish.
        let isResumed: Bool
        let earlier: SubmissionRecord?
    }

    private let admissions: Admissions
    private let batch: Batch
    private var parts: [Part] = []
    /// A list whose first entry has not arrived.
    private var unidentified: Ocr_V1_SubmitRecipe?
    /// The sources that the header names and its recipe omits, sorted. They tell apart requests with the same first input.
    private var omitted: [SourceReference] = []
    /// Reports such a list as well, because two that begin at the same moment may choose the same provisional record.
    private var hold: OpenStreams.Hold?
    /// Lasts as long as `submit --watch -` is connected.
    private var connection: OpenStreams.Hold?
    /// Finishes the record of `submit --watch -` unless another chunk comes.
    private var idleTimer: Task<Void, any Error>?
    private var received: UInt64 = 0
    private var accepted: UInt64 = 0
    private var rejected: Set<JobKey> = []
    private var lastCheckpoint: ContinuousClock.Instant = .now
    /// The cluster's listing of the prefixes; nil where there are none, or the client lists them.
    private(set) var listing: ListingFollower?

    init(_ admissions: Admissions, batch: Batch) {
        self.admissions = admissions
        self.batch = batch
    }

    /// Records the submission, and starts the listing of its prefixes if this node can list them.
    func open(_ header: Ocr_V1_SubmitHeader, canList: Bool) async throws {
        let (prefixes, rest) = Ocr_V1_SubmitRecipe(header, language: batch.language, origin: admissions.facts.id).split
        if header.recipe.omitsSources {
            omitted = header.sources.map { SourceReference(bytes: Array($0)).withoutSecrets }.sorted()
        }
        if header.recipe.live { connection = admissions.own.watches.liveInputs.hold(batch: batch.id.selector) }
        if let rest, let first = header.firstUpload {
            // Before its files are spooled, so that a node which dies in between leaves an interrupted submission.
            let name: String = SourceReference(bytes: Array(first)).text
            let command: String =
                "\(SubmissionRecord.uploadCommand)?batch=\(batch.id.name) (the same files, from \(name))"
            try await open(rest, first: first, command: command)
        } else if let rest, rest.isList {
            unidentified = rest
            if !rest.live {
                hold = admissions.own.watches.uploads.hold(batch: batch.id.selector)
                try await open(rest, first: nil, as: try await provisionalID(of: rest))
            }
        } else if let rest {
            // `run` mirrors its sources as they are now, and its temporary node could never accept a gap.
            try await open(rest, first: nil, mayShrink: header.exactOptions)
        }
        guard let prefixes else { return }
        if canList { listing = try await admissions.startListing(prefixes, in: batch.id) }
        if listing == nil { try await open(prefixes, first: nil, mayShrink: true) }
    }

    /// An ID that no running list has. A list that was cut before its first entry is repeated by the next one
    /// that names the same sources.
    private func provisionalID(of recipe: Ocr_V1_SubmitRecipe) async throws -> UInt64 {
        let seed: UInt64 = omitted.reduce(recipe.id()) { InventoryHash.of($1.bytes, seed: $0) }
        let ids: [UInt64] = (0..<Self.provisionalLimit).map { Ocr_V1_SubmitRecipe.id(InventoryHash.of(seed, $0)) }
        let known: [UInt64: SubmissionRecord] = try await admissions.changes.submissions(of: batch.id)
        let unfinished: [SubmissionRecord] = ids.compactMap { known[$0] }.filter(\.isUnfinished)
        guard !unfinished.isEmpty else { return ids[0] }
        let boots: [NodeID: Boot] = try await admissions.questions.survey().boots
        return unfinished.first { !$0.isActive(ownerBoot: boots[$0.owner]) }?.id
            ?? ids.first { known[$0]?.isUnfinished != true } ?? ids[0]
    }

    /// - Parameter mayShrink: whether this run finishes an interrupted one whatever inputs it has.
    private func open(
        _ given: Ocr_V1_SubmitRecipe, first: Data?, as provisional: UInt64? = nil, command: String? = nil,
        mayShrink: Bool = false
    ) async throws {
        let node = admissions.facts.id
        let known = try await admissions.changes.submissions(of: batch.id)
        var shared = provisional ?? given.id(first: first)
        // Records of earlier releases know a request by its first input alone.
        if first != nil, known[shared] == nil {
            shared = Ocr_V1_SubmitRecipe.id(omitted.reduce(shared) { InventoryHash.of($1.bytes, seed: $0) })
        }
        let other = known[shared].flatMap { SubmissionCodec.recipe($0.recipe) }
        let (recipe, isSame) = await admissions.tasks.files.run {
            var recipe = given
            recipe.noteFolders()
            return (recipe, other?.isVisible(on: node) ?? true)
        }
        // The same path on another machine is another submission.
        let id = isSame ? shared : Ocr_V1_SubmitRecipe.id(InventoryHash.of(node.bits.bytes, seed: shared))
        let earlier = known[id]
        let (isUnfinished, hadFailures) = try await admissions.history(of: id, after: earlier, in: batch.id)
        var required = Resumption()
        if isUnfinished, !mayShrink {
            required = await admissions.tasks.files.run { Resumption(after: earlier, repeating: recipe) }
        }
        var record = admissions.changes.nextRun(id, after: earlier, kind: .client)
        record.count = required.inputCount
        record.command = command ?? recipe.command(batch: batch.id.name)
        record.recipe = recipe.bytes
        if required.displaced != nil { record.recipe = earlier?.recipe ?? [] }
        record.position.mayHaveFailures = hadFailures
        parts.append(
            Part(
                record: record, recipe: recipe, required: required, hadFailures: hadFailures,
                isResumed: isUnfinished, earlier: earlier))
        try await admissions.announce(beginning: record, in: batch.id)
    }

    /// Counts a chunk before it is admitted.
    /// - Returns: the id with which its rejected inputs are labelled.
    func receive(_ chunk: Ocr_V1_SubmitChunk) async throws -> UInt64 {
        idleTimer?.cancel()
        if let recipe = unidentified, let first = chunk.entries.first {
            unidentified = nil
            try await open(recipe, first: first.source)
            if hold.take() != nil, !parts.isEmpty {
                try await admissions.changes.announce(parts.removeFirst().record.retired, in: batch.id)
            }
        }
        received += UInt64(chunk.entries.count)
        if let idle = parts.first?.record, idle.state == .finished {
            let stored = try await admissions.changes.inventory(of: batch.id).submissions[idle.id] ?? idle
            var record: SubmissionRecord = idle
            (record.run, record.state, record.count) = (max(idle.nextRun, stored.nextRun), .open, received)
            guard !parts.isEmpty else { throw CancellationError() }
            parts[0].record = record
            try await admissions.announce(record, in: batch.id)
        }
        let isFirst = received == chunk.entries.count && parts.first?.record.isUpload == false
        let isDue = isFirst || ContinuousClock.now - lastCheckpoint >= Self.checkpointInterval
        for index in parts.indices where parts[index].required.displaced == nil {
            parts[index].record.count = max(parts[index].required.inputCount, received)
            guard isDue, parts[index].record.state == .open else { continue }
            parts[index].record.step += 1
            admissions.changes.checkpoint(parts[index].record, in: batch.id)
        }
        if isDue { lastCheckpoint = .now }
        return parts.first?.record.id ?? 0
    }

    /// Notes the answer to a chunk.
    func note(accepted count: Int, rejected keys: [JobKey]) {
        accepted += UInt64(count)
        if rejected.count < Self.rejectedLimit { rejected.formUnion(keys) }
        guard parts.first?.recipe.live == true, accepted == received else { return }
        idleTimer = Task {
            try await Task.sleep(for: Self.idleTime)
            guard !Task.isCancelled, let part = parts.first, accepted == received,
                part.required.problem(received: received) == nil
            else {
                return
            }
            parts[0].record.finish()
            try await admissions.announce(parts[0].record, in: batch.id)
        }
    }

    /// Ends the records after every chunk was answered.
    /// - Parameter isComplete: whether the client has sent everything.
    /// - Returns: why the submission stays unfinished although the client has no reason to think so.
    func end(isComplete: Bool) async throws -> String? {
        idleTimer?.cancel()
        (hold, connection) = (nil, nil)
        guard isComplete, accepted == received else {
            await interrupt(isRefused: !Task.isCancelled)
            return nil
        }
        var problem: String?
        while let part = parts.first {
            var record = part.record
            let current = try await admissions.changes.inventory(of: batch.id).submissions[record.id] ?? record
            let rival = part.recipe.isList && current.run > record.run && current.isUnfinished ? current.count : 0
            var required = part.required
            required.inputCount = max(required.inputCount, rival)
            record.step += 1
            if let found = required.problem(received: received) {
                (record.state, problem) = (.interrupted, found)
            } else {
                var isWithdrawn = !part.hadFailures
                if part.hadFailures, rejected.count < Self.rejectedLimit {
                    isWithdrawn = await admissions.withdrawRejections(of: record.id, in: batch.id, except: rejected)
                }
                record.position.mayHaveFailures = !rejected.isEmpty || !isWithdrawn
                // This run has submitted everything that a concurrent run of the same command would.
                if current.run > record.run || current.state == .accepted { record.run = current.nextRun }
                record.finish()
            }
            try await admissions.announce(record, in: batch.id)
            parts.removeFirst()
        }
        return problem
    }

    /// Marks whatever has not ended as interrupted.
    ///
    /// - Parameter isRefused: whether the client has ended the call in order, and so reports the failure itself.
    func interrupt(isRefused: Bool = false) async {
        let open = parts
        (parts, hold, connection) = ([], nil, nil)
        for part in open {
            var record = part.record
            if record.state == .open {
                record.state = .interrupted
                // The caller of a request that was refused as a whole has been told so, and the batch is as it was.
                if isRefused && listing == nil || record.isUpload, received == 0, !part.isResumed {
                    record = record.withdrawn(after: part.earlier)
                }
            } else if accepted < received {
                (record.run, record.state) = (record.nextRun, .interrupted)
            }
            // If this fails the node is stopping, and an open record of a process that is gone counts as interrupted.
            try? await admissions.announce(record, in: batch.id)
        }
    }
}
