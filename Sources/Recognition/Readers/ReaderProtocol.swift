// What a node and a reader's program say to each other: one JSON object a line, one page at a time, until the node closes the
// program's standard input (docs/reference/engine-protocol.md).

import FoundationEssentials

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
        struct Line: Decodable {
            let text: String
            let score: Double?
        }
        let id: Int?
        let ok: Bool
        let text: String?
        let lines: [Line]?
        let error: Problem?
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
        let answer: Answer
        do {
            answer = try JSONDecoder().decode(Answer.self, from: Data(line))
        } catch {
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
        guard text.utf8.count <= ReaderLimits.textByteCount else {
            throw ReaderFailure(.badAnswer, "the text has more than \(ReaderLimits.textByteCount >> 20) MiB")
        }
        return PageReading(text: text, confidence: confidence(answer.lines ?? []))
    }

    /// Mean score of the letters.
    private static func confidence(_ lines: [Answer.Line]) -> Float? {
        var (sum, count) = (0.0, 0)
        for line in lines {
            guard let score = line.score, (0...1).contains(score) else { continue }
            sum += score * Double(line.text.count)
            count += line.text.count
        }
        return count > 0 ? Float(100 * sum / Double(count)) : nil
    }
}
