// The versions that a cluster's members run, for the status screen.

import Results

extension StatusReport {
    /// Versions beyond this number are only counted.
    private static let namedVersionCount: Int = 3

    /// "version 0.2.0+1a2b3c4", or during an upgrade "mixed versions: 0.1.0 on scan-3, 0.2.0+1a2b3c4 on 2 nodes". Members
    /// that died or left do not count. Empty if no member reports a version.
    package var versionLines: [String] {
        let present = nodes.filter { !$0.version.isEmpty && $0.isPresent }
        let groups = Dictionary(grouping: present, by: \.version).sorted { $0.key < $1.key }
        guard groups.count > 1 else { return groups.map { "version \(HumanText.printable($0.key))" } }
        var parts: [String] = groups.prefix(Self.namedVersionCount).map { version, nodes in
            let members = nodes.count == 1 ? HumanText.printable(nodes[0].name) : "\(nodes.count) nodes"
            return "\(HumanText.printable(version)) on \(members)"
        }
        if groups.count > parts.count { parts.append("and \(groups.count - parts.count) more") }
        return ["mixed versions: " + parts.joined(separator: ", ")]
    }
}
