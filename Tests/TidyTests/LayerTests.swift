// Which target may import what: ARCHITECTURE.md has the reasons.

import Foundation
import TestHarness
import Testing

@Suite(.computes) struct LayerTests {
    /// The cores: synchronous values without I/O, clocks or chance of their own.
    private static let cores: Set<String> = ["ClusterModel", "Membership", "Coordination", "NodeCore"]

    /// The folders of Sources, lowest first.
    private static let layers: [String] = [
        "Core", "Platform", "Storage", "Network", "Recognition", "Data", "Node", "Interfaces",
    ]

    private static func folders(in path: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: SourceTree.root.appending(path: path).path).sorted()
    }

    /// The position of each target's layer; those of Tools stand above all.
    private static func ranks() throws -> [String: Int] {
        let locations: [String] = layers.map { "Sources/" + $0 } + ["Tools"]
        return Dictionary(
            uniqueKeysWithValues: try locations.enumerated().flatMap { rank, path in
                try folders(in: path).map { ($0, rank) }
            })
    }

    /// Packages that are the business of a few targets only.
    private static let reserved: [String: Set<String>] = [
        "CToml": ["ClusterConfiguration"],
        "AsyncHTTPClient": ["CloudMetadata", "ObjectStorage", "OCRClient", "Readers"],
        "ArgumentParser": ["node", "simulate"],
        "Hummingbird": ["Dashboard", "NodeWeb"],
        "CSQLite": ["SQLite", "Ledger", "SearchWords"],
        "Terminal": ["node"],
        // They bring ICU into the binary.
        "Foundation": [],
        "FoundationInternationalization": [],
    ]

    /// The modules that a file imports, with the line of each.
    private static func imports(of file: SourceTree.File) -> [(line: Int, module: String)] {
        let pattern =
            #/^\s*(?:@\w+(?:\([^)]*\))?\s+)*(?:(?:package|public|internal|private|fileprivate)\s+)?import\s+(?:(?:struct|class|enum|protocol|func|var|let|typealias)\s+)?(\w+)/#
        return file.code.enumerated().compactMap { number, line in
            guard line.utf8.count < 200, line.contains("import") else { return nil }
            return line.firstMatch(of: pattern).map { (number + 1, String($0.output.1)) }
        }
    }

    @Test func `a target imports only what stands below it`() throws {
        #expect(try Self.folders(in: "Sources") == Self.layers.sorted())
        let ranks = try Self.ranks()
        for file in try SourceTree.swift() {
            let own = try #require(ranks[file.target])
            for (line, module) in Self.imports(of: file) {
                #expect(ranks[module] ?? 0 <= own, "\(file.path):\(line): \(file.target) imports \(module)")
                if let owners = Self.reserved[module] {
                    #expect(owners.contains(file.target), "\(file.path):\(line): \(file.target) imports \(module)")
                }
            }
        }
    }

    @Test func `the client library links no recognition, database or server`() throws {
        // What is declared is linked, even if nothing imports it.
        let declaration = #/"Sources/\w+/(\w+)",\s+uses:\s+"+([^"]+)"/#
        let uses = Dictionary(
            uniqueKeysWithValues: try SourceTree.text("Package.swift").matches(of: declaration).map {
                (String($0.1), $0.2.split(whereSeparator: \.isWhitespace).map(String.init))
            })
        var (linked, next): (Set<String>, [String]) = ([], ["OCRClient"])
        while let target = next.popLast() {
            if linked.insert(target).inserted { next += uses[target] ?? [] }
        }
        #expect(linked.isSuperset(of: ["Wire", "CCompression"]))
        let forbidden = try Self.folders(in: "Sources/Recognition") + Self.folders(in: "Sources/Storage")
        // Exports write their formats from the page model, which is pure Swift.
        #expect(linked.intersection(forbidden + ["Coordination", "Hummingbird"]) == ["PageFormats", "PageModel"])
    }

    @Test func `only the client library and its two model types are public`() throws {
        let files = try SourceTree.swift().filter { file in
            file.target != "OCRClient" && file.mentions("public ")
                && file.code.contains { $0.drop(while: \.isWhitespace).hasPrefix("public ") }
        }
        #expect(
            files.map { URL(filePath: $0.path).lastPathComponent }
                == ["FileResult.swift", "OperationError.swift", "OperationError+RPC.swift"])
    }

    @Test func `protobuf types stay in the wire, transport and adapter targets`() throws {
        let adapters: Set<String> = [
            "Wire", "Transport", "AdminCodec",
            // They answer the calls of clients and peers.
            "NodeCluster", "NodeEngine", "NodeServices",
            // They make the calls. A backup file consists of the messages of its call.
            "OCRClient", "Backups",
        ]
        let files: [SourceTree.File] = try SourceTree.swift()
        #expect(Set(files.filter { $0.mentions("Ocr_V1_") }.map(\.target)) == adapters)
        for file in files {
            for (line, module) in Self.imports(of: file) {
                let location: Comment = "\(file.path):\(line): imports \(module)"
                if ["OCRClient", "Backups"].contains(file.target), module == "Wire" {
                    // The compiler then keeps messages out of their interfaces.
                    #expect(file.code[line - 1].hasPrefix("internal "), location)
                }
                guard !adapters.contains(file.target), file.target != "NodeRuntime" else { continue }
                #expect(!module.hasPrefix("GRPC") && !["SwiftProtobuf", "AdminCodec"].contains(module), location)
                // Without the import, no member of an inferred message is visible. Others need Wire for keys and results.
                #expect(module != "Wire" || !["Reports", "Terminal", "NodeSupport"].contains(file.target), location)
            }
        }
    }

    @Test func `the diagram of ARCHITECTURE.md has each layer with its Swift targets`() throws {
        let diagram = try #require(
            try SourceTree.text("ARCHITECTURE.md").components(separatedBy: "```").dropFirst().first)
        let rows: [[String]] = diagram.split(separator: "\n").map { $0.split { !$0.isLetter }.map(String.init) }.filter
        { Self.layers.contains($0.first ?? "") }
        #expect(rows.map { $0[0] } == Self.layers.reversed())
        let targets = Set(try SourceTree.swift().map(\.target))
        for row in rows {
            #expect(try row.dropFirst().sorted() == Self.folders(in: "Sources/" + row[0]).filter(targets.contains))
        }
    }

    @Test func `operations neither print, exit nor read the environment`() throws {
        let words =
            #/\b(?:print|exit|_exit|getenv|isatty)\(|\b(?:Output|CommandLine|ExitCode)\b|processInfo\.environment|STDOUT_|STDERR_|kind\.exitStatus/#
        let files = try SourceTree.swift().filter { ["Operations", "OCRClient"].contains($0.target) }
        #expect(files.count > 20)
        for file in files {
            // A person who types on standard input writes a list, not an image.
            for (number, line) in file.code.enumerated() where !line.contains("isatty(STDIN_FILENO)") {
                #expect(!line.contains(words), "\(file.path):\(number + 1): \(line)")
            }
        }
    }

    /// A hostile image can take over what decodes it, and poppler is under the GPL: both stay in a process of their own.
    @Test func `only a worker recognises`() throws {
        let recogniser = #/\bRecogniser\(/#
        for file in try SourceTree.swift()
        where file.target != "OCR" && !file.path.hasSuffix("/RecognitionWorker.swift") && file.mentions("Recogniser(") {
            for (number, line) in file.code.enumerated() {
                #expect(!line.contains(recogniser), "\(file.path):\(number + 1): recognises outside of a worker")
            }
        }
    }

    @Test func `the cores import nothing but the standard library and each other`() throws {
        for file in try SourceTree.swift() where Self.cores.contains(file.target) {
            for (line, module) in Self.imports(of: file) {
                #expect(Self.cores.contains(module), "\(file.path):\(line): imports \(module)")
            }
        }
    }

    @Test func `the cores have no time, no chance and no concurrency of their own`() throws {
        let forbidden =
            #/\b(?:Task|async|await|actor|ContinuousClock|SuspendingClock|SystemRandomNumberGenerator|Hasher)\b/#
        let chance = #/\.(?:random|randomElement|shuffle|shuffled)\(/#
        for file in try SourceTree.swift() where Self.cores.contains(file.target) {
            for (number, line) in file.code.enumerated() {
                #expect(line.firstMatch(of: forbidden) == nil, "\(file.path):\(number + 1): \(line)")
                if line.contains(chance) {
                    #expect(line.contains("using:"), "\(file.path):\(number + 1): chance without a generator")
                }
            }
        }
    }

    @Test func `this test finds the sources it speaks of`() throws {
        let targets = Set(try SourceTree.swift().map(\.target))
        #expect(targets.isSuperset(of: ["ClusterModel", "ClusterConfiguration"]))
        #expect(Set(try Self.ranks().keys).isSuperset(of: targets.union(["CPoppler", "CTesseract"])))
        let model = try #require(try SourceTree.swift().first { $0.path.hasSuffix("NodeConfiguration+Loading.swift") })
        #expect(Self.imports(of: model).map(\.module).starts(with: ["ClusterModel", "Glibc"]))
    }
}
