// index.jsonl of a tree: which file has the document of which source, and why the others have none.

import ClusterModel
internal import Glibc

/// Collects the index while the common folder is unknown, then writes it.
///
/// Invariant: a document is in the index before it is in the tree. So an export that goes on finds what came behind its
/// last checkpoint.
final class TreeIndex {
    private let path: [UInt8]
    private let descriptor: CInt
    /// Bytes of entries that are there.
    private(set) var byteCount: Int

    /// - Parameters:
    ///   - kept: bytes of an earlier index that stay.
    ///   - dropped: is called with the path of each document behind them, which is forgotten.
    init(path: [UInt8], keeping kept: Int = 0, dropped: ([[UInt8]]) -> Void = { _ in }) throws(ExportError) {
        self.path = path
        byteCount = kept
        descriptor = CPath.with(path) { open($0, O_RDWR | O_CREAT | O_CLOEXEC, 0o666) }
        guard descriptor >= 0 else { throw .unwritable(path) }
        try entries(from: kept) { _, components in if !components.isEmpty { dropped(components) } }
        guard ftruncate(descriptor, off_t(kept)) == 0, lseek(descriptor, 0, SEEK_END) == off_t(kept) else {
            throw .unwritable(path)
        }
    }

    deinit { close(descriptor) }

    /// Whether the path of every document passes a test.
    func allDocuments(_ test: ([[UInt8]]) -> Bool) throws(ExportError) -> Bool {
        var holds: Bool = true
        try entries(from: 0) { _, components in holds = holds && (components.isEmpty || test(components)) }
        return holds
    }

    /// Adds the jobs of one source: an entry for each, or for each of its files.
    ///
    /// - Parameter files: those of the source's document, with the components of their paths below the tree.
    func add(_ records: [ExportRecord], files: [(piece: DocumentPiece, path: [[UInt8]])]) throws(ExportError) {
        let byJob = Dictionary(grouping: files) { $0.piece.position?.job }
        var entries: [UInt8] = []
        for record in records {
            let own = record.result == nil ? [] : byJob[nil, default: []] + byJob[record.job, default: []]
            if own.isEmpty { entries += Self.entry(record, nil, []) }
            for (piece, path) in own { entries += Self.entry(record, piece, path) }
        }
        try OutputFile.writeAll(entries, to: descriptor, name: path)
        byteCount += entries.count
    }

    private static func entry(_ record: ExportRecord, _ piece: DocumentPiece?, _ path: [[UInt8]]) -> [UInt8] {
        var members = record.columns.filter {
            ["job", "source", "batch", "outcome", "language", "reason"].contains($0.0)
        }
        if let page = piece?.position?.page ?? record.page { members.append(("page", JSONValue(page))) }
        if let table = piece?.table {
            members += [
                ("table", JSONValue(table.number)), ("rows", JSONValue(table.rowCount)),
                ("columns", JSONValue(table.columnCount)),
            ]
        }
        if let result = record.result {
            members += [("pages", JSONValue(result.pages.count)), ("blank", .bool(result.isEmpty))]
            members.append(("reading", .text(result.readingID)))
            if !result.corrections.isEmpty { members.append(("corrected", .bool(true))) }
            if let damage = result.damage(firstPage: record.page ?? 1) { members.append(("damage", .text(damage))) }
            if result.unreadPageCount > 0 { members.append(("unread_pages", JSONValue(result.unreadPageCount))) }
        }
        if let digest = piece?.digest {
            members += [("file_bytes", JSONValue(digest.byteCount)), ("file_sha256", .text(digest.sha256))]
        }
        var entry: [UInt8] = []
        JSONValue.object(members).write(to: &entry)
        // NUL is in no name and in no JSON: it ends components and the entry.
        for component in path { entry += [0] + component }
        return entry + [0, 0]
    }

    func synchronise() throws(ExportError) {
        guard fdatasync(descriptor) == 0 else { throw .unwritable(path) }
    }

    /// Calls `body` with each entry from an offset on; one that is not complete ends them.
    private func entries(
        from offset: Int, _ body: ([UInt8], [[UInt8]]) throws(ExportError) -> Void
    ) throws(ExportError) {
        guard lseek(descriptor, off_t(offset), SEEK_SET) == off_t(offset), let file = fdopen(dup(descriptor), "r")
        else {
            throw .system("the index cannot be read")
        }
        defer { fclose(file) }
        var buffer: UnsafeMutablePointer<CChar>?
        var capacity = 0
        defer { free(buffer) }
        /// The next text up to its NUL; nil at the end.
        func next() -> [UInt8]? {
            let count = getdelim(&buffer, &capacity, 0, file)
            guard count > 0, let buffer, buffer[count - 1] == 0 else { return nil }
            return UnsafeBufferPointer(start: buffer, count: count - 1).map { UInt8(bitPattern: $0) }
        }
        while let json = next() {
            var components: [[UInt8]] = []
            while true {
                guard let component = next() else { return }
                if component.isEmpty { break }
                components.append(component)
            }
            try body(json, components)
        }
    }

    /// Writes index.jsonl into a folder. Returns its digest.
    /// - Parameter dropping: leading components that all paths have in common.
    func finish(dropping: Int, in folder: OpenFolder) throws(ExportError) -> StreamDigest {
        let file = try NewFile(TreeName.index, in: folder)
        var lines: [UInt8] = []
        try entries(from: 0) { json, components throws(ExportError) in
            lines += Array(#"{"file":"#.utf8)
            let relative = Array(components.dropFirst(dropping).joined(separator: [UInt8(ascii: "/")]))
            (components.isEmpty ? JSONValue.null : .text(Self.text(relative))).write(to: &lines)
            lines += Array(",".utf8) + json.dropFirst() + [0x0A]
            guard lines.count >= 64 << 10 else { return }
            try file.write(lines)
            lines = []
        }
        try file.write(lines)
        return file.digest
    }

    /// A relative path as text; percent-encoded like `SourceReference.text`, without its scheme, where it is not UTF-8.
    static func text(_ relative: [UInt8]) -> String {
        if let text = String(validating: relative, as: UTF8.self) { return text }
        let encoded = SourceReference(bytes: [UInt8(ascii: "/")] + relative).text
        return String(encoded.dropFirst("file:///".count))
    }
}

extension JobResult {
    /// Changes when the machine's reading does, and not with corrections. It needs no texts.
    package var readingID: String {
        let hash: UInt64 = recognised.pages.reduce(scan) { hash, page in
            InventoryHash.of(hash, UInt64(page.wordCount) << 32 | UInt64((page.confidence ?? 0).bitPattern))
        }
        return String(hash, radix: 16)
    }
}

/// Removal of a folder that an export began.
enum TemporaryTree {
    /// Removes everything below `path` and itself, without following links. What cannot be removed stays.
    ///
    /// - Parameter parent: the open folder that a relative `path` is in.
    static func remove(_ path: [UInt8], in parent: CInt = AT_FDCWD) {
        defer { CPath.with(path) { _ = unlinkat(parent, $0, AT_REMOVEDIR) } }
        let descriptor = CPath.with(path) { openat(parent, $0, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) }
        guard descriptor >= 0 else { return }
        guard let stream = fdopendir(descriptor) else { return _ = close(descriptor) }
        defer { closedir(stream) }
        var folders: [[UInt8]] = []
        while let entry = readdir(stream) {
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            if name == Array(".".utf8) || name == Array("..".utf8) { continue }
            if CPath.with(name, { unlinkat(descriptor, $0, 0) }) != 0 { folders.append(name) }
        }
        for folder in folders { remove(folder, in: descriptor) }
    }
}
