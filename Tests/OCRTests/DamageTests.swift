import ClusterModel
import Foundation
import TestHarness
import Testing

@testable import OCR

/// What the decoder made of the first page of a file.
struct Sheet {
    var width: Int
    var height: Int
    var damage: String?
    /// 0xRRGGBB in the upper left corner, where every fixture has paper.
    var corner: UInt32
    /// Of some thousand pixels the share that is dark.
    var darkShare: Double
    var pageCount: Int

    static func decode(
        _ bytes: some Sequence<UInt8>, limits: RecognitionLimits = RecognitionLimits()
    ) -> Result<Sheet, Failure> {
        Array(bytes).withUnsafeBytes { bytes in
            do throws(Failure) {
                let decoder = try ImageDecoder(bytes, pages: .all, limits: limits)
                let page = try decoder.decode(page: 1)
                var dark = 0
                for row in 0..<40 {
                    for column in 0..<40 {
                        let pixel = page.pixel(page.width * column / 40, page.height * row / 40)
                        dark += pixel & 0xFF < 100 ? 1 : 0
                    }
                }
                return .success(
                    Sheet(
                        width: page.width, height: page.height, damage: page.damage, corner: page.pixel(3, 3),
                        darkShare: Double(dark) / 1_600, pageCount: decoder.pageCount))
            } catch {
                return .failure(error)
            }
        }
    }
}

@Suite("A damaged image", .computes)
struct DamageTests {
    private func failure(_ bytes: some Sequence<UInt8>) -> Failure? {
        if case .failure(let failure) = Sheet.decode(bytes) { failure } else { nil }
    }

    /// A file that lost a part keeps the rest, and says so.
    private func expectLoss(_ bytes: some Sequence<UInt8>, saying words: String) throws {
        let sheet = try Sheet.decode(bytes).get()
        #expect(sheet.damage?.contains(words) == true, "\(sheet)")
    }

    @Test(
        "is undamaged without a complaint",
        arguments: ["eng_harbour.jpg", "eng_harbour.jp2", "eng_report_g4.tif"])
    func sound(name: String) throws {
        let sheet = try Sheet.decode(try Samples.fixture(name)).get()
        #expect(sheet.damage == nil && sheet.corner > 0xF0F0F0)
    }

    @Test("as a fax with one flipped bit is marked with libtiff's words")
    func fax() throws {
        var bytes = [UInt8](try Samples.fixture("eng_report_g4.tif"))
        bytes[3_630] ^= 1
        try expectLoss(bytes, saying: "Bad code word")
    }

    @Test("of which one strip in four cannot be unpacked keeps the others")
    func strip() throws {
        try expectLoss(try Samples.fixture("eng_harbour_damaged_deflate.tif"), saying: "160 of 640 rows")
    }

    @Test("whose last rows alone are damaged is read, and says so")
    func foot() throws {
        let fax = try Sheet.decode(try Samples.fixture("eng_foot_damaged_g4.tif")).get()
        #expect(fax.damage?.contains("of 940 rows of pixels are damaged: TIFF: Fax4Decode: ") == true, "\(fax)")
        let jpeg = try Samples.fixture("eng_harbour.jpg")
        let sheet = try Sheet.decode(jpeg.prefix(jpeg.count - 40)).get()
        #expect(sheet.damage?.contains("Premature end of JPEG file") == true, "\(sheet)")
    }

    @Test(
        "that was copied in part is damaged or fails",
        arguments: [
            "eng_harbour.jpg", "eng_harbour.jp2", "eng_specks.png",
            "eng_harbour_transparent.webp", "eng_report_g4.tif", "eng_harbour_run_lengths.bmp",
        ])
    func half(name: String) throws {
        let bytes = try Samples.fixture(name)
        // As a copy that was begun, of full length.
        let copy = bytes.prefix(bytes.count / 2) + Data(count: bytes.count - bytes.count / 2)
        for file in [bytes.prefix(bytes.count / 2), copy] {
            #expect(try failure(file)?.code == .undecodable || Sheet.decode(file).get().damage != nil)
        }
    }

    @Test(
        "that lacks only its end marker is whole, and so is one with bytes behind the end",
        arguments: ["eng_harbour.jpg", "eng_harbour.jp2", "eng_specks.png"])
    func ends(name: String) throws {
        let bytes = try Samples.fixture(name)
        let whole = try Sheet.decode(bytes).get()
        // A PNG's last chunk has twelve bytes.
        for other in [bytes.dropLast(name.hasSuffix("png") ? 12 : 2), bytes + Data(count: 5_000)] {
            let sheet = try Sheet.decode(other).get()
            #expect(sheet.damage == nil && sheet.darkShare == whole.darkShare, "\(sheet)")
        }
    }

    @Test("as raw pixels misses as many rows as bytes")
    func raw() throws {
        let head = Array("P5 100 100 255\n".utf8)
        let sheet = try Sheet.decode(head + [UInt8](repeating: 255, count: 9_650)).get()
        #expect(sheet.damage?.hasPrefix("4 of 100 rows") == true, "\(sheet)")
        try expectLoss(head + [UInt8](repeating: 255, count: 5_000), saying: "50 of 100 rows")
        #expect(failure(head + [UInt8](repeating: 255, count: 400))?.code == .undecodable)
    }

    @Test(
        "never traps",
        arguments: [
            "eng_harbour.jpg", "eng_harbour.jp2", "eng_specks.png", "eng_harbour_transparent.webp",
            "eng_harbour_transparent.gif", "eng_report_g4.tif", "eng_harbour_run_lengths.bmp",
            "eng_harbour_thumbnail_first.dng", "eng_harbour_old_jpeg.tif",
        ])
    func mutations(name: String) throws {
        let sound = [UInt8](try Samples.fixture(name))
        var generator = SeededGenerator(seed: 5)
        for _ in 0..<(Tier.isLong ? 25 : 6) {
            var bytes = sound
            for _ in 0..<Int.random(in: 1...6, using: &generator) {
                // Half of them in the headers.
                let end = Bool.random(using: &generator) ? min(400, bytes.count) : bytes.count
                bytes[Int.random(in: 12..<end, using: &generator)] = UInt8.random(in: 0...255, using: &generator)
            }
            _ = Sheet.decode(bytes, limits: RecognitionLimits(maximumPixels: 4_000_000))
        }
    }
}

@Suite("An unusual image", .computes)
struct UnusualImageTests {
    @Test("with transparency lies on white", arguments: ["tif", "webp", "gif", "jp2"])
    func transparent(ending: String) throws {
        let sheet = try Sheet.decode(try Samples.fixture("eng_harbour_transparent.\(ending)")).get()
        #expect(sheet.corner == 0xFFFFFF && (0.01...0.4).contains(sheet.darkShare), "\(sheet)")
    }

    @Test(
        "is read: separate planes, the old way of JPEG, 16 bits, run lengths",
        arguments: [
            "eng_harbour_planes.tif", "eng_harbour_old_jpeg.tif", "eng_harbour_16_bit.jp2",
            "eng_harbour_run_lengths.bmp",
            "eng_harbour_thumbnail_first.dng", "eng_harbour_thumbnail_then_page.tif",
        ])
    func formats(name: String) throws {
        let sheet = try Sheet.decode(try Samples.fixture(name)).get()
        #expect((sheet.width, sheet.height) == (1_000, 640) && sheet.pageCount == 1, "\(sheet)")
        #expect(sheet.damage == nil && sheet.corner > 0xE0E0E0 && (0.01...0.4).contains(sheet.darkShare), "\(sheet)")
    }

    @Test("with nothing but what a camera's sensor saw is refused by its name")
    func sensor() throws {
        guard case .failure(let failure) = Sheet.decode(try Samples.fixture("zxx_sensor.dng")) else {
            Issue.record("the thumbnail was taken for the page")
            return
        }
        #expect(failure.code == .unsupportedFormat && failure.detail.contains("raw file (DNG)"))
    }

    @Test("of 12 bits has its shades", arguments: [(1, UInt32(0x80_8080)), (0, 0x7F_7F7F)])
    func packed(photometric: Int, shade: UInt32) throws {
        let samples = Array(repeatElement([0x80, 0x88, 0x08] as [UInt8], count: 32).joined())
        let page = TIFFBuilder.Page(width: 8, height: 8, bitsPerSample: 12, photometric: photometric, samples: samples)
        #expect(try Sheet.decode(TIFFBuilder().file([page])).get().corner == shade)
    }

    @Test("of oblong pixels gets square ones")
    func oblong() throws {
        let sheet = try Sheet.decode(try Samples.fixture("eng_harbour_fax_98.tif")).get()
        // 204 by 98 dots an inch: rows twice as high, and both sides a quarter more pixels.
        #expect((sheet.width, sheet.height) == (2_160, 368), "\(sheet)")
    }

    @Test("of bits and colours in any order gives the colours that it means", arguments: [false, true])
    func bitmap(isTopFirst: Bool) throws {
        func little(_ value: Int, _ size: Int) -> [UInt8] {
            (0..<size).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
        }
        // 16 bits a pixel, with fields of 5, 6 and 5 bits; two rows of 8 pixels, red and blue.
        let red = (0..<8).flatMap { _ in little(0xF800, 2) }
        let blue = (0..<8).flatMap { _ in little(0x1F, 2) }
        let file =
            Array("BM".utf8) + little(98, 4) + little(0, 4) + little(66, 4) + little(40, 4) + little(8, 4)
            + little(isTopFirst ? -2 : 2, 4) + little(1, 2) + little(16, 2) + little(3, 4) + little(32, 4)
            + little(0, 16) + little(0xF800, 4) + little(0x7E0, 4) + little(0x1F, 4) + red + blue
        try file.withUnsafeBytes { bytes in
            let page = try ImageDecoder(bytes, pages: .all, limits: RecognitionLimits()).decode(page: 1)
            #expect(
                page.pixel(0, 0) == (isTopFirst ? 0xFF0000 : 0xFF) && page.pixel(7, 1) == (isTopFirst ? 0xFF : 0xFF0000)
            )
        }
    }
}

@Suite("A page without a word", .serialized, .computes)
struct WordlessPageTests {
    private let pooled: PooledRecogniser
    private var recogniser: Recogniser { pooled.recogniser }

    init() throws { pooled = try PooledRecogniser() }

    @Test("is empty only if nothing is on it")
    func ink() throws {
        func page(_ pixel: (Int, Int) -> Bool) throws -> PageResult {
            var pixels: [UInt8] = []
            for row in 0..<400 { for column in 0..<400 { pixels.append(pixel(column, row) ? 20 : 240) } }
            return try recognise(recogniser, Data("P5 400 400 255\n".utf8) + Data(pixels)).get().pages[0]
        }
        let paper = try page { _, _ in false }
        #expect(paper.isEmpty && paper.wordCount == 0)
        let disc = try page { column, row in
            (column - 200) * (column - 200) + (row - 200) * (row - 200) < 9_000
        }
        #expect(disc.isBlank && !disc.isEmpty && disc.notes.hasUnreadInk && disc.text.isEmpty, "\(disc)")
    }

    @Test("is read without its specks, if those hid the text")
    func specks() throws {
        let page = try recognise(recogniser, try Samples.fixture("eng_specks.png")).get().pages[0]
        #expect(page.wordCount > 20 && !page.isEmpty && !page.notes.hasUnreadInk, "\(page.text)")
    }
}
