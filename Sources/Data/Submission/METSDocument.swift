// The pages of a METS document, from its physical structure, and the versions in which they exist.
//
// Libraries put versions in file groups, in nested groups or in the `USE` of each file, and use the same means for volumes and
// for single pages. A label therefore starts a version only where it separates files of the same page.

internal import ClusterModel
internal import SystemSupport

struct METSDocument {
    /// A `fileGrp` and those around it, the outermost first.
    private struct FileGroup {
        var uses: [String] = []
        var ids: [String] = []
        /// Positions in the document.
        var numbers: [Int] = []
    }

    private struct File {
        let id: String
        /// The file's own `USE` comes last.
        let group: FileGroup
        /// What identifies the outermost group.
        let family: String
        let mediaType: String
        /// Its `SEQ`.
        let sequence: Double?
        var locations: [[UInt8]] = []
        /// What describes each of its locations. Where that differs, the locations are no copies of one file.
        var locationUses: Set<String> = []

        /// What selects it in `--file-group`, the most specific first.
        var names: [String] { group.uses.reversed() + group.ids.reversed() }

        var rank: Int { statedRank ?? METSDocument.usualRank }

        /// Nil if its names say nothing of its quality.
        var statedRank: Int? {
            names.lazy.compactMap { name in
                let name: String = name.lowercased()
                let words: [Substring] = name.split { !$0.isLetter }
                return METSDocument.uses.lastIndex {
                    $0.contains {
                        $0.count > METSDocument.abbreviationLength ? name.contains($0) : words.contains($0[...])
                    }
                }
            }.first
        }

        var fileExtension: String {
            let name: ArraySlice<UInt8> = RawPath.name(of: locations.first ?? [])
            return String(decoding: name.lastIndex(of: RawPath.dot).map { name[$0...] } ?? [], as: UTF8.self)
                .lowercased()
        }

        /// Nil if only its content can tell.
        var isImage: Bool? {
            if mediaType.hasPrefix("image/") { return true }
            let isNamedImage: Bool = locations.contains { ImageFormat.hasExtension($0) }
            if isLinked || MediaType.isText(mediaType) || MediaType.isRecording(mediaType) {
                return isNamedImage && !isLinked ? nil : false
            }
            return isNamedImage ? true : METSDocument.otherExtensions.contains(fileExtension) ? false : nil
        }

        /// False for transcriptions, metadata and recordings.
        var mayHavePages: Bool { isImage != false || isLinked }

        /// Whether it is declared as a document, which may have any number of pages.
        var isLinked: Bool { MediaType.isDocument(mediaType) }
    }

    /// A `div` of a structure map.
    private struct Division {
        let order: Double?
        let type: String
        var fileIDs: [String] = []
        /// The METS files that it points to, and those of its children that may lead to the series.
        var links: [String] = []
        var innerLinks: [String] = []
        /// Those inside it, each with the files of each of its pages.
        var children: [(order: Double?, pages: [Page])] = []

        var isExternal: Bool { !links.isEmpty }

        /// Whether `ORDER` moves its children, although it does not number each differently.
        var hasUncertainOrder: Bool {
            let orders: [Double] = children.compactMap(\.order)
            return orders != orders.sorted() && Set(orders).count < children.count
        }
    }

    private struct Page {
        var fileIDs: [String]
        let type: String
        let isExternal: Bool
        let order: Double?

        /// Without this in its type, a division is a page only if others of its type have images.
        var isDeclared: Bool { type == "page" || type.hasSuffix("_page") }
        var hasPointer: Bool { isExternal || !fileIDs.isEmpty }
    }

    /// A `structMap`.
    private struct Map {
        let type: String
        var pages: [Page] = []
        /// The files that each division points to itself.
        var divisionIDs: [[String]] = []
        var hasUncertainOrder: Bool = false
        /// That of its outermost division.
        var order: Double?
    }

    /// Words in the names of file groups, from the best images to the worst. They only break ties.
    private static let uses: [[String]] = [
        ["master", "original", "archiv", "preservation"], ["max"], ["default"], ["min", "preview"],
        ["thumb", "teaser"],
    ]
    /// Words of this length count only by themselves, and not as in "minutes".
    private static let abbreviationLength: Int = 3
    private static let usualRank: Int = 2
    private static let otherExtensions: Set<String> = [".xml", ".txt", ".html", ".hocr", ".json"]
    private static let depthLimit: Int = 256

    private let name: String
    private var files: [File] = []
    private var maps: [Map] = []
    /// The files of the outermost divisions, which stand for the whole book.
    private var wholeBookIDs: Set<String> = []
    /// Every `FILEID`, and each link to another METS file that may have pages of this book.
    private var pointers: (fileIDs: [String], links: [String]) = ([], [])

    /// The files of each `seq`, which follow each other instead of being copies.
    private var sequenceIDs: [[String]] = []

    private var isInPhysicalMap: Bool { maps.last?.type.contains("physical") == true }

    /// The indices of the maps that are called physical, or else of those that have pages, or are not called logical.
    private var physicalMaps: [Int] {
        let filled: [Int] = maps.indices.filter { !maps[$0].pages.isEmpty }
        return [
            maps.indices.filter { maps[$0].type.contains("physical") },
            filled.filter { maps[$0].pages.contains(where: \.isDeclared) },
            filled.filter { !maps[$0].type.hasPrefix("logi") },
        ].first { !$0.isEmpty } ?? Array(maps.indices.prefix(1))
    }

    init(_ document: [UInt8], name: String) throws(SubmissionError) {
        self.name = name
        var reader = XMLReader(LegacyText.xml(document))
        var (openGroups, open) = ([FileGroup()], [Division]())
        var groupCount: Int = 0
        var (sequenceDepth, lastOrder): (Int, Double) = (0, -.infinity)
        do throws(XMLReader.Malformed) {
            while open.count <= Self.depthLimit, openGroups.count <= Self.depthLimit, let event = try reader.next() {
                switch event {
                case .start("fileGrp"):
                    var group: FileGroup = openGroups.last ?? FileGroup()
                    groupCount += 1
                    group.uses += try Self.labels("USE", reader)
                    group.ids += try Self.labels("ID", reader)
                    group.numbers.append(groupCount)
                    openGroups.append(group)
                case .end("fileGrp"): _ = openGroups.popLast()
                case .start("file"):
                    var group: FileGroup = openGroups.last ?? FileGroup()
                    let outermost: String? = group.uses.first
                    group.uses += try Self.labels("USE", reader)
                    files.append(
                        File(
                            id: try reader.attribute("ID") ?? "", group: group,
                            family: outermost ?? (group.uses.isEmpty ? "#\(group.numbers.first ?? 0)" : ""),
                            mediaType: try reader.attribute("MIMETYPE")?.trimmed.lowercased() ?? "",
                            sequence: try Self.number("SEQ", reader)))
                case .start("FLocat") where !files.isEmpty:
                    let (link, reference) = (try reader.attribute("href"), try reader.attribute("LOCREF"))
                    let location: [UInt8] = Self.source(link ?? reference ?? "")
                    if !location.isEmpty { files[files.count - 1].locations.append(location) }
                    let labels: [String] =
                        try Self.labels("USE", reader) + Self.labels("role", reader) + Self.labels("title", reader)
                    files[files.count - 1].locationUses.insert(labels.joined(separator: " "))
                case .start("structMap"): maps.append(Map(type: try reader.attribute("TYPE")?.lowercased() ?? ""))
                case .start("div"):
                    if !maps.isEmpty, try Self.number("ORDER", reader) == nil, try !Self.labels("ORDER", reader).isEmpty
                    {
                        maps[maps.count - 1].hasUncertainOrder = true
                    }
                    open.append(
                        Division(
                            order: try Self.number("ORDER", reader),
                            type: try reader.attribute("TYPE")?.lowercased() ?? ""))
                case .start("fptr"), .start("area"):
                    if !open.isEmpty, let id = try reader.attribute("FILEID") {
                        open[open.count - 1].fileIDs.append(id)
                        pointers.fileIDs.append(id)
                        if sequenceDepth > 0 { sequenceIDs[sequenceIDs.count - 1].append(id) }
                        if sequenceDepth > 0, !maps.isEmpty, let order = try Self.number("ORDER", reader) {
                            if order < lastOrder { maps[maps.count - 1].hasUncertainOrder = true }
                            lastOrder = order
                        }
                    }
                case .start("seq"):
                    if sequenceDepth == 0 { sequenceIDs.append([]) }
                    lastOrder = -.infinity
                    sequenceDepth += 1
                case .end("seq"): sequenceDepth -= 1
                case .start("mptr") where !open.isEmpty:
                    open[open.count - 1].links.append(try reader.attribute("href") ?? "mptr")
                case .end("div"):
                    guard let division = open.popLast(), !maps.isEmpty else { continue }
                    let own: [Page] = Self.pages(of: division, isPhysical: isInPhysicalMap)
                    maps[maps.count - 1].divisionIDs.append(division.fileIDs)
                    if division.hasUncertainOrder { maps[maps.count - 1].hasUncertainOrder = true }
                    // The links to a series and its years lead from the root to the book, without a branch.
                    let isOnPath: Bool = division.isExternal && division.children.count == 1
                    let path: [String] = division.links + (isOnPath ? division.innerLinks : [])
                    pointers.links += isOnPath ? [] : division.innerLinks
                    if open.isEmpty {
                        if isInPhysicalMap { pointers.links += path }
                        maps[maps.count - 1].pages += own
                        maps[maps.count - 1].order = division.order
                        wholeBookIDs.formUnion(division.fileIDs)
                    } else {
                        open[open.count - 1].children.append((division.order, own))
                        open[open.count - 1].innerLinks += path
                    }
                default: break
                }
            }
        } catch {
            throw SubmissionError("the METS file \(name) is not well-formed XML: \(error.text)")
        }
        guard max(open.count, openGroups.count) <= Self.depthLimit else {
            throw SubmissionError("the METS file \(name) is nested more than \(Self.depthLimit) deep")
        }
    }

    /// - Parameters:
    ///   - wanted: as `--file-group` names it; nil wants all.
    ///   - image: the image at the best of a file's locations.
    func book(group wanted: String?, image: ([[UInt8]]) -> BookPages.Image) throws(SubmissionError) -> BookPages {
        let all: [Int] = files.indices.filter { !files[$0].locations.isEmpty && files[$0].isImage != false }
        let byID: [String: Int] = Dictionary(all.map { (files[$0].id, $0) }) { first, _ in first }
        let (divisions, linkCount, undecidedIDs) = pages(byID)
        let positions: [String: Int] = Dictionary(
            zip(divisions.flatMap(\.fileIDs) + undecidedIDs, 0...), uniquingKeysWith: min)
        var pages: [[Int]] = divisions.map { $0.fileIDs.compactMap { byID[$0] } }
        var pagesOfFile: [Int: [Int]] = [:]
        for (page, members) in pages.enumerated() {
            for file in members { pagesOfFile[file, default: []].append(page) }
        }
        let versions: [[Int]] = versions(of: all, pagesOfFile)
        var groups: [BookPages.Group] = groups(versions)
        let members: [(file: Int, group: Int, names: [String])] = versions.indices.flatMap { group in
            versions[group].sorted { positions[files[$0].id, default: .max] < positions[files[$1].id, default: .max] }
                .map { ($0, group, ([groups[group].name] + files[$0].names).map { $0.lowercased() }) }
        }
        let preferences: [(name: String, isAdded: Bool)]? = try wanted.map { wanted throws(SubmissionError) in
            try self.preferences(wanted, among: Set(members.flatMap(\.names)), groups)
        }
        var originals: [Int: Int] = [:]
        let added: [String] = preferences?.filter(\.isAdded).map(\.name) ?? []
        for (group, pairs) in unlistedCopies(among: versions, groups, pagesOfFile)
        where !members.contains(where: { $0.group == group && $0.names.contains(where: added.contains) }) {
            groups[group].isLinkedByNumber = true
            for (file, listed) in pairs {
                (originals[file], pagesOfFile[file]) = (listed, pagesOfFile[listed])
                for page in pagesOfFile[listed] ?? [] { pages[page].append(file) }
            }
        }
        var named = [BookPages.Versions](repeating: [:], count: pages.count)
        var (loose, unwanted) = (BookPages.Versions(), BookPages.Versions())
        var images: [Int: (group: Int, image: BookPages.Image)] = [:]
        for (file, group, names) in members {
            var found: BookPages.Image = image(files[file].locations)
            found.position = positions[files[originals[file] ?? file].id, default: .max]
            if let position = preferences?.firstIndex(where: { names.contains($0.name) }) {
                groups[group].isAdded = preferences?[position].isAdded == true
                groups[group].preference = min(position, groups[group].preference ?? .max)
            } else if preferences != nil {
                unwanted[group, default: []].append(found)
                continue
            }
            images[file] = (group, found)
            if pagesOfFile[file] == nil { loose[group, default: []].append(found) }
        }
        for (page, own) in pages.enumerated() {
            for (group, image) in own.compactMap({ images[$0] }) { named[page][group, default: []].append(image) }
        }
        var book = BookPages(name: name, groups: groups, pages: named, loose: loose, unwanted: unwanted)
        (book.linkCount, book.declaredPages) = (linkCount, Set(divisions.indices.filter { divisions[$0].isDeclared }))
        book.unreadParts = unreadParts(of: divisions, byID)
        book.divisions = physicalMaps.flatMap { maps[$0].divisionIDs }.map {
            $0.compactMap { byID[$0].flatMap { images[$0] } }
        }
        book.sequences = sequenceIDs.map { $0.compactMap { byID[$0].flatMap { images[$0]?.image } } }
        book.orderProblem = orderProblem(of: divisions, all, positions)
        book.mixedFileCount = images.keys.count { files[$0].locationUses.count > 1 }
        book.documentCount = files.count(where: \.isLinked)
        return book
    }

    /// What contradicts the order of the pages, if anything does.
    ///
    /// - Parameters:
    ///   - images: the indices of the files that may be images.
    ///   - positions: of the files in the structure maps, by their IDs.
    private func orderProblem(of pages: [Page], _ images: [Int], _ positions: [String: Int]) -> String? {
        let byID: [String: [Int]] = Dictionary(grouping: images) { files[$0].id }
        if let file = images.first(where: { !files[$0].id.isEmpty && byID[files[$0].id]?.count != 1 }) {
            return "several files have the ID '\(files[file].id)'"
        }
        if physicalMaps.contains(where: { maps[$0].hasUncertainOrder }) || Self.falls(pages.compactMap(\.order))
            || Self.falls(physicalMaps.compactMap { maps[$0].order })
        {
            return "their ORDER is invalid, incomplete, repeated or not that of siblings"
        }
        // The articles of a logical map may have any order, but only a physical map shows that it is one.
        let rivals: [Map] = maps.contains { $0.type.contains("physical") } ? physicalMaps.map { maps[$0] } : maps
        let firsts: [[Int]] = rivals.map { $0.pages.compactMap { $0.fileIDs.compactMap { positions[$0] }.min() } }
        if firsts.contains(where: { $0 != $0.sorted() }) { return "its structure maps disagree" }
        let taken: [File] = images.map { files[$0] }.sorted {
            positions[$0.id, default: .max] < positions[$1.id, default: .max]
        }
        return Dictionary(grouping: taken, by: \.family).values.contains { Self.falls($0.compactMap(\.sequence)) }
            ? "the SEQ of their files differs" : nil
    }

    /// Whether some numbers fall, except where they begin again, as in each chapter or volume.
    private static func falls(_ numbers: [Double]) -> Bool {
        zip(numbers, numbers.dropFirst()).contains { $1 < $0 && $1 != numbers[0] }
    }

    /// What is neither an image, a copy of a page or of the whole book, nor a page that fails.
    private func unreadParts(of pages: [Page], _ images: [String: Int]) -> [String] {
        let known: Set<String> = Set(files.map(\.id))
        let (read, failing): ([Page], [Page]) = (
            pages.filter { $0.fileIDs.contains { images[$0] != nil } },
            pages.filter { $0.fileIDs.allSatisfy { images[$0] == nil } }
        )
        let (copies, failed) = (wholeBookIDs.union(read.flatMap(\.fileIDs)), Set(failing.flatMap(\.fileIDs)))
        let unread: [File] = files.filter {
            !failed.contains($0.id) && ($0.isImage == false ? !copies.contains($0.id) : $0.locations.isEmpty)
        }
        return unread.map(\.id) + pointers.fileIDs.filter { !known.contains($0) && !failed.contains($0) }
            + (pointers.links.count > failing.count(where: \.isExternal) ? pointers.links : [])
    }

    /// The names in `--file-group`, in lower case, and whether a plus precedes each. A single name may contain a comma or a plus.
    private func preferences(_ wanted: String, among names: Set<String>, _ groups: [BookPages.Group])
        throws(SubmissionError) -> [(name: String, isAdded: Bool)]
    {
        func split(_ text: String, at separator: Character) -> [String] {
            names.contains(text)
                ? [text] : text.split(separator: separator, omittingEmptySubsequences: false).map { String($0).trimmed }
        }
        let parts: [(name: String, isAdded: Bool)] = split(wanted.lowercased(), at: ",").flatMap {
            split($0, at: "+").enumerated().map { ($1, $0 > 0) }
        }
        guard !parts.map(\.name).allSatisfy(names.contains) else { return parts }
        throw SubmissionError(
            "the METS file \(name) has no images in a file group '\(wanted)'",
            hint: "its groups: \(groups.filter(\.isDeclaredImage).map(\.name).sorted().joined(separator: ", "))")
    }

    // MARK: Versions

    /// Divides files into the versions of the pages, in the order of the document.
    private func versions(of all: [Int], _ pagesOfFile: [Int: [Int]]) -> [[Int]] {
        var versions: [[Int]] = all.isEmpty ? [] : [all]
        /// `isVersion` gets the parts, and for each page the number of parts that have a file of it.
        func split(by label: (File) -> String, if isVersion: ([[Int]], [Int]) -> Bool) {
            versions = versions.flatMap { members -> [[Int]] in
                let parts: [[Int]] = Array(Dictionary(grouping: members) { label(files[$0]) }.values)
                guard parts.count > 1 else { return parts }
                let pages: [Int] = parts.flatMap { Set($0.flatMap { pagesOfFile[$0] ?? [] }) }
                let counts: [Int: Int] = Dictionary(pages.map { ($0, 1) }, uniquingKeysWith: +)
                return isVersion(parts, Array(counts.values)) ? parts : [members]
            }
        }
        split(by: { "\($0.rank) \($0.isImage == nil)" }, if: { _, _ in true })
        split(by: \.family) { parts, counts in
            counts.contains { $0 > 1 } || parts.contains { $0.allSatisfy { pagesOfFile[$0] == nil } }
        }
        for depth in 0..<(all.map { files[$0].group.uses.count }.max() ?? 0) {
            split(by: { $0.group.uses.dropFirst(depth).first ?? "" }, if: { $1.contains { $0 > 1 } })
        }
        split(by: { "\($0.group.numbers)" }, if: { $1.contains { $0 > 1 } })
        // One page with a JPEG and a PNG may have an insert; all pages with both have copies.
        split(by: { $0.mediaType + $0.fileExtension }, if: { $1.count > 1 && $1.allSatisfy { $0 > 1 } })
        return versions.sorted { $0[0] < $1[0] }
    }

    /// The versions outside the main structure map that are named and numbered like copies of a listed one. Each has its files
    /// with their listed counterparts, in the order of those.
    private func unlistedCopies(among versions: [[Int]], _ groups: [BookPages.Group], _ pagesOfFile: [Int: [Int]])
        -> [(group: Int, pairs: [(file: Int, listed: Int)])]
    {
        func numbered(_ group: Int) -> [FileNumbering.Key: [Int]] {
            let numbering = FileNumbering(of: versions[group].map { files[$0].locations[0] })
            return Dictionary(grouping: versions[group]) { numbering.key(files[$0].locations[0]) }
        }
        let listed: [Int] = versions.indices.filter { versions[$0].contains { pagesOfFile[$0] != nil } }
        let hasOnlyThumbnails: Bool = listed.allSatisfy { groups[$0].isNamedThumbnail }
        let pageCount: Int = Set(pagesOfFile.values.joined()).count
        let complete: [Int] = listed.filter { Set(versions[$0].flatMap { pagesOfFile[$0] ?? [] }).count == pageCount }
        guard let main = complete.first(where: { groups[$0].statesRank }) else { return [] }
        let counterparts: [FileNumbering.Key: [Int]] = numbered(main)
        return versions.indices.compactMap { group in
            // Two groups of one rank are volumes or sides.
            guard !listed.contains(group), groups[group].statesRank || hasOnlyThumbnails,
                groups.count(where: { $0.rank == groups[group].rank }) == 1
            else { return nil }
            let pairs: [(file: Int, listed: Int)] = numbered(group).compactMap { key, own in
                guard let others = counterparts[key], own.count == 1, others.count == 1 else { return nil }
                return (own[0], others[0])
            }
            // Where one has a number that the other lacks, either may be shifted.
            let isAligned: Bool = pairs.count == versions[group].count && pairs.count == versions[main].count
            return isAligned ? (group, pairs.sorted { $0.listed < $1.listed }) : nil
        }
    }

    private func groups(_ versions: [[Int]]) -> [BookPages.Group] {
        let names: [[Set<String>]] = versions.map { $0.map { Set(files[$0].names.map { $0.lowercased() }) } }
        let counts: [String: Int] = Dictionary(names.joined().joined().map { ($0, 1) }, uniquingKeysWith: +)
        return versions.enumerated().map { number, members in
            let first: File = files[members[0]]
            let shared: [String] = first.names.filter { name in
                !name.contains(where: ",+".contains) && names[number].allSatisfy { $0.contains(name.lowercased()) }
            }
            return BookPages.Group(
                name: shared.first { counts[$0.lowercased()] == members.count }
                    ?? "\(shared.first ?? "")#\(number + 1)",
                rank: first.rank, isNamedThumbnail: first.rank == Self.uses.count - 1,
                isDeclaredImage: first.isImage == true, statesRank: first.statedRank != nil,
                format: first.mediaType.hasPrefix("image/") ? first.mediaType : first.fileExtension)
        }
    }

    // MARK: Pages

    /// The pages of all volumes, `BookPages.linkCount`, and the images of maps that may repeat the main one.
    /// A page whose image is lost keeps its position.
    private func pages(_ byID: [String: Int]) -> (pages: [Page], linkCount: Int, undecidedIDs: [String]) {
        let otherIDs: Set<String> = Set(files.filter { !$0.mayHavePages }.map(\.id))
        let linkedIDs: Set<String> = Set(files.filter(\.isLinked).map(\.id))
        func images(_ page: Page) -> [File] { page.fileIDs.compactMap { byID[$0] }.map { files[$0] } }
        func hasContent(_ page: Page) -> Bool { page.isExternal || !page.fileIDs.allSatisfy(otherIDs.contains) }
        let main: Int =
            maps.firstIndex { $0.type == "physical" } ?? physicalMaps.first ?? 0
        var pages: [Page] = maps.isEmpty ? [] : maps[main].pages
        var seen: Set<String> = Set(pages.flatMap(\.fileIDs))
        let families: Set<String> = Set(pages.flatMap(images).map(\.family))
        let areEquallyLong: Bool = maps.allSatisfy { $0.type != maps[main].type || $0.pages.count == pages.count }
        var undecidedIDs: [String] = []
        for (index, map) in maps.enumerated() where index != main {
            let isPhysical: Bool = map.type == maps[main].type || map.type.contains("physical")
            let further: [Page] = map.pages.filter { page in
                (isPhysical || page.isExternal) && !page.fileIDs.contains { byID[$0] != nil && seen.contains($0) }
            }
            seen.formUnion(further.flatMap(\.fileIDs))
            let own: [File] = further.flatMap(images)
            // Some libraries write a map for each version, and others one for each volume. Only the images can tell.
            let mayBeVersion: Bool = areEquallyLong || own.allSatisfy { $0.statedRank != nil }
            if mayBeVersion, further.allSatisfy({ images($0).count == 1 }), families.isDisjoint(with: own.map(\.family))
            {
                undecidedIDs += own.map(\.id)
            } else if further.contains(where: hasContent) {
                pages += further
            }
        }
        let pageTypes: Set<String> = Set(pages.filter { !images($0).isEmpty }.map(\.type)).subtracting([""])
        return (
            pages.filter { hasContent($0) || $0.isDeclared || pageTypes.contains($0.type) },
            pages.count { images($0).isEmpty && ($0.isExternal || !linkedIDs.isDisjoint(with: $0.fileIDs)) },
            undecidedIDs
        )
    }

    /// `ORDER` counts among the siblings that have it, and what lies inside a page belongs to it, unless it is a page itself.
    ///
    /// - Parameter isPhysical: in another map, a link around empty divisions leads to the series that the book is part of.
    private static func pages(of division: Division, isPhysical: Bool) -> [Page] {
        var children: [(order: Double?, pages: [Page])] = division.children
        let numbered: [Int] = children.indices.filter { children[$0].order != nil }
        for (index, child) in zip(numbered, numbered.map { children[$0] }.sorted { $0.order ?? 0 < $1.order ?? 0 }) {
            children[index] = child
        }
        let inner: [Page] = children.flatMap(\.pages)
        var page = Page(
            fileIDs: division.fileIDs, type: division.type, isExternal: division.isExternal, order: division.order)
        let isOnlyLink: Bool = isPhysical && page.hasPointer && !inner.contains { $0.hasPointer || $0.isDeclared }
        guard inner.isEmpty || page.isDeclared || isOnlyLink else { return inner }
        if inner.contains(where: \.isDeclared) {
            page.fileIDs.removeAll(where: Set(inner.flatMap(\.fileIDs)).contains)
            return page.fileIDs.isEmpty ? inner : [page] + inner
        }
        var seen: Set<String> = []
        page.fileIDs = (page.fileIDs + inner.flatMap(\.fileIDs)).filter { seen.insert($0).inserted }
        return [page]
    }

    /// Nil unless it is a whole number, since 1.10 may come after 1.9.
    private static func number(_ attribute: String, _ reader: XMLReader) throws(XMLReader.Malformed) -> Double? {
        try reader.attribute(attribute).flatMap { Double($0.trimmed) }.flatMap {
            $0.isFinite && $0 == $0.rounded() ? $0 : nil
        }
    }

    /// The value of an attribute, unless it is blank.
    private static func labels(_ attribute: String, _ reader: XMLReader) throws(XMLReader.Malformed) -> [String] {
        [try reader.attribute(attribute)?.trimmed].compactMap(\.self).filter { !$0.isEmpty }
    }

    /// Programs write relative paths as "file://./a.tif" or "file:a.tif".
    private static func source(_ location: String) -> [UInt8] {
        let location: String = location.trimmed
        let prefix: String? =
            location.hasPrefix("file:///") ? nil : ["file://", "file:"].first(where: location.hasPrefix)
        return Array(location.dropFirst(prefix?.count ?? 0).utf8)
    }
}
