// A tree as one tar (POSIX, with pax headers where a name needs them): for stores, which have no folders and where each
// small object costs a request. Files are named by the whole paths of their sources.

import ClusterModel
internal import Glibc
import SystemPackage

/// Writes an archive of documents.
final class TarWriter: ExportWriter {
    private let output: any ByteOutput
    private let kind: TreeKind
    private let scratch: ScratchFolder
    private let folder: OpenFolder
    private let index: TreeIndex
    private let document: DocumentFile
    private var rows: [ExportRecord] = []
    private var files = TreeFiles()
    /// Hashes of the names so far, where they lack the extension or digest that would tell two sources apart.
    private var shortNames: Set<UInt64> = []
    private let isBare: Bool

    init(_ output: any ByteOutput, kind: TreeKind, style: DocumentStyle, isBare: Bool = false) throws(ExportError) {
        self.isBare = isBare
        self.output = output
        self.kind = kind
        scratch = try ScratchFolder()
        folder = try scratch.open()
        index = try TreeIndex(path: scratch.path + Array("/index".utf8))
        document = DocumentFile(kind: kind, folder: folder, folderPath: scratch.path, style: style)
    }

    // An interrupted archive restarts from the beginning: its index and its last document are not in it yet.
    var isCheckpointDue: Bool { false }
    func checkpoint(_ state: inout ExportState) throws(ExportError) {}

    func write(_ record: ExportRecord) throws(ExportError) {
        if let last = rows.last, last.document != record.document { try endSource() }
        try document.append(record)
        if record.joined?.isRepeat != true { rows.append(record.withoutBodies) }
    }

    private func endSource() throws(ExportError) {
        guard let first = rows.first else { return }
        defer { rows = [] }
        let pieces: [DocumentPiece] = try document.end()
        let named = pieces.map { (piece: $0, path: path(of: $0, first)) }
        try index.add(rows, files: named)
        for (piece, path) in named {
            let name = Array(path.joined(separator: [UInt8(ascii: "/")]))
            try add(Array(piece.file.utf8), in: folder.descriptor, as: name, piece.digest.byteCount)
            files.add(piece.digest.byteCount)
        }
    }

    private func path(of piece: DocumentPiece, _ first: ExportRecord) -> [[UInt8]] {
        if let path = piece.path { return path }
        let name: SourceReference = first.document.asUploaded
        let path = TreeName.path(of: name, kind, piece: piece.nameMark, isBare: isBare, job: first.job)
        guard isBare || name.bytes.starts(with: "/uploads/".utf8) else { return path }
        let isTaken: Bool = !shortNames.insert(InventoryHash.of(Array(path.joined(separator: [0])))).inserted
        guard isTaken else { return path }
        let whole = TreeName.path(of: first.document, kind, piece: piece.nameMark, job: first.job)
        return whole != path
            ? whole : TreeName.path(of: name, kind, piece: "~\(first.job)\(piece.nameMark)", job: first.job)
    }

    /// Adds a file of an open folder.
    private func add(_ file: [UInt8], in folder: CInt, as name: [UInt8], _ byteCount: Int) throws(ExportError) {
        try output.write(try TarText.header(name, byteCount: byteCount))
        var left = byteCount
        try FileDescriptor.readPieces(of: file, in: folder, "a document") { piece throws(ExportError) in
            left -= piece.count
            try output.write(piece)
        }
        guard left == 0 else { throw ExportError("a document changed while it was read") }
        try output.write(TarText.padding(byteCount))
    }

    func finish(_ closing: ExportTrailer) throws(ExportError) -> ExportFiles {
        try endSource()
        let digest: StreamDigest = try index.finish(dropping: 0, in: folder)
        try add(Array(TreeName.index.utf8), in: folder.descriptor, as: Array(TreeName.index.utf8), digest.byteCount)
        let failures: StreamDigest = try FileDigest.of(closing.failures, TreeName.failures)
        try add(closing.failures, in: AT_FDCWD, as: Array(TreeName.failures.utf8), failures.byteCount)
        let manifest = closing.manifest(.tree(files, index: digest))
        let name = Array(TreeName.manifest.utf8)
        try output.write(try TarText.header(name, byteCount: manifest.count) + manifest)
        try output.write(TarText.padding(manifest.count))
        try output.write([UInt8](repeating: 0, count: 1_024))
        try output.finish()
        return .tree(files, index: digest)
    }

    func abandon() { output.abandon() }
    func suspend() { output.suspend() }
}

/// Blocks of 512 bytes.
enum TarText {
    /// The header of a file, after one that has its name where it is too long or not ASCII. No times, no owners: equal
    /// files give equal bytes.
    static func header(_ name: [UInt8], byteCount: Int) throws(ExportError) -> [UInt8] {
        // What the size's field of eleven octal digits can say.
        guard byteCount < 1 << 33 else { throw ExportError("a document of \(byteCount) bytes does not fit into a tar") }
        if name.count <= 100, name.allSatisfy({ $0 < 0x80 }) { return block(name, byteCount, "0") }
        let record = paxRecord("path", name)
        return block(Array("pax".utf8), record.count, "x") + record + padding(record.count)
            + block(Array(name.suffix(100)), byteCount, "0")
    }

    /// Zeros up to the next block.
    static func padding(_ byteCount: Int) -> [UInt8] { [UInt8](repeating: 0, count: (512 - byteCount % 512) % 512) }

    /// "LENGTH KEY=VALUE\n", its length included in the length.
    private static func paxRecord(_ key: String, _ value: [UInt8]) -> [UInt8] {
        let rest = Array(" \(key)=".utf8) + value + [0x0A]
        var count = rest.count + 1
        while String(count).utf8.count + rest.count != count { count = String(count).utf8.count + rest.count }
        return Array(String(count).utf8) + rest
    }

    private static func block(_ name: [UInt8], _ byteCount: Int, _ type: Character) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 512)
        func put(_ text: some Sequence<UInt8>, at offset: Int) {
            for (index, byte) in text.enumerated() { bytes[offset + index] = byte }
        }
        func octal(_ value: Int, _ width: Int) -> String {
            let digits = String(value, radix: 8)
            return String(repeating: "0", count: width - digits.utf8.count) + digits
        }
        put(name, at: 0)
        put("0000644".utf8, at: 100)
        put("0000000".utf8, at: 108)
        put("0000000".utf8, at: 116)
        put(octal(byteCount, 11).utf8, at: 124)
        put("00000000000".utf8, at: 136)
        put("        ".utf8, at: 148)
        put(String(type).utf8, at: 156)
        put("ustar".utf8, at: 257)
        put("00".utf8, at: 263)
        let sum = bytes.reduce(0) { $0 + Int($1) }
        put((octal(sum, 6) + "\0 ").utf8, at: 148)
        return bytes
    }
}
