// hOCR, ALTO, TSV and words for text that Tesseract did not read, in the form in which it writes its own.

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

    /// Adds blocks behind those that the page has. Their words have a confidence of 100.
    mutating func add(_ text: TypesetText, page number: Int, width: Int, height: Int) {
        let writer = BlockWriter(blocks: text.blocks, page: number, width: Double(width), height: Double(height))
        Self.insert(writer.hocr, in: &hocr, beforeLastLines: 1)
        Self.insert(writer.alto, in: &alto, beforeLastLines: 2)
        if !tsv.isEmpty {
            let known: [Int] = tsv.split(separator: "\n").compactMap {
                $0.split(separator: "\t").dropFirst(2).first.flatMap { Int($0) }
            }
            tsv += writer.tsv(afterBlock: known.max() ?? 0)
        }
        guard words.hasSuffix("]\n"), !text.blocks.isEmpty else { return }
        // A word ends with `"line":N,"block":N}`.
        let last: [Int] = words.split(separator: ":").suffix(2).compactMap { Int($0.prefix(while: \.isNumber)) }
        let added: String = writer.words(afterLine: last.first ?? 0, block: last.last ?? 0)
        words = words.dropLast(2) + (last.isEmpty ? "" : ",") + added + "]\n"
    }

    private static func insert(_ part: @autoclosure () -> String, in page: inout String, beforeLastLines count: Int) {
        guard !page.isEmpty else { return }
        let end: Int = page.utf8.split(separator: 0x0A).suffix(count).reduce(0) { $0 + $1.count + 1 }
        page.insert(contentsOf: part(), at: page.utf8.index(page.endIndex, offsetBy: -end))
    }
}

private struct BlockWriter {
    let blocks: [[TypesetText.Line]]
    let page: Int
    let width: Double
    let height: Double

    private func sides(_ box: PageBox) -> [Int] {
        zip([box.left, box.top, box.right, box.bottom], [width, height, width, height]).map {
            Int(min(max($0, 0), $1).rounded())
        }
    }

    /// Left, top, width and height.
    private func sizes(_ box: PageBox) -> [Int] {
        let sides: [Int] = sides(box)
        return [sides[0], sides[1], sides[2] - sides[0], sides[3] - sides[1]]
    }

    private func box(_ block: [TypesetText.Line]) -> PageBox { block.reduce(block[0].box) { $0.union($1.box) } }

    private func escaped(_ text: String, _ escapes: [Unicode.Scalar: String]) -> String {
        text.unicodeScalars.map { escapes[$0] ?? ($0.value < 0x20 || $0.value | 1 == 0xFFFF ? "\u{FFFD}" : String($0)) }
            .joined()
    }

    private func xml(_ text: String) -> String {
        escaped(text, ["&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&quot;", "'": "&#39;"])
    }

    var hocr: String {
        func title(_ box: PageBox) -> String { "bbox " + sides(box).map(String.init).joined(separator: " ") }
        var text: String = ""
        for (b, block) in blocks.enumerated() {
            text += "   <div class='ocr_carea' id='block_\(page)_t\(b)' title=\"\(title(box(block)))\">\n"
            text += "    <p class='ocr_par' id='par_\(page)_t\(b)' title=\"\(title(box(block)))\">\n"
            for (l, line) in block.enumerated() {
                let angle: String = line.quarterTurns == 0 ? "" : "; textangle \(360 - 90 * line.quarterTurns)"
                text +=
                    "     <span class='ocr_line' id='line_\(page)_t\(b)_\(l)' title=\"\(title(line.box))\(angle)\">\n"
                for (w, word) in line.words.enumerated() {
                    text += "      <span class='ocrx_word' id='word_\(page)_t\(b)_\(l)_\(w)' "
                    text += "title='\(title(word.box)); x_wconf 100'>\(xml(word.text))</span>\n"
                }
                text += "     </span>\n"
            }
            text += "    </p>\n   </div>\n"
        }
        return text
    }

    /// `ALTOCorrections` measures the spaces.
    var alto: String {
        func place(_ box: PageBox) -> String {
            zip(["HPOS", "VPOS", "WIDTH", "HEIGHT"], sizes(box)).map { "\($0)=\"\($1)\"" }.joined(separator: " ")
        }
        var text: String = ""
        for (b, block) in blocks.enumerated() {
            let angle: String = block[0].quarterTurns == 0 ? "" : " ROTATION=\"\(360 - 90 * block[0].quarterTurns)\""
            text += "\t\t\t\t<TextBlock ID=\"p\(page)_block_t\(b)\" \(place(box(block)))\(angle)>\n"
            for (l, line) in block.enumerated() {
                text += "\t\t\t\t\t<TextLine ID=\"p\(page)_line_t\(b)_\(l)\" \(place(line.box))>\n"
                for (w, word) in line.words.enumerated() {
                    text += "\t\t\t\t\t\t<String ID=\"p\(page)_string_t\(b)_\(l)_\(w)\" \(place(word.box)) WC=\"1.00\" "
                    text += "CONTENT=\"\(xml(word.text))\"/>\(w + 1 < line.words.count ? "<SP />" : "")\n"
                }
                text += "\t\t\t\t\t</TextLine>\n"
            }
            text += "\t\t\t\t</TextBlock>\n"
        }
        return text
    }

    func tsv(afterBlock first: Int) -> String {
        var text: String = ""
        func row(_ level: Int, _ numbers: [Int], _ box: PageBox, _ end: String = "-1\t") {
            text += ([level, page] + numbers + sizes(box)).map { "\($0)\t" }.joined() + end + "\n"
        }
        for (b, block) in zip((first + 1)..., blocks) {
            row(2, [b, 0, 0, 0], box(block))
            row(3, [b, 1, 0, 0], box(block))
            for (l, line) in zip(1..., block) {
                row(4, [b, 1, l, 0], line.box)
                for (w, word) in zip(1..., line.words) {
                    row(5, [b, 1, l, w], word.box, "100.000000\t" + escaped(word.text, [:]))
                }
            }
        }
        return text
    }

    /// The members of a JSON array.
    func words(afterLine firstLine: Int, block firstBlock: Int) -> String {
        var (members, lineNumber) = ([String](), firstLine)
        for (blockNumber, block) in zip((firstBlock + 1)..., blocks) {
            for line in block {
                lineNumber += 1
                members += line.words.map { word in
                    "{\"text\":\"\(escaped(word.text, ["\"": "\\\"", "\\": "\\\\"]))\",\"confidence\":100.00,\"box\":["
                        + sides(word.box).map(String.init).joined(separator: ",")
                        + "],\"line\":\(lineNumber),\"block\":\(blockNumber)}"
                }
            }
        }
        return members.joined(separator: ",")
    }
}
