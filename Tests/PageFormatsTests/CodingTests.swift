// The stored form of a page.

import ClusterModel
import Foundation
import PageFormats
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct CodingTests {
    @Test(arguments: Tier.seeds(20, long: 2_000))
    func `a page decodes to what it was, with any text`(seed: UInt64) throws {
        let page = SamplePages.random(seed: seed)
        for text in [page.page.text, "", "pier other words"] {
            var coded = page
            let bytes = try #require(coded.encode(text: text) as [UInt8]?)
            #expect(coded == page && StoredPage(decoding: bytes, text: text) == page)
            #expect(StoredPage(decoding: bytes, text: text + "x") == nil)
        }
    }

    @Test func `encoding leaves a page as decoding finds it, whatever its numbers`() throws {
        var stored = StoredPage(SamplePages.typed("The pier stayed closed\nuntil May"))
        stored.page.move { PagePoint(x: $0.x * 1.37, y: $0.y / 3) }
        stored.page.changeLines {
            ($0.words[0].box.left, $0.words[0].box.top, $0.words[0].confidence) = (.nan, -.infinity, .nan)
            ($0.height, $0.words[1].confidence, $0.words[1].spacesBefore) = (.infinity, 101, 9_999)
        }
        let bytes = try #require(stored.encode(text: stored.page.text) as [UInt8]?)
        let text =
            "The" + String(repeating: " ", count: 9_999) + "pier stayed closed\nuntil"
            + String(repeating: " ", count: 9_999) + "May\n"
        #expect(StoredPage(decoding: bytes, text: text) == stored)
    }

    @Test(arguments: Tier.seeds(4, long: 400))
    func `damaged bytes are refused, or give a page that every format can write`(seed: UInt64) throws {
        var (page, random) = (SamplePages.random(seed: seed), SeededGenerator(seed: seed))
        let text = page.page.text
        let bytes = try #require(page.encode(text: text) as [UInt8]?)
        var readCount = 0
        for _ in 0..<300 {
            var damaged = bytes
            damaged[Int.random(in: bytes.indices, using: &random)] ^= 1 << UInt8.random(in: 0..<8, using: &random)
            #expect(
                StoredPage(decoding: bytes.dropLast(Int.random(in: 1...bytes.count, using: &random)), text: text) == nil
            )
            guard let read = StoredPage(decoding: damaged, text: text) else { continue }
            #expect(PageFormat.allCases.allSatisfy { !$0.written(read).isEmpty })
            readCount += 1
        }
        #expect(readCount > 0 && readCount < 300)
    }

    @Test func `a table of more cells than the limit is not stored`() {
        var page = SamplePages.typed("a\tb\nc\td")
        page.regions[0].columnCount = 1 << 20
        var stored = StoredPage(page)
        #expect(stored.encode(text: "") == nil)
    }

    @Test func `version 1 still decodes`() throws {
        let file = URL(filePath: #filePath).appending(path: "../../Fixtures/releases/page-model-1.bin").standardized
        var page = SamplePages.random(seed: 1)
        // The file has only a warning that this release does not know.
        page.page.warnings = []
        #expect(StoredPage(decoding: Array(try Data(contentsOf: file)), text: page.page.text) == page)
    }

    @Test func `version 2 decodes handwritten words and their alternatives`() throws {
        let file = URL(filePath: #filePath).appending(path: "../../Fixtures/releases/page-model-2.bin").standardized
        var page = SamplePages.random(seed: 2)
        page.page.changeLines {
            $0.words[0].source = .handwriting
            $0.words[0].alternatives = [.init(text: "peer", confidence: 12), .init(text: "Grüße", confidence: 3)]
        }
        let bytes = try #require(page.encode(text: page.page.text) as [UInt8]?)
        #expect(page.page.lines.allSatisfy { $0.words[0].alternatives.map(\.text) == ["peer", "Grüße"] })
        for stored in [bytes, Array(try Data(contentsOf: file))] {
            #expect(StoredPage(decoding: stored, text: page.page.text) == page)
        }
    }

    @Test func `version 3 decodes the terms of use`() throws {
        let file = URL(filePath: #filePath).appending(path: "../../Fixtures/releases/page-model-3.bin").standardized
        var page = SamplePages.random(seed: 3)
        page.terms = #"{"attribution":"Hafenbücherei"}"#
        let bytes = try #require(page.encode(text: page.page.text) as [UInt8]?)
        for stored in [bytes, Array(try Data(contentsOf: file))] {
            #expect(StoredPage(decoding: stored, text: page.page.text) == page)
        }
    }
}
