// A folder that gets the documents of a batch while it is worked at, in the tree of the sources.
//
// Each document appears under its name when it is complete. The folder may be read, edited and added to meanwhile: what was
// not written here, or was changed since, is set aside as NAME~ and never lost. `.ocr-documents` remembers what was written.

internal import CShims
import ClusterModel
internal import Glibc
import SystemPackage
import SystemSupport

/// Writes documents of any number of passes over a batch; each adds what has ended since the one before.
package final class DocumentFolder {
    private let path: [UInt8]
    private let base: [[UInt8]]
    private let root: CInt
    private let work: [UInt8]
    private let documents: SourceDocuments
    private var written: WrittenDocuments
    /// The folder of the last document: the next one is most often in it as well.
    private var cached: (components: [[UInt8]], descriptor: CInt)?
    /// Documents that are new or changed.
    package private(set) var writtenCount: UInt64 = 0
    /// Files of others that were set aside, by their new names.
    package private(set) var setAside: [String] = []
    private static let setAsideLimit = 100

    /// Opens the folder for this writer alone, and makes it where it is missing.
    ///
    /// - Parameters:
    ///   - path: the folder.
    ///   - kinds: which documents each source gets.
    ///   - base: the folder of the sources of which the tree is a copy; sources elsewhere keep their whole path.
    package init(_ path: [UInt8], kinds: [TreeKind], base: [UInt8]) throws(ExportError) {
        let path = TreeWriter.withoutSlash(path)
        let name = SourceReference(bytes: path).text
        self.path = path
        self.base = base.isEmpty ? [] : TreeName.components(of: SourceReference(bytes: base))
        work = path + Array("/.ocr-unfinished".utf8)
        try Self.make(path)
        root = CPath.with(path) { Glibc.open($0, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        guard root >= 0 else { throw .system("the folder \(name) cannot be written") }
        do throws(ExportError) {
            guard flock(root, LOCK_EX | LOCK_NB) == 0 else {
                throw ExportError(
                    "\(name) is locked by another run", hint: "wait for it to finish, or choose another folder")
            }
            // What a writer left that was killed.
            TemporaryTree.remove(work)
            guard CPath.with(work, { mkdir($0, 0o700) }) == 0 else { throw .system("\(name) cannot be written") }
            let folder = CPath.with(work) { Glibc.open($0, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
            guard folder >= 0 else { throw .system("\(name) cannot be written") }
            defer { close(folder) }
            documents = try SourceDocuments(kinds, work: folder)
            written = try WrittenDocuments(in: root)
        } catch {
            OutputFile.release(root)
            throw error
        }
    }

    /// Makes a folder, and those above it that are missing.
    private static func make(_ path: [UInt8]) throws(ExportError) {
        func isMade() -> Bool { CPath.with(path) { mkdir($0, 0o777) } == 0 || errno == EEXIST }
        if isMade() { return }
        if errno == ENOENT, let slash = path.lastIndex(of: UInt8(ascii: "/")), slash > 0 {
            try make(Array(path[..<slash]))
            if isMade() { return }
        }
        throw .system("the folder \(SourceReference(bytes: path).text) cannot be created")
    }

    deinit {
        if let cached { close(cached.descriptor) }
        TemporaryTree.remove(work)
        OutputFile.release(root)
    }

    /// Begins a pass; what one has left that broke off is forgotten.
    package func beginPass() { documents.drop() }

    /// Takes the next row of a pass, in the order of an export.
    package func write(_ record: ExportRecord) throws(ExportError) { try documents.add(record, place) }

    /// Ends a pass: what it wrote is on disk.
    package func endPass() throws(ExportError) {
        try documents.end(place)
        guard written.isChanged else { return }
        try written.save()
        guard folder_sync(root) == 0 else { throw .system("the documents cannot be written") }
    }

    // MARK: Placing

    private func place(_ finished: SourceDocuments.Finished) throws(ExportError) {
        let components = TreeName.place(of: finished.source, below: base, finished.kind, job: finished.job)
        let name = components.last ?? []
        let key = WrittenDocuments.key(components)
        let digest = WrittenDocuments.short(finished.digest)
        let folder = try open(Array(components.dropLast()))
        let found = CPath.with(name) { openat(folder, $0, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) }
        if found >= 0 || errno != ENOENT {
            defer { if found >= 0 { close(found) } }
            // Written before, and not changed by a result since. Whoever edited it keeps that.
            if written[key] == digest { return }
            let there = found < 0 ? nil : (try? FileDigest.of(found)).map(WrittenDocuments.short)
            if there == digest { return written.note(key, digest) }
            if there == nil || there != written[key] { try setAside(name, components, in: folder) }
        }
        let status = DocumentFile.name.withCString { from in
            CPath.with(name) { renameat(finished.folder, from, folder, $0) }
        }
        guard status == 0 else { throw .system("the document of \(finished.source.text) cannot be written") }
        written.note(key, digest)
        writtenCount += 1
    }

    /// Keeps a file that is not known here under another name.
    private func setAside(_ name: [UInt8], _ components: [[UInt8]], in folder: CInt) throws(ExportError) {
        for number in 1...Self.setAsideLimit {
            let other = name + Array((number == 1 ? "~" : "~\(number)").utf8)
            if CPath.with(other, { faccessat(folder, $0, F_OK, AT_SYMLINK_NOFOLLOW) }) == 0 { continue }
            guard errno == ENOENT,
                CPath.with(name, { from in CPath.with(other) { renameat(folder, from, folder, $0) } }) == 0
            else { break }
            let whole = components.dropLast() + [other]
            if setAside.count < Self.setAsideLimit {
                setAside.append(SourceReference(bytes: Array(whole.joined(separator: [UInt8(ascii: "/")]))).text)
            }
            return
        }
        throw .system("\(SourceReference(bytes: path + [UInt8(ascii: "/")] + name).text) is in the way")
    }

    /// The folder of a document, made where it is missing.
    private func open(_ components: [[UInt8]]) throws(ExportError) -> CInt {
        if let cached, cached.components == components { return cached.descriptor }
        if let cached { close(cached.descriptor) }
        cached = nil
        var current = ".".withCString { openat(root, $0, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        for component in components where current >= 0 {
            let next = CPath.with(component) { name in
                _ = mkdirat(current, name, 0o777)
                return openat(current, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            }
            let code = errno
            close(current)
            guard next >= 0 else {
                throw .system("the folder \(String(decoding: component, as: UTF8.self)) cannot be created", code)
            }
            current = next
        }
        guard current >= 0 else { throw .system("the output folder cannot be opened") }
        cached = (components, current)
        return current
    }
}

/// What was written into a folder: of each path and each document the beginning of a hash, in a file of the folder.
///
/// Some 40 bytes of memory for each document. A file that was lost or cut costs nothing but that every document is read once.
private struct WrittenDocuments {
    private static let name = ".ocr-documents"
    private static let recordByteCount = 16
    private let file: CInt
    private var digests: [UInt64: UInt64] = [:]
    private var unsaved: [UInt8] = []
    var isChanged: Bool { !unsaved.isEmpty }

    init(in folder: CInt) throws(ExportError) {
        file = Self.name.withCString { openat(folder, $0, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o666) }
        guard file >= 0 else { throw .system("\(Self.name) cannot be written") }
        var kept = 0
        var rest: [UInt8] = []
        while true {
            let piece: [UInt8]
            do throws(Errno) {
                piece = try FileDescriptor(rawValue: file).readSome(upTo: Self.recordByteCount << 12)
            } catch {
                close(file)
                throw .system("\(Self.name) cannot be read", error.rawValue)
            }
            if piece.isEmpty { break }
            rest += piece
            let whole = rest.count / Self.recordByteCount * Self.recordByteCount
            for start in stride(from: 0, to: whole, by: Self.recordByteCount) {
                digests[Self.number(rest[start..<(start + 8)])] = Self.number(rest[(start + 8)..<(start + 16)])
            }
            rest.removeFirst(whole)
            kept += whole
        }
        // A record that a crash cut short.
        guard ftruncate(file, off_t(kept)) == 0, lseek(file, 0, SEEK_END) >= 0 else {
            close(file)
            throw .system("\(Self.name) cannot be written")
        }
    }

    subscript(key: UInt64) -> UInt64? { digests[key] }

    mutating func note(_ key: UInt64, _ digest: UInt64) {
        digests[key] = digest
        for number in [key, digest] { withUnsafeBytes(of: number.littleEndian) { unsaved += $0 } }
    }

    mutating func save() throws(ExportError) {
        try OutputFile.writeAll(unsaved, to: file, name: Array(Self.name.utf8))
        unsaved = []
    }

    static func key(_ components: [[UInt8]]) -> UInt64 {
        var digest = StreamDigest()
        digest.update(Array(components.joined(separator: [UInt8(ascii: "/")])))
        return short(digest)
    }

    /// The first 64 bits of a SHA-256.
    static func short(_ digest: StreamDigest) -> UInt64 { UInt64(digest.sha256.prefix(16), radix: 16) ?? 0 }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
