// The pages of a METS document, from its physical structure, and the versions in which they exist.

internal import ClusterModel
internal import PageFormats
internal import SystemSupport

struct METSDocument {
    private static let depthLimit: Int = 256

    private let name: String
    private(set) var files: [File] = []
    private(set) var maps: [Map] = []
    /// The files of the outermost divisions, which stand for the whole book.
    private var wholeBookIDs: Set<String> = []
    /// Every `FILEID`, and each link to another METS file that may have pages of this book.
    private var pointers: (fileIDs: [String], links: [String]) = ([], [])

    /// The files of each `seq`, which follow each other instead of being copies.
    private var sequenceIDs: [[String]] = []

    private var isInPhysicalMap: Bool { maps.last?.type.contains("physical") == true }

    /// The indices of the maps that are called physical, or else of those that have pages, or are not called logical.
    var physicalMaps: [Int] {
        let filled: [Int] = maps.indices.filter { !maps[$0].pages.isEmpty }
        return [
            maps.indices.filter { maps[$0].type.contains("physical") },
            filled.filter { maps[$0].pages.contains(where: \.isDeclared) },
            filled.filter { !maps[$0].type.hasPrefix("logi") },
        ].first { !$0.isEmpty } ?? Array(maps.indices.prefix(1))
    }

    init(_ document: [UInt8], name: String) throws(SubmissionError) {
        self.name = name
        var reader = XMLReader(LegacyText.xml(document) ?? document)
        var (openGroups, open) = ([FileGroup()], [Division]())
        var groupCount: Int = 0
        var (sequenceDepth, lastOrder): (Int, Int) = (0, .min)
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
                            sequence: try Self.number("SEQ", reader), groupID: try Self.labels("GROUPID", reader).first)
                    )
                case .start("FLocat") where !files.isEmpty:
                    let (link, reference) = (try reader.attribute("href"), try reader.attribute("LOCREF"))
                    let location: [UInt8] = Self.source(link ?? reference ?? "")
                    if !location.isEmpty { files[files.count - 1].locations.append(location) }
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
                    lastOrder = .min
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
        book.mixedFileCount = images.keys.count { Set(files[$0].locations).count > 1 }
        book.documentCount = files.count(where: \.isLinked)
        for (source, others) in companions(of: images.mapValues(\.image.source), on: divisions) {
            book.companions[source] = others.flatMap { files[$0].locations }
                .map { String(decoding: PercentEncoding.decode($0), as: UTF8.self) }
            // The later step of a workflow has improved on the earlier one.
            let ranked: [(rank: Int, file: Int)] = others.compactMap { file in
                files[file].readingRank.map { ($0, file) }
            }
            book.readings[source] = ranked.sorted { ($0.rank, $1.file) < ($1.rank, $0.file) }
                .map { image(files[$0.file].locations) }.filter(\.isReachable).map(\.source)
        }
        return book
    }

    /// The indices of the files for `BookPages.companions`. The structure map outranks `GROUPID`.
    ///
    /// - Parameter images: by the index of their file.
    private func companions(of images: [Int: SourceReference], on pages: [Page]) -> [SourceReference: [Int]] {
        let byID: [String: Int] = Dictionary(files.indices.map { (files[$0].id, $0) }) { first, _ in first }
        let linked: [[Int]] = pages.map { Set($0.fileIDs.compactMap { byID[$0] }).sorted() }
        let pageCounts: [Int: Int] = Dictionary(linked.joined().map { ($0, 1) }, uniquingKeysWith: +)
        // Some libraries give one GROUPID to a whole volume.
        let grouped: [[Int]] = Dictionary(grouping: files.indices) { files[$0].groupID }
            .filter { $0 != nil && Set($1.map { files[$0].group.numbers }).count == $1.count }.map(\.value)
        var companions: [SourceReference: [Int]] = [:]
        for page in grouped + linked {
            let others: [Int] = page.filter {
                files[$0].isImage != true && pageCounts[$0, default: 0] <= 1 && !files[$0].locations.isEmpty
            }
            for image in page.compactMap({ images[$0] }) where !others.isEmpty { companions[image] = others }
        }
        return companions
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

    /// Nil unless it is a whole number, since 1.10 may come after 1.9.
    private static func number(_ attribute: String, _ reader: XMLReader) throws(XMLReader.Malformed) -> Int? {
        try reader.attribute(attribute).flatMap { Double($0.trimmed) }.flatMap(Int.init(exactly:))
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
