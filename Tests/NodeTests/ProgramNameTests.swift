// On a machine with Node.js this program is `ocr-node`: what it says can be typed as it stands.

import Foundation
import TestHarness
import Testing

@Suite(.waits) struct ProgramNameTests {
    /// What the product prints that is started by another name.
    private func said(as name: String, _ words: String...) throws -> CommandResult {
        let folder = NSTemporaryDirectory() + "program-name-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createSymbolicLink(atPath: folder + "/" + name, withDestinationPath: TestPaths.binary)
        return CommandResult.run(words, program: folder + "/" + name, files: folder)
    }

    @Test(arguments: ["node", "ocr-node"]) func `help, hints and errors have the name it was called by`(
        _ name: String
    ) throws {
        #expect(try said(as: name, "--help").output.contains("USAGE: \(name) <subcommand>"))
        let help = try said(as: name, "run", "--help").output
        #expect(help.contains("Example: \(name) run scans/") && help.contains("USAGE: \(name) run"), "\(help)")
        let lost = try said(as: name, "status", "--data-dir", "/nowhere")
        #expect(lost.errors.contains("`\(name) start`"), "\(lost.errors)")
        let tokens = try said(as: name, "http-token", "--help").output
        #expect(tokens.contains("Example: \(name) http-token"), "\(tokens)")
        let mistyped = try said(as: name, "stauts")
        #expect(mistyped.exitCode == 64 && mistyped.errors.contains("Did you mean '\(name) status'?"))
        #expect(help.firstMatch(of: #/\((ocr-)?node\s+readers\)/#)?.output.0.hasPrefix("(" + name) != false, "\(help)")
        #expect(mistyped.errors.contains("'\(name) --help'"), "\(mistyped.errors)")
    }
}
