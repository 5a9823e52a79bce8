// A folder of documents that grows while a batch is worked at, and that people edit meanwhile.

import ClusterModel
import Foundation
@testable import Reports
import TestHarness
import Testing

@testable import Results

@Suite(.computes) struct DocumentFolderTests {
    /// A temporary directory that is removed when this object is released.
    private final class TestDirectory {
        let path = NSTemporaryDirectory() + "documents-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        deinit { try? FileManager.default.removeItem(atPath: path) }

        func text(_ name: String) -> String? { try? String(contentsOfFile: path + "/" + name, encoding: .utf8) }

        /// What a user sees, without the folder's own files.
        var names: [String] {
            (FileManager.default.enumerator(atPath: path)?.allObjects as? [String] ?? []).filter { name in
                var isFolder: ObjCBool = false
                _ = FileManager.default.fileExists(atPath: path + "/" + name, isDirectory: &isFolder)
                return !isFolder.boolValue && !name.hasPrefix(".ocr-")
            }.sorted()
        }
    }

    private func record(
        _ source: String, _ text: String?, outcome: Outcome = .done, pages: (Int, Int)? = nil, of count: Int? = nil
    ) -> ExportRecord {
        let result = text.map { text in
            JobResult(
                pages: [
                    PageResult(
                        text: text, confidence: 90, wordCount: 1, width: 10, height: 10, dpi: 300, rotationDegrees: 0,
                        isBlank: false)
                ],
                sourceSHA256: [UInt8](repeating: 1, count: 32), engine: "tesseract 5", models: "fast",
                profileDigest: "p", node: NodeID(Bits128(high: 0, low: 1)), milliseconds: 1, filePageCount: count)
        }
        return ExportRecord(
            job: String(repeating: "a", count: 32), source: SourceReference(bytes: Array(source.utf8)), batch: "b",
            page: pages?.0, lastPage: pages?.1, outcome: outcome, language: "eng", attempts: 1, result: result)
    }

    /// One command: opens the folder, writes each pass, closes it. Returns how many documents it wrote.
    @discardableResult
    private func run(_ scratch: TestDirectory, _ passes: [ExportRecord]..., kinds: [TreeKind] = [.text]) throws
        -> UInt64
    {
        let folder = try DocumentFolder(Array(scratch.path.utf8), kinds: kinds, base: Array("scans".utf8))
        for rows in passes {
            for row in rows { try folder.write(row) }
            try folder.endPass()
        }
        return folder.report.written
    }

    @Test func `the tree is that of the sources, and what is elsewhere keeps its path`() throws {
        let scratch = TestDirectory()
        let written = try run(
            scratch, [record("/other/c.png", "c"), record("/scans/a.png", "a"), record("/scans/x/b.png", "b")])
        #expect(written == 3)
        #expect(scratch.names == ["a.png.txt", "other/c.png.txt", "x/b.png.txt"])
        #expect(scratch.text("x/b.png.txt") == "b")
    }

    @Test func `folders above that are missing are made, and one that cannot be is named`() throws {
        let scratch = TestDirectory()
        _ = try DocumentFolder(Array((scratch.path + "/new/text").utf8), kinds: [.text], base: [])
        #expect(FileManager.default.fileExists(atPath: scratch.path + "/new/text"))
        try "".write(toFile: scratch.path + "/file", atomically: true, encoding: .utf8)
        let error = #expect(throws: ExportError.self) {
            try DocumentFolder(Array((scratch.path + "/file/text").utf8), kinds: [.text], base: [])
        }
        #expect(error?.message.contains("\(scratch.path)/file/text cannot be created") == true)
    }

    @Test func `a pass adds what has ended, and a second command writes only what changed`() throws {
        let scratch = TestDirectory()
        let pending = record("/scans/b.png", nil, outcome: .pending)
        #expect(
            try run(
                scratch, [record("/scans/a.png", "a"), pending],
                [record("/scans/a.png", "a"), record("/scans/b.png", "b")]
            ) == 2)
        #expect(try run(scratch, [record("/scans/a.png", "a"), record("/scans/b.png", "new")]) == 1)
        #expect(scratch.text("b.png.txt") == "new")
        #expect(scratch.names == ["a.png.txt", "b.png.txt"])
    }

    /// Each part has only its first page.
    private static let book = ["one", "two", "three"].joined(separator: String(repeating: "\u{0C}", count: 4))

    private var second: ExportRecord { record("/scans/book.pdf", "two", pages: (5, 8), of: 9) }
    private var third: ExportRecord { record("/scans/book.pdf", "three", pages: (9, 12), of: 9) }

    @Test func `a file of many parts appears when its last part has ended`() throws {
        let scratch = TestDirectory()
        let first = record("/scans/book.pdf", "one", of: 9)
        try run(scratch, [first])
        #expect(scratch.names.isEmpty)
        try run(scratch, [first, second, record("/scans/book.pdf", nil, outcome: .pending, pages: (9, 12))])
        #expect(scratch.names.isEmpty)
        try run(scratch, [first, second, third])
        #expect(scratch.text("book.pdf.txt") == Self.book)
    }

    @Test func `a pass that broke off leaves nothing to the next`() throws {
        let scratch = TestDirectory()
        let folder = try DocumentFolder(Array(scratch.path.utf8), kinds: [.text], base: Array("scans".utf8))
        let first = record("/scans/book.pdf", "one", of: 9)
        try folder.write(first)
        folder.beginPass()
        try folder.write(first)
        for part in [second, third] { try folder.write(part) }
        try folder.endPass()
        #expect(scratch.text("book.pdf.txt") == Self.book)
    }

    @Test func `what a person has corrected stays, and is set aside when the scan changes`() throws {
        let scratch = TestDirectory()
        try run(scratch, [record("/scans/a.png", "teh")])
        try "the".write(toFile: scratch.path + "/a.png.txt", atomically: true, encoding: .utf8)
        #expect(try run(scratch, [record("/scans/a.png", "teh")]) == 0)
        #expect(scratch.text("a.png.txt") == "the")
        try run(scratch, [record("/scans/a.png", "tha")])
        #expect(scratch.names == ["a.png.txt"] && scratch.text("a.png.txt") == "the")
        var other = record("/scans/a.png", "another page")
        other.result?.sourceSHA256[0] = 2
        try run(scratch, [other])
        #expect(scratch.text("a.png.txt") == "another page" && scratch.text("a.png.txt~") == "the")
    }

    @Test func `a file that was there before is never lost`() throws {
        let scratch = TestDirectory()
        try FileManager.default.createDirectory(atPath: scratch.path, withIntermediateDirectories: true)
        try "mine".write(toFile: scratch.path + "/a.png.txt", atomically: true, encoding: .utf8)
        try run(scratch, [record("/scans/a.png", "a")])
        #expect(scratch.text("a.png.txt") == "a" && scratch.text("a.png.txt~") == "mine")
    }

    @Test func `a document of an unknown source is kept as a backup`() throws {
        let scratch = TestDirectory()
        try run(scratch, [record("/scans/a.png", "box 1")])
        // Earlier releases did not record sources.
        try FileManager.default.removeItem(atPath: scratch.path + "/.ocr-sources")
        try run(scratch, [record("/scans/a.png", "box 2")])
        #expect(scratch.text("a.png.txt") == "box 2" && scratch.text("a.png.txt~") == "box 1")
    }

    @Test func `two sources of one run never share a document`() throws {
        let scratch = TestDirectory()
        let folder = try DocumentFolder(
            Array(scratch.path.utf8), kinds: [.text], base: Array("scans".utf8), overwrites: true)
        var other = record("/scans/x/a.png", "inside")
        other.result?.sourceSHA256[0] = 2
        for row in [other, record("/x/a.png", "outside")] { try folder.write(row) }
        try folder.endPass()
        #expect(folder.report.conflicts.count == 1 && scratch.text("x/a.png.txt") == "inside")
    }

    @Test func `pruning spares sources that exist or are only unavailable, and survives a torn record`() throws {
        let scratch = TestDirectory()
        try run(scratch, ["away", "corrupt", "gone", "other"].map { (name: String) in record("/scans/" + name, name) })
        let log = try #require(FileHandle(forWritingAtPath: scratch.path + "/.ocr-sources"))
        try log.seekToEnd()
        try log.write(contentsOf: Data("torn\0/sc".utf8))
        let folder = try DocumentFolder(Array(scratch.path.utf8), kinds: [.text], base: Array("scans".utf8))
        for (name, reason) in [("away", "source-unreachable: no"), ("corrupt", "undecodable: no")] {
            var failed = record("/scans/\(name)", nil, outcome: .failed)
            failed.failure = Failure(text: reason)
            try folder.write(failed)
        }
        try folder.endPass()
        try folder.findStale(prunes: true, isSpared: { _ in false }) { $0.text == "/scans/gone" }
        #expect(scratch.names == ["away.txt", "other.txt"] && folder.report.stale.names == ["away.txt"])
        #expect(scratch.text(".ocr-sources")?.contains("torn") == false)
    }

    @Test func `two commands do not write to one folder`() throws {
        let scratch = TestDirectory()
        let first = try DocumentFolder(Array(scratch.path.utf8), kinds: [.text], base: [])
        #expect(throws: ExportError.self) { try DocumentFolder(Array(scratch.path.utf8), kinds: [.text], base: []) }
        try first.endPass()
    }

    @Test func `objects of a store have their names, and what was altered has its job`() {
        func scratch(_ source: String, _ base: [String]) -> String {
            TreeName.path(
                of: SourceReference(bytes: Array(source.utf8)), below: base.map { Array($0.utf8) }, .text, job: "j"
            ).map { String(decoding: $0, as: UTF8.self) }.joined(separator: "/")
        }
        #expect(scratch("s3://bucket/1914/a.png", ["s3:", "bucket"]) == "1914/a.png.txt")
        #expect(scratch("s3://bucket/1914//a.png", ["s3:", "bucket"]) == "1914/a.png~j.txt")
        #expect(scratch("/scans/../a.png", ["scans"]) == "%2E%2E/a.png~j.txt")
        #expect(scratch("/scans/a.txt/b.png", ["scans"]) == "a.txt~/b.png~j.txt")
    }

    @Test func `a summary names reasons with their fixes, and the worst pages first`() {
        var summary = RunSummary()
        for number in 0..<5 {
            var failed = record("/scans/\(number).png", nil, outcome: .failed)
            failed.failure = Failure(text: "empty-file: no bytes")
            summary.add(failed)
        }
        var lowConfidence = record("/scans/poor.png", "x")
        lowConfidence.result?.pages[0].confidence = 12
        summary.add(lowConfidence)
        #expect(summary.counts == "1 done, 5 failed" && summary.lowConfidencePages == 1)
        #expect(summary.notes.first == "5 empty-file → copy it again: the file is empty")
        #expect(
            summary.notes.contains("  … and 2 more")
                && summary.notes.last == "  /scans/poor.png page 1: accuracy 0%, uncertain words; try --quality auto")
    }
}
