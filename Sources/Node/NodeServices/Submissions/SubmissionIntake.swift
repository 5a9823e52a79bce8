// The record of one client's submission, from its header to its end.
//
//     (header, or first entry of a list) ──▶ open ──end, all accepted──▶ finished
//                                              └──anything else────────▶ interrupted
//
// Invariant: a record is open before the first of its entries is admitted, so no job of an unfinished submission exists
// without the record that says so.

import ClusterModel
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

    private struct Part {
        var record: SubmissionRecord
        let recipe: Ocr_V1_SubmitRecipe
        /// Inputs that an earlier, unfinished run of a list received. This run must name at least as many.
        let required: UInt64
        let hadFailures: Bool
    }

    private let admissions: Admissions
    private let batch: Batch
    private var parts: [Part] = []
    /// A list whose first entry has not arrived.
    private var unidentified: Ocr_V1_SubmitRecipe?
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

    /// Records the submission, and starts or joins the listing of its prefixes.
    func open(_ header: Ocr_V1_SubmitHeader) async throws {
        let (prefixes, rest) = Ocr_V1_SubmitRecipe(header, language: batch.language, origin: admissions.facts.id).split
        if let rest {
            if rest.isList { unidentified = rest } else { try await open(rest, first: nil) }
        }
        guard let prefixes else { return }
        if header.hasRecipe { listing = try await admissions.startListing(prefixes, in: batch.id) }
        if listing == nil { try await open(prefixes, first: nil) }
    }

    private func open(_ given: Ocr_V1_SubmitRecipe, first: Data?) async throws {
        let node = admissions.facts.id
        let known = try await admissions.changes.inventory(of: batch.id).submissions
        let shared = given.id(first: first)
        let other = known[shared].flatMap { SubmissionCodec.recipe($0.recipe) }
        let (recipe, isSame) = await admissions.tasks.files.run {
            var recipe = given
            recipe.noteFolders()
            return (recipe, other?.isVisible(on: node) ?? true)
        }
        // The same path on another machine is another submission.
        let id = isSame ? shared : Ocr_V1_SubmitRecipe.id(InventoryHash.of(node.bits.bytes, seed: shared))
        let earlier = known[id]
        let required = recipe.isList && earlier?.isUnfinished == true ? earlier?.count ?? 0 : 0
        var record = admissions.changes.nextRun(id, after: earlier, kind: .client)
        // A stream of `submit --watch -` has no end to wait for, like any other watch.
        if recipe.live { record.state = .finished }
        record.count = required
        record.command = recipe.command(batch: batch.id.name)
        record.recipe = recipe.bytes
        let hadFailures = try await admissions.mayHaveFailures(id, after: earlier, in: batch.id)
        record.position.mayHaveFailures = hadFailures
        parts.append(Part(record: record, recipe: recipe, required: required, hadFailures: hadFailures))
        try await admissions.announce(record, in: batch.id)
    }

    /// Counts a chunk before it is admitted.
    /// - Returns: the id with which its rejected inputs are labelled.
    func receive(_ chunk: Ocr_V1_SubmitChunk) async throws -> UInt64 {
        if let recipe = unidentified, let first = chunk.entries.first {
            unidentified = nil
            try await open(recipe, first: first.source)
        }
        received += UInt64(chunk.entries.count)
        let isDue = ContinuousClock.now - lastCheckpoint >= Self.checkpointInterval
        for index in parts.indices {
            parts[index].record.count = max(parts[index].required, received)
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
    }

    /// Ends the records after every chunk was answered.
    /// - Parameter isComplete: whether the client has sent everything.
    /// - Returns: why the submission stays unfinished although the client has no reason to think so.
    func end(isComplete: Bool) async throws -> String? {
        guard isComplete, accepted == received else {
            await interrupt()
            return nil
        }
        var problem: String?
        while let part = parts.first {
            var record = part.record
            let current = try await admissions.changes.inventory(of: batch.id).submissions[record.id] ?? record
            let rival = part.recipe.isList && current.run > record.run && current.isUnfinished ? current.count : 0
            let required = max(part.required, rival)
            record.step += 1
            if received < required {
                record.state = .interrupted
                problem =
                    "the submission stays unfinished: an earlier run with the same first entry named \(required) "
                    + "inputs, and this one only \(received)"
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
    func interrupt() async {
        let open = parts
        parts = []
        for part in open {
            var record = part.record
            if part.recipe.live {
                guard accepted < received else { continue }
                record.run = record.nextRun
            }
            record.state = .interrupted
            // If this fails the node is stopping, and an open record of a process that is gone counts as interrupted.
            try? await admissions.announce(record, in: batch.id)
        }
    }
}
