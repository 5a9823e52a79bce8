// The spools of simulated nodes, and the evidence on which a drain ends. `NodeClaim` decides, as it does on a real node.

internal import ClusterModel
internal import Coordination
internal import NodeCore

extension ClusterWorld {
    /// Stores the file of a job on its replicas, as the node that receives an upload does.
    func upload(_ key: JobKey, through node: ClusterNode) {
        guard let placement = node.core?.placement else { return }
        for id in placement.holders(of: key).prefix(placement.replicaCount) { byID[id]?.spool.insert(key) }
    }

    /// The last step of a drain. Returns whether the machine may be terminated.
    func handOverFiles(of node: ClusterNode) -> Bool {
        guard let core = node.core else { return false }
        var files = SpoolingProgress(uncounted: nil)
        for key in node.spool.sorted() {
            let successors: [ClusterNode] = core.placement.successors(of: node.id, for: key).compactMap { byID[$0] }
            let wanted: Int = min(core.placement.replicaCount, successors.count)
            let takers: ArraySlice<ClusterNode> = successors.filter {
                $0.isOpen && isOpen(node, $0) && $0.drain != .leave && (!$0.isSpoolFull || $0.spool.contains(key))
            }.prefix(wanted)
            for taker in takers { taker.spool.insert(key) }
            if takers.isEmpty { files.filesLeft += 1 } else if takers.count < wanted { files.shortCount += 1 }
        }
        files.models = handOverModels(of: node)
        return Verdict(NodeClaim(NodeEvidence(handover: core.snapshot.drain, files: files, requestCount: 0))).isProved
    }

    /// A node leaves with uploads. Each must be on as many other disks as the replication factor, and so must its job.
    func checkUploads(of node: ClusterNode) {
        let others: [ClusterNode] = disks.filter { $0 !== node }
        for key in node.spool.sorted() {
            let files: Int = others.count { $0.spool.contains(key) }
            let records: Int = others.count { record(key, on: $0) != nil }
            guard min(files, records) < settings.replicas else { continue }
            return violate(
                .drain, "\(node.name) leaves \(files) files and \(records) records of \(ClusterText.text(key))")
        }
    }

    /// Runs the world until a condition holds. It is a violation if that takes too long.
    func run(until what: String, _ isDone: () -> Bool) {
        guard violations.isEmpty,
            world.run(within: .seconds(400), every: .milliseconds(250), until: { _ in isDone() }) == nil
        else { return }
        violate(.rest, "\(what) does not end")
    }

    /// Waits until all machines that exist are one cluster.
    func awaitFleet() {
        run(until: "the start of the fleet") {
            let present: [ClusterNode] = nodes.filter { !$0.isGone }
            return present.allSatisfy { $0.isOpen && $0.core?.placement.alive.count == present.count }
        }
    }

    /// Submits short jobs that succeed, and waits until they are accepted.
    func submitScans(_ numbers: Range<Int>) {
        submit(
            SubmissionTask(
                name: "scans", numbers: numbers, language: "deu", version: 1,
                behaviours: numbers.map { _ in .succeeds },
                durations: numbers.map { _ in .milliseconds(100) }))
        run(until: "the submission") { client.openCount == 0 }
    }
}
