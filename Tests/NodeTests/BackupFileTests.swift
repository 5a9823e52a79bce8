// The blocks and the file of a backup, without a node.

import ClusterModel
import Foundation
@testable import Backups
import Results
import TestHarness
import Testing
import Wire

@Suite(.computes) struct BackupFileTests {
    private static let pageCount = 20
    private static let parts = PageSplit.furtherParts(pageCount: pageCount)

    private func job(_ pages: PageRange, version: Int64 = 1, text: String = "a") throws -> Ocr_V1_CopyMessage {
        let page = PageResult(
            text: text, confidence: 90, wordCount: 1, width: 1, height: 1, dpi: 300, rotationDegrees: 0, isBlank: false)
        let result = try ResultCodec.encode(
            JobResult(
                pages: [page], sourceSHA256: [UInt8](repeating: 1, count: 32), engine: "e", models: "m",
                profileDigest: "p", node: NodeID(Bits128(high: 0, low: 1)), milliseconds: 1,
                filePageCount: Self.pageCount))
        let specification = JobSpecification(
            batch: BatchID(name: "b"), source: SourceReference(path: "/book.pdf"), pages: pages, language: "eng",
            fingerprint: SourceFingerprint(byteCount: version, modifiedNanoseconds: 1))
        var record = Record(
            key: JobKeys.key(batch: specification.batch, source: specification.source, pages: pages),
            specification: specification, attempts: 1)
        record.end(with: result, damage: nil)
        var row = Ocr_V1_ExportRow()
        (row.record, row.result, row.node) = (BackupCodec.message(of: record), Data(result.body), "scan-1")
        return BackupCodec.job(of: row)
    }

    private func blocks(_ jobs: [Ocr_V1_CopyMessage]) throws -> [Ocr_V1_BackupBlock] {
        var blocks = BackupBlocks()
        return try jobs.flatMap { try blocks.add($0) } + blocks.finish()
    }

    private func last(of jobs: [Ocr_V1_CopyMessage]) throws -> ClusterModel.Record {
        try BackupCodec.copy(try #require(try blocks(jobs).flatMap(\.jobs.jobs).last)).record
    }

    @Test func `a first part follows its further parts, and is pending if one is missing or of another version`() throws
    {
        let (first, further) = (try job(.all), try Self.parts.map { try job($0) })
        let whole = try last(of: [first] + further)
        #expect(whole.specification.pages == .all && whole.outcome == .done)
        #expect(try last(of: [first] + further.dropLast()).outcome == .pending)
        #expect(try last(of: [try job(.all, version: 2)] + further).outcome == .pending)
    }

    @Test func `a block is bounded in bytes`() throws {
        let text = String(repeating: "a", count: BackupBlocks.blockByteCount * 2 / 3)
        let sizes = try blocks(try Self.parts.prefix(2).map { try job($0, text: text) }).map(\.jobs.jobs.count)
        #expect(sizes == [1, 1, 0])
    }

    @Test func `a file that is truncated, extended or changed anywhere is refused, and no other file is replaced`()
        throws
    {
        let path = NSTemporaryDirectory() + "backup-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let writer = try BackupWriter(path: Array(path.utf8))
        var header = Ocr_V1_BackupBlock()
        header.batch.batch.name = "b"
        for block in [header] + (try blocks([try job(Self.parts[0])])) { try writer.write(block) }
        try writer.finish()
        #expect(try BackupReader(path: Array(path.utf8)).sections.map(\.counts.done) == [1])

        let bytes = [UInt8](try #require(FileManager.default.contents(atPath: path)))
        let changed: [[UInt8]] = bytes.indices.map { index in
            var copy = bytes
            copy[index] ^= 1
            return copy
        }
        for damaged in bytes.indices.map({ Array(bytes[..<$0]) }) + changed + [bytes + [0], Array("notes".utf8)] {
            try Data(damaged).write(to: URL(fileURLWithPath: path))
            #expect(throws: OperationError.self) { try BackupReader(path: Array(path.utf8)) }
        }
        #expect(throws: OperationError.self) { try BackupWriter(path: Array(path.utf8)) }
    }

    @Test func `second passes go with their batch, and after it`() throws {
        let all: [(name: String, improves: String?)] = [
            ("a.redo.redo", "a.redo"), ("a.redo", "a"), ("a", nil), ("b", nil),
        ]
        func ordered(_ names: String...) throws -> [String] {
            try BatchSelection.ordered(all, named: names, in: "it") { $0 }.map(\.name)
        }
        #expect(try ordered() == ["a", "b", "a.redo", "a.redo.redo"])
        #expect(try ordered("a") == ["a", "a.redo", "a.redo.redo"])
        #expect(throws: OperationError.self) { try ordered("a.redo") }
        #expect(throws: OperationError.self) { try ordered("a", "c") }
    }
}
