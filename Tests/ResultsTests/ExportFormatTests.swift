import AdminCodec
import ClusterModel
import Foundation
import Glibc
@testable import Reports
import ResultDatabases
import Results
@testable import SQLite
import TestHarness
import Testing
import Wire

@Suite(.computes) struct ExportFormatTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    static let records: [ExportRecord] = [
        ExportRecord(
            job: "000102030405060708090a0b0c0d0e0f", source: SourceReference(path: "/scans/a/one, \"1\".png"),
            batch: "b",
            outcome: .done, language: "deu", attempts: 1, node: "n1",
            result: JobResult(
                pages: [
                    PageResult(
                        text: "Grüße, \"Welt\"\n", confidence: 91.25, wordCount: 2, width: 640, height: 480, dpi: 300,
                        rotationDegrees: 90, isBlank: false),
                    PageResult(
                        text: "", confidence: nil, wordCount: 0, width: 10, height: 20, dpi: 70, rotationDegrees: 0,
                        isBlank: true),
                ],
                sourceSHA256: [UInt8](repeating: 0xAB, count: 32), engine: "tesseract 5.3.0", models: "deu:1a2b3c4d",
                profileDigest: "00ff", node: NodeID(Bits128(high: 0, low: 1)), milliseconds: 12)),
        ExportRecord(
            job: "100102030405060708090a0b0c0d0e0f",
            source: SourceReference(bytes: Array("/scans/a/b\u{0A}".utf8) + [0xFF] + Array(".png".utf8)), batch: "b",
            outcome: .failed, language: "eng", attempts: 3, failure: Failure(.undecodable, "no")),
    ]

    private func export(_ format: ExportFormat, _ name: String, _ records: [ExportRecord] = records) throws -> [UInt8] {
        try scratch.export(format, name, records)
    }

    @Test func `JSON Lines are those of the contract`() throws {
        let lines = try scratch.text(export(.jsonl, "x.jsonl"))
        #expect(
            lines == #"""
                {"job":"000102030405060708090a0b0c0d0e0f","source":"/scans/a/one, \"1\".png","batch":"b","page":1,"pages":2,"outcome":"done","language":"deu","text":"Grüße, \"Welt\"\n\f","confidence":91.25,"words":2,"width":640,"height":480,"dpi":300,"rotation":90,"sha256":"abababababababababababababababababababababababababababababababab","engine":"tesseract 5.3.0","models":"deu:1a2b3c4d","profile":"00ff","node":"n1","attempts":1,"milliseconds":12,"reason":null,"reused":null,"blank":false,"page_results":[{"page":1,"text":"Grüße, \"Welt\"\n","confidence":91.25,"words":2,"width":640,"height":480,"dpi":300,"rotation":90,"blank":false},{"page":2,"text":"","confidence":null,"words":0,"width":10,"height":20,"dpi":70,"rotation":0,"blank":true}]}
                {"job":"100102030405060708090a0b0c0d0e0f","source":"file:///scans/a/b%0A%FF.png","batch":"b","page":null,"pages":null,"outcome":"failed","language":"eng","text":null,"confidence":null,"words":null,"width":null,"height":null,"dpi":null,"rotation":null,"sha256":null,"engine":null,"models":null,"profile":null,"node":null,"attempts":3,"milliseconds":null,"reason":"undecodable: no","reused":null}

                """#)
    }

    @Test func `a job that has the result of another one names it`() throws {
        var record = Self.records[0]
        record.result?.reused = JobKey(Bits128(high: 0xAB, low: 1))
        let line = try scratch.text(export(.jsonl, "reused.jsonl", [record]))
        #expect(line.contains(#""reused":"00000000000000ab0000000000000001","#))
    }

    @Test func `what was found out about a page stands beside its statistics, and its language in the column`() throws {
        var result = try #require(Self.records[0].result)
        result.pages[0].findings = PageFindings(
            script: "Latin", scriptConfidence: 12.5, orientationConfidence: 9, skewDegrees: -1.5, language: "deu")
        result.pages[1].findings = PageFindings(language: "eng")
        var row = Ocr_V1_ExportRow()
        row.source = Data("/a.png".utf8)
        row.outcome = "done"
        row.language = "auto"
        row.result = Data(try ResultCodec.encode(result).body)
        let record = try ExportRecord(row)
        #expect(record.language == "deu+eng")
        let line = try scratch.text(export(.jsonl, "findings.jsonl", [record]))
        let german =
            #""found_language":"deu","script":"Latin","script_confidence":12.5,"#
            + #""orientation_confidence":9.0,"skew":-1.5"#
        let english =
            #""found_language":"eng","script":null,"script_confidence":0.0,"orientation_confidence":0.0,"skew":0.0"#
        #expect(line.contains(#""blank":false,\#(german),"page_results":["#), "\(line)")
        #expect(line.contains(#""rotation":90,"blank":false,\#(german)},"#))
        #expect(line.contains(#""blank":true,\#(english)}]}"#))
        let bulk = try scratch.text(export(.opensearch, "findings.bulk", [record]))
        #expect(bulk.contains(#""language":"eng""#) && bulk.contains(#""language":"deu""#))
    }

    @Test func `what is damaged on a page, and that something there was not read, is told`() throws {
        var record = Self.records[0]
        record.result?.pages[0].notes.damage = "5 of 940 rows of pixels are damaged"
        record.result?.pages[1].notes.hasUnreadInk = true
        let line = try scratch.text(export(.jsonl, "notes.jsonl", [record]))
        #expect(
            line.contains(
                #""blank":false,"damage":"page 1: 5 of 940 rows of pixels are damaged","unread_ink":true,"page_results":["#
            ),
            "\(line)")
        #expect(line.contains(#""blank":false,"damage":"5 of 940 rows of pixels are damaged"},"#), "\(line)")
        #expect(line.contains(#""blank":false,"unread_ink":true}]}"#), "\(line)")
        let bulk = try scratch.text(export(.opensearch, "notes.bulk", [record]))
        #expect(bulk.contains(#""damage":"5 of"#) && bulk.contains(#""unread_ink":true"#))
    }

    @Test func `every format tells of a page that was not read, and no table gets another column`() throws {
        var record = Self.records[0]
        record.result?.pages[1] = .unread(Failure(.undecodable, "no"))
        let reason = "damaged: page 2: not read: undecodable: no"
        #expect(try scratch.text(export(.csv, "u.csv", [record])).hasSuffix(",n1,1,12,\(reason)\r\n"))
        #expect(try scratch.output("jq -r .reason u.csv.failures.jsonl") == reason + "\n")
        #expect(try scratch.text(export(.dolma, "u.jsonl", [record])).contains(#""damaged_pages":1,"unread_pages":1"#))
        _ = try export(.text, "u", [record])
        #expect(try scratch.output("jq .unread_pages u/index.jsonl") == "1\n")
        _ = try export(.sqlite, "u.db", [record])
        #expect(try scratch.output("sqlite3 u.db 'SELECT page FROM damaged_pages WHERE unread'") == "2\n")

        var summary = RunSummary()
        summary.add(record)
        #expect(summary.counts == "1 done, 0 failed, 1 page not read")
        #expect(summary.notes.first == "1 page not read → scan or copy the file again")
    }

    @Test func `who has read a page besides Tesseract is told, and what all of them cost`() throws {
        var record = Self.records[0]
        record.result?.pages[0].notes.fallbackReading = FallbackReading(
            reader: "paddle", isKept: true, milliseconds: 900)
        record.result?.pages[0].notes.otherReadings = [
            FallbackReading(reader: "qwen", costMicros: 2_000, milliseconds: 3_100)
        ]
        record.result?.pages[1].notes.otherReadings = [
            FallbackReading(reader: "qwen", problem: "refused: no", costMicros: 500)
        ]
        func reading(_ name: String, _ kept: Bool, _ cost: String, _ time: Int, _ problem: String = "null") -> String {
            #""reader":"\#(name)","reader_kept":\#(kept),"reader_cost":\#(cost),"reader_milliseconds":\#(time),"#
                + #""reader_trouble":\#(problem)"#
        }
        let line = try scratch.text(export(.jsonl, "readers.jsonl", [record]))
        let first =
            reading("paddle", true, "0.0", 900) + #","other_readers":[{\#(reading("qwen", false, "0.002", 3_100))}]"#
        #expect(line.contains(#""blank":false,"spent":0.0025,"page_results":["#), "\(line)")
        #expect(line.contains(#""blank":false,\#(first),"spent":0.002},"#), "\(line)")
        let second = reading("qwen", false, "0.0005", 0, #""refused: no""#)
        #expect(line.contains(#""blank":true,\#(second),"spent":0.0005}]}"#), "\(line)")
        record.result?.pages.removeLast()
        let single = try scratch.text(export(.jsonl, "readers.jsonl", [record]))
        #expect(single.hasSuffix(#","blank":false,\#(first),"spent":0.002}\#n"#), "\(single)")
        let sums = try scratch.output("jq -c '[.readers, .spent]' readers.jsonl.manifest.json")
        #expect(sums == #"[[{"reader":"paddle","pages":1},{"reader":"qwen","pages":1}],0.002]"# + "\n")
    }

    @Test func `CSV has the same columns, quoted as RFC 4180 says`() throws {
        let text = try scratch.text(export(.csv, "x.csv"))
        let header =
            "job,source,batch,page,pages,outcome,language,text,confidence,words,width,height,dpi,rotation,sha256,engine,"
            + "models,profile,node,attempts,milliseconds,reason\r\n"
        #expect(text.utf8.starts(with: header.utf8))
        let rest = String(decoding: Array(text.utf8).dropFirst(header.utf8.count), as: UTF8.self)
        let sha = String(repeating: "ab", count: 32)
        #expect(
            rest == "000102030405060708090a0b0c0d0e0f,\"/scans/a/one, \"\"1\"\".png\",b,1,2,done,deu,"
                + "\"Grüße, \"\"Welt\"\"\n\u{0C}\",91.25,2,640,480,300,90,\(sha),tesseract 5.3.0,deu:1a2b3c4d,00ff,n1,1,"
                + "12,\r\n100102030405060708090a0b0c0d0e0f,file:///scans/a/b%0A%FF.png,b,,,failed,eng,,,,,,,,,,,,,3,,"
                + "undecodable: no\r\n")
    }

    @Test func `names of any bytes come back from every line`() throws {
        let names: [[UInt8]] = [
            Array("/ä b\"\n,\\ .png".utf8), [0x2F, 0xFF, 0x0A, 0x25], Array("/-x\u{7F}\u{1B}[2J".utf8),
            [0x2F] + [UInt8](repeating: 0xC3, count: 300), Array("/u\u{308}".utf8), Array("/\u{FC}".utf8),
        ]
        let records = names.enumerated().map { index, name in
            ExportRecord(
                job: "\(index)", source: SourceReference(bytes: name), batch: "b", outcome: .failed, language: "eng",
                attempts: 1)
        }
        let lines = try scratch.text(export(.jsonl, "n.jsonl", records)).utf8.split(separator: 0x0A)
        struct Line: Decodable { var source: String }
        let sources = try lines.map { try JSONDecoder().decode(Line.self, from: Data($0)).source }
        #expect(sources.map { SourceReference(text: $0).bytes } == names)
    }

    @Test(arguments: [ExportFormat.page, .iiif])
    func `a result without page models is refused, and leaves no empty file`(format: ExportFormat) throws {
        let run = try scratch.run(format, "old")
        let error = #expect(throws: ExportError.self) { try run.write(ExportSamples.withOutputs(Self.records[0])) }
        #expect(error?.message.contains("release up to 0.4") == true)
        run.abandon()
        #expect(try scratch.names() == [])
    }

    @Test func `an export that is abandoned leaves nothing, and the old file as it was`() throws {
        let record = ExportSamples.withOutputs(Self.records[0])
        for format in ExportSamples.formats {
            let run = try scratch.run(format, "gone-\(format.rawValue)")
            for record in [record, Self.records[1]] { try run.write(record) }
            run.abandon()
        }
        #expect(try scratch.names() == [])
        let path = try export(.jsonl, "kept")
        let before = try scratch.text(path)
        let run = try scratch.run(.jsonl, "kept")
        try run.write(Self.records[0])
        #expect(try scratch.text(path) == before)
        #expect(throws: ExportError.self, "another one writes to it") { try scratch.run(.jsonl, "kept") }
        run.abandon()
        #expect(try scratch.names() == ["kept", "kept.failures.jsonl", "kept.manifest.json"])
    }

    @Test func `a SQLite export has a row a job and answers a full-text query`() throws {
        let path = try export(.sqlite, "x.sqlite")
        #expect(try scratch.names() == ["x.sqlite", "x.sqlite.failures.jsonl", "x.sqlite.manifest.json"])
        let database = try SQLConnection(path: String(decoding: path, as: UTF8.self))
        let hits = """
            SELECT group_concat(jobs.source) FROM search JOIN jobs ON jobs.id = search.rowid
            WHERE search MATCH 'text:grusse OR text:grüße'
            """
        #expect(try database.text(hits) == "/scans/a/one, \"1\".png")
        #expect(try database.integer("SELECT count(*) FROM jobs") == 2)
        #expect(try database.text("SELECT confidence FROM jobs WHERE id = 1") == "91.25")
        let failed = try database.prepare("SELECT reason, source_bytes FROM jobs WHERE outcome = 'failed'")
        #expect(
            try failed.step() && failed.text(0) == "undecodable: no" && failed.bytes(1) == Self.records[1].source.bytes)
    }

    @Test func `a tree of texts mirrors the sources below what they have in common`() throws {
        let long = String(repeating: "ä", count: 125)
        var records: [ExportRecord] = []
        for (index, name) in [
            "/s/x/a.png", "/s/x/a.png.txt/b.png", "/s/x/d/../e.png", "/s/x/\(long).png", "/s/x/\(long)2.png",
        ].enumerated() {
            var record = Self.records[0]
            record.job = "\(index)"
            record.source = SourceReference(path: name)
            records.append(record)
        }
        var failed = Self.records[1]
        failed.source = SourceReference(path: "/s/x/bad.png")
        let path = try export(.text, "tree", records + [failed])
        let files = try scratch.files(below: path)
        #expect(files.count == 8)
        #expect(files.isSuperset(of: ["a.png.txt", "a.png.txt~/b.png.txt", "d/%2E%2E/e.png.txt", "index.jsonl"]))
        #expect(files.allSatisfy { $0.split(separator: "/").allSatisfy { $0.utf8.count <= 255 } })
        #expect(try scratch.text(path + Array("/a.png.txt".utf8)) == "Grüße, \"Welt\"\n\u{0C}")
        let index = try scratch.text(path + Array("/index.jsonl".utf8)).split(separator: "\n")
        #expect(index.count == 6)
        #expect(index[0].hasPrefix(#"{"file":"a.png.txt","job":"0","source":"/s/x/a.png","#))
        #expect(index[5].hasPrefix(#"{"file":null,"#))
        #expect(try scratch.names() == ["tree"])
        #expect(throws: ExportError.self) { try export(.text, "tree", records) }
    }

    @Test func `a tree has one text for all parts of a file, in their order`() throws {
        var records: [ExportRecord] = []
        for (index, source) in ["/s/a.pdf", "/s/a.pdf", "/s/b.pdf", "/s/b.pdf"].enumerated() {
            var record = Self.records[0]
            record.job = "\(index)"
            record.source = SourceReference(path: source)
            record.page = index % 2 == 0 ? nil : 5
            record.result?.pages[0].text = "part \(index)"
            record.result?.filePageCount = 6
            records.append(record)
        }
        let path = try export(.text, "tree", records)
        #expect(
            try scratch.files(below: path) == [
                "a.pdf.txt", "b.pdf.txt", "index.jsonl", "manifest.json", "failures.jsonl",
            ])
        // Pages 3 and 4 have no result, and keep their positions.
        let gap = String(repeating: "\u{0C}", count: 4)
        #expect(try scratch.text(path + Array("/a.pdf.txt".utf8)) == "part 0\(gap)part 1\u{0C}")
        #expect(try scratch.text(path + Array("/b.pdf.txt".utf8)) == "part 2\(gap)part 3\u{0C}")
        let index = try scratch.text(path + Array("/index.jsonl".utf8)).split(separator: "\n")
        #expect(index.count == 4)
        #expect(index[1].contains(#""file":"a.pdf.txt","job":"1""#) && index[1].contains(#""page":5"#))
        let lines = try scratch.text(export(.jsonl, "x.jsonl", records))
        #expect(lines.split(separator: "\n")[1].contains(#""page":5,"pages":6,"#))
    }

    @Test func `a table for Excel has a byte order mark, and no text that is a formula`() throws {
        var record = Self.records[0]
        record.source = SourceReference(path: "/a.png")
        record.result?.pages[0].text = "=1+1 \"x\""
        record.node = "-n"
        var plan = scratch.plan(.csv, "x.csv")
        plan.isForExcel = true
        let run = try ExportRun(plan, ExportSamples.facts)
        try run.write(record)
        try run.finish()
        let bytes = try scratch.bytes(scratch.full("x.csv"))
        #expect(bytes.starts(with: [0xEF, 0xBB, 0xBF] + Array("job,source,".utf8)))
        let text = String(decoding: bytes, as: UTF8.self)
        #expect(text.contains(#","'=1+1 ""x""\#u{0C}","#) && text.contains(",'-n,"))
        let plain = try scratch.text(export(.csv, "plain.csv", [record]))
        #expect(plain.hasPrefix("job,source,") && plain.contains(#","=1+1 ""x""\#u{0C}","#))
    }

    @Test func `formats that are files cannot go to standard output`() {
        for format in [ExportFormat.text, .pdf] {
            #expect(throws: ExportError.self) { try ExportRun(ExportPlan(format: format, path: nil), ExportFacts()) }
        }
    }
}

/// A folder of a test, removed at the end.
final class Scratch {
    let path: String

    init() throws {
        let temporaryRoot = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        var template = Array("\(temporaryRoot)/results-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw ExportError("mkdtemp failed") }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    deinit { _ = system("rm -rf '\(path)'") }

    func run(
        _ format: ExportFormat, _ name: String, compressed: Bool = false, packed: Bool = false,
        resuming: ExportState? = nil
    ) throws -> ExportRun {
        try ExportRun(
            plan(format, name, compressed: compressed, packed: packed), ExportSamples.facts, resuming: resuming)
    }

    func plan(
        _ format: ExportFormat, _ name: String, compressed: Bool = false, packed: Bool = false
    ) -> ExportPlan {
        var plan = ExportPlan(format: format, path: full(name))
        plan.isCompressed = compressed
        plan.isPacked = packed
        return plan
    }

    func export(
        _ format: ExportFormat, _ name: String, _ records: some Sequence<ExportRecord>, compressed: Bool = false,
        packed: Bool = false
    ) throws -> [UInt8] {
        let run = try run(format, name, compressed: compressed, packed: packed)
        for record in records { try run.write(record) }
        try run.finish()
        return full(name)
    }

    func bytes(_ path: [UInt8]) throws -> [UInt8] {
        Array(try #require(FileManager.default.contents(atPath: String(decoding: path, as: UTF8.self))))
    }

    /// What a program prints; throws when it fails.
    func output(_ command: String) throws -> String {
        let name = full("output-of-program")
        let status = system("cd '\(path)' && { \(command); } > output-of-program 2>&1")
        let text = try text(name)
        unlink("\(path)/output-of-program")
        guard status == 0 else { throw ExportError("\(command): \(text)") }
        return text
    }

    func full(_ name: String) -> [UInt8] { Array("\(path)/\(name)".utf8) }

    func text(_ path: [UInt8]) throws -> String {
        let file = try #require(fopen(path.map { CChar(bitPattern: $0) } + [0], "r"))
        defer { fclose(file) }
        var bytes: [UInt8] = []
        while case let byte = getc(file), byte != EOF { bytes.append(UInt8(truncatingIfNeeded: byte)) }
        return String(decoding: bytes, as: UTF8.self)
    }

    func names() throws -> [String] { try Self.names(in: path).map(\.name).sorted() }

    func files(below folder: [UInt8]) throws -> Set<String> {
        func walk(_ path: String, _ prefix: String) throws -> [String] {
            try Self.names(in: path).flatMap { name, isFolder in
                isFolder ? try walk("\(path)/\(name)", "\(prefix)\(name)/") : [prefix + name]
            }
        }
        return Set(try walk(String(decoding: folder, as: UTF8.self), ""))
    }

    private static func names(in path: String) throws -> [(name: String, isFolder: Bool)] {
        let stream = try #require(opendir(path))
        defer { closedir(stream) }
        var names: [(String, Bool)] = []
        while let entry = readdir(stream) {
            let bytes = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            let name = String(decoding: bytes, as: UTF8.self)
            if name != ".", name != ".." { names.append((name, entry.pointee.d_type == UInt8(DT_DIR))) }
        }
        return names
    }
}
