// Swift identifiers use the field's standard terms (CONTRIBUTING.md#style).

import TestHarness
import Testing

@Suite(.computes) struct VocabularyTests {
    /// Words that no identifier may contain, and what to write instead.
    private static let replacements: [String: String] = Dictionary(
        uniqueKeysWithValues: [
            ("sunk unsunk", "delivered, undelivered"),
            ("printer printers unprinted", "writer, formatter, PDF pending"),
            ("trouble troubles troubled", "problem"),
            ("cure cures mend mends mended mending", "fix, repair"),
            ("doubt doubts doubted doubtful poor poorly", "low confidence, fallback, suspect"),
            ("figure figures", "metrics, statistics"),
            ("look looks looked looking", "scan, poll, check, pass, lookup"),
            ("place places", "location, origin, position, rank"),
            ("standing standings", "state, status"),
            ("patience pace", "timeout, interval, throughput"),
            ("anew askew", "again, skewed"),
            ("sick sickness sicknesses", "degraded"),
            ("wish wishes farewell heir heirs shelf shelves crew hindrance news surroundings", "a literal term"),
        ].flatMap { words, instead in words.split(separator: " ").map { (String($0), instead) } })

    /// Names that are stored, sent or typed by users, and the files that may declare them. Those without a file are
    /// generated from `Protos`.
    private static let serialisedNames: [String: [String]] = [
        "LookUp": [], "addressTrouble": [], "doubt": [], "hasDoubt": [],
        "hasLastLookSecondsAgo": [], "hasPoorPages": [], "hasSunk": [], "hasTcpTrouble": [], "hasUdpTrouble": [],
        "joinTrouble": [], "lastLookSecondsAgo": [], "looks": [], "place": [], "poorPagesComplete": [],
        "sinkTrouble": [], "standing": [], "sunk": [], "sunkCount": [], "tcpTrouble": [], "trouble": [],
        "udpTrouble": [], "unsunk": [], "poorPages": [],
        "poor": ["ExportTally"], "unprinted": ["ExportTally"],
        "sourcePatience": ["RunCommand", "NodeConfiguration", "NodeOptions", "CoordinatorConfiguration"],
        "sick": ["ClusterCommand"], "sickNodes": ["ScaleCommand"],
    ]

    /// The advice for a name with a banned word, or nil. Names with underscores come from C or protobuf.
    private static func advice(for name: String) -> String? {
        guard !name.contains("_") else { return nil }
        var words: [String] = []
        var previous: Character = " "
        for character in name {
            if !previous.isLetter || character.isUppercase { words.append("") }
            if character.isLetter { words[words.count - 1] += character.lowercased() }
            previous = character
        }
        // Books are an input format, so only a compound such as `CostBook` is a metaphor.
        if name.hasSuffix("Book") || name.hasSuffix("Books") { return "tracker, cache" }
        return words.lazy.compactMap { replacements[$0] }.first
    }

    @Test func `identifiers and file names contain no private vocabulary`() throws {
        let others = try ["Tests", "Benchmarks", "Fuzz"].flatMap { try SourceTree.files(in: $0, suffixes: [".swift"]) }
        var adviceByName: [String: String?] = [:]
        var unusedExceptions = Set(Self.serialisedNames.keys)
        for file in try SourceTree.swift() + others {
            let stem = String(try #require(file.path.split(separator: "/").last).dropLast(".swift".count))
            if let advice = Self.advice(for: stem) { Issue.record("\(file.path): rename the file; use \(advice)") }
            for identifier in SwiftIdentifiers.all(in: file.text) {
                let name = identifier.name
                if adviceByName[name] == nil { adviceByName[name] = .some(Self.advice(for: name)) }
                guard let advice = adviceByName[name] ?? nil else { continue }
                if let files = Self.serialisedNames[name], !identifier.isDeclaration || files.contains(stem) {
                    unusedExceptions.remove(name)
                } else {
                    Issue.record("\(file.path):\(identifier.line): rename \(name); use \(advice)")
                }
            }
        }
        #expect(unusedExceptions.isEmpty, "remove these from the list of serialised names")
    }

    @Test func `banned words are found only as whole words`() {
        for name in ["unsunk", "SinkPrinter", "isPDFPlace", "PDFBook", "Status+Troubles", "pass2Look"] {
            #expect(Self.advice(for: name) != nil, "\(name)")
        }
        for name in ["replace", "Placement", "isSecure", "lookup", "BookManifest", "pdf_look", "namespace"] {
            #expect(Self.advice(for: name) == nil, "\(name)")
        }
    }

    @Test func `the lexer reads interpolations, and skips comments and strings`() {
        let source = ##"""
            let a = "no \" \(b("no \(c)")) no" // no
            /* no */ func `no no`() { #"no \(no) \#(d)"# + #/no"/# }
            #expect(e)
            """##
        let found = SwiftIdentifiers.all(in: source)
        #expect(found.map(\.name) == ["let", "a", "b", "c", "func", "d", "expect", "e"])
        #expect(found.filter(\.isDeclaration).map(\.name) == ["a"])
        #expect(found.last?.line == 3)
    }
}
