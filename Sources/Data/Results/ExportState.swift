// How far an export is: what PATH.partial.state holds, so that the same command goes on where it was interrupted.

import ClusterModel
internal import FoundationEssentials
internal import Glibc

/// What an export is asked for.
package struct ExportPlan: Sendable {
    package var format: ExportFormat
    /// nil: to an output that the caller has.
    package var path: [UInt8]?
    package var isCompressed = false
    /// Of OpenSearch; nil for the batch's name.
    package var index: String?
    /// A table that Excel reads as it is meant.
    package var isForExcel = false
    /// Texts with a line for each paragraph instead of the lines of the page.
    package var hasParagraphs = false
    /// Markdown without running heads and page numbers.
    package var omitsRunningHeads: Bool = false
    /// Whether a tree replaces an earlier export with other contents.
    package var overwrites = false
    /// Whether documents are named without the extension of their source.
    package var stripsExtension = false
    /// A tree as one tar.
    package var isPacked = false
    /// All tables as one CSV file.
    package var isOneTable: Bool = false
    /// Where manifest and failures go of an export without a path; nil: nowhere.
    package var manifestPath: [UInt8]?
    package var failuresPath: [UInt8]?
    /// The file's name in the manifest, where there is no path.
    package var givenName: [UInt8]?
    /// Whether what is interrupted goes on; false for an export that may be partial, whose jobs change.
    package var isResumable = true
    /// Whether sources stand in the order of the numbers in their names.
    package var isNatural = false
    /// Whether jobs are missing because nobody answered for them.
    package var lacksShards = false
    /// Whether an export of tables fails if there are none.
    package var requiresTables = false

    package init(format: ExportFormat, path: [UInt8]?) {
        self.format = format
        self.path = path.map(TreeWriter.withoutSlash)
    }

    /// Whether it writes a folder.
    package var isFolder: Bool { format.tree != nil && !isPacked && !isOneTable }

    /// The last component of the path.
    package var name: [UInt8]? {
        if let givenName { return givenName }
        return path.map { path in
            Array(path[(path.lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0)...])
        }
    }

    package func beside(_ ending: String) -> [UInt8]? { path.map { $0 + Array(ending.utf8) } }
}

/// What decides the bytes of an export besides the results.
package struct ExportIdentity: Codable, Hashable, Sendable {
    /// Raised when exports of earlier versions cannot be gone on with.
    package var version = 1
    package var format: String
    package var isCompressed: Bool
    package var index: String?
    /// Nil for that of the bytes.
    var order: String?
    /// Nil for false, as exports have it that were begun by earlier programs.
    package var isForExcel: Bool?
    /// As `isForExcel`.
    var hasParagraphs: Bool?
    var stripsExtension: Bool?
    var omitsRunningHeads: Bool?
    package var facts: ExportFacts

    package init(_ plan: ExportPlan, _ facts: ExportFacts) {
        format = plan.format.rawValue
        isCompressed = plan.isCompressed
        index = plan.index
        order = plan.isNatural ? "natural" : nil
        isForExcel = plan.isForExcel ? true : nil
        hasParagraphs = plan.hasParagraphs ? true : nil
        stripsExtension = plan.stripsExtension ? true : nil
        omitsRunningHeads = plan.omitsRunningHeads ? true : nil
        self.facts = facts
    }
}

/// Where an export can go on, and what it had counted there.
package struct ExportState: Codable, Hashable, Sendable {
    package struct Tree: Codable, Hashable, Sendable {
        var indexByteCount: Int
        var common: [[UInt8]]?
        var files: TreeFiles
    }

    package var identity: ExportIdentity
    /// The last row: bytes of its source, its pages (0: a whole file), its job.
    package var source: [UInt8] = []
    package var firstPage = 0
    package var lastPage = 0
    package var job = ""
    package var tally = ExportTally()
    var byteCount = 0
    var failuresByteCount = 0
    var tree: Tree?

    package init(identity: ExportIdentity) { self.identity = identity }

    package var json: [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        // Nothing in it cannot be encoded.
        return (try? encoder.encode(self)).map(Array.init) ?? []
    }

    package init?(json: [UInt8]) {
        guard let state = try? JSONDecoder().decode(ExportState.self, from: Data(json)) else { return nil }
        self = state
    }

    static let byteLimit = 16 << 20

    // MARK: The file

    /// The state in the file beside an interrupted export, if it can resume.
    package static func saved(_ plan: ExportPlan) -> ExportState? {
        guard plan.isResumable, !plan.isPacked, let path = plan.beside(".partial.state"),
            let bytes = CPath.contents(of: path, limit: byteLimit), let end = bytes.firstIndex(of: 0x0A)
        else { return nil }
        // What is not synced at each step is whole only while the machine runs.
        guard Array(bytes[..<end]) == boot else { return nil }
        return ExportState(json: Array(bytes[(end + 1)...]))
    }

    func save(_ plan: ExportPlan) throws(ExportError) {
        guard let path = plan.beside(".partial.state") else { return }
        try OutputFile.replace(path, with: Self.boot + [0x0A] + json)
    }

    static func remove(_ plan: ExportPlan) {
        if let path = plan.beside(".partial.state") { CPath.with(path) { _ = unlink($0) } }
    }

    /// Changes with each start of the machine.
    private static var boot: [UInt8] {
        (CPath.contents(of: Array("/proc/sys/kernel/random/boot_id".utf8), limit: 100) ?? []).filter { $0 > 0x20 }
    }
}
