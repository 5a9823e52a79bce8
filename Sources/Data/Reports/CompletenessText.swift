// Completeness for people and for scripts: the same words in `status`, `wait`, `export` and the dashboard.

import ClusterModel
import Results

extension CompletenessReport {
    /// Commands that one message has room for.
    private static let commandCount: Int = 2

    package var json: JSONValue {
        guard let value else { return .null }
        let (state, reason): (String, String?) =
            switch value {
            case .complete: ("complete", nil)
            case .unknown(let why): ("unknown", why.rawValue)
            case .short: ("short", nil)
            }
        let submissions = unfinished.map { submission in
            JSONValue.object([
                ("command", .text(submission.command)), ("active", .bool(submission.active)),
                ("repair", .bool(submission.repair)), ("inputs", .unsigned(submission.count)),
            ])
        }
        return .object([
            ("state", .text(state)), ("reason", JSONValue(reason)), ("missing", .unsigned(missing)),
            ("unfinished", .array(submissions)), ("repair", JSONValue(repair?.rawValue)),
            ("repair_problem", JSONValue(repair == nil ? nil : repairProblem)),
            ("source_problem", JSONValue(repair == nil ? repairProblem : nil)),
            ("commands", .array(commands.map { .text($0) })),
        ])
    }

    /// Whether the cluster is listing sources again to restore lost jobs, or is about to.
    package var isRepairing: Bool { repair == .due || unfinished.contains { $0.repair && $0.active } }

    /// Why a watch or a listing is failing, as a clause; nil if none is. It shares its field with the problem of a repair.
    package var sourceProblem: String? { repair == nil ? repairProblem.map(HumanText.printable) : nil }

    /// How far the repair has come and what hinders it, in parentheses; empty if there is nothing to say.
    private var repairNote: String {
        let restored = unfinished.filter(\.repair).reduce(UInt64(0)) { $0 + $1.count }
        var notes: [String] = []
        if restored > 0 {
            notes.append("\(HumanText.count(restored)) resubmitted so far")
        } else if unproven > 0 {
            notes.append(
                "including \(HumanText.count(unproven)) that were resubmitted to shards that still lack others")
        }
        if let repairProblem { notes.append(HumanText.printable(repairProblem)) }
        return notes.isEmpty ? "" : " (\(notes.joined(separator: "; ")))"
    }

    /// Why the answer may lack jobs, as a clause; nil if it is complete.
    package var problem: String? {
        switch value {
        case nil, .complete: nil
        case .short(let count):
            "\(HumanText.count(count, "job is", "jobs are")) lost"
                + (isRepairing ? " and being restored" : "") + repairNote
        case .unknown(.notJoined): "this node has not joined its cluster"
        case .unknown(.shardsUnavailable): "some shards do not respond"
        case .unknown(.dataMoving): "some jobs are on nodes that are down or still handing them over"
        case .unknown(.inventoryStale): "the nodes are still comparing what was submitted"
        case .unknown(.submissionInProgress):
            isRepairing ? "lost jobs are being restored" : sourceProblem ?? "a submission is in progress"
        case .unknown(.submissionInterrupted): "a submission was interrupted"
        }
    }

    /// What to do about `problem`.
    ///
    /// - Parameter batch: as a command names it; nil if several are meant.
    package func remedy(batch: String?) -> String {
        let name = batch.map { HumanText.printable($0) } ?? "NAME"
        switch value {
        case .short where !isRepairing:
            return "restore them with \(Self.list(commands)), or accept the loss with `node batch accept \(name)`"
        case .unknown(.submissionInterrupted):
            let interrupted = unfinished.filter { !$0.active }.map(\.command)
            return "resume it with \(Self.list(interrupted)), or accept it as it is with `node batch accept \(name)`"
        case .unknown(.notJoined): return "ask a member of the cluster; `node doctor` tests this node's seeds"
        case .unknown(.submissionInProgress) where sourceProblem != nil: return Self.sourceRemedy(batch: name)
        default: return "`node wait` waits for this; if it persists, see `node status`"
        }
    }

    /// What to do about `sourceProblem`.
    fileprivate static func sourceRemedy(batch name: String) -> String {
        "fix the cause, and it resumes automatically; to give up, stop any watch (`node watch ls`) and run "
            + "`node batch accept \(name)`"
    }

    /// The first few commands of some submissions, for a hint.
    package static func list(_ commands: [String]) -> String {
        let known = commands.filter { !$0.isEmpty }
        guard !known.isEmpty else { return "the same `node submit` command" }
        let rest = known.count > commandCount ? " and the other submissions of the batch" : ""
        return known.prefix(commandCount).map { "`\(HumanText.printable($0))`" }.joined(separator: ", ") + rest
    }
}

extension StatusReport {
    /// The problems of batches that lack jobs, have an interrupted or failing submission, or share a name.
    var batchProblems: [StatusProblem] {
        let incomplete = batches.compactMap { batch -> StatusProblem? in
            guard batch.completeness.value?.isFinal == true, let problem = batch.completeness.problem else {
                return nil
            }
            return StatusProblem(
                text: "batch \(HumanText.printable(batch.label)): \(problem)",
                fix: batch.completeness.remedy(batch: batch.label))
        }
        let failing = batches.compactMap { batch -> StatusProblem? in
            let name: String = HumanText.printable(batch.label)
            return batch.completeness.sourceProblem.map {
                StatusProblem(text: "batch \(name): \($0)", fix: CompletenessReport.sourceRemedy(batch: name))
            }
        }
        let twins = Dictionary(grouping: batches.filter { $0.selector != nil }, by: \.name)
        let sinks: [StatusProblem] = batches.compactMap { batch in
            guard let problem = batch.sinkProblem else { return nil }
            return StatusProblem(
                text: HumanText.printable("batch \(batch.label): \(problem)"),
                fix: "fix the sink; `node status --why` shows what is not proved")
        }
        return incomplete + failing + sinks
            + twins.sorted { $0.key < $1.key }.map { name, batches in
                let labels = batches.map { HumanText.printable($0.label) }.joined(separator: " and ")
                return StatusProblem(
                    text: "\(batches.count) batches are named \(HumanText.printable(name)), since clusters have merged",
                    fix: "name them as \(labels); `node batches --json` shows their options")
            }
    }
}
