// The files of a METS document, and the versions of the pages that they form.
//
// Libraries put versions in file groups, in nested groups or in the `USE` of each file, and use the same means for volumes and
// for single pages. A label therefore starts a version only where it separates files of the same page.

internal import ClusterModel
internal import PageFormats

extension METSDocument {
    /// A `fileGrp` and those around it, the outermost first.
    struct FileGroup {
        var uses: [String] = []
        var ids: [String] = []
        /// Positions in the document.
        var numbers: [Int] = []
    }

    struct File {
        let id: String
        /// The file's own `USE` comes last.
        let group: FileGroup
        /// What identifies the outermost group.
        let family: String
        let mediaType: String
        /// Its `SEQ`.
        let sequence: Int?
        /// Its `GROUPID`, which versions of one page may share.
        let groupID: String?
        var locations: [[UInt8]] = []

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

        /// As `CompanionNames.rank`; nil unless it may be ALTO, PAGE or hOCR.
        var readingRank: Int? {
            let isMarkup: Bool = ["xml", "html", "hocr", "alto"].contains(where: (mediaType + fileExtension).contains)
            guard isMarkup, isImage == false, !mediaType.contains("tei") else { return nil }
            return names.lazy.compactMap { CompanionNames.rank(of: $0.utf8) }.first ?? .max
        }

        /// False for transcriptions, metadata and recordings.
        var mayHavePages: Bool { isImage != false || isLinked }

        /// Whether it is declared as a document, which may have any number of pages.
        var isLinked: Bool { MediaType.isDocument(mediaType) }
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

    /// Divides files into the versions of the pages, in the order of the document.
    func versions(of all: [Int], _ pagesOfFile: [Int: [Int]]) -> [[Int]] {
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
    func unlistedCopies(among versions: [[Int]], _ groups: [BookPages.Group], _ pagesOfFile: [Int: [Int]])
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

    func groups(_ versions: [[Int]]) -> [BookPages.Group] {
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
}
