// The listing of S3 prefixes as a cluster task: starting one, running it, and following it for a client.

import ClusterModel
import Coordination
import GRPCCore
import NodeEngine
import NodeSupport
import Synchronization
import Wire

/// A client's view of a listing. It collects the names of skipped objects while this node does the listing.
final class ListingFollower: Sendable {
    /// Names that wait for the client at most. The totals count those that are dropped.
    private static let nameLimit: Int = 100_000

    let key: SubmissionTasks.Key
    private let names: Mutex<[Ocr_V1_SubmitRejection]> = Mutex([])

    init(_ key: SubmissionTasks.Key) { self.key = key }

    func add(_ skipped: [Ocr_V1_SubmitRejection]) {
        names.withLock { $0 += skipped.prefix(Self.nameLimit - $0.count) }
    }

    /// Removes and returns the names that have gathered.
    func take() -> [Ocr_V1_SubmitRejection] {
        names.withLock { exchange(&$0, with: []) }
    }
}

extension Admissions {
    private static let firstFollowPause: Duration = .milliseconds(10)
    private static let longestFollowPause: Duration = .milliseconds(250)

    var tasks: SubmissionTasks { own.watches.tasks }

    /// Starts the listing of prefixes. One that is in progress restarts, because objects may have arrived behind its cursor.
    /// Returns nil when the client must list them.
    func startListing(_ recipe: Ocr_V1_SubmitRecipe, in batch: BatchID) async throws -> ListingFollower? {
        let bytes = recipe.bytes
        guard SubmissionCodec.recipe(bytes) == recipe, loop.snapshot?.servingNodes.contains(facts.id) == true
        else { return nil }
        let follower = ListingFollower(SubmissionTasks.Key(batch: batch, id: recipe.id()))
        tasks.add(follower)
        let earlier = try await changes.submissions(of: batch)[follower.key.id]
        var record = changes.nextRun(follower.key.id, after: earlier, kind: .listing)
        // A node that takes the earlier run over at this moment keeps its cursor, and must lose the merge.
        if earlier?.state == .open { record.run = record.nextRun }
        record.command = recipe.command(batch: batch.name)
        record.recipe = bytes
        record.position.mayHaveFailures = try await history(of: record.id, after: earlier, in: batch).mayHaveFailures
        try await openingSink(forRecorded: "submission") { try await announce(beginning: record, in: batch) }
        tasks.wake()
        return follower
    }

    /// Opens a sink for work that the cluster will do in any case. A refusal would promise that nothing has changed.
    func openingSink(forRecorded work: String, _ open: () async throws -> Void) async throws {
        do { try await open() } catch let error as OperationError where error.code == "sink" {
            throw OperationError.incomplete(
                "\(error.message); the cluster has recorded the \(work), and runs it when the sink works",
                hint: "fix the sink and run `node wait`")
        }
    }

    /// Reports a listing to the client until it ends or meets an error, whichever node runs it.
    func follow(_ follower: ListingFollower, _ response: GRPCCore.RPCWriter<Ocr_V1_SubmitProgress>) async throws {
        let key = follower.key
        var pause = Self.firstFollowPause
        var last: Ocr_V1_ListingTotals?
        while true {
            guard let record = try await changes.submissions(of: key.batch)[key.id] else {
                throw OperationError("the batch \(key.batch.name) was removed", code: "batch-removed")
            }
            var progress = Ocr_V1_SubmitProgress()
            progress.listing = record.position.totals
            if record.state == .open, !progress.listing.error.isEmpty {
                progress.listing.error += "; the cluster keeps trying"
            } else if record.state != .open, record.state != .finished, progress.listing.error.isEmpty {
                progress.listing.error = "the listing was stopped before its end"
            }
            var names = follower.take()[...]
            while !names.isEmpty || progress.listing != last {
                progress.rejected = Array(names.prefix(Limits.submissionChunkCount))
                names = names.dropFirst(Limits.submissionChunkCount)
                try await response.write(progress)
                last = progress.listing
            }
            guard record.state == .open, progress.listing.error.isEmpty else { return }
            try await Task.sleep(for: pause)
            pause = min(pause * 2, Self.longestFollowPause)
        }
    }

    /// Runs a listing that this node owns, from its cursor to its end.
    func runListing(_ start: SubmissionRecord, in id: BatchID) async throws {
        guard var batch = try await own.batch(id) else { return }
        guard let recipe = SubmissionCodec.recipe(start.recipe) else {
            var broken = start
            broken.state = .interrupted
            return try await announce(broken, in: id)
        }
        batch.language = recipe.language
        let listing = PrefixListing(recipe, from: start, in: batch, self)
        var cursor = try await listing.run()
        let isListed = cursor.totals.error.isEmpty
        if isListed {
            let rejected = await listing.rejected
            // Another node may have listed the first part: its rejections are not known here.
            if cursor.mayHaveFailures, cursor.totals.failedCount == UInt64(rejected.count) {
                let keys = Set(rejected.map { JobKeys.key(batch: id, source: $0, pages: .all) })
                cursor.mayHaveFailures = await !withdrawRejections(of: start.id, in: id, except: keys)
            }
            cursor.mayHaveFailures = cursor.mayHaveFailures || cursor.totals.failedCount > 0
        }
        cursor.lanes = []
        var record = await listing.advance(to: cursor)
        if isListed { record.finish() } else { record.state = .interrupted }
        try await announce(record, in: id)
    }
}
