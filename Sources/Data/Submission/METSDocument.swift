// The images of a METS document: for each page of its physical structure, the best of its files that can be reached.

internal import ClusterModel
internal import SystemSupport

struct METSDocument {
    /// The images of each page, or none, and what a person should know about the choice.
    struct Selection {
        var pages: [[[UInt8]]] = []
        var notes: [String] = []
    }

    /// The files of one use.
    private struct Group {
        /// The `USE` and `ID` of the group and of those around it, the innermost first.
        var names: [String] = []
        /// How good its images are, the best first.
        var rank: Int = METSDocument.usualRank
        /// The group from which it has its rank: groups inside one may be the volumes of a work.
        var family: Int = 0
    }

    private struct File {
        let id: String
        let group: Int
        let mediaType: String
        var locations: [[UInt8]] = []

        var isImage: Bool {
            mediaType.isEmpty ? locations.contains { ImageFormat.hasExtension($0) } : mediaType.hasPrefix("image/")
        }
    }

    /// A `div` of a structure map.
    private struct Division {
        let order: Int?
        let type: String
        var fileIDs: [String] = []
        /// Those inside it, each with the files of each of its pages.
        var children: [(order: Int?, pages: [Page])] = []
    }

    private struct Page {
        var fileIDs: [String]
        let type: String

        /// Without this in its type, a division is a page only if others of its type have images.
        var isDeclared: Bool { type == "page" || type.hasSuffix("_page") }
    }

    /// Words in the `USE` of file groups, from the best images to the worst. Other groups rank as "default".
    private static let uses: [[String]] = [
        ["master", "original", "archiv", "preservation"], ["max"], ["default"], ["min", "preview"],
        ["thumb", "teaser"],
    ]
    private static let usualRank: Int = 2
    private static let depthLimit: Int = 256

    private let name: String
    private var groups: [Group] = [Group()]
    private var files: [File] = []
    private var maps: [(isPhysical: Bool, pages: [Page])] = []

    init(_ document: [UInt8], name: String) throws(SubmissionError) {
        self.name = name
        var reader = XMLReader(document)
        var (openGroups, open) = ([0], [Division]())
        do throws(XMLReader.Malformed) {
            while open.count <= Self.depthLimit, openGroups.count <= Self.depthLimit, let event = try reader.next() {
                let group: Int = openGroups.last ?? 0
                switch event {
                case .start("fileGrp"):
                    groups.append(
                        self.group(use: try reader.attribute("USE"), id: try reader.attribute("ID"), in: group))
                    openGroups.append(groups.count - 1)
                case .end("fileGrp"): _ = openGroups.popLast()
                case .start("file"):
                    files.append(
                        File(
                            id: try reader.attribute("ID") ?? "",
                            group: try reader.attribute("USE").map { self.group(ofUse: $0, in: group) } ?? group,
                            mediaType: try reader.attribute("MIMETYPE")?.lowercased() ?? ""))
                case .start("FLocat") where !files.isEmpty:
                    let (link, reference) = (try reader.attribute("href"), try reader.attribute("LOCREF"))
                    let location: [UInt8] = Self.source(link ?? reference ?? "")
                    if !location.isEmpty { files[files.count - 1].locations.append(location) }
                case .start("structMap"): maps.append((try reader.attribute("TYPE")?.lowercased() == "physical", []))
                case .start("div"):
                    open.append(
                        Division(
                            order: try reader.attribute("ORDER").flatMap { Int($0) },
                            type: try reader.attribute("TYPE")?.lowercased() ?? ""))
                case .start("fptr"), .start("area"):
                    if !open.isEmpty, let id = try reader.attribute("FILEID") {
                        open[open.count - 1].fileIDs.append(id)
                    }
                case .end("div"):
                    guard let division = open.popLast(), !maps.isEmpty else { continue }
                    if open.isEmpty {
                        maps[maps.count - 1].pages += Self.pages(of: division)
                    } else {
                        open[open.count - 1].children.append((division.order, Self.pages(of: division)))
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

    /// Images of the chosen group that no page names come last.
    ///
    /// - Parameters:
    ///   - wanted: the `USE` or `ID` of the group to take; nil chooses.
    ///   - isReachable: whether a location can be read, as far as is known without asking a server.
    func selection(group wanted: String?, isReachable: ([UInt8]) -> Bool) throws(SubmissionError) -> Selection {
        let all: [File] = files.filter { $0.isImage && !$0.locations.isEmpty }
        let images: [File] = try wanted.map { use throws(SubmissionError) in try self.images(all, inGroup: use) } ?? all
        // Missing masters fail their pages rather than give way to thumbnails.
        let usable: [File] = images.filter {
            groups[$0.group].rank < Self.uses.count - 1 && $0.locations.contains(where: isReachable)
        }
        let usableIDs: Set<String> = Set(usable.map(\.id))
        var selection = Selection()
        func best(_ files: [File]) -> [File] {
            let top: Int? = files.map(\.group).min { (groups[$0].rank, $0) < (groups[$1].rank, $1) }
            return files.filter { $0.group == top }
        }
        func location(_ file: File) -> [UInt8] {
            file.locations.count == 1
                ? file.locations[0] : file.locations.first(where: isReachable) ?? file.locations[0]
        }
        let byID: [String: File] = Dictionary(images.map { ($0.id, $0) }) { first, _ in first }
        let (knownIDs, imageIDs) = (Set(files.map(\.id)), Set(all.map(\.id)))
        let pages: [Page] = (maps.first(where: \.isPhysical) ?? maps.first)?.pages ?? []
        let pageTypes: Set<String> = Set(pages.filter { $0.fileIDs.contains(where: imageIDs.contains) }.map(\.type))
        let topGroup: Int? = best(usable.isEmpty ? images : usable).first?.group
        let top: [File] = images.filter { groups[$0.group].family == topGroup.map { groups[$0].family } }
        var lesserCount: Int = 0
        for page in pages {
            let listed: [File] = page.fileIDs.compactMap { byID[$0] }
            let group: Int? = best(listed.filter { usableIDs.contains($0.id) }).first?.group
            let own: [File] = group == nil ? best(listed) : listed.filter { $0.group == group }
            let isLost: Bool = page.fileIDs.contains { imageIDs.contains($0) || !knownIDs.contains($0) }
            guard !own.isEmpty || page.isDeclared || isLost || !page.type.isEmpty && pageTypes.contains(page.type)
            else { continue }
            if let file = own.first, let topGroup, groups[file.group].rank > groups[topGroup].rank { lesserCount += 1 }
            selection.pages.append(own.map(location))
        }
        let named: Set<String> = Set(pages.flatMap(\.fileIDs))
        selection.pages += top.filter { !named.contains($0.id) }.map { [location($0)] }
        let passed: Set<Int> = Set(best(images).map(\.group)).subtracting(usable.map(\.group))
        if !passed.isEmpty, !usable.isEmpty {
            selection.notes.append(
                "\(name): the file group \(list(passed)) cannot be reached, so another is taken (--file-group)")
        }
        if lesserCount > 0 {
            selection.notes.append(
                "\(name): pages that take a lesser image, because their best is missing: \(lesserCount)")
        }
        return selection
    }

    private func images(_ all: [File], inGroup wanted: String) throws(SubmissionError) -> [File] {
        let own: [File] = all.filter { groups[$0.group].names.contains { $0.lowercased() == wanted.lowercased() } }
        guard own.isEmpty else { return own }
        throw SubmissionError(
            "the METS file \(name) has no images in a file group '\(wanted)'",
            hint: "its groups: \(list(Set(all.map(\.group))))")
    }

    private func list(_ numbers: Set<Int>) -> String {
        Set(numbers.compactMap { groups[$0].names.first }).sorted().joined(separator: ", ")
    }

    /// `ORDER` counts among siblings, and what lies inside a page belongs to it.
    private static func pages(of division: Division) -> [Page] {
        var children: [(order: Int?, pages: [Page])] = division.children
        if children.allSatisfy({ $0.order != nil }) { children.sort { $0.order ?? 0 < $1.order ?? 0 } }
        let inner: [Page] = children.flatMap(\.pages)
        var page = Page(fileIDs: division.fileIDs, type: division.type)
        guard inner.isEmpty || page.isDeclared && !inner.contains(where: \.isDeclared) else { return inner }
        var seen: Set<String> = []
        page.fileIDs = (page.fileIDs + inner.flatMap(\.fileIDs)).filter { seen.insert($0).inserted }
        return [page]
    }

    /// The group that comes next in `groups`.
    private func group(use: String?, id: String?, in number: Int) -> Group {
        let (words, outer) = ((use ?? id ?? "").lowercased(), groups[number])
        let rank: Int? = Self.uses.firstIndex { $0.contains { words.contains($0) } }
        return Group(
            names: [use].compactMap(\.self) + outer.names + [id].compactMap(\.self), rank: rank ?? outer.rank,
            family: rank == nil && !outer.names.isEmpty ? outer.family : groups.count)
    }

    /// Files that state their own use form a group inside theirs.
    private mutating func group(ofUse use: String, in outer: Int) -> Int {
        let own: Group = group(use: use, id: nil, in: outer)
        // A use that says nothing of quality may be the page's own name.
        guard own.rank != groups[outer].rank else { return outer }
        if let known = groups[outer...].firstIndex(where: {
            $0.rank == own.rank && $0.names.dropFirst() == own.names.dropFirst()
        }) {
            return known
        }
        groups.append(own)
        return groups.count - 1
    }

    /// Programs write relative paths as "file://./a.tif" or "file:a.tif".
    private static func source(_ location: String) -> [UInt8] {
        let location: String = location.trimmed
        let prefix: String? =
            location.hasPrefix("file:///") ? nil : ["file://", "file:"].first(where: location.hasPrefix)
        return Array(location.dropFirst(prefix?.count ?? 0).utf8)
    }
}
