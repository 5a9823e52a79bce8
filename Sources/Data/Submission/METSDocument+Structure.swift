// The structure maps of a METS document: their pages, and the order of those.

extension METSDocument {
    /// A `div` of a structure map.
    struct Division {
        let order: Int?
        let type: String
        var fileIDs: [String] = []
        /// The METS files that it points to, and those of its children that may lead to the series.
        var links: [String] = []
        var innerLinks: [String] = []
        /// Those inside it, each with the files of each of its pages.
        var children: [(order: Int?, pages: [Page])] = []

        var isExternal: Bool { !links.isEmpty }

        /// Whether `ORDER` moves its children, although it does not number each differently.
        var hasUncertainOrder: Bool {
            let orders: [Int] = children.compactMap(\.order)
            return orders != orders.sorted() && Set(orders).count < children.count
        }
    }

    struct Page {
        var fileIDs: [String]
        let type: String
        let isExternal: Bool
        let order: Int?

        /// Without this in its type, a division is a page only if others of its type have images.
        var isDeclared: Bool { type == "page" || type.hasSuffix("_page") }
        var hasPointer: Bool { isExternal || !fileIDs.isEmpty }
    }

    /// A `structMap`.
    struct Map {
        let type: String
        var pages: [Page] = []
        /// The files that each division points to itself.
        var divisionIDs: [[String]] = []
        var hasUncertainOrder: Bool = false
        /// That of its outermost division.
        var order: Int?
    }

    /// `ORDER` counts among the siblings that have it, and what lies inside a page belongs to it, unless it is a page itself.
    ///
    /// - Parameter isPhysical: in another map, a link around empty divisions leads to the series that the book is part of.
    static func pages(of division: Division, isPhysical: Bool) -> [Page] {
        var children: [(order: Int?, pages: [Page])] = division.children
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

    /// What contradicts the order of the pages, if anything does.
    ///
    /// - Parameters:
    ///   - images: the indices of the files that may be images.
    ///   - positions: of the files in the structure maps, by their IDs.
    func orderProblem(of pages: [Page], _ images: [Int], _ positions: [String: Int]) -> String? {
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
    private static func falls(_ numbers: [Int]) -> Bool {
        zip(numbers, numbers.dropFirst()).contains { $1 < $0 && $1 != numbers[0] }
    }
}
