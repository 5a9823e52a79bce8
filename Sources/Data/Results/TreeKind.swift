// The formats that have a document for each source: their names, and what surrounds the parts of a document.

import ClusterModel
import PageFormats
import PageModel

/// What stands in the files of a tree.
package enum TreeKind: String, CaseIterable, Sendable {
    case text, hocr, alto, tsv, words, pdf, tables, markdown, page, iiif

    /// Also takes "txt" and "md".
    package init?(typed name: String) { self.init(rawValue: ["txt": "text", "md": "markdown"][name] ?? name) }

    /// Whether one output can hold several documents.
    package var isConcatenable: Bool { self == .text || self == .tables || self == .markdown }

    /// "text, hocr, …", for messages.
    package static var names: String { allCases.map(\.rawValue).joined(separator: ", ") }

    /// What a result without page models must have for it.
    package var output: Profile.Output {
        switch self {
        case .text, .tables, .markdown, .page, .iiif: .text
        case .hocr: .hocr
        case .alto: .alto
        case .tsv: .tsv
        case .words: .words
        case .pdf: .pdf
        }
    }

    /// What is to be asked for, where the documents are written while their sources are still there.
    package var preferredOutput: Profile.Output { self == .pdf ? .pdfLayer : self == .markdown ? .hocr : output }

    /// The end of a file's name, with its dot.
    package var ending: String {
        switch self {
        case .text: ".txt"
        case .hocr: ".hocr"
        case .alto: ".alto.xml"
        case .tsv: ".tsv"
        case .words: ".words.jsonl"
        case .pdf: ".pdf"
        case .tables: ".csv"
        case .markdown: ".md"
        case .page: ".page.xml"
        case .iiif: ".iiif.json"
        }
    }

    /// Whether a result has what this is made of.
    package func isAvailable(in result: JobResult) -> Bool {
        if self == .page || self == .iiif { return result.hasModels }
        return output == .text || result.hasModels || [output, preferredOutput].contains { result.output($0) != nil }
    }

    /// Throws for a result of a release up to 0.4.
    func requireModels(of record: ExportRecord) throws(ExportError) {
        guard record.result?.hasModels == false else { return }
        throw ExportError(
            "\(record.source.text) was recognised by a release up to 0.4, which stored too little for \(rawValue)",
            hint: "submit it to a new batch")
    }

    /// The part of one job; nil where its result lacks it.
    func body(of result: JobResult, _ record: ExportRecord) -> [UInt8]? {
        if self == .text { return Array(result.text.utf8) }
        let offset: Int = record.joined?.offset ?? 0
        let image: String = XMLText.escape(record.source.fileName).split(
            separator: "'", omittingEmptySubsequences: false
        )
        .joined(separator: "&#39;")
        if self == .alto, result.hasModels {
            let pages: [StoredPage] = result.pages.compactMap { $0.stored(language: record.language, offset: offset) }
            if pages.count == result.pages.count { return pages.flatMap { PageFormat.alto.written($0) } }
        }
        if let format = PageFormat(rawValue: rawValue),
            let bytes = result.written(as: format, offset: offset, image: image)
        {
            return bytes
        }
        // Releases up to 0.4 stored only the finished parts, and so these must be patched.
        guard var bytes = result.output(output) else { return nil }
        if self != .pdf, let last = bytes.last, last != 0x0A { bytes.append(0x0A) }
        if offset > 0 { bytes = renumbered(bytes, by: offset) }
        return self == .hocr ? Self.naming(image, in: bytes) : bytes
    }

    /// A whole file of ALTO or PAGE for one page of a job. The image of a page in an archive is its member.
    func file(of page: StoredPage, number: Int, in given: ExportRecord) -> [UInt8] {
        var record: ExportRecord = given
        let member: String? = given.result?.pages.dropFirst(number - (given.page ?? 1)).first?.notes.member
        (record.joined, record.source) = (nil, member.map { SourceReference(path: "/" + $0) } ?? given.source)
        guard let result = record.result, let format = PageFormat(rawValue: rawValue) else { return [] }
        return head(record, result) + format.written(page, image: XMLText.escape(record.source.fileName)) + foot
    }

    /// Pages with higher numbers, also in their ids. What a page says cannot look like a mark: its quotes are entities.
    private func renumbered(_ pages: [UInt8], by offset: Int) -> [UInt8] {
        let marks: [[UInt8]] =
            switch self {
            case .hocr: [" id='", "; ppageno "].map { Array($0.utf8) }
            case .alto: [" ID=\"", " PHYSICAL_IMG_NR=\""].map { Array($0.utf8) }
            // The second column.
            case .tsv: (1...5).map { Array("\n\($0)\t".utf8) }
            case .text, .words, .pdf, .tables, .markdown, .page, .iiif: []
            }
        let digits: ClosedRange<UInt8> = UInt8(ascii: "0")...UInt8(ascii: "9")
        var (bytes, rest) = ([UInt8](), ([0x0A] + pages)[...])
        while let byte = rest.first {
            guard let mark = marks.first(where: { $0[0] == byte && rest.starts(with: $0) }) else {
                bytes.append(rest.removeFirst())
                continue
            }
            let name = rest.dropFirst(mark.count).prefix { $0 > 0x40 }
            let number = rest[name.endIndex...].prefix(while: digits.contains)
            bytes += rest[..<name.endIndex]
            bytes +=
                Int(String(decoding: number, as: UTF8.self)).map { Array(String($0 + offset).utf8) } ?? Array(number)
            rest = rest[number.endIndex...]
        }
        return Array(bytes.dropFirst())
    }

    /// Pages of hOCR with the name of their image, which a worker is not told. Quotes in their text are written otherwise.
    private static func naming(_ image: String, in pages: [UInt8]) -> [UInt8] {
        let unnamed = Array("title='image \"unknown\";".utf8)
        let named = Array("title='image \"\(image)\";".utf8)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(pages.count + named.count)
        var rest = pages[...]
        while let quote = rest.firstIndex(of: unnamed[6]) {
            let start = quote - 6
            guard start >= rest.startIndex, rest[start...].starts(with: unnamed) else {
                bytes += rest[...quote]
                rest = rest[(quote + 1)...]
                continue
            }
            bytes += rest[..<start]
            bytes += named
            rest = rest[(start + unnamed.count)...]
        }
        return bytes + rest
    }

    /// Placeholders for `count` missing pages, in formats that identify a page only by its position.
    func gap(of count: Int) -> [UInt8] {
        let page: [UInt8] = self == .text ? [0x0C] : self == .words ? Array("[]\n".utf8) : []
        return Array(repeatElement(page, count: max(count, 0)).joined())
    }

    /// Between the parts of one source: of texts, what stands between pages.
    var separator: [UInt8] { self == .text ? [0x0C] : [] }

    func head(_ record: ExportRecord, _ result: JobResult) -> [UInt8] {
        let source = XMLText.escape(record.document.fileName)
        switch self {
        case .text, .words, .pdf, .tables, .markdown, .iiif: return []
        case .page:
            // The schema requires dates. A result has none, and a repeated export must write the same bytes.
            let namespace: String = "http://schema.primaresearch.org/PAGE/gts/pagecontent/2019-07-15"
            return Array(
                """
                <?xml version="1.0" encoding="UTF-8"?>
                <PcGts xmlns="\(namespace)" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" \
                xsi:schemaLocation="\(namespace) \(namespace)/pagecontent.xsd">
                 <Metadata>
                  <Creator>\(XMLText.escape(([result.engine] + result.otherEngines).joined(separator: "; ")))</Creator>
                  <Created>1970-01-01T00:00:00Z</Created>
                  <LastChange>1970-01-01T00:00:00Z</LastChange>
                 </Metadata>

                """.utf8)
        case .tsv:
            return Array(
                ("level\tpage_num\tblock_num\tpar_num\tline_num\tword_num\tleft\ttop\twidth\theight\tconf\ttext\n").utf8
            )
        case .hocr:
            return Array(
                """
                <?xml version="1.0" encoding="UTF-8"?>
                <!DOCTYPE html PUBLIC "-//W3C//DTD XHTML 1.0 Transitional//EN"
                    "http://www.w3.org/TR/xhtml1/DTD/xhtml1-transitional.dtd">
                <html xmlns="http://www.w3.org/1999/xhtml" xml:lang="en" lang="en">
                 <head>
                  <title>\(source)</title>
                  <meta http-equiv="Content-Type" content="text/html;charset=utf-8"/>
                  <meta name="ocr-system" content="\(XMLText.escape(result.engine))"/>
                  <meta name="ocr-capabilities" content="ocr_page ocr_carea ocr_par ocr_line ocrx_word ocrp_wconf"/>
                  <meta name="ocr-number-of-pages" content="\(record.joined?.pageCount ?? result.filePageCount ?? result.pages.count)"/>
                 </head>
                 <body>

                """.utf8)
        case .alto:
            let words = result.engine.split(separator: " ", maxSplits: 1).map(String.init)
            let others: [String] = result.otherEngines.enumerated().map { index, name in
                "\n  <Processing ID=\"OCR_\(index + 1)\"><processingSoftware><softwareName>\(XMLText.escape(name))"
                    + "</softwareName></processingSoftware></Processing>"
            }
            return Array(
                """
                <?xml version="1.0" encoding="UTF-8"?>
                <alto xmlns="http://www.loc.gov/standards/alto/ns-v4#" xmlns:xlink="http://www.w3.org/1999/xlink" \
                xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" \
                xsi:schemaLocation="http://www.loc.gov/standards/alto/ns-v4# \
                http://www.loc.gov/standards/alto/v4/alto-4-4.xsd">
                 <Description>
                  <MeasurementUnit>pixel</MeasurementUnit>
                  <sourceImageInformation>
                   <fileName>\(source)</fileName>
                  </sourceImageInformation>
                  <Processing ID="OCR_0">
                   <processingStepSettings>languages \(XMLText.escape(record.language)); models \
                \(XMLText.escape(result.models)); profile \(XMLText.escape(result.profileDigest))</processingStepSettings>
                   <processingSoftware>
                    <softwareName>\(XMLText.escape(words.first ?? ""))</softwareName>
                    <softwareVersion>\(XMLText.escape(words.count > 1 ? words[1] : ""))</softwareVersion>
                   </processingSoftware>
                  </Processing>\(others.joined())
                 </Description>
                 <Layout>

                """.utf8)
        }
    }

    var foot: [UInt8] {
        switch self {
        case .text, .tsv, .words, .pdf, .tables, .markdown, .iiif: []
        case .page: Array("</PcGts>\n".utf8)
        case .hocr: Array(" </body>\n</html>\n".utf8)
        case .alto: Array(" </Layout>\n</alto>\n".utf8)
        }
    }
}

extension JobResult {
    /// Where its text is from, if not from its own engine.
    fileprivate var otherEngines: [String] {
        let names: [PageNotes.TextOrigin?: String] = [
            .extracted: "PDF text", .mixed: "PDF text", .kept: "existing OCR", .existing: "existing OCR",
        ]
        let readers: [String] = pages.flatMap(\.notes.readings).filter(\.isKept).map(\.reader)
        return Set(readers + pages.compactMap { names[$0.notes.textOrigin] }).sorted()
    }
}

extension PageResult {
    /// Its model, in which what was recognised has a language even where the layout has rebuilt it, as in a table.
    ///
    /// - Parameters:
    ///   - language: that of its job.
    ///   - offset: is added to its number.
    fileprivate func stored(language: String, offset: Int = 0) -> StoredPage? {
        guard var stored else { return nil }
        stored.page.number += offset
        let main: String? = (findings?.language ?? language).split(separator: "+").first.map(String.init)
        for index in stored.page.regions.indices {
            stored.page.regions[index].paragraphs = stored.page.regions[index].paragraphs.map { given in
                var paragraph: Paragraph = given
                let isRecognised: Bool = given.lines.contains {
                    $0.words.contains { [.tesseract, .lineModel, .handwriting].contains($0.source) }
                }
                if isRecognised { paragraph.language = given.language ?? main }
                return paragraph
            }
        }
        return stored
    }
}

extension ExportRecord {
    /// One of its pages, by its number in the file; nil if that was not read.
    func storedPage(_ number: Int) -> StoredPage? {
        guard let own = result?.pages.dropFirst(number - (page ?? 1)).first, !own.notes.isUnread else { return nil }
        return own.stored(language: language)
    }
}

enum XMLText {
    /// Text for an element or an attribute; characters that XML has no way to write become U+FFFD.
    static func escape(_ text: String) -> String {
        var escaped = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": escaped += "&amp;".unicodeScalars
            case "<": escaped += "&lt;".unicodeScalars
            case ">": escaped += "&gt;".unicodeScalars
            case "\"": escaped += "&quot;".unicodeScalars
            case "\t", "\n", "\r": escaped += "&#\(scalar.value);".unicodeScalars
            default:
                let isWritable = scalar.value >= 0x20 && scalar.value != 0xFFFE && scalar.value != 0xFFFF
                escaped.append(isWritable ? scalar : "\u{FFFD}")
            }
        }
        return String(escaped)
    }
}
