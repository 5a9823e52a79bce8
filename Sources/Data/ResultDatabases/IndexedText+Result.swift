// What a result says to a search index: its texts, and from its page models the confidence and the position of each word.

import ClusterModel
import Ledger
import PageFormats
import PageModel
internal import SearchWords

extension IndexedText {
    package init(_ result: JobResult) {
        self.init(pages: result.pages.map(\.text), filePageCount: result.filePageCount)
        layout = { [pages = result.pages] index in pages[index].stored?.layout(in: pages[index].text) }
    }
}

extension StoredPage {
    /// Bytes between two words of a text. Those of a fallback engine may have markup there.
    private static let gapLimit: Int = 1 << 10

    fileprivate func layout(in text: String) -> WordLayout {
        let (all, bytes): ([(word: Word, position: WordPosition)], [UInt8]) = (page.positionedWords, Array(text.utf8))
        let ranges: [Range<Int>?] = WordLayout.ranges(of: all.map(\.word.text), in: bytes, gapLimit: Self.gapLimit)
        let found: [Int] = all.indices.filter { ranges[$0] != nil }
        let words: [WordLayout.Word] = found.map { index in
            let word: Word = all[index].word
            // The text of a PDF and that of a fallback engine have no confidence for each word.
            let isMeasured: Bool = [.tesseract, .lineModel, .handwriting].contains(word.source)
            return WordLayout.Word(
                range: ranges[index] ?? 0..<0, confidence: isMeasured ? Double(word.confidence) / 100 : nil,
                isHandwritten: word.source == .handwriting,
                alternatives: word.alternatives.map { ($0.text, Double($0.confidence) / 100) })
        }
        return WordLayout(words: words) { indices in
            let line: Int = all[found[indices.lowerBound]].position.line
            let box = PageBox(around: found[indices].filter { all[$0].position.line == line }.map { all[$0].word.box })
            guard box.area > 0 else { return nil }
            let (left, top, right, bottom) = geometry.output.box(box)
            return WordLocation(line: line, box: [left, top, right, bottom], corners: pictureCorners(of: box))
        }
    }
}
