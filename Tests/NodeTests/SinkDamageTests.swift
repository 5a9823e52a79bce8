// Damaged files of a sink count as absent, and one document needs only its segment: real nodes, a folder
// (docs/guides/sinks.md#if-a-sink-loses-results).

import Foundation
import Glibc
import Results
import TestHarness
import Testing

@Suite(.systemTier, .waits) struct SinkDamageTests {
    private let site: SinkSite

    init() throws {
        site = try SinkSite()
        try site.add("a")
    }

    private func finish(on name: String, _ flags: [String] = []) throws -> RunningNode {
        let node = try RunningNode(flags: ["--name", name])
        try #require(node.command(site.submit + flags).exitCode == 0, "\(node.log)")
        try #require(node.command("wait", "--timeout", "300s").exitCode == 0, "\(node.log)")
        return node
    }

    /// - Parameter hasTags: false renames the files as releases up to 0.3 named them.
    @Test(arguments: [true, false]) func `a truncated segment is not delivered, although its summary is intact`(
        hasTags: Bool
    ) throws {
        try finish(on: "old").kill(SIGKILL)
        for ending in [SegmentWriter.nameEnding, SegmentSummary.nameEnding] where !hasTags {
            for path in try site.files(ending) { try #require(rename(path, site.untaggedStem + ending) == 0) }
        }
        for path in try site.files(SegmentWriter.nameEnding) { try #require(truncate(path, 20) == 0) }
        #expect(try site.verdict() == "2 false")
        _ = try finish(on: "new")
        let export: CommandResult = site.export()
        #expect(export.exitCode == 0 && export.errors.contains("is damaged, and was skipped"), "\(export.errors)")
        #expect(site.rows() == ["a.pbm 1 new"])
    }

    @Test func `a damaged summary and journal do not block a resume, nor cost the text`() throws {
        try finish(on: "old").kill(SIGKILL)
        for path in try site.files(SegmentSummary.nameEnding) + site.files(SinkJournal.nameEnding) {
            try #require(truncate(path, 20) == 0)
        }
        let new: RunningNode = try finish(on: "new")
        #expect(new.log.contains("has damaged files"))
        #expect(try site.verdict() == "0 true" && site.rows() == ["a.pbm 1 old"])
    }

    @Test func `a document is read without an index, after a restart and after a resume`() throws {
        for name in ["old", "new"] {
            let node: RunningNode = try finish(on: name, ["--outputs", "text,pdf-layer"])
            node.kill(SIGKILL)
            // No index can be made while a summary is a folder.
            let summary: String = try #require(try site.files(SegmentSummary.nameEnding).first)
            try #require(rename(summary, site.directory + "/away") == 0 && mkdir(summary, 0o700) == 0)
            try node.start()
            let shown: CommandResult = node.command("show", site.sources + "/a.pbm", "--batch", "b", "--text")
            #expect(shown.exitCode == 0, "\(name): \(shown.errors)")
            node.kill(SIGKILL)
            try #require(rmdir(summary) == 0 && rename(site.directory + "/away", summary) == 0)
        }
    }
}
