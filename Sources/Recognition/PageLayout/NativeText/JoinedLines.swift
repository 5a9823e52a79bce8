// Makes one line of consecutive phrases in a row.

import PageModel

struct JoinedLines: LayoutStage {
    func apply(to page: inout Page, _ context: LayoutContext) {
        page.replaceLines { lines in
            lines.map { Phrase($0, in: context.frame) }.consecutiveRows
                .flatMap { $0.groups { !$0[$0.count - 1].isOverprinted(by: $1) } }
                .map { line(of: $0) }
        }
    }

    private func line(of row: [Phrase]) -> Line {
        guard row.count > 1, let widest = row.max(by: { $0.box.width < $1.box.width }) else { return row[0].line }
        return widest.line.with(row.sorted { $0.box.left < $1.box.left }.flatMap(\.line.wordsAfterSpace))
    }
}

extension Phrase {
    /// Whether words of the two lie on each other, as under a stamp. The dots or underscores of a blank are no words.
    func isOverprinted(by other: Phrase) -> Bool {
        guard box.intersection(other.box).width > min(size, other.size) else { return false }
        func boxes(_ phrase: Phrase) -> [PageBox] {
            phrase.line.words.filter { $0.characterCount.share(of: $0.text.count) > Share.most }.map(\.box)
        }
        let others: [PageBox] = boxes(other)
        return boxes(self).contains { own in
            others.contains { own.contains(middleOf: $0) || $0.contains(middleOf: own) }
        }
    }
}
