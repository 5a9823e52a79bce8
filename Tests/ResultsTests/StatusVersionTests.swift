// The status screen names the versions that the members run.

@testable import Reports
@testable import Terminal
import AdminCodec
import TestHarness
import Testing
import Wire

@Suite(.computes) struct StatusVersionTests {
    private static func lastLine(_ members: [(state: String, version: String)]) -> String {
        let nodes: [Ocr_V1_NodeStatus] = members.enumerated().map { index, member in
            var node = StatusScreenTests.node(index + 1, member.state)
            node.version = member.version
            return node
        }
        let screen = StatusReport(StatusScreenTests.response(nodes)).screen(ScreenSize(width: 120))
        return String(screen.split(separator: "\n").last ?? "")
    }

    @Test func `members that died or left do not make a cluster mixed`() {
        let line = Self.lastLine([("alive", "0.2.0+1a2b3c4"), ("dead", "0.1.0"), ("left", "0.1.0")])
        #expect(line == "version 0.2.0+1a2b3c4")
    }

    @Test func `an upgrade shows how many nodes run each version, and names the only one`() {
        let line = Self.lastLine([("alive", "0.2.0+1a2b3c4"), ("alive", "0.2.0+1a2b3c4"), ("draining", "0.1.0")])
        #expect(line == "mixed versions: 0.1.0 on scan-3, 0.2.0+1a2b3c4 on 2 nodes")
    }

    @Test func `many versions are counted`() {
        let line = Self.lastLine((1...5).map { (state: "alive", version: "0.\($0).0") })
        #expect(line == "mixed versions: 0.1.0 on scan-1, 0.2.0 on scan-2, 0.3.0 on scan-3, and 2 more")
    }
}
