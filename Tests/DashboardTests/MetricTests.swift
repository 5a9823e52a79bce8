import Reports
import TestHarness
import Testing

@testable import Dashboard

@Suite(.computes) struct MetricTests {
    private static var metrics: NodeMetrics {
        var (own, other, status) = (NodeStatus(), NodeStatus(), StatusReport())
        (own.version, own.engine) = ("1", "a \"b\" \\ c\nd")
        (own.done, own.workers, own.costSoFar) = (3, 2, 0.5)
        (other.name, other.waits) = ("scan-2", [WaitingStatus()])
        other.waits[0].kind = .jobs
        (status.nodes, status.work.costSoFar) = ([own, other], 22)
        var metrics = NodeMetrics(Overview(status, failures: FailureSummary()))
        metrics.recognition = (buckets: [(0.5, 1), (1, 3)], sum: 4.25, count: 4)
        metrics.pages = 7
        return metrics
    }

    @Test func `each metric has its help and type before its samples, once`() {
        var declared: Set<Substring> = []
        var current: Substring = ""
        for line in Exposition(Self.metrics).text.split(separator: "\n") {
            let words = line.split(separator: " ")
            if line.hasPrefix("# HELP") {
                #expect(declared.insert(words[2]).inserted && words.count > 3, "\(line)")
                current = words[2]
            } else if line.hasPrefix("# TYPE") {
                #expect(words[2] == current)
                #expect((words[3] == "counter") == current.hasSuffix("_total"), "\(line)")
            } else {
                #expect(line.hasPrefix(current) && current.hasPrefix("ocr_"), "\(line)")
            }
        }
        #expect(declared.contains("ocr_slots"))
    }

    @Test func `labels are escaped, whole numbers are whole, and what is not known is left out`() {
        let text = Exposition(Self.metrics).text
        #expect(text.contains(#"ocr_build_info{version="1",engine="a \"b\" \\ c\nd"} 1"# + "\n"))
        #expect(text.contains("ocr_jobs_ended_total{outcome=\"done\"} 3\n"))
        #expect(text.contains("ocr_pages_total 7\n") && text.contains("\nocr_slots 2\n"))
        #expect(text.contains("ocr_cost_dollars_total 0.5\n"))
        #expect(text.contains("\nocr_cluster_cost_dollars_total 22\n"))
        #expect(!text.contains("ocr_resident_bytes"))
    }

    @Test func `a node that fails the jobs which others finish is an unhealthy member`() {
        let lines = Exposition(Self.metrics).text.split(separator: "\n").filter { $0.hasPrefix("ocr_member_") }
        #expect(lines == [#"ocr_member_unhealthy{node="scan-2",symptom="failing-jobs"} 1"#])
    }

    @Test func `a histogram ends with all of them`() {
        let lines = Exposition(Self.metrics).text.split(separator: "\n").filter { $0.hasPrefix("ocr_recognition") }
        #expect(
            lines == [
                "ocr_recognition_seconds_bucket{le=\"0.5\"} 1", "ocr_recognition_seconds_bucket{le=\"1\"} 3",
                "ocr_recognition_seconds_bucket{le=\"+Inf\"} 4", "ocr_recognition_seconds_sum 4.25",
                "ocr_recognition_seconds_count 4",
            ])
    }
}
