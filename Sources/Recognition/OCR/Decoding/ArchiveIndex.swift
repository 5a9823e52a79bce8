// Which pages an archive has: those of its images and documents, in the natural order of their names.
//
// Invariant: a member is a page, a page that fails, the existing OCR of a page, or named as passed over. Only system files, such
// as ._* and Thumbs.db, go unmentioned.

import ClusterModel
import PageFormats
import PageModel

struct ArchiveIndex {
    /// The location of a member within the archive that directly contains it.
    struct Location: Equatable {
        let kind: ArchiveReader.Kind
        let index: Int
        let offset: Int?
        let byteCount: Int?
    }

    /// A member that has pages.
    struct Entry {
        /// The locations of the inner archives that contain the member, outermost first, followed by its own.
        let path: [Location]
        let name: String
        var pageCount: Int = 1
        /// Why it cannot be read. It then takes the place of one page.
        var failure: Failure?
        /// Its existing OCR, which is in the same archive.
        var companion: (name: String, location: Location)?
    }

    /// Members of an archive and of those inside it.
    static let memberLimit: Int = 20_000
    /// Archives around a page: a ZIP of ZIPs. Compression does not count, once for each.
    static let depthLimit: Int = 2
    /// A member is held in memory.
    static let memberByteLimit: Int = 512 << 20
    /// All members together may have so many times `[limits] max_bytes`.
    static let expansionLimit: Int = 4
    /// What may stand before the first member of a sound ZIP file.
    private static let spanningMarkByteCount: Int = 4
    /// Members that make a ZIP file a document of an office suite, or an e-book. Its images are not its pages.
    private static let documentMarks: Set<String> = ["[Content_Types].xml", "mimetype"]

    private(set) var entries: [Entry] = []
    /// The number of the page after each entry's last, counted from 0.
    private var pageEnds: [Int] = []
    /// Of the outermost archive, if it is a compressed tar file.
    let checkpoints = GzipCheckpoints()
    /// The first reason why members may be missing.
    private(set) var damage: String?
    private var passedOver: [String] = []
    /// Those of them that are ALTO, PAGE or hOCR.
    private var readings: [Entry] = []
    private var memberCount: Int = 0
    private var expandedByteCount: Int = 0
    private let limits: RecognitionLimits

    /// Reads the first bytes of each member, and all of those that may have several pages.
    ///
    /// - Throws: `undecodable`, `unsupportedFormat`, `tooManyPages`, `tooManyBytes`, `outOfMemory`.
    init(_ bytes: UnsafeRawBufferPointer, as format: ImageFormat, limits: RecognitionLimits) throws(Failure) {
        self.limits = limits
        entries = try scan(bytes, as: format, path: [], prefix: "")
        for entry in entries { pageEnds.append(pageCount + entry.pageCount) }
        guard !entries.isEmpty else {
            let others: String = remark(readsOCR: false).map { "; \($0)" } ?? ""
            throw Failure(.unsupportedFormat, "the \(format.rawValue) archive holds no image\(others)")
        }
        if !readings.isEmpty { pair() }
        guard pageCount <= limits.maximumPages else {
            throw Failure(.tooManyPages, "the archive has more than \(limits.maximumPages) pages ([limits] max_pages)")
        }
    }

    var pageCount: Int { pageEnds.last ?? 0 }

    /// The member that has a page, counted from 1, and the page's number in it.
    func entry(ofPage number: Int) -> (entry: Entry, number: Int) {
        let index: Int = pageEnds.dropLast().partitionPoint { $0 >= number }
        return (entries[index], number - pageEnds[index] + entries[index].pageCount)
    }

    /// Names the members that were passed over; nil if none was.
    func remark(readsOCR: Bool) -> String? {
        let paired = Set(readsOCR ? entries.compactMap(\.companion?.name) : [])
        let passedOver: [String] = passedOver.filter { !paired.contains($0) }
        guard !passedOver.isEmpty else { return nil }
        let names: String = passedOver.prefix(5).joined(separator: ", ") + (passedOver.count > 5 ? ", …" : "")
        return "members that are not images (\(passedOver.count)): \(names)"
    }

    /// Gives each image the OCR that it would have if the archive were unpacked.
    private mutating func pair() {
        func path(_ entry: Entry) -> [UInt8] { RawPath.absolute(Array(entry.name.utf8), base: [RawPath.slash]) }
        let byPath = Dictionary(readings.map { (path($0), $0) }) { _, last in last }
        var names = CompanionNames()
        for path in byPath.keys { names.add(path) }
        for (index, entry) in entries.enumerated() where !CompanionNames.isDocument(path(entry)) {
            guard let found = names.search(path(entry), { byPath[$0] }), let location = found.path.last,
                found.path.dropLast() == entry.path.dropLast()
            else { continue }
            entries[index].companion = (found.name, location)
        }
    }

    private mutating func scan(
        _ bytes: UnsafeRawBufferPointer, as format: ImageFormat, path: [Location], prefix: String
    )
        throws(Failure) -> [Entry]
    {
        let kind: ArchiveReader.Kind = try ArchiveReader.kind(of: bytes, as: format)
        guard path.count(where: { ($0.kind == .gzip) == (kind == .gzip) }) < Self.depthLimit else {
            throw Failure(
                .tooManyBytes, "archives are nested more than \(Self.depthLimit) deep: \(prefix); unpack the outer one")
        }
        // Only unpacking finds the headers of a compressed file, so they are checked on the way.
        if kind == .zip || kind == .tar {
            let reader = try ArchiveReader(bytes, as: kind)
            while let member = try reader.next() { try checkDeclaration(of: member, in: kind) }
        }
        let reader = try ArchiveReader(bytes, as: kind, checkpoints: path.isEmpty ? checkpoints : nil)
        let title: String = prefix.isEmpty ? "" : " " + prefix
        var found: [(key: [UInt8], entries: [Entry])] = []
        while let member = try reader.next() {
            if kind == .compressedTar { try checkDeclaration(of: member, in: kind) }
            if kind == .zip, member.index == 0, let offset = member.offset, offset > Self.spanningMarkByteCount {
                damage =
                    damage
                    ?? "the ZIP file\(title) begins with \(offset) bytes that its directory omits, such as another archive"
            }
            guard !member.isFolder, SideFile.kind(inKey: member.nameBytes) == nil else { continue }
            let name = String([prefix, member.name].filter { !$0.isEmpty }.joined(separator: "/").suffix(200))
            let location = Location(kind: kind, index: member.index, offset: member.offset, byteCount: member.byteCount)
            let entry = Entry(path: path + [location], name: name)
            found.append((SourceOrder.pageKey(of: member.nameBytes), try pages(of: member, entry, reader)))
        }
        if reader.lacksEndMarker {
            damage =
                damage ?? "the tar file\(title) has no end marker, and may be cut off or zeroed after its last member"
        }
        return found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.flatMap(\.entries)
    }

    /// Refuses an archive by what it says of a member.
    private mutating func checkDeclaration(of member: ArchiveReader.Member, in kind: ArchiveReader.Kind) throws(Failure)
    {
        guard kind != .zip || !Self.documentMarks.contains(member.name) else {
            throw Failure(
                .unsupportedFormat, "an office document or e-book, not a ZIP archive of pages; save it as PDF")
        }
        memberCount += 1
        guard memberCount <= Self.memberLimit else {
            throw Failure(.tooManyPages, "the archive has more than \(Self.memberLimit) members; split it")
        }
        try count(expanded: member.byteCount ?? 0)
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
                if CompanionNames.mayBeOCR(member.nameBytes),
                    (try? reader.read(into: content, limit: PageMarkup.headByteCount)) != nil,
                    !PageMarkup.isUnrelated(EncodedText.utf8(Array(content.bytes)))
                {
                    readings.append(entry)
                }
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
        let advice: String = limit < memberByteLimit ? " ([limits] max_bytes)" : "; unpack the archive"
        let tooLarge = Failure(.tooManyBytes, "it expands to more than \(limit) bytes\(advice)")
        guard member.byteCount ?? 0 <= limit else { throw tooLarge }
        try reader.read(into: content, limit: (member.byteCount ?? limit) + 1)
        guard content.count <= limit else { throw tooLarge }
        guard content.count == member.byteCount ?? content.count else {
            throw Failure(.undecodable, "its size is not the one that the archive declares")
        }
    }
}
