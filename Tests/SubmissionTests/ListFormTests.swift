// Lists as spreadsheets, Windows and people save them.

import ClusterModel
import Foundation
import TestHarness
import Testing

@testable import Submission

@Suite(.computes) struct ListFormTests {
    private let scratch: ScratchFolder

    init() throws {
        scratch = try ScratchFolder()
        for name in ["a.png", "Büro 2.png", "Müller, Brief.png"] { try scratch.file(name) }
    }

    /// "a.png deu 5" for each entry, and the reasons of what was skipped.
    private func read(_ list: [UInt8], notes: inout [String]) throws -> (entries: [String], skipped: [String]) {
        try scratch.file("list", list)
        var feed = try SourceFeed(
            sources: [], manifest: scratch.full("list"), isNullSeparated: false, rules: try LanguageRules([[UInt8]]()),
            base: scratch.path)
        notes = try feed.checkManifest()
        return try texts { try feed.read($0) }
    }

    private func read(_ list: [UInt8]) throws -> (entries: [String], skipped: [String]) {
        var notes: [String] = []
        return try read(list, notes: &notes)
    }

    private func read(_ list: String) throws -> (entries: [String], skipped: [String]) { try read(Array(list.utf8)) }

    /// The same of names on standard input.
    private func names(_ list: [UInt8], isNullSeparated: Bool = false) throws -> (entries: [String], skipped: [String])
    {
        let feed = try SourceFeed(
            sources: [], manifest: nil, isNullSeparated: isNullSeparated, rules: try LanguageRules([[UInt8]]()),
            base: scratch.path)
        return try texts { _ = try feed.readNames(ByteSource(bytes: list, pieceSize: 7), $0) }
    }

    private func texts(
        _ body: ((FeedItem) -> Bool) throws -> Void
    ) throws -> (entries: [String], skipped: [String]) {
        var entries: [String] = []
        var skipped: [String] = []
        try body { item in
            switch item {
            case .entry(let entry):
                let name = String(decoding: RawPath.name(of: entry.source.bytes), as: UTF8.self)
                let parts = [name, entry.language, entry.priority.map(String.init)]
                entries.append(parts.compactMap(\.self).joined(separator: " "))
            case .skipped(_, let reason), .note(let reason): skipped.append(reason)
            case .failed(_, let failure): skipped.append(failure.detail)
            }
            return true
        }
        return (entries, skipped)
    }

    private static func utf16(_ text: String, isBigEndian: Bool, hasMark: Bool = true) -> [UInt8] {
        ((hasMark ? [0xFEFF] : []) + Array(text.utf16)).flatMap { unit in
            let bytes = [UInt8(unit >> 8), UInt8(unit & 0xFF)]
            return isBigEndian ? bytes : bytes.reversed()
        }
    }

    // MARK: Tables

    @Test func `a table is read in every form in which spreadsheets save it`() throws {
        let plain = "source,language,priority\nBüro 2.png,deu,5\na.png,,\n"
        let expected = ["Büro 2.png deu 5", "a.png"]
        let tabs = plain.replacing(",", with: "\t")
        let forms: [(String, [UInt8])] = [
            ("plain", Array(plain.utf8)), ("CR LF", Array(plain.replacing("\n", with: "\r\n").utf8)),
            ("CR", Array(plain.replacing("\n", with: "\r").utf8)),
            ("mark", [0xEF, 0xBB, 0xBF] + Array(plain.utf8)),
            ("semicolons", Array(plain.replacing(",", with: ";").utf8)), ("tabs", Array(tabs.utf8)),
            ("UTF-16", Self.utf16(tabs, isBigEndian: false)), ("UTF-16, big end", Self.utf16(tabs, isBigEndian: true)),
            ("UTF-16 without a mark", Self.utf16(tabs, isBigEndian: false, hasMark: false)),
            ("Windows", Array(plain.replacing("ü", with: "\u{1}").utf8).map { $0 == 1 ? 0xFC : $0 }),
            ("title", Array("Scans in March,,\n,,\n\n\(plain),,\n".utf8)),
            ("blanks", Array("source , language, priority\n Büro 2.png , deu , 5 \na.png,,\n".utf8)),
            ("decimals", Array(plain.replacing("5", with: "5.0").utf8)),
        ]
        for (name, bytes) in forms {
            let (entries, skipped) = try read(bytes)
            #expect(entries == expected, "\(name)")
            #expect(skipped.isEmpty, "\(name)")
        }
    }

    @Test func `columns are known by what people call them, and none that looks like ours is passed over in silence`()
        throws
    {
        for header in [
            "source,lang", "source,Sprache", "Datei,Languages", "file name,OCR language", "SOURCE,langauge",
            "title,source,lang",
        ] {
            let row = header.hasPrefix("title") ? "x,a.png,deu" : "a.png,deu"
            #expect(try read("\(header)\n\(row)\n").entries == ["a.png deu"], "\(header)")
        }
        var notes: [String] = []
        #expect(try read(Array("source,language,lang\na.png,deu,fra\n".utf8), notes: &notes).entries == ["a.png deu"])
        #expect(notes.count == 1 && notes[0].contains("'lang' is not read"))
        #expect(try read(Array("source,language of the title\na.png,x\n".utf8), notes: &notes).entries == ["a.png"])
        #expect(notes.count == 1 && notes[0].contains("call it 'language'"))
        #expect(try read(Array("source,shelf,title\na.png,B 12,x\n".utf8), notes: &notes).entries == ["a.png"])
        #expect(notes.isEmpty)
        let two = #expect(throws: SubmissionError.self) { try read("source,lang,Sprache\na.png,deu,deu\n") }
        #expect(two?.description.contains("'lang', 'Sprache'") == true)
        #expect(two?.message.contains("line 1") == true)
    }

    @Test func `what is no table says what it is, what it has, and what to do`() throws {
        for (list, words) in [
            (Array("PK\u{3}\u{4}rest".utf8), ["workbook", "CSV"]), ([0xD0, 0xCF, 0x11, 0xE0], ["workbook", "CSV"]),
            ([0x1F, 0x8B, 8], ["gunzip"]),
            (Array("shelf;title\n1;2\n".utf8), ["line 1", "'shelf', 'title'", "source"]),
            (Array("a.png\nb.png\n".utf8), ["node submit -"]),
        ] as [([UInt8], [String])] {
            let error = #expect(throws: SubmissionError.self) { try read(list) }
            for word in words {
                #expect(error?.description.contains(word) == true, "\(word) in \(String(describing: error))")
            }
        }
    }

    @Test func `an ambiguous priority is ignored, with a note that cites the line`() throws {
        let (entries, skipped) = try read("source,priority\na.png,\"1.000\"\na.png,\u{2212}3\na.png,x\n")
        #expect(entries == ["a.png", "a.png -3", "a.png"])
        #expect(
            skipped.count == 2 && skipped[0].contains("'1.000' is not a whole number and is ignored (")
                && skipped[0].hasSuffix("line 2)"))
    }

    @Test func `a name with commas is found where the table has one column`() throws {
        #expect(try read("source\nMüller, Brief.png\na.png,,\n").entries == ["Müller, Brief.png", "a.png"])
    }

    @Test func `JSON Lines take the same names of keys, and lists and texts as values`() throws {
        let lines = """
            {"source": "a.png", "lang": "deu", "priority": "5"}
            {"file": "a.png", "Languages": ["deu", "eng"], "priority": 5.0}
            {"source": "a.png", "lang": "deu", "sprache": "eng"}
            {"name": "a.png"}
            """
        for text in [lines, lines.replacing("\n", with: "\r\n"), lines.replacing("\n", with: "\r")] {
            let (entries, skipped) = try read(text)
            #expect(entries == ["a.png deu 5", "a.png deu+eng 5"])
            #expect(skipped.count == 2 && skipped[0].contains("'lang', 'sprache'") && skipped[1].contains("'name'"))
        }
    }

    // MARK: Names

    @Test func `names on standard input are read as Windows and editors write them`() throws {
        let plain = "Büro 2.png\na.png\n"
        for list in [
            Array(plain.utf8), Array(plain.replacing("\n", with: "\r\n").utf8),
            Array(plain.replacing("\n", with: "\r").utf8),
            [0xEF, 0xBB, 0xBF] + Array(plain.utf8), Self.utf16(plain, isBigEndian: false),
            Array("\"Büro 2.png\"\n  \n.\\a.png\n".utf8), Array("Bu\u{308}ro 2.png\na.png".utf8),
        ] {
            let (entries, skipped) = try names(list)
            #expect(entries == ["Büro 2.png", "a.png"])
            #expect(skipped.isEmpty)
        }
    }

    @Test func `a name is tried as it stands first, whatever its bytes`() throws {
        let odd: [[UInt8]] = [
            Array(" a.png".utf8), Array("a.png\r".utf8), [0xFF, 0xFE, 0x61], [0x42, 0xFC, 0x72, 0x6F],
            Array("\"a.png\"".utf8),
            [0xEF, 0xBB, 0x61],
        ]
        for name in odd {
            try scratch.file(name)
            for list in [name + [0x0A] + Array("a.png\n".utf8), name + [0]] {
                var found: [[UInt8]] = []
                let feed = try SourceFeed(
                    sources: [], manifest: nil, isNullSeparated: list.last == 0, rules: try LanguageRules([[UInt8]]()),
                    base: scratch.path)
                _ = try feed.readNames(ByteSource(bytes: list)) { item in
                    if case .entry(let entry) = item { found.append(entry.source.bytes) }
                    return true
                }
                #expect(found.first == scratch.full(name))
            }
        }
        // A lone backslash is not the root of the disk.
        #expect(ListedName.otherForms(of: Array("\\".utf8)).isEmpty)
    }

    @Test func `a name that leads nowhere says why, and a table on standard input is none of names`() throws {
        #expect(try names(Array("C:\\scans\\x.png\n".utf8)).skipped[0].contains("a Windows path"))
        #expect(try names([0x78, 0xFC, 0x0A]).skipped[0].contains("not in UTF-8"))
        let error = #expect(throws: SubmissionError.self) { try names(Array("source;language\na.png;deu\n".utf8)) }
        #expect(error?.description.contains("--manifest") == true)
    }

    // MARK: Text

    @Test func `text comes the same in pieces of any size`() throws {
        let text = "source\tü\u{1F600}漢\r\n"
        for list in [
            Self.utf16(text, isBigEndian: true), Self.utf16(text, isBigEndian: false), Array("\u{FEFF}\(text)".utf8),
        ] {
            for size in 1...5 {
                let source = try ByteSource(bytes: list, pieceSize: size).text()
                var read: [UInt8] = []
                while case let piece = try source.read(), !piece.isEmpty { read += piece }
                #expect(String(decoding: read, as: UTF8.self) == text)
            }
        }
        // Half a character at the end is no trap.
        #expect(try ByteSource(bytes: [0xFF, 0xFE, 0x61, 0, 0x3D]).text().read() == [0x61])
    }
}
