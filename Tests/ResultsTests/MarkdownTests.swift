// Markdown from stored pages, and from the text and hOCR of earlier releases, with cmark-gfm as the judge of what it means.

import ClusterModel
@testable import Results
import PageFormats
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct MarkdownTests {
    private static let prose = Array(repeating: "The pier stayed closed until the timber had arrived.", count: 12)
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// A job whose lines fill their pages evenly. Those in `large` have twice the size, and leading spaces indent.
    private static func job(_ pages: [String], from first: Int = 1, of count: Int? = nil, large: Set<String> = [])
        -> ExportRecord
    {
        var record = ExportSamples.records(2)[2]
        var hocr = ""
        for page in pages {
            let lines = page.split(separator: "\n", omittingEmptySubsequences: false)
            hocr += "<div class='ocr_page' title='bbox 0 0 2000 \(50 * lines.count)'>"
            for (row, line) in lines.enumerated() {
                let size = large.contains(String(line)) ? 40 : 20
                func box(_ part: Substring) -> String {
                    let left = line[..<part.startIndex].count
                    return "bbox \(left * size / 2) \(50 * row) \((left + part.count) * size / 2) \(50 * row + size)"
                }
                let words = line.split(separator: " ").map {
                    "<span title='\(box($0)); x_wconf 90'>\(XMLText.escape(String($0)))</span>"
                }
                hocr += "<span title='\(box(line.drop { $0 == " " })); x_size \(size)'>\(words.joined())</span>"
            }
            hocr += "</div>"
        }
        record.result?.pages = pages.map {
            PageResult(
                text: $0, confidence: 90, wordCount: 1, width: 1, height: 1, dpi: 300, rotationDegrees: 0,
                isBlank: false)
        }
        record.result?.outputs[0].bytes = Array(hocr.utf8)
        record.result?.filePageCount = count
        if first > 1 { (record.page, record.lastPage) = (first, first + pages.count - 1) }
        return record
    }

    /// The same job as this release stores it, if it is a PDF's own text.
    private static func stored(_ text: String) throws -> ExportRecord {
        var record = job([text])
        let measured = try #require(HOCRReader.pages(in: record.result?.output(.hocr) ?? [])?.first)
        var (page, lines) = (Page(text: text, source: .nativeText), measured.lines[...])
        (page.width, page.height) = (measured.width, measured.height)
        page.changeLines { line in
            // The cells of a table stay without boxes.
            guard let index = lines.firstIndex(where: { $0.words.map(\.text) == line.words.map(\.text) }) else {
                return
            }
            line = lines.remove(at: index)
            for word in line.words.indices { line.words[word].source = .nativeText }
        }
        var stored = StoredPage(page)
        record.result?.pages[0].model = try #require(stored.encode(text: text) as [UInt8]?)
        record.result?.outputs = []
        return record
    }

    private func markdown(_ records: [ExportRecord], omits: Bool = false) throws -> String {
        let output = try OutputFile(path: scratch.plan(.markdown, "a.md").path)
        let stream = try DocumentStream(
            .markdown, style: DocumentStyle(omitsRunningHeads: omits), acceptsUnfinished: true, to: output)
        for record in records { try stream.write(record) }
        try stream.finish()
        return try scratch.output("cat a.md")
    }

    /// Without line ends.
    private func rendered(_ records: [ExportRecord]) throws -> String {
        _ = try markdown(records)
        return try scratch.output(
            "cmark-gfm --unsafe -e table -e strikethrough -e autolink -e tasklist -e footnotes a.md | tr -d '\\n'")
    }

    @Test(arguments: Tier.seeds(3, long: 100))
    func `hostile text is only text, in every kind of block`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let pieces =
            "#|*_`~\\<>[]()!&;:=+-.$\"x7".map(String.init) + [
                "1.", "2)", "<script>", "-->", "<!-- page 9 -->", "---", "===", "```", "&amp;", "&#35;", "[a](b)",
                "[a]: b",
                "[^1]", "[ ]", "http://a.org/", "www.a.org", "<\u{301}", "*\u{301}",
            ]
        func text() -> String {
            (0..<Int.random(in: 1...3, using: &random)).map { _ in
                (0..<Int.random(in: 1...2, using: &random)).compactMap { _ in pieces.randomElement(using: &random) }
                    .joined()
            }.joined(separator: " ")
        }
        for _ in 0..<10 {
            let title = "Minutes of the harbour committee for the year that has ended \(text()) #"
            var (page, expected) = (title + "\n\n", "<!-- page 1 --><h1>\(XMLText.escape(title))</h1>")
            for _ in 0..<20 {
                let own = (0..<4).map { _ in text() }
                let html = own.map(XMLText.escape)
                page += "\(own[0])\n\n• \(own[1])\n\n\(own[2])\t\(own[3])\n\n"
                expected += "<p>\(html[0])</p><ul><li>\(html[1])</li></ul>"
                expected += "<table><thead><tr><th>\(html[2])</th><th>\(html[3])</th></tr></thead></table>"
            }
            #expect(try rendered([Self.job([page], large: [title])]) == expected)
        }
    }

    @Test(arguments: [
        (
            "an in-\ntroduced Anglo-\nSaxon, re\u{301}-\nunion",
            "<p>an introduced Anglo-Saxon, re\u{301}union</p>"
        ),
        (
            "Bring:\n• rope and\n  tar\n   • thin\n• oars",
            "<p>Bring:</p><ul><li>rope and tar<ul><li>thin</li></ul></li><li>oars</li></ul>"
        ),
        ("3. a\n4. b\n1. c\n2. d", #"<ol start="3"><li>a</li><li>b</li></ol><!-- --><ol><li>c</li><li>d</li></ol>"#),
        ("1. a\n   - b\n   - c\n2. d", "<ol><li>a<ul><li>b</li><li>c</li></ul></li><li>d</li></ol>"),
        ("1.\ta\n2.\tb", "<ol><li>a</li><li>b</li></ol>"),
        (
            "1. a\n   1. b\n   2. c\n2. d\n   1. e\n   2. f\n3. g",
            "<ol><li>a<ol><li>b</li><li>c</li></ol></li><li>d<ol><li>e</li><li>f</li></ol></li><li>g</li></ol>"
        ),
        ("- Rent\n- Income tax 7\nNet 2", "<ul><li>Rent</li><li>- Income tax 7</li></ul><p>Net 2</p>"),
        (
            "1. a\n2. b\n\n7.\tc\n8.\td",
            #"<ol><li>a</li><li>b</li></ol><!-- --><ol start="7"><li>c</li><li>d</li></ol>"#
        ),
        ("Group AB-\n\nHIV test", "<p>Group AB-</p><p>HIV test</p>"),
        ("Group AB-\n\n\n\nmeasured", "<p>Group AB-</p><p>measured</p>"),
        ("ภาษา\nไทย", "<p>ภาษาไทย</p>"), ("בית־\nספר", "<p>בית־ספר</p>"),
        ("１２\n３５", "<p>１２ ３５</p>"),
        ("(a) one\n(b) two", "<ul><li>(a) one</li><li>(b) two</li></ul>"),
        ("1. Mai\n\n7. Mai", "<p>1. Mai</p><p>7. Mai</p>"), ("01. a\n\n02. b", "<p>01. a</p><p>02. b</p>"),
        (
            "3. Mai: Der Rat tagt.\n\n4. Mai: Er vertagt sich.",
            "<p>3. Mai: Der Rat tagt.</p><p>4. Mai: Er vertagt sich.</p>"
        ),
        (
            "a state-\nof-the-art crane, an up-to-\ndate, self-con-\ntained long-\nterm and long-term plan",
            "<p>a state-of-the-art crane, an up-to-date, self-contained long-term and long-term plan</p>"
        ),
        ("a cross-\u{AD}\nsectional view of the tim\u{AD}\nber", "<p>a cross-sectional view of the timber</p>"),
        (
            "1   They met to see the\n2   pier, of which a\n3   storm had torn\n4   off the\n5   stairs.",
            "<p>1 2 3 4 5</p><p>They met to see the pier, of which a storm had torn off the stairs.</p>"
        ),
        ("- 25\n\n- 12", "<p>- 25</p><p>- 12</p>"),
    ])
    func `lines are joined, and lists keep their printed numbers`(text: String, html: String) throws {
        #expect(try rendered([Self.job([text])]) == "<!-- page 1 -->" + html)
        #expect(try rendered([Self.stored(text)]) == "<!-- page 1 -->" + html)
    }

    @Test func `the rows of a numbered list of names keep their numbers`() throws {
        let rows = ["Abbott John", "Baker Elisabeth Charlotte", "Cole Ann", "Dunn Guy", "Eyre Jo"].enumerated()
        let text = try markdown([Self.stored(rows.map { "\($0 + 1)   \($1)\n" }.joined())])
        #expect(text.contains("2 Baker") && text.contains("5 Eyre"))
    }

    @Test func `the entries of a directory keep their lines`() throws {
        let entries = "Abbott John, 1863\nBaker Elisabeth Charlotte, widow, 1864\nCole Ann, 1870\nDunn Guy, 1871\n"
        #expect(try markdown([Self.job([entries])]) == "<!-- page 1 -->\n\n" + entries)
    }

    @Test func `every page has a marker that says what became of it`() throws {
        var jobs = [1, 5, 13].map { Self.job(["a", "b", "c", "d"], from: $0, of: 17) }
        jobs[0].end(as: .failed, Failure(.undecodable, "x --> <b>\n# y"))
        jobs[1].result?.pages[1].notes.damage = "torn"
        jobs[2].end(as: .cancelled, Failure(.interrupted, "z"))
        let failed = " failed: undecodable: x -&#45;&gt; &lt;b&gt;\u{FFFD}# y"
        let states = [
            (failed, 4), ("", 1), (" damaged: torn", 1), ("", 2), (" missing", 4), (" cancelled: interrupted: z", 4),
            (" missing", 1),
        ]
        let expected = states.flatMap { repeatElement($0, count: $1) }.enumerated().map {
            "<!-- page \($0 + 1)\($1) -->"
        }
        #expect(try markdown(jobs).split(separator: "\n").filter { $0.count > 1 }.map(String.init) == expected)
    }

    @Test func `one output names each of several sources, also a failed one`() throws {
        var jobs = [Self.job(["a"]), Self.job(["b"])]
        jobs[0].source = SourceReference(path: "/--><script>")
        jobs[0].end(as: .failed, Failure(.undecodable, "no"))
        jobs[1].source = SourceReference(path: "/b")
        #expect(
            try rendered(jobs) == "<!-- source: /-&#45;&gt;&lt;script&gt; --><!-- page 1 failed: undecodable: no -->"
                + "<!-- source: /b --><!-- page 1 --><p>b</p>")
    }

    @Test func `only what the margins repeat is omitted, however the file is split`() throws {
        func book(_ head: (Int) -> String, _ foot: (Int) -> String) -> [String] {
            (1...12).map { ([head($0), ""] + Self.prose + ["", foot($0)]).joined(separator: "\n") }
        }
        let pages = book({ $0 % 2 == 0 ? "THE HARBOUR" : "Accounts" }, { "- \($0 + 300) -" })
        let omitted = try markdown([Self.job(pages)], omits: true)
        #expect(omitted.ranges(of: "running head omitted").count == 24)
        #expect(
            omitted.ranges(of: "timber").count == 144 && !omitted.contains("HARBOUR") && !omitted.contains("\\- 30"))
        #expect(
            try markdown([0, 4, 8].map { Self.job(Array(pages[$0..<$0 + 4]), from: $0 + 1, of: 12) }, omits: true)
                == omitted)
        #expect(try markdown([Self.job(pages)]).ranges(of: "HARBOUR").count == 6)
        let contents: [(Int) -> String] = [
            { "Invoice \($0)" }, { "\($0 * 37)" }, { "\($0 + 1_900)" }, { "March \($0), 1863" }, { "\($0) Ibid." },
            { "§ \($0)." },
        ]
        for line in contents {
            #expect(try !markdown([Self.job(book(line, line))], omits: true).contains("omitted"), "\(line(1))")
        }
        #expect(
            try !markdown([Self.job(book({ "Page \($0 + 200) of 400" }, { _ in "" }))], omits: true).contains("Page"))
        #expect(
            try markdown([Self.job(book({ _ in "Due -12500.5" }, { _ in "" }))], omits: true).contains(": -12500.5"))
    }
}
