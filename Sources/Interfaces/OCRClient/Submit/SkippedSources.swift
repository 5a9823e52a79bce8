// What is said of sources that are not submitted: each with its reason, but other files beside the images counted by ending.

import ClusterModel
import Results
import Submission

/// Gathers skipped sources and words what people are told. Memory does not grow with their number.
package struct SkippedSources: Sendable {
    /// Of a reason that is counted, so many are named one by one if there are no more.
    private static let namedCount = 3
    /// Endings that are told apart; those beyond are "other".
    private static let endingCount = 100
    /// Endings that a line has.
    private static let shownCount = 6

    private struct Group {
        var reason: String
        var first: [String] = []
        var counts: [String: UInt64] = [:]
    }

    private var groups: [Group] = []

    package init() {}

    static func line(_ source: SourceReference, _ reason: String) -> String {
        HumanText.printable(URLPasswords.removed(from: "skipped \(source.withoutSecrets.text): \(reason)"))
    }

    /// Takes a source.
    ///
    /// - Returns: what to say at once; nil for what `summary` says at the end.
    package mutating func add(_ source: SourceReference, _ reason: String) -> String? {
        guard let ending = SkipReason.ending(of: source.bytes, reason: reason) else { return Self.line(source, reason) }
        let index = groups.firstIndex { $0.reason == reason } ?? groups.count
        if index == groups.count { groups.append(Group(reason: reason)) }
        if groups[index].first.count <= Self.namedCount { groups[index].first.append(Self.line(source, reason)) }
        let isKnown = groups[index].counts[ending] != nil || groups[index].counts.count < Self.endingCount
        groups[index].counts[isKnown ? ending : "other", default: 0] += 1
        return nil
    }

    /// The lines for all that was counted.
    package var summary: [String] {
        groups.flatMap { group in
            if group.first.count <= Self.namedCount { return group.first }
            let sorted = group.counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
            let endings = sorted.prefix(Self.shownCount).map {
                "\(HumanText.count($0.value)) \(HumanText.printable($0.key))"
            }
            let total = group.counts.values.reduce(0, +)
            return [
                "skipped \(HumanText.count(total)) files, each \(group.reason): \(endings.joined(separator: ", "))"
                    + (sorted.count > Self.shownCount ? ", …" : "")
            ]
        }
    }
}
