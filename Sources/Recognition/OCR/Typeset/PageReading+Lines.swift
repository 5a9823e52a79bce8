// The lines of a reading that has kept its layout, to be changed in Swift.

import CTesseract
import ClusterModel
import PageLayout

extension PageReading {
    /// In reading order.
    ///
    /// - Throws: `outOfMemory`.
    func lines() throws(Failure) -> [PositionedLine] {
        var count: Int = 0
        guard let start = ocr_page_lines(&page, &count) else {
            throw Failure(.outOfMemory, "no memory for the lines of the page")
        }
        return UnsafeBufferPointer(start: start, count: count).map { line in
            var own = PositionedLine(
                words: UnsafeBufferPointer(start: line.words, count: line.word_count).map {
                    PositionedWord(
                        text: String(cString: $0.text), box: PageBox($0.box), confidence: $0.confidence,
                        spaces: Int($0.spaces), isRightToLeft: $0.is_right_to_left, isTypeset: $0.is_typeset)
                }, box: PageBox(line.box), quarterTurns: Int(line.quarter_turns))
            (own.baseline, own.slope, own.height) = (line.baseline, line.slope, line.height)
            own.paragraph = Int(line.paragraph)
            own.table = line.table > 0 ? Int(line.table) : nil
            if line.table > 0 { own.cell = (max(Int(line.row) - 1, 0), max(Int(line.column) - 1, 0)) }
            return own
        }
    }

    /// Gives the lines other words, and writes the outputs again.
    ///
    /// - Parameters:
    ///   - judgesInk: whether to find out again if much ink lies outside the words.
    ///   - isLayerOnly: changes nothing but the text layer.
    /// - Throws: `outOfMemory`.
    func replace(
        _ lines: [PositionedLine], of decoded: borrowing DecodedPage, _ job: PageJob, judgesInk: Bool, isLayerOnly: Bool
    ) throws(Failure) {
        var request = ocr_request(decoded, number: job.number, profile: job.profile)
        let image: OpaquePointer? = judgesInk ? decoded.image : nil
        try Self.check(
            lines.withCLines { ocr_page_replace_lines(&page, &request, $0.baseAddress, $0.count, image, isLayerOnly) })
    }

    /// - Throws: `outOfMemory`, which is all that can go wrong without recognition.
    static func check(_ status: ocr_status) throws(Failure) {
        guard status == OCR_STATUS_DONE else { throw Failure(.outOfMemory, "no memory for the words of the page") }
    }
}

extension [PositionedLine] {
    /// Whether most of their letters are of a right-to-left script.
    var areRightToLeft: Bool {
        let scalars = lazy.flatMap(\.words).flatMap(\.text.unicodeScalars)
        return scalars.contains(where: BidiOrder.isRightToLeft) && PositionedLine.rightToLeftShare(scalars) > 0.5
    }

    /// Calls `body` with the lines as C takes them.
    func withCLines<Value>(_ body: (UnsafeBufferPointer<ocr_line>) -> Value) -> Value {
        let all: [PositionedWord] = flatMap(\.words)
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
                        rank: Int32(clamping: line.rank ?? -1), table: Int32(clamping: line.table ?? 0),
                        words: words.baseAddress?.advanced(by: first), word_count: line.words.count, row: 0, column: 0,
                        paragraph: 0)
                }
                return lines.withUnsafeBufferPointer(body)
            }
        }
    }
}
