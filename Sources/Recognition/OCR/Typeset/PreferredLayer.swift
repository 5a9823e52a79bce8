// An OCR layer that is kept because recognition fails on its scan, and what stays of that reading.

import PageLayout

struct PreferredLayer {
    /// As a clause.
    let reason: String
    /// The boxes of its words where the page shows other words, and of those on a `DisplacedLine`.
    let replaced: [PageBox]
    /// Whether it has such a line.
    let isDisplaced: Bool
    /// What was read in their place, and the plausible lines beside the layer, with boxes in shares of the rendering.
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
        let labelled: [TextAudit.Entry] = entries.filter(audit.labels.cover)
        let displaced: [DisplacedLine] = DisplacedLine.all(in: entries, on: lines, labels: audit.labels)
        (replaced, isDisplaced) = ((labelled + displaced.flatMap(\.entries)).compactMap(\.origin), !displaced.isEmpty)
        let reread: [[PositionedWord]] = displaced.map { lines[$0.index].words.filter { !$0.isTypeset } }
        let labels: [PositionedWord] = audit.labels.all(on: labelled).filter { label in
            !reread.joined().contains { $0.box == label.box }
        }
        let taken: [PageBox] =
            entries.filter { $0.isOnLetters || $0.isForeign || $0.isRotated }.map(\.word.placed.box)
            + (labels + reread.joined()).map(\.box)
        let beside: [[PositionedWord]] = lines.map { line in
            line.words.filter { read in
                !read.isTypeset && 4 * taken.reduce(0) { $0 + $1.intersection(read.box).area } < read.box.area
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
}
