// Words that lie on each other: copies, which count once, and lines that are printed over other lines.

import PageLayout

extension TypesetWord {
    /// Pairs of different words that must overlap for one run to be printed over another.
    private static let overprintCount: Int = 3

    /// Divides the pieces where another copy of their glyphs shows a space. A program that flattens transparency cuts a
    /// line into bands, and draws each with the letters that reach into it. poppler joins such letters across spaces.
    static func dividingJoinedCopies(_ pieces: [TypesetWord]) -> [TypesetWord] {
        let pairs: [(own: Int, other: Int)] = overlaps(in: pieces, by: Gap.overlap).flatMap { [($0, $1), ($1, $0)] }
        let overlapping = Dictionary(grouping: pairs, by: \.own)
        return pieces.enumerated().flatMap { index, piece -> [TypesetWord] in
            guard let others = overlapping[index]?.map({ pieces[$0.other] }) else { return [piece] }
            let parts: [[Int]] = piece.glyphs.indices.runs { _, next in
                !others.contains { $0.showsSpace(in: piece, before: next) }
            }
            guard parts.count > 1 else { return [piece] }
            return parts.compactMap { part in
                TypesetWord(
                    part.map { piece.glyphs[$0] }, size: piece.size, quarterTurns: piece.quarterTurns,
                    hasSpaceAfter: piece.hasSpaceAfter || part != parts.last, slant: piece.slant)
            }
        }
    }

    /// Whether it ends with a glyph that a copy stretches over a gap.
    private func showsSpace(in copy: TypesetWord, before index: Int) -> Bool {
        let next: PageBox = copy.glyphs[index].box.levelled(quarterTurns: quarterTurns)
        return repeats(copy.glyphs[index - 1]) && next.left - levelBox.right > Gap.glued.upperBound * size
    }

    /// The pieces without the runs that are printed across a longer one, and then those of each such run.
    static func separatingOverprints(_ pieces: [TypesetWord]) -> [[TypesetWord]] {
        let words: [TypesetWord] = pieces.filter {
            $0.glyphs[0].run != nil && $0.slant == nil && $0.glyphs.contains(where: \.scalar.isAlphanumeric)
        }
        var counts: [[Int]: Int] = [:]
        for (one, other) in overlaps(in: words, by: Gap.overlap).map({ (words[$0], words[$1]) })
        where one.overprints(other) {
            counts[[one, other].compactMap(\.glyphs[0].run).sorted(), default: 0] += 1
        }
        let lengths: [Int?: Int] = Dictionary(grouping: words, by: \.glyphs[0].run).mapValues(\.count)
        let runs: Set<Int> = Set(
            counts.filter { $1 >= overprintCount && $0[0] != $0[1] }.keys.map {
                lengths[$0[0], default: 0] < lengths[$0[1], default: 0] ? $0[0] : $0[1]
            })
        guard !runs.isEmpty else { return [pieces] }
        var groups: [Int: [TypesetWord]] = [:]
        for var piece in pieces {
            let run: Int = piece.glyphs[0].run ?? -1
            piece.isOverprint = runs.contains(run)
            groups[piece.isOverprint ? run : -1, default: []].append(piece)
        }
        return groups.sorted { $0.key < $1.key }.map(\.value)
    }

    /// Whether a word that overlaps this one is another word of about its size on its line, and no shadow or tile.
    func overprints(_ other: TypesetWord) -> Bool {
        (scalars != other.scalars || abs(levelBox.left - other.levelBox.left) >= size / 2)
            && quarterTurns == other.quarterTurns && abs(size - other.size) < size / 3
            && abs(levelBox.bottom - other.levelBox.bottom) < size / 2
            && !glyphs.allSatisfy(other.repeats) && !other.glyphs.allSatisfy(repeats)
            && remainder(of: other) == nil && other.remainder(of: self) == nil
    }

    /// Text that is drawn twice counts once: for a shadow, for bold type, or in parts under different clips.
    static func withoutShadows(_ pieces: [TypesetWord]) -> [TypesetWord] {
        var pieces: [TypesetWord] = pieces
        var shadows: Set<Int> = []
        for pair in overlaps(in: pieces, by: Gap.overlap) {
            let isFirstKept: Bool = (pieces[pair.0].glyphs.count, pair.1) > (pieces[pair.1].glyphs.count, pair.0)
            let (kept, other) = isFirstKept ? pair : (pair.1, pair.0)
            let (own, copy) = (pieces[kept], pieces[other])
            let isShadow: Bool =
                own.scalars == copy.scalars && own.box.intersection(copy.box).area > 0.4 * own.box.area
                && abs(own.levelBox.top - copy.levelBox.top) < own.size / 2
                && abs(own.levelBox.left - copy.levelBox.left) < own.size / 2
            guard own.slant?.degrees == copy.slant?.degrees, isShadow || copy.glyphs.allSatisfy(own.repeats) else {
                continue
            }
            shadows.insert(other)
            if isShadow { pieces[kept].hasSpaceAfter = own.hasSpaceAfter || copy.hasSpaceAfter }
        }
        return pieces.indices.filter { !shadows.contains($0) }.map { pieces[$0] }
    }

    /// Joins the parts of a line that is drawn in tiles, each of which has the letter on their boundary.
    static func joiningTiles(_ given: [TypesetWord]) -> [TypesetWord] {
        let pieces: [TypesetWord] = given.map(\.withoutMergedCopies)
        func continues(_ one: TypesetWord, with next: TypesetWord) -> Bool {
            one.gap(to: next).map((Gap.glued.lowerBound...Gap.phrase).contains) == true
                && !one.repeats(next.glyphs[0])
        }
        let seams: [(Int, Int)] = overlaps(in: pieces, by: PDFDocument.leastOverlap).flatMap { [($0, $1), ($1, $0)] }
            .filter { pieces[$0].remainder(of: pieces[$1]) != nil }
        guard !seams.isEmpty else { return pieces }
        var (successors, followers): ([Int: Int], Set<Int>) = ([:], [])
        func link(_ last: Int, _ next: Int) {
            if successors[last] == nil, followers.insert(next).inserted { successors[last] = next }
        }
        for (last, next) in seams { link(last, next) }
        for next in pieces.indices.dropFirst() where continues(pieces[next - 1], with: pieces[next]) {
            link(next - 1, next)
        }
        // poppler also takes the tiles of a slanted line in any order, where a space lies on their boundary.
        let slanted: [Int] = pieces.indices.filter { pieces[$0].slant != nil }
        for last in slanted where successors[last] == nil {
            for next in slanted where next != last && continues(pieces[last], with: pieces[next]) { link(last, next) }
        }
        var (joined, taken): ([TypesetWord], Set<Int>) = ([], [])
        // A circle of narrow pieces would have no first one.
        for first in pieces.indices.filter({ !followers.contains($0) }) + followers.sorted() {
            for index in sequence(first: first, next: { successors[$0] }) {
                guard taken.insert(index).inserted else { break }
                if index != first, let rest = joined[joined.count - 1].remainder(of: pieces[index]) {
                    joined[joined.count - 1].append(rest)
                } else {
                    joined.append(pieces[index])
                }
            }
        }
        return joined
    }

    /// poppler appends a tile of one glyph to the word that ends with it, which leaves the first copy without a width.
    private var withoutMergedCopies: TypesetWord {
        func advances(_ index: Int) -> Bool {
            glyphs[index].box.levelled(quarterTurns: quarterTurns).width >= Self.leastAdvance * size
        }
        let copies: [Int] = glyphs.indices.dropLast().filter {
            glyphs[$0].scalar == glyphs[$0 + 1].scalar && !advances($0) && advances($0 + 1)
        }
        guard !copies.isEmpty else { return self }
        return TypesetWord(
            glyphs.indices.filter { !copies.contains($0) }.map { glyphs[$0] }, size: size, quarterTurns: quarterTurns,
            hasSpaceAfter: hasSpaceAfter, slant: slant) ?? self
    }

    /// What a piece that begins with a copy of this one's end has beyond that.
    private func remainder(of next: TypesetWord) -> TypesetWord? {
        guard gap(to: next) != nil, repeats(next.glyphs[0]), next.repeats(glyphs[glyphs.count - 1]) else { return nil }
        return TypesetWord(
            Array(next.glyphs.drop(while: repeats)), size: next.size, quarterTurns: next.quarterTurns,
            hasSpaceAfter: next.hasSpaceAfter, slant: next.slant)
    }

    /// Whether it only follows or precedes a word of the same slant. Their boxes on the page overlap all the same.
    func isBesideOnSlant(_ other: TypesetWord) -> Bool {
        slant != nil && [gap(to: other), other.gap(to: self)].contains { $0 ?? -.infinity > -PDFDocument.leastOverlap }
    }

    /// The pairs of words that share so much of the smaller font's size along their line, and twice that across it.
    static func overlaps(in words: [TypesetWord], by share: Double) -> [(Int, Int)] {
        let boxes: [PageBox] = words.map(\.pageBox)
        let order: [Int] = boxes.indices.sorted { (boxes[$0].top, $0) < (boxes[$1].top, $1) }
        var pairs: [(Int, Int)] = []
        for (position, first) in order.enumerated() {
            let own: PageBox = boxes[first]
            for second in order[(position + 1)...] {
                let other: PageBox = boxes[second]
                if other.top >= own.bottom { break }
                guard other.left < own.right, own.left < other.right else { continue }
                let (turns, size) = (words[first].quarterTurns, min(words[first].size, words[second].size))
                let shared: PageBox = own.intersection(other).levelled(quarterTurns: turns)
                let width: Double = min(words[first].levelBox.width, words[second].levelBox.width)
                if shared.height > max(2 * share, 0.3) * size, shared.width > min(share * size, width / 2) {
                    pairs.append((first, second))
                }
            }
        }
        return pairs
    }
}
