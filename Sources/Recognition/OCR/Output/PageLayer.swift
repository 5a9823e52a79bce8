// A page's text layer as the PDF writer takes it.

import CPoppler
import ClusterModel
import NativeText
import PageFormats
import PageModel

extension PageLayer {
    /// The longest side that PDF allows.
    private static let pointLimit: Double = 14_400

    /// Adds the words that a page shows as text, and an earlier OCR layer that this one does not replace.
    ///
    /// - Throws: `undecodable`, `outOfMemory`, `tooManyPixels`.
    mutating func addOwnText(ofPage number: Int, of document: PDFDocument) throws(Failure) {
        guard let drawn = try PDFPage(number, of: document) else { return }
        var page: Page = drawn.sheet(
            number: number, lines: drawn.text.shown + (replacesHiddenText ? [] : drawn.text.layer))
        page.replaceWords { word in
            var copy: Word = word
            copy.isInPDF = false
            return copy
        }
        var own = PageLayer()
        own.setText(page, drawn.geometry)
        if !own.operators.isEmpty { operators = "q \(own.operators) Q \(operators)" }
    }

    /// Calls `body` with the layer as the writer takes it.
    ///
    /// - Parameters:
    ///   - straightens: whether the page is to be turned by its skew.
    ///   - removing: the text that the page loses.
    func with<Value>(straightens: Bool, removing: TextKinds = [], _ body: (pdf_layer) -> Value) -> Value {
        operators.withCString { operators in
            body(
                pdf_layer(
                    operators: operators, removed_text: removing.rawValue, quarter_turns: Int32(quarterTurns),
                    skew_degrees: straightens ? skewDegrees : 0))
        }
    }

    /// Reads a `line` without its line feed. An empty one is the default.
    ///
    /// - Throws: `engineError` for anything else.
    init(line: some Collection<UInt8>) throws(Failure) {
        self.init()
        guard !line.isEmpty else { return }
        let fields: [String] = line.split(separator: 0x20, maxSplits: 5, omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard fields.count == 6, let width = Double(fields[0]), let height = Double(fields[1]),
            let turns = Int(fields[2]),
            let skew = Double(fields[3]), [width, height].allSatisfy((0...Self.pointLimit).contains),
            (0...3).contains(turns), abs(skew) <= 90
        else { throw Failure(.engineError, "the stored text layer is damaged") }
        (self.width, self.height, quarterTurns, skewDegrees, operators) = (width, height, turns, skew, fields[5])
        (replacesHiddenText, isRepaired) = (fields[4].contains("h"), fields[4].contains("r"))
        (isArchival, hasNoCoveredWords) = (fields[4].contains("a"), fields[4].contains("u"))
    }
}
