// Alerts, the dashboard and the page about metrics speak of metrics that there are.

import Foundation
import TestHarness
import Testing

@Suite(.computes) struct MetricNameTests {
    /// Names in a text, without what Prometheus adds to those of histograms.
    private static func names(in path: String) throws -> Set<String> {
        let text = try SourceTree.text(path)
        return Set(
            text.matches(of: #/\bocr_[a-z_]+/#).map { match in
                ["_bucket", "_sum", "_count"].reduce(String(match.output)) { name, end in
                    name.hasSuffix(end) ? String(name.dropLast(end.count)) : name
                }
            })
    }

    @Test(arguments: [
        "packaging/prometheus/alerts.yml", "packaging/grafana/ocr-cluster.json", "docs/reference/http.md",
    ])
    func `each metric that is named is written by the node`(path: String) throws {
        let written = try Self.names(in: "Sources/Interfaces/Dashboard/Metrics/Exposition.swift")
        let named = try Self.names(in: path)
        #expect(named.count > 4 && named.isSubset(of: written), "\(named.subtracting(written))")
    }

    @Test func `each metric is documented`() throws {
        let written = try Self.names(in: "Sources/Interfaces/Dashboard/Metrics/Exposition.swift")
        #expect(written.subtracting(try Self.names(in: "docs/reference/http.md")).isEmpty)
    }

    @Test func `the dashboard is JSON`() throws {
        let text = try SourceTree.text("packaging/grafana/ocr-cluster.json")
        let value = try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
        #expect((value["panels"] as? [Any])?.isEmpty == false)
    }
}
