// The folder sinks on this machine's own disks. They hold the only copy of their results, and no drain moves them.

import ClusterModel
import Membership
import NodeCore
import NodeSupport
import enum Submission.FolderFacts
import SystemSupport
import Wire

enum LocalSinks {
    /// For the disk.
    private static let timeout: Duration = .seconds(3)
    /// A ledger that is handing over its records is slow to answer.
    private static let ledgerTimeout: Duration = .seconds(20)

    /// Names a folder that the remaining nodes have been asked for in vain; nil if there is none.
    static func unshared(_ questions: ClusterQuestions) async throws -> String? {
        let batches: [Batch]? = try await withTimeout(Self.ledgerTimeout) {
            try await questions.own.batches(named: nil)
        }
        guard let batches else { throw OperationError("the ledger does not respond", kind: .incomplete) }
        for batch in batches {
            guard let sink = batch.sink, SourceReference(text: sink).isPath else { continue }
            let path: String = "\(sink)/\(batch.id.name)"
            // What hangs is a file server.
            let isLocal: Bool? = try await withTimeout(Self.timeout) {
                await BlockingQueue("local-sinks").run {
                    (try? Files.names(in: path))?.isEmpty == false && !FolderFacts.isOnNetwork(Array(path.utf8))
                }
            }
            guard isLocal == true else { continue }
            let peers: [RemoteNode] = await questions.otherNodes().filter { $0.member.facts.serviceState == .serving }
            if await isVisible(batch.id, to: peers) == false {
                return "the sink \(path) is on this machine, and no remaining node can read it"
            }
        }
        return nil
    }

    /// The same for nodes that leave together, each of which would count on the others.
    static func unshared(without targets: DrainTargets, _ sinks: BatchSinks) async throws -> String? {
        let leaving: [NodeID] = targets.others.map(\.member.identity.id)
        let peers: [RemoteNode] = await sinks.questions.otherNodes().filter {
            $0.member.facts.serviceState == .serving && !leaving.contains($0.member.identity.id)
        }
        for batch in try await sinks.own.batches(named: nil) {
            guard let sink = batch.sink, SourceReference(text: sink).isPath else { continue }
            let own: Finding? = try await withTimeout(timeout) {
                try await SinkShell.run(sinks, batch.id, in: sink) { $0.check(.locate, mayDelegate: false) }
            }
            let isHere: Bool = own?.state == .proved
            let remaining: [Bool?] = [await isVisible(batch.id, to: peers), targets.includesSelf ? nil : isHere]
            guard remaining.contains(false), !remaining.contains(true),
                await isVisible(batch.id, to: targets.others) == true || isHere
            else { continue }
            return "only these nodes can read the sink \(sink)/\(batch.id.name)"
        }
        return nil
    }

    /// Nil if there is nobody to ask.
    private static func isVisible(_ batch: BatchID, to peers: [RemoteNode]) async -> Bool? {
        peers.isEmpty ? nil : (try? await peers.locateSink(of: batch, timeout: ledgerTimeout)) != nil
    }

    static func refusal(_ problem: String) -> OperationError {
        .refused(
            "sink-not-shared", problem,
            hint:
                "put it on storage that all nodes mount, or export and remove its batch; if it is shared, run `node wait`"
        )
    }
}
