// The lines of a reading that has kept its layout, to be changed in Swift.

import CTesseract
import ClusterModel

extension PageReading {
    /// In reading order.
    ///
    /// - Throws: `outOfMemory`.
    func lines() throws(Failure) -> [PlacedLine] {
        var count: Int = 0
        guard let start = ocr_page_lines(&page, &count) else {
            throw Failure(.outOfMemory, "no memory for the lines of the page")
        }
        return UnsafeBufferPointer(start: start, count: count).map { line in
            var own = PlacedLine(
                words: UnsafeBufferPointer(start: line.words, count: line.word_count).map {
                    PlacedWord(
                        text: String(cString: $0.text), box: PageBox($0.box), confidence: $0.confidence,
                        spaces: Int($0.spaces), isRightToLeft: $0.is_right_to_left, isTypeset: $0.is_typeset)
                }, box: PageBox(line.box), quarterTurns: Int(line.quarter_turns))
            (own.baseline, own.slope, own.height) = (line.baseline, line.slope, line.height)
            return own
        }
    }
}

extension [PlacedLine] {
    /// Calls `body` with the lines as C takes them.
    func withCLines<Value>(_ body: (UnsafeBufferPointer<ocr_line>) -> Value) -> Value {
        let all: [PlacedWord] = flatMap(\.words)
        let texts: [CChar] = all.flatMap(\.text.utf8CString)
        return texts.withUnsafeBufferPointer { texts in
            var offset: Int = 0
            let words: [ocr_word] = all.map { word in
                defer { offset += word.text.utf8.count + 1 }
                return ocr_word(
                    text: texts.baseAddress?.advanced(by: offset), box: ocr_box(word.box), confidence: word.confidence,
                    spaces: Int32(word.spaces), is_right_to_left: word.isRightToLeft, is_typeset: word.isTypeset)
            }
            return words.withUnsafeBufferPointer { words in
                var first: Int = 0
                let lines: [ocr_line] = map { line in
                    defer { first += line.words.count }
                    return ocr_line(
                        box: ocr_box(line.box), quarter_turns: Int32(line.quarterTurns), baseline: line.baseline,
                        slope: line.slope, height: line.height, may_join: line.mayJoin, begins_block: line.beginsBlock,
                        rank: Int32(clamping: line.rank ?? -1),
                        words: words.baseAddress?.advanced(by: first), word_count: line.words.count)
                }
                return lines.withUnsafeBufferPointer(body)
            }
        }
    }
}
