// Which releases this one works with. Only consecutive releases mix (docs/operating/upgrades.md#mixing-versions).

/// The rule for the release of another node, or of the node that a command talks to.
package enum PeerRelease {
    private static let oldestNumbers: [Int] = [0, 4]

    /// The oldest release that this one works with.
    package static let oldest: String = oldestNumbers.map(String.init).joined(separator: ".") + ".0"

    /// What the operator of an older node has to do.
    package static let upgradeStep: String =
        "upgrade every node to \(oldest) first, or stop all nodes and start them with this release"

    /// The refusal of a request that only an older command sends.
    package static let olderCommand: OperationError = .refused(
        "older-command", "the command is of a release before \(oldest), which this node does not serve",
        hint: "upgrade the command to the release of the node")

    /// Whether a version, such as "0.3.0+1a2b3c4", precedes `oldest`. False for text that is no version.
    package static func isTooOld(_ version: String) -> Bool {
        let numbers = version.split(separator: ".").prefix(oldestNumbers.count).compactMap { Int($0) }
        return numbers.count == oldestNumbers.count && numbers.lexicographicallyPrecedes(oldestNumbers)
    }
}
