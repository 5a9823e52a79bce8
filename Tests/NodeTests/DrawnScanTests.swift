// The text of difficult scans, from the submission to the result.

import ClusterModel
import Foundation
import PageFiles
import TestHarness
import Testing

@Suite(.waits) struct DrawnScanTests: DrawnPages {
    private let better: [String: String] = ["quality": "better"]

    /// Twenty lines that differ in one word.
    private var prose: String {
        let words = "anchor barrel cargo dinghy ensign ferry galley harbour island jetty keel".split(separator: " ")
        let lines = (0..<20).map { "(The register of the port lists the \(words[$0 % words.count]) and its owner) ' " }
        return "BT /F 10 Tf 14 TL 10 310 Td \(lines.joined()) ET"
    }

    /// A drawing as `pdftoppm` renders it.
    private func scan(_ drawing: String, size: String = "360 340", dpi: Int = 250, isJPEG: Bool = false) throws
        -> [UInt8]
    {
        let folder: String = try SharedNode.working.directory
        let path = "\(folder)/\(UUID())"
        try Data(pdf(drawing, size: size)).write(to: URL(filePath: path))
        let words: [String] = ["pdftoppm", "-r", "\(dpi)", isJPEG ? "-jpeg" : "-tiff", "-singlefile", path, path]
        try #require(CommandResult.run(words, program: "/usr/bin/env", files: folder).exitCode == 0)
        return [UInt8](try Data(contentsOf: URL(filePath: path + (isJPEG ? ".jpg" : ".tif"))))
    }

    @Test func `a page in a shadow is read to its dark edge`() async throws {
        let shadow = stride(from: 0.0, to: 360, by: 2).map {
            String(format: "%.3f g %.0f 0 4 340 re f ", 1 - $0 / 520, $0)
        }
        let file = try scan("\(shadow.joined()) 0.05 g \(prose)")
        #expect(try await pages(of: [file])[0].text.ranges(of: "owner").count < 10)
        #expect(try await pages(of: [file], better)[0].text.ranges(of: "owner").count == 20)
    }

    @Test func `light letters on a dark ground are not taken for paper`() async throws {
        let page = try await pages(of: [scan("0.1 g 0 0 360 340 re f 0.85 g \(prose)")], better)[0]
        #expect(page.text.ranges(of: "and its owner").count == 20)
        #expect(page.notes.enhancement?.readings == 2)
    }

    @Test func `white letters on a coloured banner are read`() async throws {
        let banner = "10 345 340 45 re f 1 g 1 G BT 2 Tr 0.6 w /F 22 Tf 24 360 Td (Danger keep out) Tj ET"
        let body = "BT /F 11 Tf 12 310 Td (The harbour office received the goods on Monday morning) Tj ET"
        let files = try [0.25, 0.45, 0.6].map { try scan("q \($0) g \(banner) Q \(body)", size: "360 420") }
        for page in try await pages(of: files, better) { #expect(page.text.contains("Danger keep out")) }
    }

    @Test func `lines that begin alike are no table`() async throws {
        let text = try await pages(of: [scan(prose)], better)[0].text
        #expect(text.ranges(of: "The register of the port lists").count == 20)
        #expect(!text.contains("\t"))
    }

    @Test func `the gaps in heavy type are not taken for light letters`() async throws {
        let lines = String(repeating: "(Commemorate common members) ' ", count: 5)
        let file = try scan("BT 2 Tr 2.2 w /F 22 Tf 30 TL 12 490 Td \(lines) ET", size: "360 1000")
        let page = try await pages(of: [file], better)[0]
        #expect(page.text.ranges(of: "common").count == 5)
        #expect(page.notes.enhancement?.readings ?? 1 == 1)
    }

    @Test func `text on a scan is read or leaves a remark`() async throws {
        let lines = "(The register lists the anchor today) Tj 0 -22 Td (and nothing else of value) Tj"
        let image = try scan("BT /F 14 Tf 12 44 Td \(lines) ET", size: "288 72", dpi: 200, isJPEG: true)
        let keys = "/Width 800/Height 200/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
        let cases: KeyValuePairs<String, String> = [
            "BT /F1 7 Tf 0.7 0.7 -0.7 0.7 262 2 Tm": "slanted", "BT /F1 2 Tf 0.7 0.7 -0.7 0.7 62 45 Tm": "slanted",
            "0.97 g BT /F1 9 Tf 200 6 Td": "faint",
        ]
        let files = cases.map {
            PDFBuilder.scan(image, keys, mediaBox: "0 0 288 72", above: "\($0.key) (January) Tj ET")
        }
        for (page, (drawing, remark)) in zip(try await pages(of: files), cases) {
            #expect(page.text.contains("January") || page.remarks(on: remark), "\(drawing)")
        }
    }
}
