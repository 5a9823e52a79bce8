// Prometheus' own opinion of metrics and alerts, and what it has read.

import Foundation
import Testing

enum Promtool {
    /// A program of Prometheus. Fails the test where it is missing.
    static func path(of name: String) throws -> String {
        let paths = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map(String.init)
        let found = ([TestPaths.repository + "/.build/prometheus/usr/bin"] + paths).map { "\($0)/\(name)" }
            .first(where: FileManager.default.isExecutableFile)
        return try #require(found, "\(name) is not installed: run scripts/install-packages.sh test-system")
    }

    /// Records an issue with what it says when it finds anything wrong.
    static func check(_ words: [String], input: [UInt8] = [], in directory: String) throws {
        let said = try run(words, input: input, in: directory)
        #expect(said.exitCode == 0, "promtool \(words.joined(separator: " ")): \(said.text)")
    }

    /// The one value that a query gives at a Prometheus; nil where it gives none.
    static func value(of query: String, at address: String, in directory: String) throws -> Double? {
        // "{} => 3 @[1735000000.1]"
        let said = try run(["query", "instant", address, query], in: directory).text
        return said.split(separator: " => ").last?.split(separator: " ").first.flatMap { Double($0) }
    }

    private static func run(
        _ words: [String], input: [UInt8] = [], in directory: String
    ) throws -> (exitCode: Int32, text: String) {
        let program = try path(of: "promtool")
        let file = directory + "/promtool-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try Data(input).write(to: URL(fileURLWithPath: file))
        _ = FileManager.default.createFile(atPath: file + ".out", contents: nil)
        let process = Process()
        process.executableURL = URL(fileURLWithPath: program)
        process.arguments = words
        process.standardInput = FileHandle(forReadingAtPath: file)
        let output = FileHandle(forWritingAtPath: file + ".out")
        process.standardOutput = output
        process.standardError = output
        try process.run()
        process.waitUntilExit()
        return (process.terminationStatus, try String(contentsOfFile: file + ".out", encoding: .utf8))
    }
}
