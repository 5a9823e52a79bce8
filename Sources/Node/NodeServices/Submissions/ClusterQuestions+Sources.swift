// Every source of new jobs as a submission record: the stored records, corrected by what the nodes report of their watches
// and uploads.

import ClusterModel
import Coordination
import NodeEngine
import NodeSupport
import Wire

extension ClusterQuestions {
    /// The records of each batch as the evidence stands now.
    ///
    /// - Parameter stored: this node's records of each live batch.
    func currentSubmissions(_ stored: [BatchID: [SubmissionRecord]], _ survey: ClusterSurvey)
        -> [BatchID: [SubmissionRecord]]
    {
        var current: [BatchID: [SubmissionRecord]] = stored
        let watches: [Watch] = loop.snapshot?.watches ?? []
        for watch in watches {
            let records = WatchRecords(watch, among: watches)
            let known: SubmissionRecord? = stored[watch.batch]?.first { $0.id == records.id }
            guard let record = records.current(known, runner: runner(of: watch, survey)), record != known else {
                continue
            }
            if record.state == .finished {
                // Its runner may die before it has written this. A record that is absent may have been forgotten.
                guard known != nil else { continue }
                own.changes.checkpoint(record, in: watch.batch)
            }
            current[watch.batch] = current[watch.batch, default: []].filter { $0.id != record.id } + [record]
        }
        for (node, report) in survey.nodes {
            let names: [String] = OpenStreams.batches(with: .upload, in: report)
            for batch in stored.keys where names.contains(batch.name) || names.contains(batch.selector) {
                current[batch, default: []].append(
                    SubmissionRecord(
                        id: Ocr_V1_SubmitRecipe.id(node.bits.high), kind: .listing, owner: node,
                        boot: Boot(report.node.boot), command: SubmissionRecord.uploadCommand))
            }
        }
        return current
    }

    /// What a survey has found of the node that should run a watch.
    func runner(of watch: Watch, _ survey: ClusterSurvey) -> WatchRecords.Runner {
        guard let node = WatchPlacement.runner(of: watch, serving: loop.snapshot?.servingNodes ?? []) else {
            let origin: String = watch.origin == facts.id ? facts.name : survey.name(of: watch.origin)
            return .absent(
                watch.source.isPath
                    ? "\(origin) is unavailable, and no other node can access this folder" : "no node is available")
        }
        let id: String = watch.id.description
        guard let report = survey.nodes[node], let progress = report.watches.first(where: { $0.id == id }) else {
            return .silent
        }
        return .reporting(node, Boot(report.node.boot), progress)
    }
}
