// What a run did to its output folder, and what it left undone.

/// Counts of one `DocumentFolder`, with the first few names of each kind. Names are paths within the folder.
package struct FolderReport: Sendable {
    /// A count with its first members.
    package struct Sample: Sendable {
        package private(set) var count: UInt64 = 0
        package private(set) var names: [String] = []
        private static let nameLimit: Int = 10

        mutating func add(_ name: @autoclosure () -> String) {
            count += 1
            if names.count < Self.nameLimit { names.append(name()) }
        }

        /// A heading and the indented names; nothing if the count is 0.
        package func lines(_ heading: String, advice: String? = nil) -> [String] {
            guard count > 0 else { return [] }
            let more: UInt64 = count - UInt64(names.count)
            return ["\(heading) (\(HumanText.count(count)))\(advice.map { " → " + $0 } ?? ":")"]
                + names.map { "  \(HumanText.printable($0))" }
                + (more > 0 ? ["  … and \(HumanText.count(more)) more"] : [])
        }
    }

    /// Documents that are new or changed.
    package internal(set) var written: UInt64 = 0
    /// Backups of files that were in the way.
    package internal(set) var backups = Sample()
    /// Documents that were not written, because another source's document has the name.
    package internal(set) var conflicts = Sample()
    /// Outdated documents that are still in the folder.
    package internal(set) var stale = Sample()
    /// Outdated documents that were removed.
    package internal(set) var pruned: UInt64 = 0
}
