// Low-confidence pages through a whole node: from the start, and afterwards.

import Foundation
import TestHarness
import Testing

@Suite(.serialized, .waits)
struct QualityTests {
    private static let small = TestPaths.repository + "/Tests/Fixtures/formats/eng_harbour_small.png"
    private static let phrase = "four hundred and twelve"

    private func text(_ node: RunningNode, _ batch: String) -> String {
        node.rows(batch).first?["text"] as? String ?? ""
    }

    @Test func `a low-confidence page is read better where that is wanted, and says what was done`() throws {
        let node = try SharedNode.working
        #expect(
            node.command("submit", "--quality", "better", "--shrink", "--batch", "better", Self.small).exitCode == 0)
        #expect(node.command("wait", "--batch", "better", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let row = try #require(node.rows("better").first)
        #expect((row["text"] as? String)?.contains(Self.phrase) == true)
        #expect(row["read_scale"] as? Double == 2 && (row["readings"] as? Int ?? 0) > 1)
        #expect(row["dropped_lines"] is Int)
        let shown = node.command("show", row["job"] as? String ?? "")
        #expect(shown.output.contains("enlarged 2 ×, read "), "\(shown.output)")
        let batch = (node.command("batches", "--json").json["batches"] as? [[String: Any]])?.first {
            $0["name"] as? String == "better"
        }
        #expect(batch?["quality"] as? String == "better" && batch?["shrink"] as? Bool == true)
        #expect(node.command("submit", "--quality", "superb", Self.small).exitCode == 64)
    }

    @Test func `a second pass reads low-confidence results better, and the first batch has them`() throws {
        let node = try RunningNode()
        #expect(node.command("submit", "--batch", "letters", Self.small).exitCode == 0)
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        #expect(!text(node, "letters").contains(Self.phrase))
        #expect(node.rows("letters").first?["readings"] == nil)
        let redo = node.command(
            "redo", "--batch", "letters", "--below-confidence", "85", "--quality", "better", "--json")
        #expect(redo.exitCode == 0 && redo.json["redone"] as? Int == 1, "\(redo.output) \(redo.errors)")
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        #expect(text(node, "letters").contains(Self.phrase))
        let shown = node.command("show", Self.small, "--batch", "letters", "--json").json
        #expect(shown["second_batch"] as? String == "letters.redo-better")
    }
}
