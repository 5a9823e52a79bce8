// Files of many pages on real nodes: split, worked at by all, and in one piece again in the export.

import ClusterModel
import Foundation
import PageFiles
import TestHarness
import Testing

@Suite(.waits)
struct PagesTests {
    /// Starts three nodes with one worker each and waits until they know each other.
    private func threeNodes() throws -> RunningCluster {
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] { try cluster.add(name) }
        for node in cluster.nodes {
            try node.wait("all are alive") {
                RunningCluster.states(node) == ["a": "alive", "b": "alive", "c": "alive"]
            }
        }
        return cluster
    }

    private func tiff(_ pageCount: Int, tallPage: Int? = nil, in directory: String) throws -> String {
        let original = try Data(contentsOf: URL(fileURLWithPath: TestPaths.repository + "/Samples/eng_two_pages.tif"))
        let path = directory + "/\(pageCount).tif"
        let bytes = TIFFRepeater.file(from: Array(original), pageCount: pageCount, height: 300, tallPage: tallPage)
        try Data(bytes).write(to: URL(fileURLWithPath: path))
        return path
    }

    private func pdf(_ pageCount: Int, in directory: String) throws -> String {
        let path = directory + "/\(pageCount).pdf"
        try Data(PDFBuilder.text(pageCount: pageCount)).write(to: URL(fileURLWithPath: path))
        return path
    }

    /// The pages of all rows of a batch, in the order of the export.
    private func pages(_ rows: [[String: Any]]) -> [[String: Any]] {
        rows.flatMap { row in
            row["page_results"] as? [[String: Any]] ?? [row]
        }
    }

    @Test(.systemTier)
    func `a file of many pages is worked at by other nodes and comes out in page order`() throws {
        let cluster = try threeNodes()
        let node = cluster.nodes[1]
        #expect(node.command("pause").exitCode == 0)
        let (tiff, pdf) = (try tiff(40, in: cluster.directory), try pdf(18, in: cluster.directory))
        let submitted = node.command("submit", tiff, pdf, "--batch", "p", "--json")
        #expect(submitted.exitCode == 0, "\(submitted.errors)")
        #expect(node.command("wait", "--batch", "p").exitCode == 0, "\(node.log)")

        let rows = cluster.nodes[2].rows("p")
        #expect(rows.count == 10 + 5)
        #expect(rows.allSatisfy { $0["outcome"] as? String == "done" })
        #expect(rows.allSatisfy { ["a", "c"].contains($0["node"] as? String) })
        let tiffRows = rows.filter { $0["source"] as? String == tiff }
        #expect(tiffRows.compactMap { $0["page"] as? Int } == Array(stride(from: 1, to: 40, by: 4)))
        #expect(tiffRows.allSatisfy { $0["pages"] as? Int == 40 })
        #expect(pages(tiffRows).compactMap { $0["page"] as? Int } == Array(1...40))
        #expect(pages(tiffRows).compactMap { $0["height"] as? Int } == Array(300..<340))
        let pdfPages = pages(rows.filter { $0["source"] as? String == pdf })
        #expect(pdfPages.count == 18)
        for (index, page) in pdfPages.enumerated() {
            #expect((page["text"] as? String)?.hasPrefix(PDFBuilder.line(index + 1)) == true, "\(page)")
        }

        // Submitting again finds the files, not their parts; every part is found by the file's name.
        let again = node.command("submit", tiff, pdf, "--batch", "p", "--json")
        #expect(again.json["known"] as? Int == 2, "\(again.output)")
        let shown = node.command("show", "--json", tiff)
        #expect(shown.lines.count == 10)
        #expect(shown.lines.compactMap { $0["page"] as? Int }.count >= 9)

        // The tree has one text for each file.
        let tree = cluster.directory + "/tree"
        #expect(node.command("export", "--batch", "p", "--format", "text", "--output", tree).exitCode == 0)
        let text = try String(contentsOfFile: tree + "/18.pdf.txt", encoding: .utf8)
        #expect(text.split(separator: "\u{0C}").count == 18)
        #expect(text.components(separatedBy: "Page number ").count == 19)
        let whole = node.command("show", "--text", pdf)
        #expect(whole.output == text)
    }

    @Test(arguments: [2, 6]) func `a retry does not mix the pages of a file that was replaced`(unread: Int) throws {
        let node = try RunningNode(workers: 1, configuration: "[work]\nmax_attempts = 1\n")
        let path = try tiff(9, tallPage: unread, in: node.directory)
        #expect(node.command("submit", path, "--batch", "p").exitCode == 0 && node.command("wait").exitCode == 1)
        #expect(rename(try pdf(10, in: node.directory), path) == 0)
        #expect(node.command("retry", "--failed").exitCode == 0 && node.command("wait").exitCode == 1)
        #expect(node.rows("p").map { $0["pages"] as? Int } == [9, 9, 9])
    }

    @Test func `a page that cannot be read costs that page, and is tried again by the file's name`() throws {
        let node = try RunningNode(workers: 1)
        // In the second part.
        let path = try tiff(10, tallPage: 6, in: node.directory)
        #expect(node.command("submit", path, "--batch", "p").exitCode == 0)
        let waited = node.command("wait", "--batch", "p")
        #expect(
            waited.exitCode == 1 && waited.errors.contains("1 job with unread pages: node jobs --batch p --damaged"))
        #expect(node.command("wait", "--json").lines.last?["incomplete"] as? Int == 1)
        let exported = node.command("export", "--batch", "p")
        #expect(exported.exitCode == 2 && exported.errors.contains("1 page not read"), "\(exported.errors)")
        #expect(node.command("export", "--batch", "p", "--partial").exitCode == 0)
        #expect(node.command("show", path, "--text").exitCode == 1)
        let rows = node.rows("p")
        #expect(rows.map { $0["outcome"] as? String } == ["done", "done", "done"])
        #expect(rows.map { $0["unread_pages"] as? Int } == [nil, 1, nil])
        #expect((rows[1]["damage"] as? String)?.hasPrefix("page 6: not read: too-many-pixels: ") == true, "\(rows[1])")
        let pages = pages(rows)
        #expect(pages.count == 10 && pages[5]["unread"] as? Bool == true && pages[5]["blank"] as? Bool == false)
        #expect(pages.enumerated().allSatisfy { ($1["words"] as? Int == 0) == ($0 == 5) })
        #expect(node.command("show", path).output.contains("5 to 8 of 10, 1 not read"))
        #expect(node.command("status").output.contains("3 done (1 damaged)"))
        let retried = node.command("retry", "--batch", "p", "--failed", "--json")
        #expect(retried.json["retried"] as? Int == 1, "\(retried.output)")
        _ = node.command("wait", "--batch", "p")
        #expect(node.rows("p").map { $0["unread_pages"] as? Int } == [nil, 1, nil])
        let shown = node.command("show", "--json", path).lines
        #expect(shown.compactMap { $0["epoch"] as? Int } == [0, 1, 0])
        let short = try tiff(2, tallPage: 2, in: node.directory)
        for epoch in 0...1 {
            let run = node.command("run", short, "--to", node.directory + "/text")
            #expect(run.exitCode == 1 && run.errors.contains("2.tif page 2: too-many-pixels"), "\(run.errors)")
            #expect(node.command("show", short, "--json").json["epoch"] as? Int == epoch)
        }
    }
}
