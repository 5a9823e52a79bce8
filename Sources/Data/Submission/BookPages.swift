// The pages of a book, each with its images in every file group, and the images that an order of the groups selects.
//
// Invariant: the selection depends only on the order, the added groups and which local files exist, so a repair can repeat it.

package import ClusterModel

/// What a METS file or a IIIF manifest lists. The latter has one group.
package struct BookPages: Sendable {
    struct Image: Sendable {
        /// As a row of a manifest would name it.
        let location: [UInt8]
        let source: SourceReference
        /// As far as is known without asking a server.
        let isReachable: Bool
        /// Among the images that the structure maps list, which orders sides and volumes.
        var position: Int = .max
    }

    /// One version of the pages, such as the masters or the thumbnails.
    struct Group: Sendable {
        /// Selects this group, and no other, in `--file-group`.
        var name: String = ""
        /// How good its name claims it to be, the best first.
        var rank: Int = 0
        var isNamedThumbnail: Bool = false
        /// False if neither the type nor the extension of its files says what they are.
        var isDeclaredImage: Bool = true
        /// Its position in `--file-group`; nil without that option.
        var preference: Int?
        /// Whether `rank` comes from its name.
        var statesRank: Bool = false
        /// The media type of its first file, or else the extension.
        var format: String = ""
        /// Whether it has further pages, such as versos, so that its images are taken besides those of other groups.
        var isAdded: Bool = false
        /// Whether only its file numbers put its images on pages, and not the structure map.
        var isLinkedByNumber: Bool = false
    }

    /// Images by the index of their group.
    typealias Versions = [Int: [Image]]

    /// The images of a page and their group; nil for a page without any.
    typealias SelectedPage = (group: Int, images: [Image])?

    /// Of the manifest, for messages.
    let name: String
    var groups: [Group]
    var pages: [Versions]
    /// Images that no page names.
    var loose: Versions
    /// Images that `--file-group` leaves out.
    let unwanted: Versions
    /// The pages on which to compare sizes: those that exist in every group that has at least half of the book.
    let commonPages: [Int]
    /// The groups that pages may take their images from, the best first.
    var order: [Int] = []
    /// Of the divisions that have no image, but link to a PDF, an archive or another METS file. They fail.
    var linkCount: Int = 0
    /// The identifiers of what may have pages, but is no image or has no location, and fails no page.
    var unreadParts: [String] = []
    /// Why the structure map may not tell the order of the pages.
    var orderProblem: String?
    /// The images of each physical division at any depth. Only those of one division are known to show the same.
    var divisions: [[(group: Int, image: Image)]] = []
    /// Images that follow each other within a division.
    var sequences: [[Image]] = []
    /// Of the files with several locations, which may differ in size.
    var mixedFileCount: Int = 0
    /// Of the PDFs and archives that a METS file lists. None is read.
    var documentCount: Int = 0
    /// The `pages` that the structure map calls a page. Any other may be a leaf with two sides.
    var declaredPages: Set<Int> = []
    /// The locations of the other files that belong to the page of each image, such as its transcriptions.
    package internal(set) var companions: [SourceReference: [String]] = [:]
    /// Those of them that may be ALTO, PAGE or hOCR, the most promising first.
    var readings: [SourceReference: [SourceReference]] = [:]
    /// See `Companion.terms`.
    var terms: [SourceReference: String] = [:]
    /// Whether a batch has all these images, so that groups of one size and format were submitted together on purpose.
    private(set) var isRestricted: Bool = false

    init(name: String, groups: [Group] = [Group()], pages: [Versions], loose: Versions = [:], unwanted: Versions = [:])
    {
        (self.name, self.groups, self.pages, self.loose, self.unwanted) = (name, groups, pages, loose, unwanted)
        let present: [Set<Int>] = pages.map { Set($0.filter { $0.value.contains(where: \.isReachable) }.keys) }
        let counts: [Int: Int] = Dictionary(present.joined().map { ($0, 1) }, uniquingKeysWith: +)
        let major = Set(counts.filter { 2 * $0.value >= pages.count }.keys)
        commonPages = pages.indices.filter { present[$0].isSuperset(of: major) }
        order = ranking(by: [:])
    }

    /// False for a IIIF manifest, which leaves no choice.
    package var hasFileGroups: Bool { groups.contains { !$0.name.isEmpty } }

    /// The images of every group that is wanted.
    package var sources: [SourceReference] { (pages + [loose]).flatMap { $0.values.joined() }.map(\.source) }

    /// The `--file-group` that selects the same images without measuring them; nil if none is needed.
    package var fileGroup: String? {
        guard groups.count > 1 || groups.contains(where: { !$0.isDeclaredImage }) else { return nil }
        let taken: [Group] = used(in: selection).map { groups[$0] }
        return taken.filter { !$0.isAdded }.map(\.name).joined(separator: ",")
            + taken.filter(\.isAdded).map { "+" + $0.name }.joined()
    }

    /// One entry for each image, whose `line` is the number of its page.
    var entries: [ManifestEntry] {
        selection.enumerated().flatMap { index, page -> [ManifestEntry] in
            guard let page else { return [.broken(line: index + 1, reason: "page \(index + 1) has no image")] }
            return page.images.map {
                .entry(ListedSource(source: $0.location, language: nil, priority: nil, line: index + 1))
            }
        }
    }

    /// Each page takes the first group in which it can be reached, and the added groups. The loose images of the main
    /// group and of the added ones come last.
    var selection: [SelectedPage] {
        let added: [Int] = self.order.filter { groups[$0].isAdded }
        let order: [Int] = self.order.filter { !groups[$0].isAdded }
        let named: [SelectedPage] = pages.flatMap { page -> [SelectedPage] in
            let listed: [Int] = order.filter { page[$0] != nil }
            var taken: [Int] = added.filter { page[$0] != nil }
            // The next group may show the other side, so a missing side fails.
            let reachable: Int? = listed.first { taken.isEmpty && page[$0, default: []].contains(where: \.isReachable) }
            if let group = reachable ?? listed.first { taken.append(group) }
            return taken.isEmpty ? [nil] : Self.inReadingOrder(taken, page).map { ($0, page[$0, default: []]) }
        }
        let counts: [Int: Int] = Self.pageCounts(named)
        // Without pages, a group of a few large images is a cover or a colour target.
        let longest: Int = order.map { loose[$0]?.count ?? 0 }.max() ?? 0
        let main: Int? =
            counts.isEmpty
            ? order.first { 2 * (loose[$0]?.count ?? 0) > longest }
            : order.filter { counts[$0] != nil }.max { counts[$0, default: 0] < counts[$1, default: 0] }
        let rest: [SelectedPage] = Self.inReadingOrder(added + [main].compactMap(\.self), loose).flatMap { group in
            loose[group, default: []].map { (group, [$0]) }
        }
        return counts.isEmpty && rest.count >= named.count ? rest + repeatElement(nil, count: linkCount) : named + rest
    }

    private static func inReadingOrder(_ groups: [Int], _ images: Versions) -> [Int] {
        groups.sorted { (images[$0]?.first?.position ?? .max, $0) < (images[$1]?.first?.position ?? .max, $1) }
    }

    /// The groups that a selection has images of, in order.
    func used(in selection: [SelectedPage]) -> [Int] {
        let counts: [Int: Int] = Self.pageCounts(selection)
        return order.filter { counts[$0] != nil }
    }

    static func pageCounts(_ selection: [SelectedPage]) -> [Int: Int] {
        Dictionary(selection.compactMap { $0.map { ($0.group, 1) } }, uniquingKeysWith: +)
    }

    /// Leaves each page only the versions that a batch has, if it has any.
    ///
    /// - Returns: whether there is still a choice, because the batch has a page in several groups, or loose images.
    package mutating func restrict(to held: Set<SourceReference>) -> Bool {
        func heldOnly(_ versions: Versions) -> Versions {
            versions.filter { $0.value.contains { held.contains($0.source.withoutSecrets) } }
        }
        let present = Set((pages + [loose]).flatMap { heldOnly($0).keys })
        var hasChoice: Bool = false
        func restricted(_ versions: Versions) -> Versions {
            let own: Versions = heldOnly(versions)
            if Set(own.values.map { $0.map(\.source) }).count > 1 { hasChoice = true }
            return own.isEmpty ? versions.filter { present.contains($0.key) } : own
        }
        (pages, loose, isRestricted) = (pages.map(restricted), restricted(loose), true)
        order = order.filter(present.contains) + present.subtracting(order).sorted()
        return hasChoice || present.count > 1 && !loose.isEmpty
    }
}
