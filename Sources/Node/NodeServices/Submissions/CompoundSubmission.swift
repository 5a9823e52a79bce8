// One record for a request that takes several submissions, each of which has its own.
//
// Invariant: it is open before the request's first job exists, and finished only after its last submission.

import ClusterModel

/// Keeps a batch incomplete if a request, or its node, fails between two of its submissions.
package actor CompoundSubmission {
    private let admissions: Admissions
    private let id: UInt64
    private let command: String
    private var opened: (record: SubmissionRecord, batch: BatchID)?

    /// `sources` identify the request, in any order. `command` tells people how to repeat it.
    package init(of sources: [SourceReference], command: String, on host: HostNode) {
        admissions = host.service.admissions
        let seed: UInt64 = InventoryHash.of(Array("compound".utf8))
        let hash: UInt64 = sources.map(\.withoutSecrets).sorted().reduce(seed) { InventoryHash.of($1.bytes, seed: $0) }
        id = max(hash, BatchRepair.id + 1)
        self.command = command
    }

    /// Counts inputs that are about to be submitted. The first call opens the record.
    package func add(_ count: Int, in batch: BatchID) async throws {
        opened?.record.count += UInt64(count)
        opened?.record.step += 1
        if let opened { return admissions.changes.checkpoint(opened.record, in: batch) }
        var record = admissions.changes.nextRun(id, after: try await stored(in: batch), kind: .client)
        (record.command, record.count) = (command, UInt64(count))
        opened = (record, batch)
        try await admissions.announce(record, in: batch)
    }

    /// Runs the submissions, which must call `add`, and records how they have ended.
    package func run(_ submit: @Sendable () async throws -> Void) async throws {
        do {
            try await submit()
            try await end(as: .finished)
        } catch {
            // This task may be cancelled. If the node is stopping too, its open record counts as interrupted.
            _ = await Task { try await end(as: .interrupted) }.result
            throw error
        }
    }

    private func end(as state: SubmissionRecord.State) async throws {
        guard var record = opened?.record, let batch = opened?.batch else { return }
        // This run has submitted everything that a concurrent run of the same request would.
        if state == .finished, let rival = try await stored(in: batch), rival.run > record.run {
            record.run = rival.nextRun
        }
        record.state = state
        try await admissions.announce(record, in: batch)
    }

    private func stored(in batch: BatchID) async throws -> SubmissionRecord? {
        try await admissions.changes.inventory(of: batch).submissions[id]
    }
}
