// What the documents tell operators to type, typed.

import Foundation
import Glibc
import Testing

@Suite(.waitsForPrograms)
struct RecipeTests {
    /// The first command of a section of docs/operating/backup.md that begins with a word.
    private func recipe(_ section: String, _ word: String) throws -> String {
        let text = try String(contentsOfFile: Places.repository + "/docs/operating/backup.md", encoding: .utf8)
        let part = try #require(text.range(of: "\n\(section)\n")).upperBound
        return try #require(text[part...].split(separator: "\n").first { $0.hasPrefix(word + " ") }.map(String.init))
    }

    @Test func `the documented backup of a running node's ledger opens with all that was submitted`() throws {
        let node = try RunningNode(workers: 1)
        #expect(node.command("pause").exitCode == 0)
        #expect(node.command("submit", Places.repository + "/Samples", "--batch", "first").exitCode == 0)
        let before = node.command("jobs", "--json").output
        #expect(before.split(separator: "\n").count > 3)
        let copy = node.directory + "/copy"
        try FileManager.default.createDirectory(atPath: copy, withIntermediateDirectories: false)
        let command = try recipe("## Backup", "sqlite3").replacing("/var/lib/ocr", with: node.dataDirectory)
            .replacing("/backup", with: copy)
        #expect(system(command) == 0, "\(command)")
        node.kill(SIGKILL)
        let restored = try RunningNode(workers: 1) {
            try FileManager.default.copyItem(atPath: copy + "/ledger.sqlite", toPath: $0 + "/ledger.sqlite")
        }
        #expect(restored.command("jobs", "--json").output == before)
    }
}
