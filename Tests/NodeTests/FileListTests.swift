// Search, status and the table of files count what users count: files and pages, not jobs.

import ClusterModel
import Foundation
import PageFiles
import TestHarness
import Testing
import Wire

@testable import NodeEngine
@testable import NodeServices

@Suite(.waits)
struct FileListTests {
    @Test(.systemTier)
    func `a split file is one file with all its pages, on whichever nodes its parts are`() async throws {
        let port = try LoopbackPort.free()
        let cluster = try RunningCluster()
        let other = try cluster.add("a")
        let node = try cluster.add("b", flags: ["--http", "\(port)"])
        let paths = ["Book.pdf", "broken.png", "leaf.pdf"].map { cluster.directory + "/" + $0 }
        try Data(PDFBuilder.text(pageCount: 10, lineCount: 0)).write(to: URL(fileURLWithPath: paths[0]))
        try Data([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A, 7]).write(to: URL(fileURLWithPath: paths[1]))
        try Data(PDFBuilder.text(pageCount: 1, lineCount: 0)).write(to: URL(fileURLWithPath: paths[2]))
        #expect(other.command(["submit", "--batch", "b"] + paths).exitCode == 0)
        #expect(other.command("wait").exitCode == 1)

        let word = try #require(PDFBuilder.line(1).split(separator: " ").first.map(String.init))
        let hits = node.command("search", word, "--json")
        #expect(hits.lines.filter { $0["pages"] as? Int == 10 }.map { $0["page"] as? Int } == Array(1...10))
        #expect(hits.lines.count == 11 && hits.errors.isEmpty, "\(hits.errors)")
        let some = node.command("search", word, "--json", "--limit", "10")
        #expect(some.lines.count == 10 && some.errors.contains("more than 10 pages match"), "\(some.errors)")

        // The batch has no word boxes.
        let last = try #require(hits.lines.first { $0["page"] as? Int == 10 }?["job"] as? String)
        let located = try await WebPageTests.json(port, "/api/words?job=\(last)&page=10")
        let texts = (located["words"] as? [[String: Any]])?.compactMap { $0["text"] as? String }
        #expect(texts?.joined(separator: " ") == PDFBuilder.line(10) && located["has_same_text"] as? Bool == true)
        #expect(try await WebPageTests.ask(port, "/api/thumbnail?job=\(last)&page=10").body.starts(with: [0xFF, 0xD8]))

        var work: [String: Any] = [:]
        try node.wait("the pages are counted") {
            work = node.command("status", "--batch", "b", "--json").json["work"] as? [String: Any] ?? [:]
            return work["pages"] is Int
        }
        #expect(["total", "files", "pages"].map { work[$0] as? Int } == [5, 3, 11])
        #expect(work["pages_per_second"] is Double)
        #expect(node.command("status", "--batch", "c").exitCode == 1)

        func list(_ query: String) async throws -> (files: [String], next: String?) {
            let answer = try await WebPageTests.json(port, "/api/files?" + query)
            let files = try #require(answer["files"] as? [[String: Any]]).map { file in
                let source = (file["job"] as? [String: Any])?["source"] as? String ?? ""
                let jobs = file["jobs"] as? [String: Int] ?? [:]
                return "\(source.split(separator: "/").last ?? "") \(jobs["done"] ?? -1)/\(jobs["total"] ?? -1)"
                    + " \(file["pages"] as? Int ?? -1)"
            }
            return (files, (answer["next"] as? String)?.addingPercentEncoding(withAllowedCharacters: .alphanumerics))
        }
        let first = try await list("limit=2")
        #expect(first.files == ["Book.pdf 3/3 10", "broken.png 0/1 -1"])
        let second = try await list("limit=2&after=\(try #require(first.next))")
        #expect(second.files == ["leaf.pdf 1/1 1"] && second.next == nil)
        #expect(try await list("batch=b&q=bOOK.").files == ["Book.pdf 3/3 10"])
        #expect(try await list("state=failed").files == ["broken.png 0/1 -1"])
        #expect(try await list("state=pending").files == [])
    }

    @Test func `a page has the first files after its position that contain the text`() {
        var query = Ocr_V1_FileQuery()
        query.contains = "MÜLLER"
        query.after = Data(FileFilter.position(source: "/müller/1".utf8, batch: "b"))
        let filter = FileFilter(query)
        var first = FirstFiles(limit: 2, order: .bytes)
        for source in ["/müller/4", "/müller/1", "/müller/3", "/müller/3", "/n", "/müller/2", "/müller/5"] {
            var line = Ocr_V1_JobLine()
            (line.source, line.batch) = (Data(source.utf8), "b")
            if line.source.withUnsafeBytes({ filter.admits($0, batch: "b") }) { first.add(line) }
        }
        #expect(first.files.map { String(decoding: $0.line.source, as: UTF8.self) } == ["/müller/2", "/müller/3"])
    }

    @Test(arguments: UInt64(1)...5) func `pages of a natural list have every file once, in the order of its numbers`(
        seed: UInt64
    ) {
        var random = SeededGenerator(seed: seed)
        let files: [(box: Int, page: Int, batch: String)] = (0..<150).map { _ in
            (
                .random(in: 0...12, using: &random), .random(in: 0...1_200, using: &random),
                random.next() % 2 == 0 ? "a" : "b"
            )
        }
        var seen: Set<String> = []
        let expected: [String] = files.sorted(by: <).map { "/box\($0.box)/\($0.page).tif \($0.batch)" }
            .filter { seen.insert($0).inserted }
        var query = Ocr_V1_FileQuery()
        query.natural = true
        var listed: [String] = []
        for _ in files {
            let filter = FileFilter(query)
            var first = FirstFiles(limit: 7, order: filter.order)
            for file in files {
                var line = Ocr_V1_JobLine()
                (line.source, line.batch) = (Data("/box\(file.box)/\(file.page).tif".utf8), file.batch)
                let bound: [UInt8]? = first.bound
                if line.source.withUnsafeBytes({ filter.admits($0, batch: file.batch, before: bound) }) {
                    first.add(line)
                }
            }
            guard let last = first.files.last else { break }
            listed += first.files.map { "\(String(decoding: $0.line.source, as: UTF8.self)) \($0.line.batch)" }
            query.after = Data(last.position)
        }
        #expect(listed == expected)
    }

    @Test func `a count is unknown if one node that has such jobs does not give it`() {
        var sum = ReportedSum()
        sum.add(2)
        #expect(sum.value == 2)
        sum.add(nil)
        sum.add(3)
        #expect(sum.value == nil)
    }

    @Test func `pages per second cover the last minute, without the idle time before the work`() {
        var rate = PageRate()
        #expect(rate.perSecond(at: 1_000) == 0)
        for second in stride(from: 1_002.0, through: 1_010, by: 2) { rate.note(pageCount: 4, taking: 2, at: second) }
        #expect(rate.perSecond(at: 1_010) == 2)
        #expect(rate.perSecond(at: 1_071) == 0)
    }
}
