import ClusterModel
import Testing

@testable import OCR

extension OutputReader {
    init(_ recognition: Recognition) { self.init(recognition.outputs) }

    init(_ outputs: [OutputBody]) {
        self.init(
            Dictionary(
                uniqueKeysWithValues: outputs.filter { $0.kind != .pdf }.map {
                    ($0.kind, String(decoding: $0.bytes, as: UTF8.self))
                }))
    }

    /// Expects that all outputs with boxes have the same words at the same positions.
    func expectAgreement(_ comment: Comment) throws {
        let words = try #require(try wordPages().first)
        let texts = [words.map(\.text)]
        #expect(try hocrPages() == texts, comment)
        #expect(try altoPages() == texts, comment)
        #expect(tsvPages() == texts, comment)
        let boxes = words.map(\.box)
        let hocr = hocrFile.matches(of: /ocrx_word'[^>]*bbox (\d+) (\d+) (\d+) (\d+)/).map {
            [$0.1, $0.2, $0.3, $0.4].compactMap { Int($0) }
        }
        #expect(hocr == boxes, comment)
        let alto = altoFile.matches(of: /<String [^>]*HPOS="(\d+)" VPOS="(\d+)" WIDTH="(\d+)" HEIGHT="(\d+)"/)
            .map {
                Self.box([$0.1, $0.2, $0.3, $0.4])
            }
        #expect(alto == boxes, comment)
        let lines: [Substring] = bodies[.tsv, default: ""].split(separator: "\n")
        let rows: [[Substring]] = lines.map { $0.split(separator: "\t") }
        let tsv = rows.filter { $0.first == "5" }.map { Self.box(Array($0[6...9])) }
        #expect(tsv == boxes, comment)
    }

    /// Left, top, right and bottom from left, top, width and height.
    private static func box(_ fields: [Substring]) -> [Int] {
        let numbers = fields.compactMap { Int($0) }
        return numbers.count == 4 ? [numbers[0], numbers[1], numbers[0] + numbers[2], numbers[1] + numbers[3]] : []
    }
}
