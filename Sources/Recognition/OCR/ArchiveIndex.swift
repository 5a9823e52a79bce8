// Which pages an archive has: those of its images and documents, in the natural order of their names.
//
// Invariant: a member is a page, a page that fails, or named as passed over. Only system files, such as ._* and Thumbs.db, go
// unmentioned.

import ClusterModel

struct ArchiveIndex {
    /// A member that has pages.
    struct Entry {
        /// Its index in the archive, and before that the one of the inner archive that holds it.
        let path: [Int]
        let name: String
        var pageCount: Int = 1
        /// Why it cannot be read. It then takes the place of one page.
        var failure: Failure?
    }

    /// Members of an archive and of those inside it.
    static let memberLimit: Int = 20_000
    /// Archives around a page: a ZIP of ZIPs, or a compressed tar.
    static let depthLimit: Int = 2
    /// A member is held in memory.
    static let memberByteLimit: Int = 512 << 20
    /// All members together may have so many times `[limits] max_bytes`.
    static let expansionLimit: Int = 4
    /// Members that make a ZIP file a document of an office suite, or an e-book. Its images are not its pages.
    private static let documentMarks: Set<String> = ["[Content_Types].xml", "mimetype"]

    private(set) var entries: [Entry] = []
    private var passedOver: [String] = []
    private var memberCount: Int = 0
    private var expandedByteCount: Int = 0
    private let limits: RecognitionLimits

    /// Reads the first bytes of each member, and all of those that may have several pages.
    ///
    /// - Throws: `undecodable`, `unsupportedFormat`, `tooManyPages`, `tooManyBytes`, `outOfMemory`.
    init(_ bytes: UnsafeRawBufferPointer, as format: ImageFormat, limits: RecognitionLimits) throws(Failure) {
        self.limits = limits
        entries = try scan(bytes, as: format, path: [], prefix: "")
        guard !entries.isEmpty else {
            throw Failure(
                .unsupportedFormat, "the \(format.rawValue) archive holds no image" + (remark.map { "; \($0)" } ?? ""))
        }
        guard pageCount <= limits.maximumPages else {
            throw Failure(.tooManyPages, "the archive has more than \(limits.maximumPages) pages ([limits] max_pages)")
        }
    }

    var pageCount: Int { entries.reduce(0) { $0 + $1.pageCount } }

    /// Names the members that were passed over; nil if none was.
    var remark: String? {
        guard !passedOver.isEmpty else { return nil }
        let names: String = passedOver.prefix(5).joined(separator: ", ") + (passedOver.count > 5 ? ", …" : "")
        return "members that are not images (\(passedOver.count)): \(names)"
    }

    private mutating func scan(_ bytes: UnsafeRawBufferPointer, as format: ImageFormat, path: [Int], prefix: String)
        throws(Failure) -> [Entry]
    {
        guard path.count < Self.depthLimit else {
            throw Failure(
                .tooManyBytes, "archives are nested more than \(Self.depthLimit) deep: \(prefix); unpack the outer one")
        }
        try checkDeclarations(bytes, as: format)
        let reader = try ArchiveReader(bytes, as: format)
        var found: [(key: [UInt8], entries: [Entry])] = []
        while let member = try reader.next() {
            guard !member.isFolder, SideFile.kind(inKey: Array(member.name.utf8)) == nil else { continue }
            let name = String([prefix, member.name].filter { !$0.isEmpty }.joined(separator: "/").suffix(200))
            let entry = Entry(path: path + [member.index], name: name)
            found.append((SourceOrder.natural.key(of: Array(member.name.utf8)), try pages(of: member, entry, reader)))
        }
        return found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.flatMap(\.entries)
    }

    /// Refuses an archive by what it says of its members, before any is unpacked.
    private mutating func checkDeclarations(_ bytes: UnsafeRawBufferPointer, as format: ImageFormat) throws(Failure) {
        guard format != .gzip else { return }
        let reader = try ArchiveReader(bytes, as: format)
        while let member = try reader.next() {
            guard format != .zip || !Self.documentMarks.contains(member.name) else {
                throw Failure(
                    .unsupportedFormat, "an office document or e-book, not a ZIP archive of pages; save it as PDF")
            }
            memberCount += 1
            guard memberCount <= Self.memberLimit else {
                throw Failure(.tooManyPages, "the archive has more than \(Self.memberLimit) members; split it")
            }
            try count(expanded: member.byteCount ?? 0)
        }
    }

    private mutating func count(expanded byteCount: Int) throws(Failure) {
        let limit: Int = Self.expansionLimit * limits.maximumBytes
        guard byteCount <= limit - expandedByteCount else {
            throw Failure(
                .tooManyBytes,
                "the archive expands to more than \(limit) bytes (\(Self.expansionLimit) times [limits] max_bytes)")
        }
        expandedByteCount += byteCount
    }

    /// What the current member adds.
    private mutating func pages(of member: ArchiveReader.Member, _ given: Entry, _ reader: ArchiveReader)
        throws(Failure) -> [Entry]
    {
        var entry: Entry = given
        let isNamedAsImage: Bool = member.name.isEmpty || ImageFormat.hasExtension(Array(member.name.utf8))
        let content = MemberBytes()
        var format: ImageFormat?
        do throws(Failure) {
            guard !member.isEncrypted else { throw Failure(.undecodable, "a password is needed to read it") }
            guard !member.isLink else { throw Failure(.unsupportedFormat, "it is a link; pack the file itself") }
            try reader.read(into: content, limit: ImageFormat.sniffByteCount)
            format = try ImageFormat.identify(content.bytes)
            guard let format, format.isArchive || [.tiff, .pdf, .djvu, .heic, .avif].contains(format) else {
                return [entry]
            }
            guard isNamedAsImage || !format.isArchive else {
                throw Failure(.unsupportedFormat, "not named like an archive")
            }
            try Self.read(member, from: reader, into: content, limits: limits)
            if !format.isArchive {
                entry.pageCount = try ImageDecoder(content.bytes, pages: .all, limits: limits).pageCount
                return [entry]
            }
        } catch {
            guard error.code != .outOfMemory else { throw error }
            guard isNamedAsImage || format?.isArchive == false || error.code == .undecodable else {
                passedOver.append(entry.name)
                return []
            }
            entry.failure = error
            return [entry]
        }
        if member.byteCount == nil { try count(expanded: content.count) }
        do throws(Failure) {
            return try scan(content.bytes, as: format ?? .zip, path: entry.path, prefix: entry.name)
        } catch {
            // A limit refuses the whole file.
            guard error.code == .undecodable || error.code == .unsupportedFormat else { throw error }
            entry.failure = error
            return [entry]
        }
    }

    /// Reads the rest of the current member.
    ///
    /// - Throws: `tooManyBytes`, `undecodable`, `outOfMemory`.
    static func read(
        _ member: ArchiveReader.Member, from reader: ArchiveReader, into content: MemberBytes, limits: RecognitionLimits
    ) throws(Failure) {
        let limit: Int = min(memberByteLimit, limits.maximumBytes)
        let tooLarge = Failure(.tooManyBytes, "it expands to more than \(limit) bytes; unpack the archive")
        guard member.byteCount ?? 0 <= limit else { throw tooLarge }
        try reader.read(into: content, limit: (member.byteCount ?? limit) + 1)
        guard content.count <= limit else { throw tooLarge }
        guard content.count == member.byteCount ?? content.count else {
            throw Failure(.undecodable, "its size is not the one that the archive declares")
        }
    }
}

/// The pages of an archive. Holds the member that was asked for last.
final class ArchivePages {
    let index: ArchiveIndex
    private let bytes: UnsafeRawBufferPointer
    private let format: ImageFormat
    private let resolution: Int?
    private let limits: RecognitionLimits
    /// The inner archive, if there is one, and the member.
    private var opened: [(index: Int, content: MemberBytes)] = []
    private var decoder: ImageDecoder?

    init(
        _ index: ArchiveIndex, of bytes: UnsafeRawBufferPointer, as format: ImageFormat, resolution: Int?,
        limits: RecognitionLimits
    ) {
        (self.index, self.bytes, self.format, self.resolution, self.limits) = (index, bytes, format, resolution, limits)
    }

    /// The member that has a page, counted from 1, and the page's number in it.
    func entry(ofPage number: Int) -> (entry: ArchiveIndex.Entry, number: Int) {
        var rest: Int = number
        for entry in index.entries.dropLast() {
            if rest <= entry.pageCount { return (entry, rest) }
            rest -= entry.pageCount
        }
        return (index.entries[index.entries.count - 1], rest)
    }

    /// The decoder of a member, valid until that of another one is asked for.
    func decoder(of entry: ArchiveIndex.Entry) throws(Failure) -> ImageDecoder {
        if let failure = entry.failure { throw failure }
        if let decoder, opened.map(\.index) == entry.path { return decoder }
        decoder = nil
        opened.removeLast(opened.count - zip(opened, entry.path).prefix { $0.index == $1 }.count)
        for place in entry.path.dropFirst(opened.count) {
            let outer: UnsafeRawBufferPointer = opened.last?.content.bytes ?? bytes
            let reader = try ArchiveReader(outer, as: opened.isEmpty ? format : try ImageFormat.identify(outer))
            var member: ArchiveReader.Member?
            repeat { member = try reader.next() } while member.map({ $0.index < place }) == true
            guard let member else { throw Failure(.undecodable, "the archive has changed") }
            let content = MemberBytes()
            try ArchiveIndex.read(member, from: reader, into: content, limits: limits)
            opened.append((place, content))
        }
        let made = try ImageDecoder(
            opened.last?.content.bytes ?? bytes, pages: .all, resolution: resolution, limits: limits)
        decoder = made
        return made
    }
}
