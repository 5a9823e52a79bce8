import ClusterModel
import Foundation
import PageFiles
import TestHarness
import Testing

@testable import OCR

/// Pages of a PDF that are scans, or have some.
@Suite("A scan in a PDF", .serialized, .computes)
struct PDFScanTests {
    private static let jpeg = "/Width 1000 /Height 640 /ColorSpace /DeviceRGB /BitsPerComponent 8 /Filter /DCTDecode"
    private static let fax =
        "/Width 1065 /Height 900 /ColorSpace /DeviceGray /BitsPerComponent 1 /Filter /CCITTFaxDecode "
        + "/DecodeParms << /K -1 /Columns 1065 /Rows 900 >>"

    private static func scan() throws -> [UInt8] { [UInt8](try Samples.fixture("eng_harbour.jpg")) }

    /// The only strip of the fixture, which is a fax of group 4.
    private static func strip() throws -> [UInt8] {
        let file = [UInt8](try Samples.fixture("eng_report_g4.tif"))
        return try file.withUnsafeBytes { bytes in
            let view = ByteView(bytes)
            let directory = try #require(view.uint32(4, bigEndian: false))
            func value(_ tag: Int) throws -> Int {
                let entry = try #require(
                    (0..<20).map { directory + 2 + 12 * $0 }.first { view.uint16($0, bigEndian: false) == tag })
                return try #require(
                    view.uint16(entry + 2, bigEndian: false) == 3
                        ? view.uint16(entry + 8, bigEndian: false) : view.uint32(entry + 8, bigEndian: false))
            }
            return Array(view.part(try value(273), try value(279)).bytes)
        }
    }

    @Test(
        "gives its own pixels, whatever size the page claims",
        arguments: [
            "0 0 360 230.4", "0 0 450 288", "0 0 36 23.04", "0 0 36 23.04] /UserUnit 10 /CropBox [0 0 36 23.04",
        ])
    func pixels(mediaBox: String) throws {
        let image = try Self.scan()
        let direct = try Sheet.decode(image).get()
        let file = PDFBuilder.scan(image, Self.jpeg, mediaBox: mediaBox)
        for bytes in [file, [0xEF, 0xBB, 0xBF, 0x0D, 0x0A] + file] {
            let sheet = try Sheet.decode(bytes).get()
            #expect((sheet.width, sheet.height, sheet.darkShare) == (1_000, 640, direct.darkShare), "\(sheet)")
            #expect(sheet.damage == nil)
        }
    }

    @Test func `a coarse scan is enlarged`() throws {
        let sheet = try Sheet.decode(PDFBuilder.scan(try Self.scan(), Self.jpeg, mediaBox: "0 0 1000 640")).get()
        #expect((sheet.width, sheet.height) == (2_000, 1_280), "\(sheet)")
    }

    @Test("is recognised as the image is, also under a layer of text that nobody sees")
    func text() throws {
        let pooled = try PooledRecogniser()
        let recogniser: Recogniser = pooled.recogniser
        let image = try Self.scan()
        let file = PDFBuilder.scan(
            image, Self.jpeg, mediaBox: "0 0 360 230.4", above: "BT 3 Tr /F1 12 Tf 20 20 Td (old text) Tj ET")
        // The image does not tell its resolution, the page does.
        let text = try recognise(recogniser, Data(image), profile: Profile(dpi: 200)).get().pages[0].text
        let page = try recognise(recogniser, Data(file)).get().pages[0]
        #expect(page.text == text && page.text.contains("lantern") && page.dpi == 200, "\(page)")
    }

    @Test("beside which something is drawn is rendered at its own resolution")
    func mixed() throws {
        let file = PDFBuilder.scan(
            try Self.scan(), Self.jpeg, mediaBox: "0 0 360 230.4", above: "0 0 1 rg 0 0 72 36 re f")
        let sheet = try Sheet.decode(file).get()
        #expect((sheet.width, sheet.height) == (1_000, 640), "\(sheet)")
    }

    @Test("covers what was drawn beneath it")
    func covering() throws {
        let file = PDFBuilder.scan(
            try Self.scan(), Self.jpeg, mediaBox: "0 0 450 288",
            beneath: "1 g 0 0 450 288 re f BT /F1 12 Tf 20 20 Td (unseen) Tj ET")
        let sheet = try Sheet.decode(file).get()
        #expect((sheet.width, sheet.height) == (1_000, 640), "\(sheet)")
    }

    @Test("lies as the page shows it")
    func turned() throws {
        let file = PDFBuilder.scan(
            try Self.scan(), Self.jpeg, mediaBox: "0 0 360 230.4] /Rotate 90 /CropBox [0 0 360 230.4")
        let sheet = try Sheet.decode(file).get()
        #expect((sheet.width, sheet.height) == (640, 1_000), "\(sheet)")
    }

    @Test("as a fax is black on white, in both ways to write it")
    func faxes() throws {
        let strip = try Self.strip()
        let sheet = try Sheet.decode(PDFBuilder.scan(strip, Self.fax, mediaBox: "0 0 383.4 324")).get()
        #expect(sheet.corner == 0xFFFFFF && (0.01...0.4).contains(sheet.darkShare), "\(sheet)")
        let other = Self.fax.replacingOccurrences(of: "/K -1", with: "/K -1 /BlackIs1 true") + " /Decode [1 0]"
        #expect(
            try Sheet.decode(PDFBuilder.scan(strip, other, mediaBox: "0 0 383.4 324")).get().darkShare
                == sheet.darkShare)
    }

    @Test("that is damaged marks or fails the page as the image would")
    func damaged() throws {
        func failure(_ file: [UInt8]) -> Failure? {
            if case .failure(let failure) = Sheet.decode(file) { failure } else { nil }
        }
        var strip = try Self.strip()
        strip[3_622] ^= 1
        let fax = try Sheet.decode(PDFBuilder.scan(strip, Self.fax, mediaBox: "0 0 383.4 324")).get()
        #expect(fax.damage?.contains("Fax4Decode") == true, "\(fax)")
        let image = try Self.scan()
        let cut = PDFBuilder.scan(Array(image.prefix(image.count / 2)), Self.jpeg, mediaBox: "0 0 360 230.4")
        #expect(try Sheet.decode(cut).get().damage != nil)
        let raw = "/Width 100 /Height 100 /ColorSpace /DeviceGray /BitsPerComponent 8"
        let short = failure(PDFBuilder.scan([UInt8](repeating: 200, count: 400), raw, mediaBox: "0 0 72 72"))
        #expect(short?.code == .undecodable, "\(short?.text ?? "was read")")
        let missing = PDFBuilder.document([
            "<< /Type /Catalog /Pages 2 0 R >>", "<< /Type /Pages /Count 1 /Kids [3 0 R] >>",
            "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 72 72] /Contents 4 0 R "
                + "/Resources << /XObject << /X 9 0 R >> >> >>",
            "<< /Length 23 >>\nstream\n72 0 0 72 0 0 cm /X Do \nendstream",
        ])
        #expect(failure(missing)?.detail.contains("missing") == true, "\(failure(missing)?.text ?? "was read")")
    }

    @Test("that is damaged marks a page with other things on it, too")
    func damagedInPart() throws {
        let image = try Self.scan()
        let half = Array(image.prefix(image.count / 2))
        let text = "BT /F1 12 Tf 20 20 Td (seen) Tj ET"
        func decode(_ image: [UInt8], _ mediaBox: String) -> Result<Sheet, Failure> {
            // The image takes up 360 by 230 points of the sheet.
            let file = PDFBuilder.scan(image, Self.jpeg, mediaBox: "0 0 360 230.4", above: text)
            let small = Array("/MediaBox [0 0 360 230.4]".utf8)
            let start = file.indices.first { file[$0...].starts(with: small) } ?? 0
            return Sheet.decode(file[..<start] + Array("/MediaBox [\(mediaBox)]".utf8) + file[(start + small.count)...])
        }
        #expect(try decode(image, "0 0 360 230.4").get().damage == nil)
        #expect(try decode(half, "0 0 360 230.4").get().damage?.contains("Premature end of JPEG file") == true)
        let large = try decode(half, "0 0 1500 1200").get()
        #expect(large.damage?.hasPrefix("an image is damaged: 336 of 640 rows") == true, "\(large)")
    }

    @Test("of which the checksum is wrong is read, and says so", arguments: [false, true])
    func checksum(isWrong: Bool) throws {
        let pixels = [UInt8](repeating: 230, count: 10_000)
        var (first, second) = (1, 0)
        for pixel in pixels {
            first = (first + Int(pixel)) % 65_521
            second = (second + first) % 65_521
        }
        // One block that is not compressed (RFC 1951 §3.2.4).
        let count = pixels.count
        var packed: [UInt8] = [
            0x78, 0x01, 1, UInt8(count & 255), UInt8(count >> 8), ~UInt8(count & 255), ~UInt8(count >> 8),
        ]
        packed += pixels
        packed += [second >> 8, second & 255, first >> 8, (first & 255) ^ (isWrong ? 1 : 0)].map { UInt8($0) }
        let image = "/Width 100 /Height 100 /ColorSpace /DeviceGray /BitsPerComponent 8 /Filter /FlateDecode"
        let sheet = try Sheet.decode(PDFBuilder.scan(packed, image, mediaBox: "0 0 36 36")).get()
        #expect(sheet.width == 100 && sheet.corner == 0xE6E6E6)
        #expect(sheet.damage == (isWrong ? "pixels may be wrong: incorrect data check" : nil))
    }

    @Test("is not needed for a plan to be read: a large page is rendered at a resolution that the limits allow")
    func plan() throws {
        let limits = RecognitionLimits(maximumPixels: 1_000_000)
        let sheet = try Sheet.decode(PDFBuilder.text(pageCount: 1, mediaBox: "0 0 432 288"), limits: limits).get()
        #expect(sheet.width * sheet.height <= 1_000_000 && sheet.width > 1_200, "\(sheet)")
    }

    @Test(
        "that we wrote ourselves looks as it did, has the size of a sheet, and is read again",
        arguments: [
            "eng_report_g4.tif", "eng_harbour.jpg",
        ])
    func ours(name: String) throws {
        let pooled = try PooledRecogniser()
        let recogniser: Recogniser = pooled.recogniser
        let image = try Samples.fixture(name)
        let result = try recognise(recogniser, image, profile: Profile(outputs: [.text, .pdf])).get()
        let file = Data(try #require(result.outputs.first).bytes)
        let (before, after) = (try Sheet.decode(image).get(), try Sheet.decode(file).get())
        // The JPEG states no resolution, so its page is coarse.
        let scale = name.hasSuffix(".jpg") ? 2 : 1
        #expect((after.width, after.height) == (scale * before.width, scale * before.height))
        #expect(abs(after.darkShare - before.darkShare) < 0.01, "\(before.darkShare) became \(after.darkShare)")
        let again = try recognise(recogniser, file).get().pages[0]
        #expect(again.wordCount > 30 && abs(again.wordCount - result.pages[0].wordCount) < 4)
    }

    @Test("of unknown resolution, or of other greys than usual, is written as a sheet of paper")
    func sheets() throws {
        let pooled = try PooledRecogniser()
        let recogniser: Recogniser = pooled.recogniser
        func size(_ bytes: Data) throws -> (width: Double, corner: UInt32) {
            let result = try recognise(recogniser, bytes, profile: Profile(outputs: [.text, .pdf])).get()
            let file = try #require(result.outputs.first).bytes
            let text = String(decoding: file, as: UTF8.self)
            let box = try #require(text.firstMatch(of: #/MediaBox \[ ?0 0 ([0-9.]+) /#))
            return (try #require(Double(box.output.1)), try Sheet.decode(file).get().corner)
        }
        // 2,480 pixels without a resolution: A4 at 300 dpi.
        let plain = try size(Data("P5 2480 1000 255\n".utf8) + Data(repeating: 240, count: 2_480_000))
        #expect((590...600).contains(plain.width) && plain.corner > 0xE0E0E0)
        // 12 bits in 16, white is 0.
        var page = TIFFBuilder.Page(width: 60, height: 60, samples: [UInt8](repeating: 0, count: 7_200))
        page.bitsPerSample = 16
        page.photometric = 0
        #expect(try size(Data(TIFFBuilder().file([page]))).corner == 0xFFFFFF)
    }
}
