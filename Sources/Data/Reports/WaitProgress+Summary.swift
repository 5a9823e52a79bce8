// The progress of some batches, for people.

import ClusterModel
import Results

extension WaitProgress {
    /// The counts in one line.
    package var summary: String {
        var parts = [
            "\(HumanText.count(jobs.done)) done", "\(HumanText.count(jobs.failed)) failed",
        ]
        if jobs.cancelled > 0 { parts.append("\(HumanText.count(jobs.cancelled)) cancelled") }
        if jobs.remaining > 0 {
            let obstacle = obstacle.map { " (\(HumanText.printable($0)))" } ?? ""
            parts.append("\(HumanText.count(jobs.remaining)) remaining\(obstacle)")
        }
        if outbox > 0 { parts.append("\(HumanText.count(outbox)) awaiting replication") }
        if undelivered > 0 {
            let sinkProblem = sinkProblem.map { " (\(HumanText.printable($0)))" } ?? ""
            parts.append("\(HumanText.count(undelivered)) not in their sink yet\(sinkProblem)")
        }
        if unknownShards > 0 {
            parts.append("\(HumanText.count(unknownShards, "shard is", "shards are")) unavailable")
        } else if let unproved {
            parts.append(HumanText.printable(unproved.detail))
        } else if let problem = completeness.problem {
            parts.append(problem)
        }
        if paused { parts.append("paused") }
        return parts.joined(separator: ", ")
    }

    /// The error for a wait that cannot finish without an operator.
    package func stall(of batch: String?) -> OperationError {
        let hint: String =
            unproved == nil ? completeness.remedy(batch: batch) : "`node status --why` shows the evidence"
        return OperationError(summary, hint: hint, kind: .incomplete)
    }
}
