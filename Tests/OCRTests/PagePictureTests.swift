import ClusterModel
import Foundation
import PageFiles
import TestHarness
import Testing

@testable import OCR

@Suite("A picture of a page for browsers", .computes)
struct PagePictureTests {
    private static func picture(
        _ file: [UInt8], _ pages: PageRange = .all, limits: RecognitionLimits = RecognitionLimits()
    ) throws -> [UInt8] {
        try file.withUnsafeBytes { try PagePicture.bytes(of: $0, pages: pages, limits: limits) }
    }

    /// Width and height of what a browser gets.
    private static func size(_ picture: [UInt8]) throws -> [Int] {
        try picture.withUnsafeBytes { bytes in
            let format = try #require(ImageFormat.sniff(bytes))
            #expect([.jpeg, .png].contains(format))
            let page = try ImageDecoder(bytes, pages: .all, limits: RecognitionLimits()).decode(page: 1)
            return [page.width, page.height]
        }
    }

    private static func page(_ width: Int, _ height: Int, orientation: Int? = nil) -> TIFFBuilder.Page {
        TIFFBuilder.Page(
            width: width, height: height, samples: Array(repeating: 200, count: width * height),
            orientation: orientation)
    }

    @Test("is of the page that was asked for")
    func number() throws {
        let tiff = TIFFBuilder().file([Self.page(40, 20), Self.page(60, 20)])
        #expect(try Self.size(Self.picture(tiff)) == [40, 20])
        #expect(try Self.size(Self.picture(tiff, .pages(first: 2, last: 2))) == [60, 20])
        #expect(throws: Failure.self) { try Self.picture(tiff, .pages(first: 3, last: 3)) }
        let document = PDFBuilder.text(pageCount: 2, mediaBox: "0 0 144 72")
        let size = try Self.size(Self.picture(document, .pages(first: 2, last: 2)))
        #expect(size[0] == 2 * size[1])
    }

    @Test("lies as the file has it: who shows it turns it")
    func orientation() throws {
        let tiff = TIFFBuilder().file([Self.page(40, 20, orientation: 6)])
        #expect(try Self.size(Self.picture(tiff)) == [40, 20])
    }

    @Test("is the file itself where browsers show it", arguments: ["eng_simple_rot90.jpg", "deu_sign.png"])
    func plain(name: String) throws {
        let file = Array(try Samples.fixture(name))
        #expect(try Self.picture(file) == file)
    }

    @Test("is regenerated where the file's tag mirrors it: turned by who shows it, it is the page that was read")
    func mirrored() throws {
        var file = Array(try Samples.fixture("eng_simple_rot90.jpg"))
        // Its tag of orientation: a quarter turn. 5 is that, and a mirror.
        let tag: [UInt8] = [0x01, 0x12, 0, 3, 0, 0, 0, 1, 0, 6]
        let start = try #require(file.indices.first { file[$0...].starts(with: tag) })
        file[start + tag.count - 1] = 5
        let read = try Self.ink(file)
        let shown = try Self.ink(Self.picture(file), quarterTurns: 1)
        #expect(read.count > 300)
        #expect(read.symmetricDifference(shown).count < read.count / 5)
    }

    /// Where a page is dark when it is turned: row by row.
    private static func ink(_ file: [UInt8], quarterTurns: Int = 0) throws -> Set<Int> {
        try file.withUnsafeBytes { bytes in
            var page = try ImageDecoder(bytes, pages: .all, limits: RecognitionLimits()).decode(page: 1)
            try page.turn(quarterTurns: quarterTurns)
            var dark: Set<Int> = []
            for position in 0..<page.width * page.height
            where (page.pixel(position % page.width, position / page.width) >> 8) & 0xFF < 128 {
                dark.insert(position)
            }
            return dark
        }
    }

    @Test("is made of JPEG 2000, and no larger than a screen needs")
    func formats() throws {
        #expect(try Self.size(Self.picture(Array(try Samples.fixture("eng_harbour.jp2")))).allSatisfy { $0 > 0 })
        let long = TIFFBuilder().file([Self.page(7_200, 20)])
        #expect(try Self.size(Self.picture(long)) == [3_600, 10])
    }

    @Test("is refused beyond the limits")
    func limits() throws {
        let tiff = TIFFBuilder().file([Self.page(40, 20)])
        let failure = #expect(throws: Failure.self) {
            try Self.picture(tiff, limits: RecognitionLimits(maximumPixels: 799))
        }
        #expect(failure?.code == .tooManyPixels)
    }
}
