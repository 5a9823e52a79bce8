// Separates columns of running text that were drawn row by row, as some printer drivers and OCR programs do.

import PageModel

struct ColumnsDrawnAcross: LayoutStage {
    private enum Limits {
        /// Times that the drawing passes from a sentence to another beside it. A few wide spaces line up by chance.
        static let leastCrossings: Int = 4
        /// Ems between consecutive phrases, up or down. A running head or a footer is further from the columns.
        static let widestStep: Double = 3
    }

    func apply(to page: Page, _ context: LayoutContext) -> Page {
        page.replacingText(in: context.frame) { drawn in
            var (phrases, next): ([Phrase], Int) = (drawn, 1)
            while next < phrases.count {
                guard crosses(from: phrases[next - 1], to: phrases[next]) else {
                    next += 1
                    continue
                }
                let gutter: Double = phrases[next].box.left - phrases[next].size / 2
                let range: Range<Int> = stretch(around: next, in: phrases, beside: gutter)
                let left: [Phrase] = phrases[range].filter { $0.box.left < gutter }
                let right: [Phrase] = phrases[range].filter { $0.box.left >= gutter }
                let crossings: Int = range.dropFirst().count { crosses(from: phrases[$0 - 1], to: phrases[$0]) }
                guard crossings >= Limits.leastCrossings, Phrase.areRunningText(left), Phrase.areRunningText(right)
                else {
                    next = range.upperBound
                    continue
                }
                phrases.replaceSubrange(range, with: left + right)
                // The right side may hold further columns.
                next = max(range.lowerBound + left.count, next) + 1
            }
            return [Region(phrases)]
        }
    }

    private func crosses(from one: Phrase, to other: Phrase) -> Bool {
        other.box.left > one.box.right && areClose(one, other) && one.continuesSentence && other.continuesSentence
    }

    private func areClose(_ one: Phrase, _ other: Phrase) -> Bool {
        abs(one.box.bottom - other.box.bottom) < Limits.widestStep * one.size
    }

    /// The consecutive phrases around one that leave a gutter free.
    private func stretch(around index: Int, in phrases: [Phrase], beside gutter: Double) -> Range<Int> {
        func continues(_ known: Int, with next: Int) -> Bool {
            guard phrases.indices.contains(next), areClose(phrases[known], phrases[next]) else { return false }
            return phrases[next].box.right < gutter || phrases[next].box.left >= gutter
        }
        var (first, last): (Int, Int) = (index, index)
        while continues(first, with: first - 1) { first -= 1 }
        while continues(last, with: last + 1) { last += 1 }
        return first..<last + 1
    }
}
