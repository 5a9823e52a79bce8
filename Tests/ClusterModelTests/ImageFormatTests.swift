// One rule for what a folder's files are and for what is decoded.

import ClusterModel
import TestHarness
import Testing

@Suite("The format of a file", .computes)
struct ImageFormatTests {
    private func format(_ text: String) -> ImageFormat? {
        Array(text.utf8).withUnsafeBytes(ImageFormat.sniff)
    }

    @Test(
        "is none for texts that begin like an image",
        arguments: [
            "BMW is a car maker", "BM", "P4", "P4ssw0rd", "P1 was the first", "P6\n\u{7F}", "GIF", "RIFF....WAVE", "",
        ])
    func texts(text: String) { #expect(format(text) == nil) }

    @Test(
        "is PNM where a number, a comment or more white space follows",
        arguments: ["P1 1 1\n0", "P4\n# a comment", "P5\t\n3", "P6#a comment"])
    func portableMaps(text: String) { #expect(format(text) == .pnm) }

    @Test("is PDF when that begins within the first bytes")
    func documents() {
        let before = String(repeating: ".", count: ImageFormat.documentSearchCount - 1)
        #expect(format(before + "%PDF-1.4") == .pdf)
        #expect(Array((before + "%PDF-").utf8).count == ImageFormat.sniffByteCount)
        #expect(format(before + ".%PDF-1.4") == nil)
    }

    @Test("is believed of names that end like an image")
    func names() {
        for name in ["a.tif", "a.b.JPEG", ".x.pdf"] { #expect(ImageFormat.hasExtension(Array(name.utf8)), "\(name)") }
        for name in [".tif", "tif", "a.", "a.txt", "a.tif.part", ""] {
            #expect(!ImageFormat.hasExtension(Array(name.utf8)), "\(name)")
        }
    }
}
