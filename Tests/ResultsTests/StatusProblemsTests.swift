// The problems listed at the top of the status: what is wrong, on which node, and the command that fixes it.

@testable import Reports
import AdminCodec
import TestHarness
import Testing
import Wire

@Suite(.computes) struct StatusProblemsTests {
    private func waiting(_ kind: String, _ what: String, _ jobs: UInt64, seconds: Double = 60) -> Ocr_V1_WaitingStatus {
        var waiting = Ocr_V1_WaitingStatus()
        (waiting.kind, waiting.what, waiting.jobs, waiting.seconds) = (kind, what, jobs, seconds)
        return waiting
    }

    private func texts(_ edit: (inout [Ocr_V1_NodeStatus]) -> Void) -> [String] {
        var nodes = [StatusScreenTests.node(1), StatusScreenTests.node(2), StatusScreenTests.node(3)]
        for index in nodes.indices { nodes[index].languages = ["eng", "fra"] }
        edit(&nodes)
        return StatusReport(StatusScreenTests.response(nodes)).problems.map(\.text)
    }

    @Test func `nothing is said of a cluster that is in order`() { #expect(texts { _ in }.isEmpty) }

    @Test func `a language that some node has is no problem, one that nobody has is`() {
        #expect(
            texts { nodes in
                nodes[0].languages = ["eng"]
                nodes[0].waits = [waiting("language", "fra", 5)]
            }.isEmpty)
        #expect(
            texts { nodes in
                for index in nodes.indices { nodes[index].waits = [waiting("language", "deu+fra", 5)] }
            } == ["15 jobs wait: no node has the language deu+fra"])
    }

    @Test func `a reader that reads somewhere is no problem, one that rests or is nowhere is`() {
        func texts(_ readers: [(name: String, problem: String)]) -> [String] {
            self.texts { nodes in
                nodes[0].waits = [waiting("reader", "paddle", 5)]
                for (index, reader) in readers.enumerated() {
                    var status = Ocr_V1_ReaderStatus()
                    (status.name, status.trouble) = reader
                    nodes[index].readers = [status]
                }
            }
        }
        #expect(texts([("paddle", "crashed: no memory"), ("paddle", "")]).isEmpty)
        #expect(texts([("paddle", "spent: enough")]) == ["5 jobs wait for the fallback engine paddle: spent: enough"])
        #expect(texts([("qwen", "")]) == ["5 jobs wait for the fallback engine paddle: no node has it"])
    }

    @Test func `an origin that does not answer is named with what it said`() {
        #expect(
            texts { nodes in
                nodes[0].waits = [
                    waiting("place", "https://scans.example.org", 5), waiting("place", "s3://new", 5, seconds: 1),
                ]
                nodes[1].waits = [waiting("place", "https://scans.example.org", 7)]
                nodes[1].waits[0].reason = "status 429"
                nodes[1].waits[0].seconds = 90
            } == ["12 jobs wait for files from https://scans.example.org: status 429"])
    }

    @Test func `a disk that fills up is named before it is full`() {
        #expect(
            texts { nodes in
                nodes[0].diskFreeBytes = 512 << 20
                nodes[1].diskFreeBytes = 512 << 30
            } == ["scan-1 is low on disk space: 512 MiB free"])
    }

    @Test func `the node that is the cause has its name in the line`() {
        #expect(
            texts { nodes in
                nodes[0].ledger = "disk full"
                nodes[1].joinTrouble = "no seed has accepted it: 10.0.0.9:7400: connection refused"
                nodes[2].keylessMembers = ["scan-1"]
                for (index, copies) in [3, 3, 2].enumerated() { nodes[index].replicas = UInt64(copies) }
            } == [
                "scan-1 cannot write its ledger: disk full",
                "scan-2 has not joined its cluster: no seed has accepted it: 10.0.0.9:7400: connection refused",
                "scan-3 and scan-1 have no key in common",
                "scan-3 keeps a different number of replicas than the other nodes (3)",
            ])
    }
}
