// What people hear of a page that was read although a little of it is lost.

import Foundation
import TestHarness
import Testing

@Suite(.waits)
struct DamagedPagesTests {
    @Test func `a job whose page is damaged counts as a failure, and says so in every list`() throws {
        let node = try RunningNode(workers: 1)
        let images = TestPaths.repository + "/Tests/Fixtures/formats"
        let damaged = images + "/eng_foot_damaged_g4.tif"
        #expect(node.command("submit", damaged, images + "/eng_harbour.jpg", "--batch", "d").exitCode == 0)
        #expect(node.command("wait", "--batch", "d").exitCode == 1, "\(node.log)")

        let jobs = node.command("jobs", "--batch", "d", "--json").lines
        let words = jobs.compactMap { $0["damage"] as? String }
        #expect(jobs.count == 2 && words.count == 1)
        #expect(words.first?.contains("rows of pixels are damaged: TIFF: Fax4Decode") == true)
        #expect(jobs.allSatisfy { $0["outcome"] as? String == "done" && $0["reason"] is NSNull })
        #expect(node.command("jobs").output.contains("(damaged: "))
        #expect(node.command("jobs", "--damaged", "--json").lines.map { $0["source"] as? String } == [damaged])
        #expect(node.command("wait").errors.contains("1 job with damaged pages"))
        let exported = node.command("export", "--batch", "d")
        #expect(exported.exitCode == 2 && exported.errors.contains("1 page damaged"))
        let shown = node.command("show", damaged, "--json").json
        #expect(shown["damage"] as? String == words.first && shown["last_failure"] is NSNull)
        #expect(node.command("show", damaged).output.components(separatedBy: "rows of pixels").count == 2)

        let status = node.command("status", "--json").json
        #expect((status["work"] as? [String: Any])?["damaged"] as? Int == 1)
        #expect((status["batches"] as? [[String: Any]])?.first?["damaged"] as? Int == 1)
        #expect(node.command("status").output.contains("2 done (1 damaged)"))
        #expect(node.rows("d").compactMap { $0["damage"] as? String } == words)
    }
}
