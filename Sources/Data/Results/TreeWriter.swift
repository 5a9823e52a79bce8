// One document a source, the parts of a file of many pages in page order, in folders like those of the sources, and
// index.jsonl beside them.
//
// The tree is built below PATH.partial with the whole path of every source. When the last row is there, the folder that all
// sources have in common becomes the wanted folder by one rename: nothing has to be known in advance, and an incomplete
// tree never has the wanted name.

internal import CShims
import ClusterModel
internal import Glibc
import SystemPackage
import SystemSupport

/// Writes a folder of documents. Jobs without one (failed, cancelled, pending) are in the index only.
final class TreeWriter: ExportWriter {
    private let path: [UInt8]
    private let kind: TreeKind
    private let overwrites: Bool
    private let isBare: Bool
    private let temporary: [UInt8]
    private let root: OpenFolder
    /// The folder in `root` that has the documents.
    private let tree: OpenFolder
    private let index: TreeIndex
    private let document: DocumentFile
    /// Components that the folders of all sources have in common; nil before the first.
    private var common: [[UInt8]]?
    /// The jobs of the source whose rows are coming.
    private var rows: [ExportRecord] = []
    private var files = TreeFiles()
    private var waiting = TreeFiles()
    private static let checkpointFileCount = 1_024

    /// - Parameter overwrites: whether an earlier export with other contents is replaced.
    init(
        path: [UInt8], kind: TreeKind, style: DocumentStyle, overwrites: Bool, isBare: Bool = false,
        resuming: ExportState? = nil
    ) throws(ExportError) {
        self.overwrites = overwrites
        self.isBare = isBare
        self.path = Self.withoutSlash(path)
        self.kind = kind
        temporary = OutputFile.partialName(for: self.path)
        let name = SourceReference(bytes: path).text
        let replaced: FileStatus? = FileStatus(self.path)
        // rmdir on the wanted folder tells an empty one from a used one without a race with its rename.
        if CPath.with(self.path, { rmdir($0) }) != 0, errno != ENOENT {
            guard errno == ENOTEMPTY || errno == EEXIST else { throw .system("\(name) cannot be written") }
            guard EarlierExport.exists(at: self.path) else {
                throw ExportError(
                    "\(name) is not empty, and is not an earlier export", hint: "specify a new folder with -o")
            }
        }
        root = try Self.openRoot(temporary, name: name, isKept: resuming != nil)
        // The tree replaces the folder, so it has to inherit the group with which that was shared.
        if let replaced, replaced.permissions & S_ISGID != 0, fchown(root.descriptor, .max, replaced.group) == 0 {
            fchmod(root.descriptor, S_ISGID | S_IRWXU)
        }
        let saved: ExportState.Tree? = resuming?.tree
        index = try TreeIndex(path: temporary + Array("/index".utf8), keeping: saved?.indexByteCount ?? 0) { [root] in
            CPath.with(Self.inTree($0)) { _ = unlinkat(root.descriptor, $0, 0) }
        }
        tree = try root.folder([Array("tree".utf8)]) { _ in "\(name) cannot be written" }
        document = DocumentFile(kind: kind, folder: root, folderPath: temporary, style: style)
        common = saved?.common
        files = saved?.files ?? TreeFiles()
    }

    private static func inTree(_ components: [[UInt8]]) -> [UInt8] {
        Array("tree".utf8) + components.flatMap { [UInt8(ascii: "/")] + $0 }
    }

    static func withoutSlash(_ path: [UInt8]) -> [UInt8] {
        path.count > 1 && path.last == UInt8(ascii: "/") ? Array(path.dropLast()) : path
    }

    /// The open folder PATH.partial, held by this export only.
    private static func openRoot(_ path: [UInt8], name: String, isKept: Bool) throws(ExportError) -> OpenFolder {
        guard CPath.with(path, { mkdir($0, 0o777) }) == 0 || errno == EEXIST else {
            throw .system("\(name) cannot be written")
        }
        let root = try OpenFolder(path, failure: "\(name) cannot be written")
        guard flock(root.descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw ExportError(
                "\(name) is locked by another export", hint: "wait for it to finish, or choose another folder")
        }
        if isKept { return root }
        // What an export left that does not go on.
        TemporaryTree.remove(path)
        flock(root.descriptor, LOCK_UN)
        return try openRoot(path, name: name, isKept: true)
    }

    // MARK: Rows

    var isCheckpointDue: Bool {
        waiting.byteCount >= LineWriter.checkpointByteCount || waiting.fileCount >= Self.checkpointFileCount
    }

    func checkpoint(_ state: inout ExportState) throws(ExportError) {
        try endSource()
        try index.synchronise()
        guard folder_sync(root.descriptor) == 0 else { throw .unwritable(temporary) }
        waiting = TreeFiles()
        state.tree = ExportState.Tree(indexByteCount: index.byteCount, common: common, files: files)
    }

    func write(_ record: ExportRecord) throws(ExportError) {
        if let last = rows.last, last.document != record.document { try endSource() }
        let folder: [[UInt8]] = kind == .iiif ? [] : TreeName.components(of: record.document).dropLast()
        if !record.isRejected { common = common.map { TreeName.commonPrefix($0, folder) } ?? folder }
        try document.append(record)
        if record.joined?.isRepeat != true { rows.append(record.withoutBodies) }
    }

    /// Puts the document of the source whose rows came last into the tree.
    private func endSource() throws(ExportError) {
        guard let first = rows.first else { return }
        defer { rows = [] }
        let pieces: [DocumentPiece] = try document.end()
        guard !pieces.isEmpty else { return try index.add(rows, files: []) }
        let parts: [[UInt8]] = pieces[0].path ?? TreeName.components(of: first.document.asUploaded)
        let placed = try open(Array(parts.dropLast()))
        let named = try pieces.map { piece throws(ExportError) in
            (piece: piece, name: try freeName(parts.last ?? [], piece, for: first, in: placed.folder))
        }
        try index.add(rows, files: named.map { ($0.piece, placed.components + [$0.name]) })
        for (piece, name) in named {
            guard root.move(piece.file, to: name, in: placed.folder) else {
                throw .system("the document of \(first.source.text) cannot be written")
            }
            files.add(piece.digest.byteCount)
            waiting.add(piece.digest.byteCount)
        }
    }

    /// A name that no document has yet. Two sources never share one, whatever they are called.
    private func freeName(
        _ name: [UInt8], _ piece: DocumentPiece, for record: ExportRecord, in folder: OpenFolder
    ) throws(ExportError) -> [UInt8] {
        if let name = piece.path?.last { return name }
        let candidates = [
            nil, String(record.job.prefix(16)), record.job,
        ].map { TreeName.file(name, kind, piece: piece.nameMark, isBare: isBare, distinguishedBy: $0) }
        if let free = candidates.first(where: folder.lacks) { return free }
        throw .system("the document of \(record.source.text) cannot be written")
    }

    /// The folder for a source's folder, made where it is missing.
    private func open(_ wanted: [[UInt8]]) throws(ExportError) -> (components: [[UInt8]], folder: OpenFolder) {
        let components: [[UInt8]] = kind == .iiif ? wanted : wanted.map { TreeName.folder($0, kind) }
        return (
            components,
            try tree.folder(components) { "the folder \(String(decoding: $0, as: UTF8.self)) cannot be created" }
        )
    }

    // MARK: The end

    func finish(_ closing: ExportTrailer) throws(ExportError) -> ExportFiles {
        try endSource()
        // A path may be too long to be looked up in one call.
        let isWhole: Bool = try index.allDocuments {
            CPath.with(Self.inTree($0)) { faccessat(root.descriptor, $0, F_OK, 0) == 0 || errno != ENOENT }
        }
        guard isWhole else {
            let name: String = SourceReference(bytes: temporary).text
            throw ExportError("documents were removed from \(name); delete \(name)* to start over")
        }
        let prefix = (common ?? []).map { TreeName.folder($0, kind) }
        let top = Self.inTree(prefix)
        // A batch without a single document still has a folder, with its index.
        let folder: OpenFolder = try open(common ?? []).folder
        let made = ExportFiles.tree(files, index: try index.finish(dropping: prefix.count, in: folder))
        try NewFile(TreeName.manifest, in: folder).write(closing.manifest(made))
        try FileDescriptor.readPieces(
            of: closing.failures, TreeName.failures, NewFile(TreeName.failures, in: folder).write)
        guard folder_sync(root.descriptor) == 0 else { throw .unwritable(temporary) }
        try publish(top)
        // The index and the empty folders above the common one.
        abandon()
        return made
    }

    /// Gives the finished tree its name. A repeated export that finds all of its files there changes nothing.
    private func publish(_ top: [UInt8]) throws(ExportError) {
        let name: String = SourceReference(bytes: path).text
        func move() -> Bool {
            CPath.with(top, { from in CPath.with(path) { renameat(root.descriptor, from, AT_FDCWD, $0) } }) == 0
        }
        if move() { return }
        guard errno == ENOTEMPTY || errno == EEXIST else { throw .system("\(name) cannot be written") }
        guard overwrites, EarlierExport.exists(at: path) else {
            if EarlierExport.at(path, hasAllOf: temporary + [UInt8(ascii: "/")] + top) { return }
            throw ExportError(
                "\(name) holds an export with other contents, and only --overwrite replaces it",
                hint: "add --overwrite, or specify a new folder with -o")
        }
        // Inside of PATH.partial, with which it is removed.
        let replaced: [UInt8] = temporary + Array("/replaced".utf8)
        TemporaryTree.remove(replaced)
        guard CPath.with(path, { from in CPath.with(replaced) { rename(from, $0) } }) == 0, move() else {
            let code = errno
            CPath.with(replaced) { from in CPath.with(path) { _ = rename(from, $0) } }
            throw .system("\(name) cannot be replaced", code)
        }
    }

    func abandon() {
        TemporaryTree.remove(temporary)
        suspend()
    }

    func suspend() {
        document.drop()
        flock(root.descriptor, LOCK_UN)
    }
}

/// How many documents there are, and their bytes.
package struct TreeFiles: Codable, Hashable, Sendable {
    package private(set) var fileCount = 0
    package private(set) var byteCount = 0

    package mutating func add(_ byteCount: Int) {
        fileCount += 1
        self.byteCount += byteCount
    }
}

extension ExportRecord {
    /// The record without its texts and outputs. The index needs no text, and a file of many parts has many rows.
    package var withoutBodies: ExportRecord {
        var record = self
        guard var result else { return record }
        result.outputs = []
        for index in result.pages.indices { (result.pages[index].text, result.pages[index].model) = ("", []) }
        record.result = result
        return record
    }
}
