// Tells the file groups of a METS file that repeat its pages from those that have further ones, such as versos or volumes.

internal import ClusterModel

extension BookPages {
    /// A reduced copy is smaller by at least this factor. The sides of a leaf, and the volumes of a work, differ by less.
    static let copyFactor: Double = 1.3

    /// What the images of a group are to those of a group that is taken; the best explanation first.
    private enum Relation: Comparable {
        case copies
        case likelyCopies
        /// Some may be copies and others not, so the group can be neither added nor left out.
        case surplus
        case furtherPages
    }

    /// Adds each group that is no copy of one that is taken, because a repeated page does less harm than a lost one.
    ///
    /// - Returns: warnings about what had to be assumed.
    mutating func addFurtherPages(_ measurements: Measurements) throws(SubmissionError) -> [String] {
        let (selection, sides) = (selection, sides(measurements))
        let sources: Set<SourceReference> = Set(selection.flatMap { $0?.images ?? [] }.map(\.source))
        var taken: [Int] = used(in: selection)
        guard let main = taken.first else { return [] }
        var found: [Relation: [Int]] = [:]
        for group in order
        where group != main && !versions(of: group).joined().allSatisfy({ sources.contains($0.source) }) {
            let others: [Int] = taken.filter { $0 != group }
            let sharing: [Int] = others.filter { !sharedPages(group, $0).isEmpty }
            var relation: Relation =
                (sharing.isEmpty ? others : sharing).map { self.relation(of: group, to: $0, sides: sides) }.min()
                ?? .furtherPages
            // One image is no copy of a file with several pages. But the further images of a page are often its previews.
            if relation < .surplus, mayHaveMultipageFiles(group, measurements), groups[group].preference == nil {
                let isOfPages: Bool = declaredPages.contains { pages[$0][group] != nil }
                relation = isOfPages || mayHaveMultipageFiles(main, measurements) ? .likelyCopies : .furtherPages
            }
            if relation != .likelyCopies || !taken.contains(group) { found[relation, default: []].append(group) }
            guard relation == .furtherPages else { continue }
            groups[group].isAdded = true
            taken.append(group)
        }
        for group in groups.indices
        where !order.contains(group) && loose[group] != nil && groups[group].isDeclaredImage
            && !groups[group].isNamedThumbnail && !haveNumbers(versions(of: group), in: group, of: main)
        {
            found[.likelyCopies, default: []].append(group)
        }
        let pageCount: Int = self.selection.count
        let surplus: [Int] =
            found[.surplus, default: []]
            + groups.indices.filter { groups[$0].isDeclaredImage && loose[$0, default: []].count > pageCount }
        guard surplus.isEmpty else {
            throw SubmissionError(
                "the METS file \(name) has images in the file group \(names(Set(surplus).sorted())) "
                    + "that neither its structure map nor \(names([main])) accounts for",
                hint: "add them to the structure map, or choose with --file-group A, or A+B for both")
        }
        return [
            found[.furtherPages].map {
                "the file group \(names($0)) is taken as further pages; if it has copies, use --file-group \(names([main]))"
            },
            found[.likelyCopies].map {
                "the file group \(names($0)) is left out as a copy; "
                    + "if it has other pages, use --file-group "
                    + (taken + $0).map { names([$0]) }.joined(separator: "+")
            },
        ].compactMap(\.self)
    }

    private func sharedPages(_ one: Int, _ other: Int) -> [Int] {
        pages.indices.filter { pages[$0][one] != nil && pages[$0][other] != nil }
    }

    /// Unless the structure map puts both on one page, no single sign makes a group a copy.
    ///
    /// - Parameter sides: the `Evidence.side` of each group.
    private func relation(of group: Int, to taken: Int, sides: [Double]) -> Relation {
        let (own, other): (Group, Group) = (groups[group], groups[taken])
        let isNamedCopy: Bool = own.statesRank && other.statesRank && own.rank != other.rank
        // Copies exist to offer another size or format.
        let hasOtherSize: Bool = max(sides[group], sides[taken]) >= Self.copyFactor * min(sides[group], sides[taken])
        let hasOtherForm: Bool = hasOtherSize || own.format != other.format
        let hasSameNumbers: Bool = haveNumbers(versions(of: group), in: group, of: taken)
        let excess: Int = versions(of: group).count - versions(of: taken).count
        let shared: [Int] = sharedPages(group, taken)
        let signCount: Int = [
            isNamedCopy, hasOtherSize, own.format != other.format, hasSameNumbers && (excess == 0 || !shared.isEmpty),
        ].count { $0 }
        if shared.isEmpty {
            guard signCount > 1, isNamedCopy || excess == 0 else { return .furtherPages }
            // Another volume may have the same length and numbers, and another size.
            let isEvident: Bool = hasSameNumbers && (isNamedCopy || signCount > 2) || own.preference != other.preference
            let isLarger: Bool = sides[group] > Self.tieFactor * sides[taken] && own.preference == other.preference
            return excess <= 0 && isEvident && !isLarger ? .likelyCopies : .surplus
        }
        let areLeaves: Bool = 2 * shared.count(where: declaredPages.contains) < shared.count
        let isUndecided: Bool = own.preference == other.preference
        if isUndecided, !own.isNamedThumbnail,
            areLeaves && signCount < 2 || isRestricted && !hasOtherForm && !isNamedCopy
        {
            return .furtherPages
        }
        if excess > 0, loose[group, default: []].count > loose[taken, default: []].count { return .surplus }
        guard isUndecided else { return .copies }
        if let unlisted = loose[group], !haveNumbers([unlisted], in: group, of: taken),
            haveNumbers(shared.compactMap { pages[$0][group] }, in: group, of: taken)
        {
            return .surplus
        }
        // Further images of a page are its regions or lines, but those of a leaf may be its other side.
        if shared.contains(where: { pages[$0][group]?.count ?? 0 > pages[$0][taken]?.count ?? 0 }) {
            return areLeaves ? .surplus : .likelyCopies
        }
        if own.isLinkedByNumber || other.isLinkedByNumber { return .likelyCopies }
        return (areLeaves ? signCount > 2 : isNamedCopy || hasOtherForm) ? .copies : .likelyCopies
    }

    /// Whether some images of a group are each numbered like one of another group.
    private func haveNumbers(_ images: [[Image]], in group: Int, of other: Int) -> Bool {
        let others: [[UInt8]] = versions(of: other).joined().map(\.location)
        let own = FileNumbering(of: versions(of: group).joined().map(\.location))
        return Set(others.map(FileNumbering(of: others).key)).isSuperset(
            of: images.joined().map { own.key($0.location) })
    }
}
