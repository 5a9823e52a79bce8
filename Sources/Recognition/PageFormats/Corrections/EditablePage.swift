// A page with its corrections applied, line by line (docs/guides/corrections.md).
//
// Invariant: it depends only on the machine's reading and the set of corrections, so every replica derives the same text.

import ClusterModel
import PageModel

/// A line as people edit it.
package struct EditableLine: Hashable, Sendable {
    /// Empty if the line is deleted.
    package var text: String
    /// The machine's reading. Empty if it has missed the line.
    package var recognised: String
    package var box: PageBox
    /// The current corrections that lie on it, and the IDs of those that `text` does not show.
    var corrections: [Correction] = []
    var hiddenIDs: [UInt64] = []
    /// The texts that those corrections have replaced, the latest first.
    package var earlier: [String] = []

    /// Whether a person has written or confirmed `text`.
    package var isCorrected: Bool { corrections.count > hiddenIDs.count }
    /// The texts that have lost to a concurrent edit, or whose line is not on the present scan.
    package var unapplied: [String] { corrections.filter { hiddenIDs.contains($0.id) }.compactMap(\.text) }
}

/// The lines of one page of a result.
package struct EditablePage: Sendable {
    /// In its file, from 1.
    package let number: Int
    /// With the corrections. Deleted lines are still there, without words.
    package private(set) var stored: StoredPage
    /// In reading order, followed by a line without text for each correction that fits nowhere.
    package private(set) var lines: [EditableLine] = []
    /// False for a result without a page model, whose boxes only tell the order of its lines.
    package let hasBoxes: Bool
    let scan: UInt64
    /// `CorrectedPage.share`.
    private(set) var share: Int = 0

    /// - Parameter corrections: nil for those that the page shows.
    package init(_ given: PageResult, number: Int, scan: UInt64, corrections: Corrections? = nil) {
        let model: StoredPage? = given.uncorrected.stored
        (self.number, self.scan, hasBoxes) = (number, scan, model != nil)
        stored = model ?? StoredPage(Page(stacking: given.uncorrected.text))
        let all: Corrections = corrections ?? given.corrected?.corrections ?? .none
        apply(all.current)
        for index in lines.indices where !lines[index].corrections.isEmpty {
            var replaced: Set<UInt64> = Set(lines[index].corrections.flatMap(\.replaces))
            while case let more = all.all.filter({ replaced.contains($0.id) }).flatMap(\.replaces),
                !replaced.isSuperset(of: more)
            {
                replaced.formUnion(more)
            }
            lines[index].earlier = all.all.reversed().filter { replaced.contains($0.id) }.compactMap(\.text)
        }
    }

    private mutating func apply(_ current: [Correction]) {
        let machine: [Line] = stored.page.lines
        var entries: [EditableLine] = machine.map { EditableLine(text: $0.text, recognised: $0.text, box: $0.box) }
        var changes: [(span: LineSpan, words: [Word], text: String?, box: PageBox)] = []
        var (added, lost): ([EditableLine], [EditableLine]) = ([], [])
        // The latest comes first, and so wins its words.
        for correction in current.reversed() {
            let (box, text): (PageBox, String) = (stored.box(at: correction.corners), correction.text ?? "")
            let found: [LineSpan] = spans(of: correction, at: box, among: machine)
            // After a second pass, the box of a line may reach words that belong to the correction of the next one.
            let free: [LineSpan] = found.filter { span in
                !changes.contains {
                    $0.span.overlaps(span) && 2 * abs($0.box.middle.y - box.middle.y) > min($0.box.height, box.height)
                }
            }
            let spans: [LineSpan] = free.isEmpty ? found : free
            for span in spans { entries[span.line].corrections.append(correction) }
            if let rival = changes.first(where: { change in spans.contains(where: change.span.overlaps) }) {
                for span in spans where rival.text != text { entries[span.line].hiddenIDs.append(correction.id) }
            } else if !spans.isEmpty {
                changes += zip(spans, machine.words(of: text, over: spans, in: box)).map { ($0, $1, text, box) }
            } else if let same = added.firstIndex(where: { $0.box == box }) {
                added[same].corrections.append(correction)
                if added[same].text != text { added[same].hiddenIDs.append(correction.id) }
            } else if correction.page == number, correction.scan == scan,
                correction.recognised.isEmpty || correction.hasBox && hasBoxes
            {
                added.append(EditableLine(text: text, recognised: "", box: box, corrections: [correction]))
            } else if !text.isEmpty || correction.scan != scan {
                lost.append(
                    EditableLine(
                        text: "", recognised: "", box: box, corrections: [correction], hiddenIDs: [correction.id]))
            }
        }
        let replaced: [Word] = changes.flatMap { machine[$0.span.line].words[$0.span.words] }
        func errors(_ words: [Word]) -> Float { words.reduce(0) { $0 + 101 - $1.confidence } }
        share = machine.isEmpty ? (added.isEmpty ? 0 : 100) : Int(100 * errors(replaced) / errors(stored.page.words))
        var index: Int = 0
        stored.page.changeLines { line in
            for change in changes.filter({ $0.span.line == index }).sorted(by: { $1.span.precedes($0.span) }) {
                line.words.replaceSubrange(change.span.words, with: change.words)
            }
            entries[index].text = line.text
            index += 1
        }
        if replaced.contains(where: { $0.source == .ocrLayer && $0.isInPDF }) { replaceLayerOfPDF() }
        added.sort { $0.box.middle.y < $1.box.middle.y }
        let inserted: [Line] = added.map { stored.page.insert(Page.words(of: $0.text), at: $0.box) }
        var rest: ArraySlice<EditableLine> = entries[...]
        lines = stored.page.lines.compactMap { inserted.firstIndex(of: $0).map { added[$0] } ?? rest.popFirst() } + lost
    }

    /// The hidden text of a PDF can only be removed as a whole.
    private mutating func replaceLayerOfPDF() {
        stored.layer.replacesHiddenText = true
        stored.page.changeLines { line in
            for index in line.words.indices where line.words[index].source != .nativeText {
                line.words[index].isInPDF = false
            }
        }
    }

    // MARK: Making corrections

    /// What to do with one line.
    package enum Edit: Hashable, Sendable {
        /// An index into `lines`, and its new text. Nil restores the machine's reading.
        case set(line: Int, text: String?)
        case add(text: String, box: PageBox)
    }

    /// The index of a line that somebody has seen with a number and a text. Others may have added lines above it since.
    package func index(ofLine number: Int, expecting seen: String?) throws(OperationError) -> Int {
        guard lines.indices.contains(number - 1) else {
            throw .notFound("page \(self.number) has \(lines.count) lines, and no line \(number)")
        }
        let line: EditableLine = lines[number - 1]
        guard let seen, seen != line.text else { return number - 1 }
        let same: [Int] = lines.indices.filter { lines[$0].text == seen }
        guard same.count == 1, !([line.recognised] + line.earlier).contains(seen) else {
            throw .refused(
                "line-changed", "line \(number) has been changed to \"\(line.text)\"",
                hint: "check the new text, and save again")
        }
        return same[0]
    }

    /// The corrections that make some edits. Throws for a text that no format can hold.
    package func corrections(for edits: [Edit], seconds: Int64, using random: inout some RandomNumberGenerator)
        throws(OperationError) -> [Correction]
    {
        var wanted: [(line: EditableLine, text: String?)] = edits.map { edit in
            switch edit {
            case .set(let line, let text): (lines[line], text)
            case .add(let text, let box): (EditableLine(text: "", recognised: "", box: box), text)
            }
        }
        for index in wanted.indices {
            guard let text = wanted[index].text else { continue }
            guard text.utf8.count <= Correction.textByteLimit,
                !text.unicodeScalars.contains(where: { $0 < " " && $0 != "\t" || $0.properties.isNoncharacterCodePoint }
                )
            else {
                throw .badUsage(
                    "a line of page \(number) has a control character or over \(Correction.textByteLimit >> 10) KiB",
                    hint: "remove the character, or shorten the line")
            }
            wanted[index].text = EditedPage.words(in: text).joined(separator: " ")
        }
        // A second pass may have divided a corrected line. Its other parts keep their text.
        while case let replaced = Set(wanted.flatMap(\.line.corrections)),
            let other = lines.first(where: { line in
                line.corrections.contains(where: replaced.contains) && !wanted.contains { $0.line == line }
            })
        {
            wanted.append((other, other.text))
        }
        let isBlank: Bool = lines.allSatisfy(\.recognised.isEmpty)
        return wanted.map { line, text in
            Correction(
                id: random.next(), seconds: seconds, page: number, scan: scan, corners: stored.corners(of: line.box),
                hasBox: hasBoxes && !isBlank, recognised: line.recognised,
                text: line.recognised.isEmpty && text == "" ? nil : text, replaces: line.corrections.map(\.id))
        }
    }
}

extension JobResult {
    /// Its pages for editing.
    package func editablePages(firstPage: Int) -> [EditablePage] {
        pages.enumerated().map { EditablePage($1, number: firstPage + $0, scan: scan) }
    }

    /// Makes a whole result show these corrections, and no others.
    package mutating func show(_ corrections: Corrections, firstPage: Int) {
        for index in pages.indices {
            let own = Corrections(corrections.all.filter { min(max($0.page - firstPage, 0), pages.count - 1) == index })
            pages[index] = pages[index].uncorrected
            guard !own.isEmpty else { continue }
            let edited = EditablePage(pages[index], number: firstPage + index, scan: scan, corrections: own)
            var kept = CorrectedPage(own, of: pages[index])
            (kept.share, kept.hiddenIDs) = (min(max(edited.share, 0), 100), edited.lines.flatMap(\.hiddenIDs))
            pages[index].corrected = kept
            guard edited.lines.contains(where: \.isCorrected) else { continue }
            var stored: StoredPage = edited.stored
            stored.page.tidy()
            let (text, wordCount): (String, Int) = (stored.page.text, stored.page.words.count)
            (pages[index].text, pages[index].wordCount, pages[index].isBlank) = (text, wordCount, wordCount == 0)
            pages[index].model = edited.hasBoxes ? stored.encode(text: text) ?? [] : []
        }
        // Exports make a PDF from the page model and the original, unless the result has one.
        outputs.removeAll { $0.kind == .pdf }
        rewriteOutputs()
    }
}
