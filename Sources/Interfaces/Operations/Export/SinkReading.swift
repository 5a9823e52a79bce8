// Decides whether the segments that were read from a sink are its whole batch, for exports and searches.

import ClusterModel
import NodeServices
import Reports
import Results

/// The listing of a batch in a sink, and what it is measured against.
struct SinkReading {
    let listing: SinkJobFiles
    /// The segments that another cluster has added since the batch was proved.
    let foreign: Set<SinkJobFiles.File>
    /// The batch whose job keys the proof covers.
    let keys: BatchID?
    private let storage: any SinkStorage
    private let expected: SinkInventory?
    private let found: SinkProof?

    /// False for a sink of an earlier release, which does not record whether jobs are missing.
    var isChecked: Bool { expected != nil || found != nil }

    /// - Parameter expected: what the cluster has found; nil where only the sink can tell.
    init(_ storage: any SinkStorage, _ label: SinkLabel, expected: SinkInventory?) async throws {
        (self.storage, self.expected) = (storage, expected)
        // Before the listing: every segment that the inventory covers exists by then.
        found = label.options == nil ? nil : try await storage.proof()
        let inventory: SinkInventory? = expected ?? found?.inventory
        keys = inventory.map { BatchID(name: label.batch, generation: $0.generation) }
        listing = try await storage.jobFiles(label)
        foreign = inventory.map(listing.foreignSegments) ?? []
    }

    /// Why the jobs that were read are not known to be the whole batch, and what to do.
    ///
    /// - Parameters:
    ///   - damage: says which segment was skipped, if any.
    ///   - hasForeignLines: whether a segment of `foreign` has added or replaced a job.
    func problem(holding held: SinkHoldings, damage: String?, hasForeignLines: Bool) async throws
        -> (text: String, hint: String)?
    {
        let recorded: SinkProof? = expected == nil ? found : nil
        var counted: SinkInventory? = expected
        counted?.token = ""
        // Epochs only rise, so the inventory of a watch or of an earlier closing gives a lower bound.
        counted?.epochs = [found?.inventory?.epochs, expected?.epochs].compactMap(\.self).max()
        let proof = recorded ?? counted.map { SinkProof(opening: nil, inventory: $0) }
        var problem = proof.flatMap { Self.problem($0, held, storage.text) }
        if problem == nil, let proved = expected?.listing, !listing.listing.hashes.isEmpty,
            !proved.hashes.isSubset(of: listing.listing.hashes)
        {
            problem = (
                "\(storage.text) lacks objects that its cluster has just found there",
                "check that this machine sees the same sink as the nodes"
            )
        }
        if problem == nil, hasForeignLines {
            problem = (
                "another cluster's results have replaced some of those that were proved in \(storage.text)",
                "submit again, and run `node wait`"
            )
        }
        // The journal has grown since the closing, so the opening that says so may have been lost or rolled back.
        if problem == nil, let closed = recorded?.inventory?.listing, closed.journals != listing.listing.journals {
            let owed: Int = try await SinkIndexes.undeliveredCount(in: storage)
            if owed > 0 {
                problem = (
                    "\(storage.text) has accepted jobs since it was closed, and lacks \(owed) of their results",
                    "run `node wait` on its cluster, or submit again"
                )
            }
        }
        // Only the epochs show that no older line stands in for one of a damaged segment.
        if problem == nil, let damage,
            found?.inventory?.epochs == nil || found?.inventory?.token != found?.token
        {
            problem = (
                "\(storage.text)/\(damage), and the other segments are not known to replace it",
                "restore the segment, or delete it and submit again"
            )
        }
        if problem != nil, let json = try await storage.contents(SinkStall.name, limit: SinkStall.byteLimit),
            let stall = SinkStall.decoded(json), stall.token == recorded?.token,
            stall.token != recorded?.inventory?.token
        {
            problem?.0 += "; its fleet stalled at \(HumanText.printable(stall.reason))"
        }
        return problem
    }

    /// Why the segments cannot be called the whole batch, and what to do; nil where they can.
    private static func problem(_ proof: SinkProof, _ held: SinkHoldings, _ storage: String) -> (String, String)? {
        let found = HumanText.count(held.keys.count, "job")
        switch proof.completeness(of: held) {
        case .complete:
            return nil
        case .short(let count):
            return (
                "\(storage) is short by \(HumanText.count(count, "job")); it has \(found)"
                    + (held.epochs < proof.inventory?.epochs ?? 0 ? ", not all with their latest result" : ""),
                "restore the missing segments, or delete the damaged ones and submit again"
            )
        case .unknown(.inventoryStale):
            return (
                "\(storage) has \(found), more than were recorded for its batch, so others may be missing",
                "run `node wait` on its cluster"
            )
        case .unknown:
            let commands = proof.unfinished.map(\.command).filter { !$0.isEmpty }
            let again =
                CompletenessReport.list(commands) + (commands.isEmpty ? "" : " and the same --sink and options")
            return (
                "\(storage) has \(found), and its batch is not known to have finished",
                "stop its watches and run `node wait`; if the cluster is gone, resume with \(again)"
            )
        }
    }
}
