// Derives every claim of success from evidence (docs/internals/completeness.md#the-verdict). Commands, the API, webhooks,
// the dashboard and idle exit only present a `Verdict`.

/// Something that a claim of success can depend on. The raw values appear in `status --why`.
///
/// Every `Claim` switches over all cases, so a new one does not compile until each claim says how it is proved.
package enum Subject: String, CaseIterable, Hashable, Sendable {
    /// The answering node belongs to its cluster.
    case membership
    /// Every shard has answered with all the jobs that it has accepted.
    case shards
    /// Sources of new jobs.
    case submissions, watches, uploads
    /// Every job has ended.
    case jobs
    /// No write to a replica is in flight.
    case replication
    /// No text or PDF is owed to a sink.
    case outputs
    /// The sink is that of the batch, has every result and adapted model, and is closed.
    case sink
    /// No disk has anything that the sinks lack.
    case disks
    /// No source file that is still needed exists only on a departing node.
    case originals
    /// No adapted model of a batch exists only on a departing node, or is missing from a backup.
    case models
    /// No request of a client is running.
    case requests
    /// A backup does not replace one that has more.
    case earlierBackup = "earlier-backup"
}

/// What is known about one `Subject`, with a clause for people.
package struct Finding: Hashable, Sendable {
    /// The raw values appear in `status --why`.
    package enum State: String, Hashable, Sendable { case proved, refuted, unknown }

    package let state: State
    package let detail: String
    /// Whether waiting cannot prove it: an operator must act.
    package let isFinal: Bool

    package init(_ state: State, _ detail: String, isFinal: Bool = false) {
        (self.state, self.detail, self.isFinal) = (state, detail, isFinal)
    }

    package static func proved(_ detail: String) -> Finding { Finding(.proved, detail) }
    package static func unknown(_ detail: String) -> Finding { Finding(.unknown, detail) }
    package static func refuted(_ detail: String, isFinal: Bool = false) -> Finding {
        Finding(.refuted, detail, isFinal: isFinal)
    }

    /// Proved by a count of zero, and unknown without a count.
    ///
    /// - Parameter things: what is counted, as a plural noun phrase such as "unfinished jobs".
    package static func none(_ count: (some BinaryInteger)?, _ things: String) -> Finding {
        guard let count else { return .unknown("the \(things) could not be counted") }
        return count == 0 ? .proved("no \(things)") : .refuted("\(things): \(count)")
    }

    /// The first of some findings that is final, else refuted, else unknown; `otherwise` if all are proved.
    package static func worst(of findings: [Finding], otherwise: @autoclosure () -> Finding) -> Finding {
        findings.first { $0.isFinal } ?? findings.first { $0.state == .refuted }
            ?? findings.first { $0.state == .unknown } ?? otherwise()
    }
}

/// What a claim needs of one `Subject`.
package enum Requirement: Sendable {
    case required(Finding)
    case irrelevant
}

/// The evidence for one claim of success.
package protocol Claim: Sendable {
    /// What the evidence shows about a subject. Implement it with a `switch` that has no `default`.
    func requirement(of subject: Subject) -> Requirement
}

/// Proof that a claim holds.
package struct Success: Hashable, Sendable {
    /// The only initialiser. It needs a proof of every subject that the claim requires.
    fileprivate init?(_ items: [Verdict.Item]) {
        guard !items.isEmpty, items.allSatisfy({ $0.finding.state == .proved }) else { return nil }
    }
}

/// Whether a claim holds, and why.
package struct Verdict: Hashable, Sendable {
    /// One piece of evidence.
    package struct Item: Hashable, Sendable {
        package let subject: Subject
        package let finding: Finding
    }

    /// In the order of `Subject.allCases`.
    package let items: [Item]
    /// Nil unless every item is proved.
    package let success: Success?

    package init(_ claim: some Claim) {
        items = Subject.allCases.compactMap { subject in
            guard case .required(let finding) = claim.requirement(of: subject) else { return nil }
            return Item(subject: subject, finding: finding)
        }
        success = Success(items)
    }

    package var isProved: Bool { success != nil }

    /// The items that are refuted or unknown.
    package var unproved: [Item] { items.filter { $0.finding.state != .proved } }

    /// Whether every item is proved, apart from those about some subjects.
    package func isProved(apartFrom subjects: Subject...) -> Bool {
        unproved.allSatisfy { subjects.contains($0.subject) }
    }

    /// The finding about a subject; unknown if the claim has none.
    package subscript(subject: Subject) -> Finding {
        items.first { $0.subject == subject }?.finding ?? .unknown("\(subject.rawValue) was not checked")
    }

    /// Why the claim does not hold, as clauses; empty if it holds. The sink and the models are checked last, so they are
    /// named only if they were checked or nothing else is left.
    package var reason: String {
        let checked: [Item] = unproved.filter { ![.sinkUnchecked, .modelsUnchecked].contains($0.finding) }
        return (checked.isEmpty ? unproved : checked).map(\.finding.detail).joined(separator: "; ")
    }
}

extension Finding {
    /// The state of a sink that nobody has compared with its batch yet.
    package static let sinkUnchecked: Finding = .unknown("the sink is checked when the work has ended")
    /// The state of a node's adapted models until its files have been handed over.
    package static let modelsUnchecked: Finding = .unknown("its adapted models were not checked")
}
