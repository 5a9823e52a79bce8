// What a profile asks for besides the text, page by page.

import CTesseract
import ClusterModel

/// The parts of one page in each output, as `OutputBody` describes them.
struct PageOutputs {
    var hocr: String = ""
    var alto: String = ""
    var tsv: String = ""
    var words: String = ""
    var layer = PageLayer()

    /// `OCR_OUTPUT_*` of what Tesseract must give for some outputs.
    static func flags(_ outputs: [Profile.Output]) -> UInt32 {
        outputs.reduce(0) { flags, output in
            switch output {
            case .text: flags
            case .hocr: flags | UInt32(OCR_OUTPUT_HOCR)
            case .alto: flags | UInt32(OCR_OUTPUT_ALTO)
            case .tsv: flags | UInt32(OCR_OUTPUT_TSV)
            case .words: flags | UInt32(OCR_OUTPUT_WORDS)
            case .pdf, .pdfLayer: flags | UInt32(OCR_OUTPUT_LAYER)
            }
        }
    }
}

extension PageOutputs {
    /// A page without words.
    init(emptyPage number: Int, width: Int, height: Int, resolution: Int) {
        self.init(
            hocr: "  <div class='ocr_page' id='page_\(number)' title='image \"unknown\"; bbox 0 0 \(width) \(height); "
                + "ppageno \(number - 1); scan_res \(resolution) \(resolution)'>\n  </div>\n",
            alto:
                "\t\t<Page WIDTH=\"\(width)\" HEIGHT=\"\(height)\" PHYSICAL_IMG_NR=\"\(number)\" ID=\"page_\(number)\">\n"
                + "\t\t\t<PrintSpace HPOS=\"0\" VPOS=\"0\" WIDTH=\"\(width)\" HEIGHT=\"\(height)\">\n"
                + "\t\t\t</PrintSpace>\n\t\t</Page>\n",
            tsv: "1\t\(number)\t0\t0\t0\t0\t0\t0\t\(width)\t\(height)\t-1\t\n", words: "[]\n")
    }

    /// What Tesseract gave, without the layer. It is repaired where it is no UTF-8, as the text is.
    init(_ page: ocr_page) {
        func text(_ part: UnsafeMutablePointer<CChar>?) -> String { part.map { String(cString: $0) } ?? "" }
        self.init(hocr: text(page.hocr), alto: text(page.alto), tsv: text(page.tsv), words: text(page.words))
    }
}

/// The outputs of one job as they grow.
struct OutputCollector {
    private let kinds: [Profile.Output]
    private var bytes: [Profile.Output: [UInt8]] = [:]
    /// One for each page so far.
    private(set) var layers: [PageLayer] = []

    /// - Parameter outputs: doubled ones count once; the text is not made here.
    init(_ outputs: [Profile.Output]) {
        kinds = Profile.Output.allCases.filter { $0 != .text && outputs.contains($0) }
    }

    /// Takes the next page.
    ///
    /// - Throws: `tooManyBytes` when an output has grown beyond what can be stored.
    mutating func take(_ page: PageOutputs) throws(Failure) {
        layers.append(page.layer)
        for kind in kinds {
            let part: String =
                switch kind {
                case .hocr: page.hocr
                case .alto: ALTOCorrections.applied(to: page.alto)
                case .tsv: page.tsv
                case .words: page.words
                case .pdfLayer: page.layer.line
                case .text, .pdf: ""
                }
            bytes[kind, default: []] += part.utf8
            guard bytes[kind, default: []].count <= Limits.outputByteCount else {
                throw Failure(
                    .tooManyBytes, "output \(kind.rawValue) has more than \(Limits.outputByteCount >> 20) MiB")
            }
        }
    }

    /// The outputs, in the order of `Profile.Output`.
    ///
    /// - Parameter document: makes the self-contained PDF, of at most so many bytes.
    func finish(document: (Int) throws(Failure) -> [UInt8]) throws(Failure) -> [OutputBody] {
        var bytes: [Profile.Output: [UInt8]] = bytes
        if kinds.contains(.pdf) {
            // The others are stored at less than a quarter of their size, and the text as it is.
            let others: Int = bytes.values.reduce(0) { $0 + $1.count } / 4 + Limits.resultByteCount / 16
            bytes[.pdf] = try document(Limits.resultByteCount - others)
        }
        return kinds.map { OutputBody(kind: $0, bytes: bytes[$0] ?? []) }
    }
}
