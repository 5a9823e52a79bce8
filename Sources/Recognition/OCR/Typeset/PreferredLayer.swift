// An OCR layer that is kept because recognition fails on its scan, and what stays of that reading.
//
// Invariant: a word that both the layer and a plausible reading have stays, as often as both have it.

import PageLayout

struct PreferredLayer {
    /// In its heights, by which a word may stand above or below its reading.
    private static let reach: Double = 2

    /// As a clause.
    let reason: String
    /// The boxes of the words that lie on letters or were read elsewhere, unless a reading replaces them.
    let kept: [PageBox]
    /// Of those, the words that the scan's strokes do not fit and that were not read. A scribble may have replaced them.
    let suspectCount: Int
    /// Those readings, and the plausible lines beside the layer, with boxes in shares of the rendering.
    let readings: [[PositionedWord]]
    /// The other readings beside the layer.
    let omitted: [PositionedWord]

    /// - Parameters:
    ///   - unfitLanguage: the language, if it does not read the layer's script.
    ///   - toShares: from the pixels of `lines`.
    init(
        _ entries: [TextAudit.Entry], to lines: [PositionedLine], _ audit: TextAudit, unfitLanguage: String?,
        toShares: PageMap
    ) {
        reason = unfitLanguage.map { "\($0) does not read its script" } ?? "the new reading is worse"
        let read: [PositionedWord] = lines.flatMap(\.words).filter { !$0.isTypeset }
        let labelled: [TextAudit.Entry] = entries.filter(audit.labels.cover)
        let displaced: [DisplacedLine] = DisplacedLine.all(in: entries, on: lines, labels: audit.labels)
        let reread: [[PositionedWord]] = displaced.map { lines[$0.index].words.filter { !$0.isTypeset } }
        let replaced: [PageBox?] =
            (labelled + displaced.flatMap(\.entries)).map(\.origin)
        let staying: [TextAudit.Entry] = Self.staying(entries, read: read, replaced: replaced, by: reread)
        kept = staying.compactMap(\.origin)
        let matches: [(own: PageBox, read: PageBox)] = Self.matches(of: staying, in: read)
        suspectCount = staying.count { own in
            !own.isShown && !TextAudit.key(own.word.placed.text).isEmpty && !matches.contains { $0.own == own.word.box }
        }
        let settled: [PageBox] = matches.map(\.read) + reread.joined().map(\.box)
        // Where a word is left out, even an uncertain reading is all that remains of what the page shows.
        let dropped: [TextAudit.Entry] = entries.filter { [kept] own in
            own.source == .layer && !own.isForeign && !own.isRotated && own.origin.map(kept.contains) != true
        }
        let covering: [PageBox] = audit.labels.all(on: labelled).map(\.box)
        let labels: [PositionedWord] = read.filter { word in
            !settled.contains(word.box)
                && (covering.contains(word.box)
                    || word.confidence >= TextAudit.plausibleConfidence
                        && dropped.contains { TextAudit.share(of: word.box, on: $0.word) > TextAudit.letterShare })
        }
        // A word that was read elsewhere does not stand for the reading under it.
        let moved: [PageBox] = matches.filter { $0.own.intersection($0.read).area == 0 }.map(\.own)
        let taken: [PageBox] =
            entries.filter { $0.isForeign || $0.isRotated || $0.isOnLetters && !moved.contains($0.word.box) }.map(
                \.word.box) + labels.map(\.box)
        let beside: [[PositionedWord]] = lines.map { line in
            line.words.filter { read in
                !read.isTypeset && !settled.contains(read.box)
                    && 4 * taken.reduce(0) { $0 + $1.intersection(read.box).area } < read.box.area
            }
        }
        // Digits alone do not show which way up they were read.
        let isRotated: Bool = 2 * entries.count(where: \.isRotated) > entries.count
        let plausible: [[PositionedWord]] = AddedWords.plausible(among: beside).map { line in
            isRotated && !line.contains { $0.text.contains(where: \.isLetter) } ? [] : line
        }
        omitted = AddedWords.omitted(beside, plausible)
        readings = (labels.map { [$0] } + reread + plausible).map { line in
            var words: [PositionedWord] = line
            for index in words.indices { words[index].box = words[index].box.mapped(toShares) }
            return words
        }
    }

    /// The unseen words that lie on letters and are not replaced, and as many others as were read beyond those. A word
    /// that the page shows elsewhere is no secret.
    private static func staying(
        _ entries: [TextAudit.Entry], read: [PositionedWord], replaced: [PageBox?], by reread: [[PositionedWord]]
    ) -> [TextAudit.Entry] {
        var surplus: [[Unicode.Scalar]: Int] = [:]
        for word in read where word.confidence >= TextAudit.plausibleConfidence {
            surplus[TextAudit.key(word.text), default: 0] += 1
        }
        let unseen: [TextAudit.Entry] = entries.filter { $0.source != .visible }
        func isUncontested(_ entry: TextAudit.Entry) -> Bool { entry.isOnLetters && !replaced.contains(entry.origin) }
        for text in unseen.filter(isUncontested).map(\.word.placed.text) + reread.joined().map(\.text) {
            surplus[TextAudit.key(text), default: 0] -= 1
        }
        return unseen.filter { entry in
            guard !isUncontested(entry) else { return true }
            let key: [Unicode.Scalar] = TextAudit.key(entry.word.placed.text)
            surplus[key, default: 0] -= 1
            return !key.isEmpty && surplus[key, default: 0] >= 0
        }
    }

    /// The boxes of those words that were read nearby, each with that of its nearest reading.
    private static func matches(of entries: [TextAudit.Entry], in readings: [PositionedWord]) -> [(
        own: PageBox, read: PageBox
    )] {
        let byKey: [[Unicode.Scalar]: [PositionedWord]] = Dictionary(grouping: readings) { TextAudit.key($0.text) }
        return entries.compactMap { entry in
            let (box, equal) = (entry.word.box, byKey[TextAudit.key(entry.word.placed.text), default: []].map(\.box))
            func distance(_ read: PageBox) -> Double {
                abs(read.middle.x - box.middle.x) + abs(read.middle.y - box.middle.y)
            }
            return equal.filter { abs($0.middle.y - box.middle.y) < reach * box.height }
                .min { distance($0) < distance($1) }.map { (box, $0) }
        }
    }
}
