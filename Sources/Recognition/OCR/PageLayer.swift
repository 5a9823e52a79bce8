// What the cluster stores of a page for its searchable PDF (docs/internals/workers.md#text-layers).

import CPageText
import CPoppler
import CTesseract
import ClusterModel
import PageLayout

/// The invisible text of one page, and how it joins the original. The default leaves a page as it is.
struct PageLayer: Hashable {
    /// Of the page for an image, in points. 0 for a page of a PDF, and for one that was not read.
    var width: Double = 0
    var height: Double = 0
    /// Clockwise: by which the page was found to be upright, and level.
    var quarterTurns: Int = 0
    var skewDegrees: Double = 0
    var replacesHiddenText: Bool = false
    /// Whether the image is damaged, so that a viewer could not be trusted with its own bytes.
    var isRepaired: Bool = false
    var isArchival: Bool = false
    /// As in `pdf_layer`.
    var operators: String = ""

    /// Longer sheets are scans whose resolution nobody wrote down.
    private static let longestInches: Double = 25
    private static let usualInches: Double = 11.8
    /// The longest side that PDF allows.
    private static let pointLimit: Double = 14_400

    /// Gives the page the size of an image. Without a credible resolution that is taken for a sheet of A4 or less.
    mutating func setSize(width pixelsAcross: Int, height pixelsDown: Int, resolution stated: Int) {
        let side = Double(max(pixelsAcross, pixelsDown))
        var resolution = Double(stated)
        if side > Self.longestInches * resolution {
            let usual: [Double] = [100, 150, 200, 300, 400, 600]
            resolution = usual.first { side <= Self.usualInches * $0 } ?? (side / Self.usualInches).rounded(.down) + 1
        }
        (width, height) = (Double(pixelsAcross) * 72 / resolution, Double(pixelsDown) * 72 / resolution)
    }

    /// Takes the operators that Tesseract's words gave for the pixels of the file.
    mutating func setText(_ found: UnsafeMutablePointer<CChar>?, shown: PageMap) {
        guard let found, found.pointee != 0 else { return }
        let map: PageMap = shown.then(.scale(Double(PDF_LAYER_SIDE), Double(PDF_LAYER_SIDE)))
        operators = Self.text(map) + "cm " + String(cString: found)
    }

    /// Adds the words that a page shows as text, and an earlier OCR layer that this one does not replace.
    ///
    /// - Throws: `undecodable`, `outOfMemory`, `tooManyPixels`.
    mutating func addOwnText(ofPage number: Int, of document: PDFDocument, limits: RecognitionLimits) throws(Failure) {
        let kinds: TextKinds = document.textKinds(ofPage: number)
        let rendering = try document.rendering(ofPage: number, document.pageInfo(atPage: number), limits: limits)
        var words: [TypesetWord] = []
        if !kinds.isDisjoint(with: .painted) {
            let page: DecodedPage = try document.render(page: number, limits: limits)
            words = try document.paintedText(ofPage: number, page, rendering, limits: limits)?.visible ?? []
        }
        if kinds.contains(.hidden), !replacesHiddenText {
            words += TypesetWord.assembled(try document.pieces(.hidden, ofPage: number, rendering, limits: limits))
        }
        guard !words.isEmpty else { return }
        let side = Double(PDF_LAYER_SIDE)
        let toLayer: PageMap = .scale(side / Double(rendering.width), side / Double(rendering.height))
        let shown: [String] = words.map { word in
            let (box, units) = (word.levelBox, String(String.UnicodeScalarView(word.scalars)).utf16)
            // A glyph of the layer's font is half a unit wide, and reaches a fifth below its baseline.
            let map: PageMap = PageMap.scale(2 * box.width / Double(units.count), -word.size)
                .then(.shift(box.left, box.bottom - word.size / 5)).then(word.levelToPage).then(toLayer)
            let codes: String = units.map { String(0x10000 + Int($0), radix: 16).dropFirst() }.joined()
            return Self.text(map) + "Tm<\(codes)\(word.hasSpaceAfter ? "0020" : "")>Tj "
        }
        operators = "BT 3 Tr /OCRLayer 1 Tf \(shown.joined())ET " + operators
    }

    /// "WIDTH HEIGHT TURNS SKEW FLAGS OPERATORS", with its line feed.
    var line: String {
        let flags: String = "-" + (replacesHiddenText ? "h" : "") + (isRepaired ? "r" : "") + (isArchival ? "a" : "")
        return
            "\(Self.text(width)) \(Self.text(height)) \(quarterTurns) \(Self.text(skewDegrees)) \(flags) \(operators)\n"
    }

    private static func text(_ map: PageMap) -> String {
        [map.a, map.b, map.c, map.d, map.x, map.y].map { text($0) + " " }.joined()
    }

    /// With at most six decimals and never an exponent, which PDF does not have.
    private static func text(_ value: Double) -> String {
        let millionths = value.isFinite ? Int(min(abs(value) * 1e6, 1e18).rounded()) : 0
        var decimals = String(1_000_000 + millionths % 1_000_000).dropFirst()
        while decimals.last == "0" { decimals.removeLast() }
        return (value < 0 && millionths > 0 ? "-" : "") + String(millionths / 1_000_000) + (decimals.isEmpty ? "" : ".")
            + decimals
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
}

extension PageLayer {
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
        self.init(
            width: width, height: height, quarterTurns: turns, skewDegrees: skew,
            replacesHiddenText: fields[4].contains("h"), isRepaired: fields[4].contains("r"),
            isArchival: fields[4].contains("a"), operators: fields[5])
    }
}
