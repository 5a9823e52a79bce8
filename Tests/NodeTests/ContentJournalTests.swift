// The content index across restarts.

import ClusterModel
import Foundation
import TestHarness
import Testing

@testable import NodeEngine

@Suite(.computes) struct ContentJournalTests {
    @Test func `keeps the latest notes in order, within its limit and after a torn write`() throws {
        let directory = NSTemporaryDirectory() + "journal-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let notes: [ContentNote] = (1...8).map {
            ContentNote(content: ContentKey(Bits128(high: 1, low: $0)), job: JobKey(Bits128(high: 2, low: $0)))
        }
        notes.dropLast().forEach(ContentJournal(in: directory, limit: 4).append)
        let file = try #require(FileHandle(forWritingAtPath: directory + "/contents"))
        try file.seekToEnd()
        try file.write(contentsOf: Data([1, 2, 3]))
        notes.suffix(1).forEach(ContentJournal(in: directory, limit: 4).append)
        var replayed: [ContentNote] = []
        ContentJournal(in: directory, limit: 4).replay { replayed.append($0) }
        #expect(replayed == Array(notes.suffix(4)))
    }
}
