// What a node and a reader's program say to each other: one JSON object a line, one page at a time, until the node closes the
// program's standard input (docs/reference/engine-protocol.md).

import FoundationEssentials
import PageFormats
import PageModel

enum ReaderProtocol {
    private struct Request: Encodable {
        let id: Int
        let path: String
        let language: String
        let dpi: Int
    }

    private struct Answer: Decodable {
        struct Problem: Decodable {
            let kind: String?
            let message: String?
            let retry: Bool?
        }
        /// A line, or one of its words.
        struct Part: Decodable {
            let text: String
            let score: Double?
        }
        let id: Int?
        let ok: Bool
        let text: String?
        let lines: [Part]?
        let error: Problem?
    }

    /// The optional fields that say where the text stands. Malformed ones cost only the boxes, because they were once ignored.
    private struct Geometry: Decodable {
        struct Part: Decodable {
            let text: String
            let score: Float?
            let box: [Double]
            let words: [Part]?

            var pageBox: PageBox? {
                guard box.count == 4, box[0] <= box[2], box[1] <= box[3] else { return nil }
                return PageBox(left: box[0], top: box[1], right: box[2], bottom: box[3])
            }
        }
        let lines: [Part]
        let width: UInt32?
        let height: UInt32?
        /// The degrees by which the image was rotated counterclockwise before its size and the boxes were taken.
        let turned: UInt16?
    }

    /// The line that asks for a page, its end included.
    static func request(_ page: ReaderPage, number: Int) throws(ReaderFailure) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        do {
            let request = Request(id: number, path: page.path, language: page.language, dpi: page.dpi)
            return Array(try encoder.encode(request)) + [UInt8(ascii: "\n")]
        } catch {
            throw ReaderFailure(.unreadable, "the page's name cannot be written as JSON")
        }
    }

    /// What a line of the program means for the page that it was asked for.
    static func reading(_ line: [UInt8], number: Int) throws(ReaderFailure) -> PageReading {
        guard let answer = try? JSONDecoder().decode(Answer.self, from: Data(line)) else {
            let start = String(decoding: line.prefix(80), as: UTF8.self)
            throw ReaderFailure(.badAnswer, "the fallback engine's output is not a valid response: \(start)")
        }
        guard answer.id == number else {
            throw ReaderFailure(.badAnswer, "the fallback engine responded for a different page")
        }
        guard answer.ok else {
            let kind = answer.error?.kind ?? "error"
            throw ReaderFailure(
                answer.error?.retry == true ? .busy : .unreadable,
                "\(kind): \(answer.error?.message ?? "no reason given")",
                isOfReader: answer.error?.retry ?? false)
        }
        let text = answer.text ?? (answer.lines ?? []).map(\.text).joined(separator: "\n")
        guard text.utf8.count <= ReaderLimits.textByteCount else { throw .textTooLong }
        var reading = PageReading(text: text, confidence: confidence(answer.lines ?? []))
        if let geometry = try? JSONDecoder().decode(Geometry.self, from: Data(line)),
            var stored = page(geometry, confidence: reading.confidence ?? 0).map({ StoredPage($0) })
        {
            reading.model = stored.encode(text: reading.text).map { Data($0) }
        }
        return reading
    }

    /// In the image as it was sent. Its size is 0 if the answer does not tell it.
    private static func page(_ answer: Geometry, confidence: Float) -> Page? {
        var lines: [Line] = []
        for line in answer.lines {
            guard let box = line.pageBox else { return nil }
            let words: [Word] = (line.words ?? [line]).flatMap { part in
                let own: Float = (part.score ?? line.score).map { 100 * $0 } ?? confidence
                return Page(text: part.text, source: .fallback(""), confidence: own).words.spread(
                    over: part.pageBox ?? box)
            }
            lines.append(Line(words: words, level: box))
        }
        let turns = Int(answer.turned ?? 0) / 90 % 4
        var page = Page(
            number: 1, width: Int(answer.width ?? 0), height: Int(answer.height ?? 0), resolution: 0,
            regions: [Region(box: PageBox(around: []), paragraphs: [Paragraph(lines: lines)])])
        guard turns == 0 || page.width > 0 && page.height > 0 else { return nil }
        for _ in 0..<turns {
            let height = Double(page.height)
            page.move { PagePoint(x: height - $0.y, y: $0.x) }
            (page.width, page.height) = (page.height, page.width)
        }
        page.changeLines { $0.quarterTurns = turns }
        return page.words.isEmpty ? nil : page
    }

    /// Mean score of the letters.
    private static func confidence(_ lines: [Answer.Part]) -> Float? {
        var (sum, count) = (0.0, 0)
        for line in lines {
            guard let score = line.score, (0...1).contains(score) else { continue }
            sum += score * Double(line.text.count)
            count += line.text.count
        }
        return count > 0 ? Float(100 * sum / Double(count)) : nil
    }
}
