// `status --why`: each claim of success with its evidence.

import ClusterModel
import Results

extension StatusReport {
    /// One paragraph for each claim, with one line for each piece of evidence.
    package var verdictText: String {
        verdicts.map { verdict in
            let claim: String =
                switch verdict.claim {
                case "batch": "batch \(HumanText.printable(verdict.batch ?? "")) is complete"
                case "shutdown": "the cluster may be terminated"
                case "idle": "the fleet is idle"
                default: HumanText.printable(verdict.claim)
                }
            let width: Int = verdict.evidence.map(\.subject.count).reduce(0, max)
            let lines: [String] = verdict.evidence.map { item in
                let subject: String = item.subject + String(repeating: " ", count: width - item.subject.count)
                let state: String =
                    item.finding.state.rawValue
                    + String(repeating: " ", count: max(0, 7 - item.finding.state.rawValue.count))
                return HumanText.printable("  \(subject)  \(state)  \(item.finding.detail)")
            }
            return (["\(claim): \(verdict.proved ? "proved" : "NOT proved")"] + lines).joined(separator: "\n")
        }.joined(separator: "\n\n")
    }

    /// The member `verdicts`, if they were asked for.
    var verdictMembers: [(String, JSONValue)] {
        let verdicts: [JSONValue] = verdicts.map { verdict in
            let evidence: [JSONValue] = verdict.evidence.map { subject, finding in
                .object([
                    ("subject", .text(subject)), ("state", .text(finding.state.rawValue)),
                    ("detail", .text(finding.detail)),
                ])
            }
            return .object([
                ("claim", .text(verdict.claim)), ("batch", JSONValue(verdict.batch)),
                ("proved", .bool(verdict.proved)), ("evidence", .array(evidence)),
            ])
        }
        return verdicts.isEmpty ? [] : [("verdicts", .array(verdicts))]
    }
}
