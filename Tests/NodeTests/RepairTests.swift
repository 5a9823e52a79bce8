// Real nodes lose jobs, and the cluster restores them from the recorded sources or says how to.

import Foundation
import Glibc
import PageFiles
import TestHarness
import Testing

@Suite(.waits)
struct RepairTests {
    /// Two nodes with one replica of each record, so that the loss of one ledger loses about half of the jobs.
    private func cluster() throws -> RunningCluster {
        let cluster = try RunningCluster()
        for name in ["a", "b"] { try cluster.add(name, configuration: "[cluster]\nreplicas = 1\nshards = 16\n") }
        for node in cluster.nodes {
            try node.wait("both hold their shards") {
                RunningCluster.states(node) == ["a": "alive", "b": "alive"]
                    && (node.status()["cluster"] as? [String: Any])?["under_replicated_shards"] as? Int == 0
            }
        }
        return cluster
    }

    /// Destroys a node's ledger and restarts it.
    private func loseLedger(of node: RunningNode) throws {
        node.kill(SIGKILL)
        let path = node.dataDirectory + "/ledger.sqlite"
        try Data(repeating: 0xA5, count: 1 << 16).write(to: URL(fileURLWithPath: path))
        for suffix in ["-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + suffix) }
        node.words = ["start"]
        try node.start()
    }

    private func repair(at node: RunningNode) -> String? {
        ((node.status()["work"] as? [String: Any])?["completeness"] as? [String: Any])?["repair"] as? String
    }

    private func jobs(at node: RunningNode) -> Set<String> { Set(node.rows("b").compactMap { $0["job"] as? String }) }

    @Test(.systemTier)
    func `lost files and page ranges are restored, and files that appeared later are not submitted`() throws {
        let cluster = try cluster()
        let (a, b) = (cluster.nodes[0], cluster.nodes[1])
        try a.blankFiles((0..<40).map { "scans/\($0).tif" })
        let blank = try Data(contentsOf: URL(fileURLWithPath: TestPaths.repository + "/Samples/eng_two_pages.tif"))
        for number in 0..<4 {
            let bytes = TIFFRepeater.file(from: Array(blank), pageCount: 20, height: 40, tallPage: nil)
            try Data(bytes).write(to: URL(fileURLWithPath: a.directory + "/scans/book-\(number).tif"))
        }
        #expect(a.command("submit", a.directory + "/scans", "--batch", "b").exitCode == 0)
        #expect(a.command("wait", "--timeout", "300s").exitCode == 0)
        let before = jobs(at: a)
        #expect(before.count > 44)
        try a.blankFiles((0..<40).map { "scans/later-\($0).tif" })
        try loseLedger(of: b)
        let waited = b.command("wait", "--batch", "b", "--timeout", "300s")
        #expect(waited.exitCode == 0, "\(waited.errors)\n\(a.log)")
        #expect(jobs(at: a) == before)
        #expect(a.log.contains("the repair of batch b has restored"))
        #expect(repair(at: a) == nil)
    }

    @Test(.systemTier) func `what the sink has is restored without its sources, and does not run again`() throws {
        let (cluster, site) = (try cluster(), try SinkSite())
        let (a, b) = (cluster.nodes[0], cluster.nodes[1])
        for number in 0..<20 { try site.add("\(number)") }
        try Data(PDFBuilder.text(pageCount: 60, lineCount: 0)).write(to: URL(filePath: site.sources + "/book.pdf"))
        #expect(a.command(site.submit).exitCode == 0 && a.command("wait", "--timeout", "300s").exitCode == 0)
        let (before, segments) = (jobs(at: a), Set(try site.files(".zst")))
        try FileManager.default.removeItem(atPath: site.sources)
        try loseLedger(of: b)
        let waited = b.command("wait", "--timeout", "300s")
        #expect(waited.exitCode == 0, "\(waited.errors)\n\(a.log)")
        #expect(before.count == 35 && jobs(at: a) == before)
        #expect(Set(try site.files(".zst")) == segments)
    }

    @Test(.systemTier, arguments: [false, true])
    func `the loss of jobs from a list is reported with its command, until it is restored or accepted`(
        isAccepted: Bool
    ) throws {
        let cluster = try cluster()
        let (a, b) = (cluster.nodes[0], cluster.nodes[1])
        let list = try a.blankFiles((0..<40).map { "scans/\($0).tif" }).joined(separator: "\n")
        #expect(a.command("submit", "-", "--batch", "b", input: list).exitCode == 0)
        #expect(a.command("wait", "--timeout", "300s").exitCode == 0)
        try loseLedger(of: b)
        let waited = a.command("wait", "--timeout", "300s")
        #expect(waited.exitCode == 2)
        #expect(waited.errors.contains("submit --batch b --language eng -"), "\(waited.errors)")
        #expect(repair(at: a) == "exhausted")
        let left = jobs(at: a).count
        #expect((1..<40).contains(left))
        if isAccepted {
            #expect(a.command("batch", "accept", "b", "--yes", "--json").json["missing"] as? Int == 40 - left)
        } else {
            #expect(a.command("submit", "-", "--batch", "b", "--json", input: list).json["new"] as? Int == 40 - left)
        }
        try a.wait("the batch is complete") { a.command("wait", "--timeout", "300s").exitCode == 0 }
        #expect(jobs(at: b).count == (isAccepted ? left : 40))
    }
}
