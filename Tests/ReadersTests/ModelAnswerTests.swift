// What OCR models and hosted services answer, and the text that a page gets from it.

import Foundation
import MetadataFixture
import Readers
import Synchronization
import TestHarness
import Testing

@Suite(.timeLimit(.minutes(20)), .computes) struct ModelAnswerTests {
    private static let frontMatter = """
        ---
        primary_language: fr
        is_rotation_valid: True
        rotation_correction: 0
        is_table: False
        is_diagram: False
        ---
        """

    private static func read(_ answer: FakeAnswer, _ dialect: ChatDialect = .standard) async throws -> PageReading {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in answer }
        defer { withExtendedLifetime(server) {} }
        return try await fixture.reader(at: server.endpoint, dialect: dialect).read(fixture.page)
    }

    private static func text(_ answer: String, _ dialect: ChatDialect = .standard) async throws -> String {
        try await read(ChatServer.completion(answer), dialect).text
    }

    // MARK: Services

    @Test func `thinking that only the total reports is paid for, and reaches the limit`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            FakeAnswer(
                200,
                #"""
                {"choices": [{"message": {"content": "Text"}, "finish_reason": "stop"}],
                 "usage": {"prompt_tokens": 800, "completion_tokens": 200, "total_tokens": 3000}}
                """#)
        }
        let reader = fixture.reader(at: server.endpoint) { definition in
            definition.price = ReaderPrice(inputMillion: 1, outputMillion: 10)
            definition.spendingLimit = 0.02
        }
        #expect(try await reader.read(fixture.page).costMicros == 22_800)
        #expect(!reader.isWorking)
    }

    @Test(arguments: ["", #", "message": null"#, #", "message": {"role": "assistant"}"#])
    func `a blocked page costs one request, and the reader goes on`(message: String) async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            FakeAnswer(
                200,
                #"""
                {"choices": [{"finish_reason": "content_filter: RECITATION"\#(message)}],
                 "usage": {"prompt_tokens": 800, "completion_tokens": 0, "total_tokens": 800}}
                """#)
        }
        let reader = fixture.reader(at: server.endpoint) { $0.price = ReaderPrice(inputMillion: 1, outputMillion: 10) }
        let failure = try #require(await #expect(throws: ReaderFailure.self) { try await reader.read(fixture.page) })
        #expect(failure.kind == .refused && !failure.isOfReader && failure.message.contains("recitation"))
        #expect(server.requests.count == 1 && reader.isWorking && reader.metrics.spentMicros == 800)
    }

    @Test(arguments: [("models/reader-7b", true), ("Reader-7B:latest", true), ("reader-7b:q4", false)])
    func `a model is found under the name that its server lists`(listed: String, isFound: Bool) async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            request.method == "GET"
                ? FakeAnswer(200, #"{"data": [{"id": "\#(listed)"}]}"#) : ChatServer.completion("[BLANK]")
        }
        let found: Void? = try? await fixture.reader(at: server.endpoint).check()
        #expect((found != nil) == isFound && server.requests.count == (isFound ? 2 : 1))
    }

    @Test func `a reasoning model reads with its preset, and without it the error names the fix`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            request.body.contains("\"max_tokens\"") || request.body.contains("\"temperature\"")
                ? FakeAnswer(400, #"[{"error": {"message": "Unsupported parameter: 'max_tokens'"}}]"#)
                : ChatServer.completion("Text")
        }
        let failure = try #require(await fixture.failure(at: server.endpoint))
        #expect(
            failure.message.hasSuffix(
                #"omit = ["max_tokens"]): HTTP 400 of \#(server.endpoint): Unsupported parameter: 'max_tokens'"#))
        #expect(try await fixture.reader(at: server.endpoint, dialect: .openAI).read(fixture.page).text == "Text")
    }

    @Test func `the retry after a loop sends no temperature to a model that takes none`() async throws {
        let fixture = try ChatFixture()
        let loop = ChatServer.completion(String(repeating: "over and over ", count: 30), finish: "length")
        let answers = Mutex([loop, ChatServer.completion("Text")][...])
        let server = try await FakeService { _ in answers.withLock { $0.popFirst() } ?? loop }
        var dialect = ChatDialect.standard
        dialect.omittedFields = ["temperature"]
        #expect(try await fixture.reader(at: server.endpoint, dialect: dialect).read(fixture.page).text == "Text")
        #expect(server.requests.map { $0.body.contains("temperature") } == [false, false])
    }

    @Test func `an answer without a finish reason is truncated`() async throws {
        let answer = FakeAnswer(
            200, #"{"choices": [{"message": {"content": "Chapter 1 . . . ."}, "finish_reason": null}]}"#)
        #expect(await #expect(throws: ReaderFailure.self) { try await Self.read(answer) }?.kind == .cut)
    }

    @Test func `a placeholder key stays in texts, and is hidden in messages`() async throws {
        let fixture = try ChatFixture()
        let answers = Mutex(["Children: none, nonessential", "I'm sorry, I can't help with none."][...])
        let server = try await FakeService { _ in ChatServer.completion(answers.withLock { $0.popFirst() }) }
        let reader = try fixture.reader(at: server.endpoint, key: "none")
        #expect(try await reader.read(fixture.page).text == "Children: none, nonessential")
        let refused = await #expect(throws: ReaderFailure.self) { try await reader.read(fixture.page) }
        #expect(refused?.message == "I'm sorry, I can't help with ….")
    }

    @Test func `a cached answer is not reused after the request has changed`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in ChatServer.completion("Text") }
        var changed = ChatDialect.standard
        changed.fields["seed"] = "1"
        for dialect in [.standard, .standard, changed] {
            _ = try await fixture.reader(at: server.endpoint, dialect: dialect, keepsAnswers: true).read(fixture.page)
        }
        #expect(server.requests.count == 2)
    }

    // MARK: Loops

    @Test(arguments: ["\nOhio\nTotal 51", ""]) func `equal rows are no loop`(end: String) async throws {
        let text = "Birthplace" + String(repeating: "\nPennsylvania", count: 50) + end
        #expect(try await Self.text(text) == text)
    }

    @Test(arguments: [("\nPennsylvania", 300), ("\nand the parish clerk has signed the register", 12)])
    func `a long repetition at the end is a loop, though the model stopped`(passage: String, count: Int) async {
        let text = "Register" + String(repeating: passage, count: count)
        #expect(await #expect(throws: ReaderFailure.self) { try await Self.text(text) }?.kind == .loop)
    }

    // MARK: Formats

    @Test(arguments: [ChatDialect.standard, .olmOCR])
    func `front matter is no text, with or without the preset`(dialect: ChatDialect) async throws {
        #expect(try await Self.text(Self.frontMatter + "\nMonsieur,", dialect) == "Monsieur,")
        #expect(try await Self.text(Self.frontMatter.replacing("\n", with: "\r\n"), dialect) == "")
        let turned = Self.frontMatter.replacing("valid: True", with: "valid: False") + "\nruaisuoW"
        let failure = await #expect(throws: ReaderFailure.self) { try await Self.text(turned, dialect) }
        #expect(failure?.message.contains("--rotate-pages") == true)
    }

    @Test(
        "a table becomes rows with the same number of tabs",
        arguments: [
            """
            <table><thead><tr><th></th><th>Name</th><th>Age</th></tr></thead>
            <tbody><tr>
            <td class="n">1</td>
            <td><b>Roy</b><br/>&amp; Zo&#235;</td>
            </tr><TR><TD>2<TD>&nbsp;<TD>&lt;1</tbody></table>
            """,
            "| | Name | Age |\n|--|:--|--:|\n| 1 | **Roy**<br>& Zoë |\n| 2 | | <1 |",
            "|| Name | Age |\r\n| 1 | Roy & Zoë | |\r\n| 2 | | <1 |",
            "\tName\tAge\n1\tRoy & Zoë\n2\t\t<1",
            "<ecel><fcel>Name<fcel>Age<nl><fcel>1<fcel>Roy & Zoë<lcel><nl><fcel>2<ecel><fcel><1<nl>",
        ], [ChatDialect.standard, .olmOCR])
    func tables(table: String, dialect: ChatDialect) async throws {
        let rows = "\tName\tAge\n1\tRoy & Zoë\t\n2\t\t<1"
        #expect(try await Self.text("Burials\n\(table)\nPage 3", dialect) == "Burials\n\n\(rows)\n\nPage 3")
        #expect(try await Self.text(table, dialect) == rows)
    }

    @Test func `merged cells keep their neighbours in their columns`() async throws {
        let answer = """
            <table><caption>1851</caption><tr><th rowspan="2">Name</th><th colspan='2'>Age</th><th>Trade</th></tr>
            <tr><th>M</th><th>F</th></tr>
            <tr><td>Ann</td><td></td><td><table><tr><td>4</td><td>years</td></tr></table></td></tr></table>
            <table><tr><td>Total</td><td>1
            """
        #expect(
            try await Self.text(answer) == "1851\n\nName\tAge\t\tTrade\n\tM\tF\t\nAnn\t\t4 years\t\n\nTotal\t1")
    }

    @Test(arguments: [
        "<table><tr><td colspan=9223372036854775807>a",
        "<table>" + String(repeating: "<tr><td colspan=250>", count: 500) + "a",
    ])
    func `a table beyond the limits is a bad answer`(answer: String) async {
        #expect(await #expect(throws: ReaderFailure.self) { try await Self.text(answer) }?.kind == .badAnswer)
    }

    @Test func `markup of Markdown goes, and the page's own signs stay`() async throws {
        let answer = #"""
            ## The **Miller** *family*
            ![A church](page_1_2_3_4.png)

            ---
            <center>3<sup>rd</sup> May &amp; \$5</center>
            - Anna *1820, Paul *1822 <illegible> ____ a | b <a friend>
            """#
        #expect(
            try await Self.text(answer, .olmOCR)
                == "The Miller family\n\n3rd May & $5\n\n- Anna *1820, Paul *1822 <illegible> ____ a | b <a friend>")
        #expect(try await Self.text("10<sup>3</sup> <del>1</del>2", .olmOCR) == "10^3 1 2")
        let list = "<ol start=7><li>\n<b>a</b><ol type='I'><li value=14>b</ol><li>8. c<ul><li>d</ul></ol>"
        #expect(try await Self.text(list, .olmOCR) == "7. a\n\nXIV. b\n\n8. c\n\n- d")
        let plain = "---\n# 12 **Miller** &amp; <b>\n---\nthe <table> tag"
        #expect(try await Self.text(plain) == plain)
    }

    @Test func `layout elements become text, and broken JSON does not`() async throws {
        let answer = #"""
            [{"bbox": [1, 2, 3, 4], "category": "Title", "text": "# Roll"}, {"bbox": [1, 2, 3, 4], "category": "Picture"},
             {"bbox": [1, 2, 3, 4], "category": "Table", "text": "<table><tr><td>Ann</td><td>4</td></tr></table>"},
             {"bbox": [1, 2, 3, 4], "category": "Page-footer", "text": "7"}]
            """#
        #expect(try await Self.text(answer, .dotsOCR) == "Roll\n\nAnn\t4\n\n7")
        #expect(try await Self.text("The layout:\n" + answer, .dotsOCR) == "Roll\n\nAnn\t4\n\n7")
        #expect(try await Self.text("[1] Roll", .dotsOCR) == "[1] Roll")
        #expect(try await Self.text("[]", .dotsOCR) == "")
        let failure = await #expect(throws: ReaderFailure.self) {
            try await Self.text(String(answer.dropLast(9)), .dotsOCR)
        }
        #expect(failure?.kind == .badAnswer)
    }

    @Test(arguments: [true, false]) func `DocTags become paragraphs and rows, or are rejected`(canKeepTags: Bool)
        async throws
    {
        let box = "<loc_1><loc_2><loc_3><loc_4>"
        let answer = """
            <doctag><section_header_level_1>\(box)Roll</section_header_level_1><picture>\(box)<logo></picture>
            <otsl>\(box)<ched>Name<ched>Age<nl><srow>Men<lcel><nl><rhed>Roy<fcel><1<nl></otsl>
            <otsl>\(box)<fcel>Total<fcel>1</otsl><text>\(box)Page 3</text></doctag><|end_of_text|>
            """
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            let keepsTags: Bool = canKeepTags && request.body.contains("\"<ched>\"")
            return ChatServer.completion(keepsTags ? answer : "\(box)Roll\n\(box)NameAge")
        }
        if canKeepTags {
            let text: String = try await fixture.reader(at: server.endpoint).read(fixture.page).text
            #expect(text == "Roll\n\nName\tAge\nMen\t\nRoy\t<1\n\nTotal\t1\n\nPage 3")
        } else {
            #expect(await fixture.failure(at: server.endpoint)?.message.contains("--special") == true)
        }
        #expect(server.requests.count == 2)
    }

    @Test func `special tokens and boxes are no text`() async throws {
        let answer = "<|ref|>title<|/ref|><|det|>[[1, 2, 3, 4]]<|/det|>\n# Roll\nAnn<｜end▁of▁sentence｜>"
        #expect(try await Self.text(answer, .deepSeekOCR) == "Roll\n\nAnn")
    }
}
