import ClusterModel
import Foundation
import Reports
import Results
import TestHarness
import Testing

@testable import Dashboard

@Suite(.computes) struct AnswerTests {
    @Test func `keys are those of the commands, and what is not known is null`() throws {
        var status = StatusReport()
        (status.work.jobs.done, status.work.jobs.running) = (3, 1)
        let data = try JSONText.data(Overview(status, failures: FailureSummary()).json["work"])
        let value = try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
        #expect(value["eta_seconds"] is NSNull && value["cost_so_far"] is NSNull)
        let jobs = ["pending": 0, "running": 1, "done": 3, "failed": 0, "cancelled": 0, "total": 4, "damaged": 0]
        #expect(value["jobs"] as? [String: Int] == jobs)
    }

    @Test func `an overview has the first batches, those with work left before all others`() throws {
        var status = StatusReport()
        status.batches = (1...250).map { number in
            var batch = BatchStatus()
            (batch.name, batch.jobs.running) = ("\(number)", number == 200 ? 1 : 0)
            return batch
        }
        let overview: JSONValue = Overview(status, failures: FailureSummary()).json
        guard case .array(let batches) = overview["batches"] else { throw OperationError("there are no batches") }
        #expect(batches.prefix(3).map { $0["name"]?.plainText } == ["200", "1", "2"])
        #expect(batches.count == 100 && overview["batch_count"]?.line == "250")
    }

    @Test func `what a reader has cost is the sum over the nodes`() throws {
        var status = StatusReport()
        let told: [(String, Double)] = [("m", 0.25), ("a", 0), ("m", 1)]
        status.nodes = told.map { name, spent in
            var (node, reader) = (NodeStatus(), ReaderStatus())
            (reader.name, reader.spent) = (name, spent)
            node.readers = [reader]
            return node
        }
        let data = try JSONText.data(Overview(status, failures: FailureSummary()).json["readers"])
        #expect(String(decoding: data, as: UTF8.self) == #"[{"name":"a","spent":0},{"name":"m","spent":1.25}]"#)
    }

    @Test func `failures are grouped by reason, the largest group first, with a few examples`() {
        let jobs = (0..<12).map { number in
            var (job, failure) = (JobLine(), FailureReport())
            failure.code = number < 8 ? "timeout" : "undecodable"
            job.failure = failure
            return job
        }
        let summary = FailureSummary(jobs, total: 20)
        #expect(summary.groups.map(\.reason) == ["timeout", "undecodable"])
        #expect(summary.groups.map(\.count) == [8, 4])
        #expect(summary.groups.map(\.examples.count) == [5, 4])
        #expect(summary.counted == 12 && summary.total == 20)
    }

    @Test func `a snippet is cut at its marks, whatever else it holds`() {
        let parts = SnippetPart.parts(of: "a \u{2}<b>\u{3} c\u{2}\u{3}\u{2}d")
        #expect(
            parts == [
                SnippetPart(text: "a ", isMatch: false), SnippetPart(text: "<b>", isMatch: true),
                SnippetPart(text: " c", isMatch: false),
                SnippetPart(text: "d", isMatch: true),
            ])
        #expect(SnippetPart.parts(of: "").isEmpty)
    }

    @Test func `only what browsers decode is a picture`() {
        #expect(Picture.Format(firstBytes: [0xFF, 0xD8, 0xFF, 0xE0]) == .jpeg)
        #expect(Picture.Format(firstBytes: Array("RIFF0000WEBPVP8 ".utf8)) == .webp)
        for other in ["II*\0", "%PDF-1.7", "RIFF0000WAVE", "<svg", ""] {
            #expect(Picture.Format(firstBytes: Array(other.utf8)) == nil, "\(other)")
        }
    }

    @Test func `a change is what it says, and a drain is a trial unless it says otherwise`() throws {
        func change(_ json: String) throws -> Change { try Change(json: Array(json.utf8)) }
        #expect(
            try change(#"{"kind":"retry","batch":"b","reason":"timeout"}"#)
                == .retryFailed(batch: "b", reason: "timeout"))
        #expect(try change(#"{"kind":"retry","job":"ab"}"#) == .retry(job: "ab"))
        #expect(try change(#"{"kind":"drain","node":"a"}"#) == .drain(node: "a", isTrial: true))
        #expect(try change(#"{"kind":"drain","node":"a","is_trial":false}"#) == .drain(node: "a", isTrial: false))
        #expect(
            try change(#"{"kind":"redo","job":"ab","language":"deu","models":""}"#)
                == .redo(job: "ab", Change.Reading(language: "deu")))
        #expect(
            try change(#"{"kind":"redo","below":40,"batch":"b","rotates_pages":true,"quality":"better"}"#)
                == .redoLowConfidence(
                    batch: "b", below: PageThreshold(40),
                    Change.Reading(options: ["quality": "better", "rotate_pages": "true"])))
        #expect(try change(#"{"kind":"cancel","batch":"b"}"#) == .cancel(batch: "b"))
        #expect(try change(#"{"kind":"cancel","file":"ab"}"#) == .cancelFile(job: "ab"))
        for wrong in [
            #"{"kind":"cancel"}"#, #"{"kind":"remove","batch":""}"#, #"{"kind":"resume"}"#,
            "", "[]", "{}", #"{"kind":"drain"}"#, #"{"kind":"format","node":"a"}"#, #"{"kind":"redo"}"#,
            #"{"kind":"redo","below":0}"#, #"{"kind":"retry","Batch":"b"}"#, #"{"kind":"retry","batch":1}"#,
            #"{"kind":"retry","batch":"a","batch":"b"}"#, #"{"kind":"dismiss","batch":"b","job":"ab"}"#,
        ] {
            #expect(throws: OperationError.self) { try change(wrong) }
        }
    }
}
