import CTesseract
import ClusterModel
import Foundation
import TestHarness
import Testing

@testable import OCR

/// The pages of scripts/samples/registers.py at `--quality better`.
@Suite("Tables", .serialized, .computes)
struct TableTests {
    static let names = ["plain", "leaders", "grid", "ruled_leaders", "list"]
    private let pooled: PooledRecogniser
    private var recogniser: Recogniser { pooled.recogniser }

    init() throws { pooled = try PooledRecogniser() }

    private static func file(_ name: String) throws -> Data {
        try Data(contentsOf: Samples.root.appendingPathComponent("Tests/Fixtures/tables/\(name)"))
    }

    private static func rows(of text: String) -> [[Substring]] {
        text.split(separator: "\n").filter { $0.contains("\t") }
            .map { $0.split(separator: "\t", omittingEmptySubsequences: false) }
    }

    /// Whether two cells are the same but for a misread character or two, which says nothing about their position.
    private static func isAlike(_ cell: Substring, _ truth: Substring) -> Bool {
        cell.isEmpty == truth.isEmpty && Array(cell).difference(from: Array(truth)).count <= max(2, truth.count / 4)
    }

    private func read(_ name: String, quarterTurns: Int = 0, quality: Profile.Quality = .better) throws -> Recognition {
        let image = try RotatedPage.file(of: try Self.file("\(name).tif"), quarterTurns: quarterTurns)
        let profile = Profile(outputs: [.text, .hocr, .alto, .tsv, .words], quality: quality)
        return try recognise(recogniser, image, profile: profile).get()
    }

    @Test("have 95 % of their cells in the right row and column", arguments: names, Tier.isLong ? [0, 1, 2, 3] : [1])
    func cells(name: String, quarterTurns: Int) throws {
        let truth = Self.rows(of: String(decoding: try Self.file("\(name).txt"), as: UTF8.self))
        let page = try #require(try read(name, quarterTurns: quarterTurns).pages.first)
        #expect(page.rotationDegrees == (4 - quarterTurns) % 4 * 90)
        let right = zip(Self.rows(of: page.text), truth).flatMap { zip($0, $1) }.count { Self.isAlike($0, $1) }
        #expect(Double(right) >= 0.95 * Double(truth.joined().count), "\(page.text)")
        #expect(!page.text.contains("..") && !page.text.contains("|") && !page.notes.hasUnreadInk)
    }

    @Test("are marked in every output, with boxes around their words on the scan")
    func outputs() throws {
        let recognition = try read("plain")
        let reader = OutputReader(recognition)
        try reader.expectAgreement("table")
        let words = try #require(try reader.wordPages().first)
        let rows = Self.rows(of: recognition.pages[0].text)
        for (row, cells) in rows.enumerated() {
            for (column, cell) in cells.enumerated() {
                let inside = words.filter { $0.table == 1 && $0.row == row + 1 && $0.column == column + 1 }
                #expect(inside.map(\.text).joined(separator: " ") == cell)
            }
        }
        #expect(words.first?.text == "Register" && words.first?.table == nil)
        #expect(reader.hocrFile.matches(of: /<table class='ocr_table'/).count == 1)
        #expect(reader.hocrFile.matches(of: /<tr>/).count == 13 && reader.hocrFile.matches(of: /<td>/).count == 13 * 6)
        #expect(reader.altoFile.matches(of: /<ComposedBlock [^>]*TYPE="table"/).count == 1)
        let plain = try #require(try OutputReader(try read("plain", quality: .plain)).wordPages().first)
        for number in 2046..<2058 {
            let (ours, theirs) = (words.first { $0.text == "\(number)" }, plain.first { $0.text == "\(number)" })
            // Less than a letter's width: a speck beside a word may belong to it.
            #expect(zip(try #require(ours).box, try #require(theirs).box).allSatisfy { abs($0 - $1) <= 12 })
        }
    }

    @Test(
        "keep a running head that lies in another direction",
        arguments: Tier.isLong ? [0, 1, 2, 3] : [0])
    func runningHead(quarterTurns: Int) throws {
        #expect(try read("ruled_leaders", quarterTurns: quarterTurns).pages[0].text.contains("HARBOUR RECORDS"))
    }

    @Test("are not found in prose with a faded stripe")
    func striped() throws {
        let text = try read("striped").pages[0].text
        #expect(!text.contains("\t") && text.contains("reservoir above the mill"), "\(text)")
    }

    @Test("have leaders of dots, but not of a full stop and a quotation mark", arguments: [0, 15])
    func leaders(rise: Int) throws {
        let (width, height) = (900, 200)
        var pixels = Data(repeating: 255, count: width * height)
        func fill(_ x: Int, _ bottom: Int, _ across: Int, _ up: Int) {
            for y in bottom - up..<bottom { pixels.resetBytes(in: y * width + x..<y * width + x + across) }
        }
        for y in [60, 100, 140] {
            for x in (0..<12).flatMap({ [50 + 16 * $0, 300 + 16 * $0] }) where x < 400 {
                fill(x, y, 4, 20)
                fill(x, y, 12, 4)
            }
            for (x, lift) in [(243, 0), (265, rise), (287, rise)] { fill(x, y - lift, 5, 5) }
        }
        let image = try #require(ocr_image_grey(Int32(width), Int32(height), 300))
        var rowByteCount = 0
        let rows = try #require(ocr_image_grey_rows(image, &rowByteCount))
        for (index, pixel) in pixels.enumerated() { rows[index ^ 3] = pixel }
        let survey = try PageSurvey(DecodedPage(image: image, orientation: .upright), seeksColumns: false)
        #expect(survey.proposesTables == (rise == 0))
    }

    @Test("are not found in two columns of prose")
    func prose() throws {
        let text = try read("prose").pages[0].text
        let truth = String(decoding: try Self.file("prose.txt"), as: UTF8.self)
        let (found, expected) = (
            text.split(whereSeparator: \.isWhitespace), truth.split(whereSeparator: \.isWhitespace)
        )
        #expect(!text.contains("\t") && found.difference(from: expected).count <= expected.count / 20, "\(text)")
    }
}
