// The commands of the manual that make Parquet of an export, run as they stand there.

import ClusterModel
import Foundation
import Glibc
@testable import Results
import TestHarness
import Testing

@Suite(.computes) struct ParquetTests {
    /// The programs that scripts/install-packages.sh installed, or others in PATH.
    private static let tools = "export PATH='\(Checkout.root)/.build/test-tools/bin':\"$PATH\""
    private static let isInstalled =
        system("(\(tools); command -v duckdb && python3 -c 'import pyarrow') > /dev/null 2>&1") == 0

    /// What stands in the code blocks that write a Parquet file.
    private static let commands: [String] = {
        let document = (try? String(contentsOfFile: Checkout.root + "/docs/guides/export.md", encoding: .utf8)) ?? ""
        return document.components(separatedBy: "\n```").enumerated()
            .filter { $0.offset % 2 == 1 && $0.element.contains("'x.parquet'") }
            .map { String($0.element.drop { $0 != "\n" }.dropFirst()) }
    }()

    /// Compares each row with its line; what a line lacks is null.
    private static let comparison = """
        import json, pyarrow.parquet
        table = pyarrow.parquet.read_table('x.parquet')
        names = set(table.column_names)
        for row, line in zip(table.to_pylist(), open('x.jsonl'), strict=True):
            line = json.loads(line)
            assert names >= line.keys() and row == {name: line.get(name) for name in names}, (str(row)[:900], str(line)[:900])
        print(table.num_rows)
        """

    /// More rows than DuckDB looks at unless it is told to, with what comes late or is long at the end.
    private func writeLines(_ scratch: Scratch) throws {
        var many = ExportSamples.records(90)
        for index in many.indices { many[index].batch = "2026-12-17" }
        var book = try #require(many.first { $0.result != nil })
        let text = String(repeating: "A long page.\n", count: 1_300_000)
        let page = try #require(book.result?.pages.first)
        book.result?.pages = [page, page]
        book.result?.pages[1].text = text
        book.result?.reused = nil
        _ = try scratch.export(.jsonl, "many", many)
        _ = try scratch.export(.jsonl, "book", [book])
        _ = try scratch.output("for _ in $(seq 180); do cat many >> x.jsonl; done; cat book >> x.jsonl")
    }

    @Test(.systemTier, .enabled(if: isInstalled, "duckdb and pyarrow are not installed"))
    func `the documented commands make Parquet whose rows are the lines`() throws {
        let scratch = try Scratch()
        try writeLines(scratch)
        try Self.comparison.write(toFile: scratch.path + "/compare.py", atomically: true, encoding: .utf8)
        let count = try scratch.output("wc -l < x.jsonl")
        #expect(Self.commands.count == 1)
        for command in Self.commands {
            _ = try scratch.output("\(Self.tools); \(command)")
            #expect(try scratch.output("\(Self.tools); python3 compare.py") == count, "\(command)")
            unlink(scratch.path + "/x.parquet")
        }
        let cookbook = try String(contentsOfFile: Checkout.root + "/docs/guides/cookbook.md", encoding: .utf8)
        let line = try #require(cookbook.split(separator: "\n").first { $0.contains("'pages.parquet'") })
        _ = try scratch.export(.pages, "pages.jsonl", ExportSamples.records(90))
        _ = try scratch.output(
            "\(Self.tools); true \(line.drop { $0 != "&" }); mv pages.jsonl x.jsonl; mv pages.parquet x.parquet")
        #expect(try scratch.output("\(Self.tools); python3 compare.py") == scratch.output("wc -l < x.jsonl"))
    }
}
