// A folder that gets the documents of a batch while it is worked at, in the tree of the sources.
//
// Each document appears under its name when it is complete. The folder may be read, edited and added to meanwhile: what was
// not written here, or was changed since, is set aside as NAME~ and never lost. `.ocr-documents` remembers what was written,
// and `.ocr-sources` from which source. A document is not replaced by that of another source with other content.

internal import CShims
import ClusterModel
internal import Glibc
import SystemPackage
import SystemSupport

/// Writes documents of any number of passes over a batch; each adds what has ended since the one before.
package final class DocumentFolder {
    /// Whether a source has a document in the current pass, and if not, why.
    private enum SourceStatus {
        /// It has a document, of this content.
        case delivered(UInt64, first: UInt64)
        /// It has no document: the file is not a readable image.
        case corrupt
        /// It has no document, for a reason that may pass.
        case unavailable
    }

    private let path: [UInt8]
    private let kinds: [TreeKind]
    private let overwrites: Bool
    private let isBare: Bool
    private let base: [[UInt8]]
    private let root: OpenFolder
    private let work: [UInt8]
    private let documents: SourceDocuments
    private var written: WrittenDocuments
    private var origins: DocumentOrigins
    /// The status of each source in the current pass, by the hash of the source.
    private var statuses: [UInt64: SourceStatus] = [:]
    /// The documents that the current pass has written or found up to date.
    private var current: Set<UInt64> = []
    /// Whether each joined document of the current pass lacks pages.
    private var joined: [UInt64: Bool] = [:]
    /// Whether an input of the current pass was not found, so that others may be missing only for a while too.
    private var lacksSources: Bool = false
    /// Of the document whose rows came last.
    private var models: (document: SourceReference, pages: FolderModels)?
    package private(set) var report = FolderReport()

    /// Opens the folder for this writer alone, and makes it where it is missing.
    ///
    /// - Parameters:
    ///   - path: the folder.
    ///   - kinds: which documents each source gets.
    ///   - base: the folder of the sources of which the tree is a copy; sources elsewhere keep their whole path.
    ///   - overwrites: whether a document may replace one that an earlier run wrote for another source.
    ///   - stripsExtension: whether documents are named without the extension of their source.
    package init(
        _ path: [UInt8], kinds: [TreeKind], base: [UInt8], overwrites: Bool = false, stripsExtension: Bool = false,
        style: DocumentStyle = DocumentStyle()
    ) throws(ExportError) {
        isBare = stripsExtension
        let path = TreeWriter.withoutSlash(path)
        let name = SourceReference(bytes: path).text
        self.path = path
        self.kinds = kinds
        self.overwrites = overwrites
        self.base = base.isEmpty ? [] : TreeName.components(of: SourceReference(bytes: base))
        work = path + Array("/.ocr-unfinished".utf8)
        try Self.make(path)
        root = try OpenFolder(path, failure: "the folder \(name) cannot be written")
        guard flock(root.descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw ExportError(
                "\(name) is locked by another run", hint: "wait for it to finish, or choose another folder")
        }
        // What a writer left that was killed.
        TemporaryTree.remove(work)
        guard CPath.with(work, { mkdir($0, 0o700) }) == 0 else { throw .unwritable(path) }
        let folder = try OpenFolder(work, failure: "\(name) cannot be written")
        let made: [TreeKind] = kinds.contains(.text) ? kinds : kinds + [.text]
        documents = try SourceDocuments(made, style: style, work: folder, name: path)
        origins = try DocumentOrigins(in: path)
        written = try WrittenDocuments(in: root.descriptor)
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
        // After a pass that broke off. Without these entries, the next run would make needless backups.
        try? save()
        TemporaryTree.remove(work)
    }

    /// Begins a pass; what one has left that broke off is forgotten.
    package func beginPass() {
        documents.drop()
        models = nil
        (statuses, current, joined, lacksSources, report.conflicts) = ([:], [], [:], false, NameSample())
    }

    /// Takes the next row of a pass, in the order of an export.
    package func write(_ record: ExportRecord) throws(ExportError) {
        let source: UInt64 = InventoryHash.of(record.document.bytes)
        if record.joined != nil { joined[source] = joined[source] == true || record.result?.unreadPageCount != 0 }
        let isMissing: Bool = [.sourceMissing, .sourceUnreadable, .objectMissing].contains(record.failure?.code)
        if isMissing { lacksSources = true }
        try documents.add(record, install)
        if models?.document != record.document { models = (record.document, FolderModels()) }
        models?.pages.add(record.result?.pages ?? [])
        guard statuses[source] == nil else { return }
        statuses[source] =
            record.outcome == .failed && record.failure?.code.isOfTheFile == true && !isMissing
            ? .corrupt : .unavailable
    }

    /// Whether the folder has the PDF of a document, made by this recipe.
    ///
    /// - Parameter job: that of the document's first row.
    package func hasPDF(of source: SourceReference, job: String, recipe: UInt64) -> Bool {
        let components = TreeName.path(of: source, below: base, .pdf, isBare: isBare, job: job)
        let document = Array(components.joined(separator: [Self.slash]))
        return written[Self.recipeKey(document)] == recipe && written[WrittenDocuments.key(document)] != nil
            && origins.byDocument[document]?.source == source && FileStatus(path + [Self.slash] + document) != nil
    }

    private static func recipeKey(_ document: [UInt8]) -> UInt64 { WrittenDocuments.key(document + [0]) }

    /// Marks a text as its user's. It stays so even if its corrections give the same bytes, because other options would not.
    private static func editKey(_ document: [UInt8]) -> UInt64 { WrittenDocuments.key(document + [0, 0]) }

    /// Whether a user has edited a text that was written here.
    ///
    /// - Parameter digest: of the file as it is now.
    private func isEdited(_ document: [UInt8], digest: UInt64?) -> Bool {
        guard FolderTexts.isText(document), let digest, let own = written[WrittenDocuments.key(document)] else {
            return false
        }
        if digest != own, written[Self.editKey(document)] != 1 { written.note(Self.editKey(document), 1) }
        return written[Self.editKey(document)] == 1
    }

    /// The paths of the texts that a user has edited, by their sources. Reads the texts.
    ///
    /// - Parameter isWanted: selects paths.
    package func editedTexts(where isWanted: ([UInt8]) -> Bool) -> [SourceReference: [UInt8]] {
        var paths: [SourceReference: [UInt8]] = [:]
        for (document, origin) in origins.byDocument where FolderTexts.isText(document) {
            let whole: [UInt8] = path + [Self.slash] + document
            guard isWanted(whole), isEdited(document, digest: Self.digest(of: document, in: root)) else { continue }
            paths[origin.source] = whole
        }
        return paths
    }

    /// Ends a pass: what it wrote is on disk.
    package func endPass() throws(ExportError) {
        try documents.end(install)
        try save()
    }

    private func save() throws(ExportError) {
        guard written.isChanged || origins.isChanged else { return }
        try origins.save()
        try written.save(in: path)
        guard folder_sync(root.descriptor) == 0 else { throw .unwritable(path) }
    }

    // MARK: Stale documents

    /// Finds the documents of earlier runs that are outdated. Call it once, after a pass over all sources of the run.
    ///
    /// - Parameters:
    ///   - prunes: removes them, unless they were edited or their source is only unavailable.
    ///   - isSpared: whether a source that is gone may come back, so that its documents are only reported.
    ///   - isGone: whether a source that has no document in this pass no longer exists.
    package func findStale(prunes: Bool, isSpared: (SourceReference) -> Bool, isGone: (SourceReference) -> Bool)
        throws(ExportError)
    {
        let others = origins.byDocument.filter { !current.contains(WrittenDocuments.key($0.key)) }
        for (document, origin) in others.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            guard FileStatus(path + [Self.slash] + document, followsLinks: false) != nil else {
                if errno == ENOENT { origins.note(nil, of: document) }
                continue
            }
            let mayRemove: Bool
            switch statuses[InventoryHash.of(origin.source.bytes)] {
            case .delivered(let content, let first):
                // A format that this run does not ask for is valid for as long as the scan is the same.
                let isAsked: Bool = kinds.contains {
                    document.suffix($0.ending.utf8.count).elementsEqual($0.ending.utf8)
                }
                guard isAsked || ![content, first].contains(origin.content) else { continue }
                // A join may have lost a page that only this format still has.
                mayRemove = isAsked || joined[InventoryHash.of(origin.source.bytes)] == nil
            case .corrupt: mayRemove = true
            case .unavailable: mayRemove = false
            case nil:
                guard isGone(origin.source) else { continue }
                mayRemove = prunes && !isSpared(origin.source)
            }
            let isComplete: Bool = !lacksSources && joined[InventoryHash.of(origin.source.bytes)] != true
            if prunes, mayRemove, isComplete, try remove(document) {
                report.pruned += 1
            } else {
                report.stale.add(TreeIndex.text(document))
            }
        }
        try save()
        FolderTexts.removeHiddenFiles(in: path, except: origins.byDocument.values.lazy.map(\.source))
    }

    /// Removes a document, and the folders that this leaves empty. Returns false, and keeps it, if it was edited.
    private func remove(_ document: [UInt8]) throws(ExportError) -> Bool {
        var components: [[UInt8]] = document.split(separator: Self.slash).map(Array.init)
        let name: [UInt8] = components.removeLast()
        let folder = try open(components)
        guard let there = Self.digest(of: name, in: folder), !isEdited(document, digest: there),
            there == written[WrittenDocuments.key(document)]
        else {
            return false
        }
        guard CPath.with(name, { unlinkat(folder.descriptor, $0, 0) }) == 0 else {
            throw .system("\(text(document)) cannot be removed")
        }
        origins.note(nil, of: document)
        while let last = components.popLast() {
            let parent = try open(components)
            guard CPath.with(last, { unlinkat(parent.descriptor, $0, AT_REMOVEDIR) }) == 0 else { break }
        }
        return true
    }

    // MARK: Placing

    private static let slash = UInt8(ascii: "/")

    /// The whole path of a document, for messages.
    private func text(_ document: [UInt8]) -> String { SourceReference(bytes: path + [Self.slash] + document).text }

    /// Nil where there is no regular file to read.
    private static func digest(of name: [UInt8], in folder: OpenFolder) -> UInt64? {
        try? FileDigest.of(name, in: folder.descriptor).prefix
    }

    /// Installs all finished documents of a source in the output folder.
    private func install(_ finished: SourceDocuments.Finished) throws(ExportError) {
        if finished.kind == .text {
            try keepModels(of: finished)
            guard kinds.contains(.text) else { return try hide(finished) }
            unlinkat(root.descriptor, FolderTexts.hiddenFile(of: finished.source), 0)
        }
        // A source without tables is delivered too: those that an earlier run wrote for it are stale.
        if finished.pieces.isEmpty {
            statuses[InventoryHash.of(finished.source.bytes)] = .delivered(
                finished.content, first: finished.firstContent)
        }
        for piece in finished.pieces { try install(piece, of: finished) }
    }

    /// Keeps the page models of a source, unless the folder has the same already.
    private func keepModels(of finished: SourceDocuments.Finished) throws(ExportError) {
        let name: String = FolderTexts.hiddenFile(of: finished.source, in: FolderModels.hiddenFolder)
        let whole: String = text(Array(name.utf8))
        guard let bytes = models?.pages.bytes, !bytes.isEmpty, (try? Files.read(whole, upTo: bytes.count + 1)) != bytes
        else { return }
        try NewFile("models", in: finished.folder, name: whole).write(bytes)
        try move("models", of: finished, toHidden: name)
    }

    /// Keeps a text that nobody has asked for, so that the folder can be searched.
    private func hide(_ finished: SourceDocuments.Finished) throws(ExportError) {
        let name: String = FolderTexts.hiddenFile(of: finished.source)
        guard let piece = finished.pieces.first, Self.digest(of: Array(name.utf8), in: root) != piece.digest.prefix
        else {
            return
        }
        try move(piece.file, of: finished, toHidden: name)
    }

    /// - Parameter name: from `FolderTexts.hiddenFile`.
    private func move(_ file: String, of finished: SourceDocuments.Finished, toHidden name: String) throws(ExportError)
    {
        let hidden: Substring = name.prefix { $0 != "/" }
        let folder: OpenFolder = try open([Array(hidden.utf8)])
        guard finished.folder.move(file, to: Array(name.dropFirst(hidden.count + 1).utf8), in: folder) else {
            throw .system("\(text(Array(name.utf8))) cannot be written")
        }
    }

    /// Moves one finished document to its path in the output folder, unless it is already there or conflicts with the
    /// document of another source.
    private func install(_ piece: DocumentPiece, of finished: SourceDocuments.Finished) throws(ExportError) {
        let components: [[UInt8]] =
            piece.path
            ?? TreeName.path(
                of: finished.source, below: base, finished.kind, piece: piece.nameMark, isBare: isBare,
                job: finished.job)
        let name = components.last ?? []
        let document = Array(components.joined(separator: [Self.slash]))
        let key = WrittenDocuments.key(document)
        let isKept: Bool = finished.assembled.map { $0.path == nil } ?? false
        let digest: UInt64 = isKept ? written[key] ?? 0 : piece.digest.prefix
        let origin = DocumentOrigins.Origin(source: finished.source, content: finished.content)
        let source: UInt64 = InventoryHash.of(finished.source.bytes)
        let folder = try open(Array(components.dropLast()))
        func accept() {
            if written[key] != digest { written.note(key, digest) }
            if let recipe = finished.assembled?.recipe, written[Self.recipeKey(document)] != recipe {
                written.note(Self.recipeKey(document), recipe)
            }
            origins.note(origin, of: document)
            current.insert(key)
            statuses[source] = .delivered(origin.content, first: finished.firstContent)
        }
        if isKept { return accept() }
        if !folder.lacks(name) {
            // Written before, and not changed by a result since. Whoever edited it keeps that.
            if written[key] == digest { return accept() }
            let there = Self.digest(of: name, in: folder)
            let earlier: DocumentOrigins.Origin? = origins.byDocument[document]
            let isUsers: Bool = isEdited(document, digest: there)
            if there == digest || isUsers && earlier?.content == origin.content { return accept() }
            if let earlier, earlier.source != origin.source, earlier.content != origin.content,
                !overwrites || current.contains(key)
            {
                return report.conflicts.add(
                    "\(TreeIndex.text(document)) is from \(earlier.source.text), not \(origin.source.text)")
            }
            var (old, new) = (stat(), stat())
            _ = CPath.with(name) { fstatat(folder.descriptor, $0, &old, 0) }
            fstatat(finished.folder.descriptor, piece.file, &new, 0)
            let mayLosePages: Bool =
                joined[source].map { $0 || earlier?.content != origin.content && new.st_size < old.st_size } ?? false
            if earlier == nil || there == nil || there != written[key] || mayLosePages || isUsers {
                try setAside(name, components, in: folder)
            }
            if isUsers { written.note(Self.editKey(document), 0) }
        }
        guard finished.folder.move(piece.file, to: name, in: folder) else {
            throw .unwritable(path + [Self.slash] + document)
        }
        accept()
        report.written += 1
    }

    /// Keeps a file that is not known here under another name.
    private func setAside(_ name: [UInt8], _ components: [[UInt8]], in folder: OpenFolder) throws(ExportError) {
        guard let other = OutputFile.setAside(name, in: folder.descriptor) else {
            throw .system("\(text(name)) is in the way")
        }
        let whole = components.dropLast() + [other]
        report.backups.add(TreeIndex.text(Array(whole.joined(separator: [Self.slash]))))
    }

    /// The folder of a document, made where it is missing.
    private func open(_ components: [[UInt8]]) throws(ExportError) -> OpenFolder {
        try root.folder(components) { _ in
            "the folder \(text(Array(components.joined(separator: [Self.slash])))) cannot be created"
        }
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
        file = openat(folder, Self.name, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o666)
        guard file >= 0 else { throw .system("\(Self.name) cannot be written") }
        do throws(ExportError) {
            var (rest, kept): ([UInt8], Int) = ([], 0)
            try FileDescriptor.readPieces(of: file, Self.name) { piece throws(ExportError) in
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
                throw .system("\(Self.name) cannot be written")
            }
        } catch {
            close(file)
            throw error
        }
    }

    subscript(key: UInt64) -> UInt64? { digests[key] }

    mutating func note(_ key: UInt64, _ digest: UInt64) {
        digests[key] = digest
        for number in [key, digest] { withUnsafeBytes(of: number.littleEndian) { unsaved += $0 } }
    }

    mutating func save(in folder: [UInt8]) throws(ExportError) {
        defer { unsaved = [] }
        try OutputFile.writeAll(unsaved, to: file, name: folder + Array("/\(Self.name)".utf8))
    }

    static func key(_ document: [UInt8]) -> UInt64 { StreamDigest(document).prefix }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
