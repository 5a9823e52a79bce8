// The closing summary of `node run`.

import ClusterModel
import OCRClient
import Operations
import Reports
import Results

extension RunResult {
    /// What the user must know even with `--quiet`.
    var warnings: [String] {
        let tables: [String] = tablesWarning.map { [$0] } ?? []
        guard let folder else { return tables }
        let unused: [String] = edits.problems.map {
            "an edit did not reach the other formats: \($0.message); \($0.hint)"
        }
        return tables + edits.warnings + unused
            + folder.backups.lines("renamed files that were edited or in the way, or may have more pages")
            + folder.conflicts.lines(
                "documents not written, because other sources have their names",
                advice: "specify another folder, or add --overwrite")
    }

    /// The lines about stale documents.
    func staleNotes(prunes: Bool) -> [String] {
        folder?.stale.lines(
            prunes
                ? "stale documents kept, because they were edited, or their sources are unavailable or may be unmounted"
                : "stale documents, whose sources are gone, changed or unreadable",
            advice: prunes ? nil : "--prune removes them") ?? []
    }

    /// "3 recognised, 0 reused, 4 unchanged, 1 stale; on a temporary node".
    var work: String {
        var parts: [String] = [summary.work]
        if let folder {
            parts.append("\(HumanText.count(UInt64(folder.stale.count))) stale")
            if folder.pruned > 0 { parts.append("\(HumanText.count(folder.pruned)) pruned") }
        }
        let location: String
        switch node {
        case .temporary(let state): location = "a temporary node" + (state.map { " (state in \($0))" } ?? "")
        case .running(let name):
            let others: Int = summary.nodes.subtracting([name]).count
            location = "the running node \(name)" + (others > 0 ? " and \(others) more of its cluster" : "")
        }
        return "\(parts.joined(separator: ", ")); on \(HumanText.printable(location))"
    }

    /// "7 done, 0 failed; 3 new or changed documents in text".
    func counts(in destination: String) -> String {
        // Rejected inputs are among the failed jobs.
        let others: UInt64 = submission.skippedTotal - min(submission.failed, submission.skippedTotal)
        let skipped: String = others > 0 ? ", \(HumanText.count(others)) skipped" : ""
        let name: String = HumanText.printable(destination)
        let outcome: String =
            folder != nil
            ? "\(HumanText.count(written, "new or changed document")) in \(name)"
            : written > 0 ? "wrote \(name)" : "\(name) was not written"
        return "\(summary.counts)\(skipped); \(outcome)"
    }

    var json: JSONValue {
        let (name, state): (String?, String?) =
            switch node {
            case .running(let name): (name, nil)
            case .temporary(let state): (nil, state)
            }
        let members: [(String, JSONValue)] = [
            ("batch", .text(submission.batch)), ("written", .unsigned(written)),
            ("skipped_total", .unsigned(submission.skippedTotal)), ("stale", JSONValue(folder?.stale.count ?? 0)),
            ("pruned", .unsigned(folder?.pruned ?? 0)), ("conflicts", JSONValue(folder?.conflicts.count ?? 0)),
            ("node", JSONValue(name)), ("state_dir", JSONValue(state)),
        ]
        return .object(members + summary.members + (obstacle.map { [$0.member] } ?? []))
    }
}
