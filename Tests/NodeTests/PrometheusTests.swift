// A real Prometheus on this machine that reads real nodes, and when the alerts of the package go off.

import Foundation
import TestHarness
import Testing

@Suite(.waits, .systemTier)
struct PrometheusTests {
    private static let alerts = TestPaths.repository + "/packaging/prometheus/alerts.yml"

    @Test func `a Prometheus reads three nodes and what each of them has done`() throws {
        let program = try Promtool.path(of: "prometheus")
        let cluster = try RunningCluster()
        var targets: [String] = []
        for name in ["a", "b", "c"] {
            let port = try LoopbackPort.free()
            try cluster.add(name, flags: ["--http", "\(port)"])
            targets.append("'127.0.0.1:\(port)'")
        }
        let node = cluster.nodes[0]
        #expect(
            node.command("submit", TestPaths.repository + "/Samples/eng_two_pages.tif", "--batch", "b").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)

        let (directory, port) = (cluster.directory, try LoopbackPort.free())
        try """
        global: { scrape_interval: 1s, evaluation_interval: 1s }
        rule_files: ['\(Self.alerts)']
        scrape_configs:
          - job_name: ocr
            static_configs: [{ targets: [\(targets.joined(separator: ", "))] }]

        """.write(toFile: directory + "/prometheus.yml", atomically: true, encoding: .utf8)
        let log = directory + "/prometheus.log"
        _ = FileManager.default.createFile(atPath: log, contents: nil)
        let process = Process()
        process.executableURL = URL(fileURLWithPath: program)
        process.arguments = [
            "--config.file=\(directory)/prometheus.yml", "--storage.tsdb.path=\(directory)/prometheus",
            "--web.listen-address=127.0.0.1:\(port)",
        ]
        let output = FileHandle(forWritingAtPath: log)
        process.standardOutput = output
        process.standardError = output
        try process.run()
        defer {
            process.terminate()
            process.waitUntilExit()
        }
        for (query, expected) in [
            ("count(up == 1)", 3.0), ("sum(ocr_jobs_ended_total{outcome='done'})", 1), ("sum(ocr_pages_total)", 2),
            ("max(ocr_cluster_jobs{outcome='done'})", 1), ("min(ocr_members{state='alive'})", 3),
        ] {
            try waitUntil(query, log: (try? String(contentsOfFile: log, encoding: .utf8)) ?? "") {
                try Promtool.value(of: query, at: "http://127.0.0.1:\(port)", in: directory) == expected
            }
        }
    }

    @Test func `the alert that nothing is done goes off after ten minutes, and only while work waits`() throws {
        let directory = NSTemporaryDirectory() + "alerts-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        func test(_ minute: Int, _ samples: String) -> String {
            """
                  - expr: count by (job) (ALERTS{alertname="OCRNothingDone", alertstate="firing"})
                    eval_time: \(minute)m
                    exp_samples: [\(samples)]

            """
        }
        // The last job ends in minute 20. New work waits from minute 50 on.
        let tests = """
            rule_files: ['\(Self.alerts)']
            evaluation_interval: 1m
            tests:
              - interval: 1m
                input_series:
                  - series: ocr_cluster_jobs{job="ocr", instance="a", outcome="pending"}
                    values: 9+0x35 0+0x13 9+0x30
                  - series: ocr_jobs_ended_total{job="ocr", instance="a", outcome="done"}
                    values: 0+5x20 100+0x60
                promql_expr_test:

            """
        let fires = "{ labels: '{job=\"ocr\"}', value: 1 }"
        let cases = [(15, ""), (28, ""), (32, fires), (40, ""), (57, ""), (62, fires)]
        try (tests + cases.map { test($0, $1) }.joined()).write(
            toFile: directory + "/test.yml", atomically: true, encoding: .utf8)
        try Promtool.check(["test", "rules", directory + "/test.yml"], in: directory)
    }
}
