import ClusterModel
import Foundation
import PageFiles
import TestHarness
import Testing

@testable import OCR

@Suite("What decoders pass over in silence", .computes)
struct SilentLossTests {
    private func fixture(_ name: String) throws -> [UInt8] { [UInt8](try Samples.fixture(name)) }

    private func damage(_ bytes: some Sequence<UInt8>) throws -> String? { try Sheet.decode(bytes).get().damage }

    private func refusal(_ bytes: some Sequence<UInt8>) -> Failure.Code? {
        if case .failure(let failure) = Sheet.decode(bytes) { failure.code } else { nil }
    }

    @Test("the transparent colour of a PNG is white, and its ink stays", arguments: ["1", "4", "8", "16", "rgb"])
    func colourKey(kind: String) throws {
        let sheet = try Sheet.decode(try fixture("zxx_key_\(kind).png")).get()
        #expect(sheet.corner == 0xFFFFFF && sheet.darkShare == 0.25 && sheet.damage == nil, "\(sheet)")
    }

    @Test(
        "data left over in a JPEG is marked and padding is not, also inside a TIFF or PDF",
        arguments: [0x00, 0xFF, 0x55] as [UInt8])
    func leftOver(byte: UInt8) throws {
        var jpeg = try fixture("zxx_baseline.jpg")
        jpeg.insert(contentsOf: [UInt8](repeating: byte, count: 30), at: jpeg.count - 2)
        let keys = "/Width 250 /Height 160 /ColorSpace /DeviceGray /BitsPerComponent 8 /Filter /DCTDecode"
        let files = [
            jpeg, TIFFBuilder().file([TIFFBuilder.Page(width: 250, height: 160, samples: jpeg, compression: 7)]),
            PDFBuilder.scan(jpeg, keys, mediaBox: "0 0 90 57.6"),
            PDFBuilder.scan(jpeg, keys, mediaBox: "0 0 90 57.6", above: "0 0 9 9 re f"),
        ]
        for (index, file) in files.enumerated() {
            let mark = try damage(file)
            #expect(byte == 0x55 ? mark?.contains("unknown place") == true : mark == nil, "file \(index)")
        }
    }

    @Test("a JPEG whose data runs out before its end marker does not blame its last rows")
    func shortData() throws {
        var jpeg = try fixture("eng_harbour.jpg")
        jpeg.removeSubrange((jpeg.count - 40)..<(jpeg.count - 2))
        #expect(try damage(jpeg)?.contains("unknown place") == true)
    }

    @Test("a progressive JPEG is marked without its last scan, but not for stray bytes between segments")
    func progressive() throws {
        var jpeg = try fixture("zxx_progressive.jpg")
        let scan = try #require(jpeg.indices.last { jpeg[$0...].starts(with: [0xFF, 0xDA]) })
        for end in [scan, scan + 100] { #expect(try damage(jpeg.prefix(end))?.contains("fine detail") == true) }
        #expect(try damage(jpeg.dropLast(2)) == nil)
        jpeg.insert(contentsOf: [1, 2, 3], at: scan)
        #expect(try damage(jpeg) == nil)
    }

    @Test("the zeros of an unfinished WebP are told from those of empty paper")
    func webp() throws {
        let lossy = try fixture("zxx_lossy.webp")
        #expect(
            try damage(lossy.dropLast(1_000) + [UInt8](repeating: 0, count: 1_000))?.contains("rows of pixels") == true)
        for count in stride(from: 200, to: 1_000, by: 50) {
            let zeroed = lossy.dropLast(count) + [UInt8](repeating: 0, count: count)
            #expect(try refusal(zeroed) == .undecodable || damage(zeroed) != nil, "\(count)")
        }
        #expect(try damage(lossy + [UInt8](repeating: 0, count: 1_000)) == nil)
        let paper = try fixture("zxx_empty_foot.webp")
        #expect(paper.suffix(80).allSatisfy { $0 == 0 })
        #expect(try damage(paper) == nil)
    }

    @Test("further images of a file are named")
    func furtherImages() throws {
        let grey = Array("P5 8 8 255\n".utf8) + [UInt8](repeating: 255, count: 64)
        for file in [grey + grey, try fixture("zxx_two_frames.gif"), try fixture("zxx_two_frames.png")] {
            #expect(try damage(file)?.hasPrefix("only the first image") == true)
        }
        #expect(try damage(grey + [0x0A]) == nil)
    }

    @Test("a sound file that no decoder takes is not called damaged")
    func unsupported() throws {
        #expect(refusal(try fixture("zxx_two_frames.webp")) == .unsupportedFormat)
        let samples = [UInt8](repeating: 0, count: 512)
        let deep = TIFFBuilder.Page(width: 8, height: 8, bitsPerSample: 64, samples: samples)
        let jpeg2000 = TIFFBuilder.Page(width: 8, height: 8, samples: samples, compression: 34_712)
        for page in [deep, jpeg2000] { #expect(refusal(TIFFBuilder().file([page])) == .unsupportedFormat) }
    }
}
