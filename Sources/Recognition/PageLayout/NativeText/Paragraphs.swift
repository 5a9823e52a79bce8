// Divides the lines of each block into paragraphs, at wider spacing, at another size of type, and by their indents.

import PageModel

struct Paragraphs: LayoutStage {
    private enum Limits {
        /// Times the usual distance between baselines, from which a line begins a paragraph.
        static let widerPitch: Double = 1.3
        /// Of the size of a line. A heading differs by more.
        static let sizeTolerance: Double = 0.15
        /// Lines above and below one that show its right margin. A heading further away may be wider.
        static let marginReach: Int = 3
        /// Times as many lines must speak for one kind of indent as for the other.
        static let lead: Int = 2
    }

    /// Which lines of a block's paragraphs are indented.
    private enum Indents { case firstLines, hanging, uncertain }

    /// From one line to the next.
    private struct Step {
        /// 1 for an indent, -1 for an outdent, and 0 for neither or between centred lines.
        var shift: Int = 0
        /// The first word of the lower line would have fitted into the upper.
        var hasRoom: Bool = false
        /// The upper line ends a sentence, and the lower may begin one.
        var hasStop: Bool = false
        /// Space or size sets the lines apart.
        var isBreak: Bool = true

        var wraps: Bool { !isBreak && !hasRoom && !hasStop }
    }

    func apply(to page: inout Page, _ context: LayoutContext) {
        page.replaceText(in: context.frame) { lines in
            let steps: [Step] = [Step()] + steps(between: lines, context.frame) + [Step()]
            let indents: Indents = indents(of: steps)
            let paragraphs: [[Int]] = lines.indices.groups { paragraph, next in
                !begins(steps[next], before: steps[next + 1], isSecondLine: paragraph.count == 1, indents)
            }
            return [Region(around: paragraphs.map { Paragraph(lines: $0.map { lines[$0].line }) })]
        }
    }

    private func indents(of steps: [Step]) -> Indents {
        let inner: [Step] = steps.filter { !$0.isBreak }
        // The stop of a full line may be that of an abbreviation, so that it counts for both.
        let firstLines: Int = inner.count { $0.shift < 0 && !$0.hasRoom }
        let hanging: Int = inner.count { $0.shift < 0 ? !$0.wraps : $0.shift > 0 && !$0.hasStop }
        if hanging > Limits.lead * firstLines { return .hanging }
        return firstLines >= Limits.lead * hanging ? .firstLines : .uncertain
    }

    private func begins(_ step: Step, before next: Step, isSecondLine: Bool, _ indents: Indents) -> Bool {
        // A wrong guess would give each entry a line of its neighbour.
        if step.isBreak || indents == .uncertain { return step.isBreak }
        let isHanging: Bool = indents == .hanging
        let opening: Int = isHanging ? -1 : 1
        if step.shift == opening { return isHanging || !step.wraps }
        if step.shift == -opening { return step.hasRoom && !isHanging }
        // After a paragraph of one line, only the line that follows shows the indent.
        let isFirstLine: Bool = next.shift == -opening && !next.isBreak && !next.hasRoom
        return !step.wraps && (isFirstLine || isHanging && isSecondLine)
    }

    private func steps(between lines: [Phrase], _ frame: TextFrame) -> [Step] {
        let pitches: [Double] = zip(lines, lines.dropFirst()).map { $1.box.bottom - $0.box.bottom }
        // The parts of a formula are closer than any lines, and most lines of a list may begin a paragraph.
        let usual: Double = zip(pitches, lines).filter { $0 >= $1.box.height }.map(\.0).quantile(Share.few)
        return pitches.indices.map { index in
            let (upper, lower): (Phrase, Phrase) = (lines[index], lines[index + 1])
            let near: Range<Int> = index + 1 - Limits.marginReach..<index + 1 + Limits.marginReach
            let margin: Double = lines[near.clamped(to: lines.indices)].map(\.box.right).max() ?? upper.box.right
            let (indent, least): (Double, Double) = (lower.box.left - upper.box.left, Phrase.space * lower.size)
            let isCentred: Bool = abs(lower.box.middle.x - upper.box.middle.x) < least / 4
            let changesSize: Bool = abs(lower.size - upper.size) > Limits.sizeTolerance * lower.size
            return Step(
                shift: abs(indent) < least || isCentred ? 0 : indent > 0 ? 1 : -1,
                hasRoom: margin - upper.box.right > frame.box(lower.line.words[0].box).width + lower.size,
                hasStop: endsSentence(upper) && !lower.beginsInLowerCase,
                isBreak: changesSize || usual > 0 && pitches[index] > Limits.widerPitch * usual)
        }
    }

    private func endsSentence(_ line: Phrase) -> Bool {
        // A quotation mark or a bracket may follow the stop.
        line.line.words[line.line.words.count - 1].text.unicodeScalars.suffix(2).contains {
            $0.properties.isTerminalPunctuation && !",;".unicodeScalars.contains($0)
        }
    }
}
