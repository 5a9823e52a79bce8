// Each command that reports on a batch ends with its low-confidence pages, and `jobs` can list them.

import Foundation
import TestHarness
import Testing

@Suite(.waits)
struct LowConfidencePagesTests {
    private static let samples = TestPaths.repository + "/Samples"

    @Test func `low-confidence pages are reported by wait, status and export, and listed by jobs`() throws {
        let node = try RunningNode()
        // English that is read as Hebrew.
        let lowConfidence = Self.samples + "/eng_notice.webp"
        #expect(node.command("submit", lowConfidence, "--batch", "two words", "--language", "heb").exitCode == 0)
        #expect(
            node.command("submit", Self.samples + "/eng_letter.png", "--batch", "good", "-l", "eng").exitCode == 0)
        let note = "1 page to review for over 10% estimated word errors: node jobs"
        let wait = node.command("wait")
        #expect(wait.exitCode == 0 && wait.errors.hasSuffix(note + " --below-accuracy 90\n"), "\(wait.errors)")
        #expect(!node.command("wait", "--batch", "good").errors.contains("review"))
        #expect(node.command("wait", "--json").lines.last?["poor_pages"] as? Int == 1)

        let status = node.command("status")
        #expect(status.output.hasSuffix("% of words\n" + note + " --below-accuracy 90\n"), "\(status.output)")
        let json = node.command("status", "--json").json
        let work = try #require(json["work"] as? [String: Any])
        #expect(work["poor_pages"] as? Int == 1 && work["poor_pages_complete"] as? Bool == true)
        let batches = try #require(json["batches"] as? [[String: Any]])
        #expect(batches.first { $0["name"] as? String == "good" }?["poor_pages"] as? Int == 0)
        let accuracies = batches.compactMap { $0["accuracy"] as? Double }.sorted()
        #expect(accuracies.count == 2 && accuracies[0] < 50 && accuracies[1] > 95, "\(accuracies)")

        let export = node.command("export", "--batch", "two words")
        #expect(export.lines.count == 1 && export.errors.hasSuffix(note + " --batch 'two words' --below-accuracy 90\n"))

        let listed = node.command("jobs", "--below", "60")
        #expect(listed.exitCode == 0 && listed.output.split(separator: "\n").count == 1)
        #expect(listed.output.contains("eng_notice.webp  (confidence 4"), "\(listed.output)")
        #expect(node.command("jobs", "--below", "60", "--batch", "good").output.isEmpty)
        #expect(node.command("jobs", "--below-accuracy", "90").output == listed.output)
        #expect(
            node.command("redo", "--below-accuracy", "90", "-l", "eng", "--dry-run", "--json").json["redone"] as? Int
                == 1)
        let all = node.command("jobs", "--below", "100", "--json").lines
        #expect(all.count == 2 && all.allSatisfy { ($0["confidence"] as? Double ?? 100) < 100 })
        #expect(node.command("jobs", "--json").lines.allSatisfy { $0["confidence"] == nil })
        #expect(node.command("jobs", "--below", "60", "--outcome", "failed").exitCode == 64)

        #expect(node.command("relabel", "--language", "eng", "--match", "*", "--redo").exitCode == 0)
        #expect(!node.command("wait").errors.contains("review"))
        #expect(node.command("jobs", "--below", "60").output.isEmpty)
    }
}
