// What a new user sees in `--help`.

import ArgumentParser
import Foundation
import TestHarness
import Testing

@testable import node

@Suite(.waits) struct HelpTests {
    private func help(_ command: String...) throws -> String {
        let folder = NSTemporaryDirectory() + "help-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        return CommandResult.run(command + ["--help"], program: TestPaths.binary, files: folder).output
    }

    @Test func `lists the commands in groups, with run, join, status and drain first`() throws {
        let lines = try help().split(separator: "\n").drop { !$0.hasSuffix("SUBCOMMANDS:") }
        #expect(lines.first == "MAIN SUBCOMMANDS:")
        let commands = lines.compactMap { $0.firstMatch(of: #/^  ([a-z-]+) /#).map { String($0.output.1) } }
        #expect(Array(commands.prefix(4)) == ["run", "join", "status", "drain"])
    }

    /// ArgumentParser ends the process at an invalid declaration, such as a duplicate flag. The `node` binary skips that check.
    @Test func `every command declares valid arguments`() {
        var pending: [any ParsableCommand.Type] = [RootCommand.self]
        while let command = pending.popLast() {
            let text: String = RootCommand.helpMessage(for: command, includeHidden: true, columns: 80)
            #expect(text.contains("USAGE:"))
            pending += command.configuration.subcommands
        }
    }

    @Test func `shows a default duration as it would be typed`() throws {
        let words = try help("status").split(whereSeparator: \.isWhitespace).joined(separator: " ")
        #expect(words.contains("(default: 10s)"), "\(words)")
    }
}
