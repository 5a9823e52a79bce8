// What a run did to its output folder, and what it left undone.

/// Counts of one `DocumentFolder`, with the first few names of each kind. Names are paths within the folder.
package struct FolderReport: Sendable {

    /// Documents that are new or changed.
    package internal(set) var written: UInt64 = 0
    /// Backups of files that were in the way.
    package internal(set) var backups = NameSample()
    /// Documents that were not written, because another source's document has the name.
    package internal(set) var conflicts = NameSample()
    /// Outdated documents that are still in the folder.
    package internal(set) var stale = NameSample()
    /// Outdated documents that were removed.
    package internal(set) var pruned: UInt64 = 0
}

/// A count with its first members, so that memory does not grow with their number.
package struct NameSample: Sendable {
    package private(set) var count: Int = 0
    package private(set) var names: [String] = []
    private let nameLimit: Int

    package init(nameLimit: Int = 10) { self.nameLimit = nameLimit }

    package mutating func add(_ name: @autoclosure () -> String) {
        count += 1
        if names.count < nameLimit { names.append(name()) }
    }

    /// A heading, the indented names and the number of the others; nothing if the count is 0.
    package func lines(under heading: String) -> [String] {
        guard count > 0 else { return [] }
        return [heading] + names.map { "  \(HumanText.printable($0))" }
            + (count > names.count ? ["  … and \(HumanText.count(UInt64(count - names.count))) more"] : [])
    }

    /// The same with the count in the heading.
    package func lines(_ heading: String, advice: String? = nil) -> [String] {
        lines(under: "\(heading) (\(HumanText.count(UInt64(count))))\(advice.map { " → " + $0 } ?? ":")")
    }
}
