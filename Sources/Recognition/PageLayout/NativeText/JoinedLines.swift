// Makes one line of consecutive phrases in a row.

import PageModel

struct JoinedLines: LayoutStage {
    func apply(to page: Page, _ context: LayoutContext) -> Page {
        page.replacingLines { lines in
            lines.map { Phrase($0, in: context.frame) }.consecutiveRows
                .flatMap { $0.groups { !$0[$0.count - 1].isOverprinted(by: $1) } }
                .map { line(of: $0, context.frame) }
        }
    }

    private func line(of row: [Phrase], _ pageFrame: TextFrame) -> Line {
        guard row.count > 1, let widest = row.max(by: { $0.box.width < $1.box.width }) else { return row[0].line }
        // A line may run against the direction of its page.
        let hasLetters: Bool = row.contains { $0.line.words.contains(where: \.beginsWithLetter) }
        let frame: TextFrame =
            hasLetters ? TextFrame(along: pageFrame.along, isMirrored: row.map(\.line).areRightToLeft) : pageFrame
        let phrases: [Phrase] = row.map { Phrase($0.line, in: frame) }.sorted { $0.box.left < $1.box.left }
        var words: [Word] = []
        for phrase in phrases {
            // A value on a blank, or a mark in a space, stands within another phrase.
            let following: Int = words.reversed().prefix { frame.box($0.box).left > phrase.box.left }.count
            words.insert(contentsOf: phrase.line.wordsAfterSpace, at: words.count - following)
        }
        return widest.line.with(words)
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
