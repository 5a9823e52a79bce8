// Finds local files whose paths a batch already has from another machine. A job is named by its path, so the second file
// would count as a new version of the first, and replace its text.

import ClusterModel
import Coordination
import FoundationEssentials
import Ledger
import Membership
import NodeEngine
import NodeSupport
import enum Submission.FolderFacts
import SystemSupport
import Wire

extension Admissions {
    /// The paths among `entries` that name another file on a live node, each with the name of that node.
    func conflicts(among entries: [Ocr_V1_SubmitEntry], in batch: BatchID) async throws -> [SourceReference: String] {
        // Of the paths, only an upload has a tag.
        let local = entries.lazy.filter { $0.hasByteCount && !$0.hasTag && $0.source.first == UInt8(ascii: "/") }
        let origins: Set<String> = local.isEmpty ? [] : try await otherMachines(in: batch)
        guard !origins.isEmpty else { return [:] }
        let files: [(SourceReference, Ocr_V1_SubmitEntry)] = local.map {
            (SourceReference(bytes: Array($0.source)), $0)
        }
        let keys: [JobKey] = files.map { JobKeys.key(batch: batch, source: $0.0, pages: .all) }
        let (found, missing) = try await questions.details(of: keys)
        guard missing.isEmpty else {
            throw OperationError(
                "the paths cannot be compared with those from other machines, because a node is not responding",
                hint: "repeat the command", kind: .incomplete)
        }
        var conflicts: [SourceReference: String] = [:]
        for ((source, entry), key) in zip(files, keys) {
            guard let job = found[key], origins.contains(job.originID), let known = job.fingerprint,
                (known.byteCount, known.modifiedNanoseconds) != (entry.byteCount, entry.modifiedNanoseconds)
            else { continue }
            conflicts[source] = job.origin
        }
        return await tasks.files.run { [conflicts] in conflicts.filter { !FolderFacts.isOnNetwork($0.key.bytes) } }
    }

    /// The IDs of the live nodes that have submitted files to a batch, unless this node is known to see the same.
    private func otherMachines(in batch: BatchID) async throws -> Set<String> {
        let node: NodeID = facts.id
        guard own.reader.accountedSubmissions()[batch]?.contains(where: { $0.owner != node }) == true else { return [] }
        let live: Set<NodeID> = Set(await questions.otherNodes().map(\.member.identity.id))
        let recipes: [Ocr_V1_SubmitRecipe] = RecordedSource.all(
            of: batch, try await changes.inventory(of: batch), watches: loop.snapshot?.watches ?? []
        ).compactMap(\.recipe)
        return await tasks.files.run {
            Set(
                recipes.filter { $0.isList || !$0.isVisible(on: node) }.compactMap(\.originID).filter(live.contains)
                    .map(\.description))
        }
    }
}
