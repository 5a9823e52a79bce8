// What the doctor says about key, port, seeds and datagrams.

import ClusterModel
import ClusterConfiguration
import Foundation
import Glibc
import NodeCluster
@testable import Operations
import Reports
import TestHarness
import Testing
import Wire

@testable import node

/// Seeds that answer as they are told to.
private struct ScriptedSeeds: SeedProbe {
    struct Unknown: Error, CustomStringConvertible { let description = "the name is not known" }

    let streams: [UInt16: ProbeOutcome]
    let datagrams: [UInt16: ProbeOutcome]

    /// "a:1,2" has two addresses, told apart by their ports.
    func addresses(of seed: String) async throws -> [Endpoint] {
        guard seed != "unknown" else { throw Unknown() }
        return seed.split(separator: ":")[1].split(separator: ",").compactMap { UInt16($0) }
            .map { Endpoint(ipv4: 0x0A00_0001, port: $0) }
    }
    func datagram(to endpoint: Endpoint) async -> ProbeOutcome { datagrams[endpoint.port] ?? .silent }
    func stream(to endpoint: Endpoint) async -> ProbeOutcome { streams[endpoint.port] ?? .silent }
}

@Suite(.computes) struct ClusterChecksTests {
    private func withDirectory(_ body: (String) throws -> Void) throws {
        let directory = NSTemporaryDirectory() + "doctor-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        try body(directory)
    }

    @Test func `each seed is judged over TCP and UDP apart`() async {
        let fast = ProbeOutcome.answered(.milliseconds(3))
        let probe = ScriptedSeeds(
            streams: [1: fast, 2: fast, 4: .refused("the key is another one"), 5: fast, 7: .silent],
            datagrams: [1: fast, 3: fast, 5: fast])
        let findings = await ClusterChecks.seeds(
            ["a:1", "a:2", "a:3", "a:4", "a:5,6", "unknown", "a:7"], probe: probe)
        #expect(findings.map(\.verdict) == [.ok, .warn, .fail, .fail, .ok, .warn, .fail, .fail])
        #expect(findings[0].message == "a:1 (10.0.0.1:1) is reachable: TCP in 3 ms, UDP in 3 ms")
        #expect(findings[1].message == "a:2 (10.0.0.1:2): reachable over TCP but not UDP")
        #expect(findings[1].fix == "allow UDP port 2 in the firewall or security group, in both directions")
        #expect(findings[2].message == "a:3 (10.0.0.1:3): reachable over UDP but not TCP")
        #expect(findings[3].message == "a:4 (10.0.0.1:4): the key is another one")
        #expect(findings[6].message == "unknown: the name is not known")
        #expect(findings[7].message == "a:7 (10.0.0.1:7): unreachable over both TCP and UDP")
    }

    @Test func `a seed that cannot be tested without a key fails`() async {
        #expect(await ClusterChecks.seeds(["a:1"], probe: nil).map(\.verdict) == [.fail])
    }

    @Test func `the key must be there, a secret and a key`() throws {
        try withDirectory { directory in
            var configuration = NodeConfiguration()
            func check() -> DoctorFinding { ClusterChecks.key(configuration, directory: directory) }
            #expect(check().verdict == .ok)
            configuration.cluster.seeds = ["10.0.0.1"]
            #expect(check().verdict == .fail)
            #expect(check().fix.contains("node keygen \(directory)/cluster.key"))
            let path = directory + "/cluster.key"
            let key = ClusterKey.random()
            try (key.text + "\n").write(toFile: path, atomically: true, encoding: .utf8)
            chmod(path, 0o640)
            #expect(check().verdict == .warn)
            #expect(check().message.contains("mode 640"))
            chmod(path, 0o600)
            #expect(check().verdict == .ok)
            #expect(check().message.contains(key.digest) && !check().message.contains(key.text))
            try "no key".write(toFile: path, atomically: false, encoding: .utf8)
            #expect(check().verdict == .fail)
            configuration.cluster.keyFile = directory
            #expect(check().message == "\(directory) is not a file")
            configuration.cluster.keyFile = directory + "/other.key"
            #expect(check().message == "\(directory)/other.key does not exist")
        }
    }

    @Test func `a port that another program holds is found, TCP and UDP apart`() throws {
        for (kind, type) in [("TCP", SOCK_STREAM), ("UDP", SOCK_DGRAM)] {
            let descriptor = socket(AF_INET, CInt(type.rawValue), 0)
            defer { close(descriptor) }
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
            var length = socklen_t(MemoryLayout<sockaddr_in>.size)
            withUnsafeMutablePointer(to: &address) {
                $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    #expect(bind(descriptor, $0, length) == 0)
                    #expect(getsockname(descriptor, $0, &length) == 0)
                }
            }
            if type == SOCK_STREAM { #expect(Glibc.listen(descriptor, 1) == 0) }
            let text = "127.0.0.1:\(UInt16(bigEndian: address.sin_port))"
            #expect(ClusterChecks.portState(text) == .taken(kind))
        }
        #expect(ClusterChecks.portState("[::1]:0") == .free || ClusterChecks.portState("127.0.0.1:0") == .free)
        guard case .unusable = ClusterChecks.portState("192.0.2.1:7400") else {
            Issue.record("an address of another machine was taken")
            return
        }
    }

    @Test func `where a node would listen follows from key and configuration`() throws {
        try withDirectory { directory in
            var configuration = NodeConfiguration()
            var asked: [String] = []
            func check(_ state: PortState, running: NodeStatus? = nil) -> DoctorFinding {
                ClusterChecks.listen(configuration, directory: directory, running: running) { address in
                    asked.append(address)
                    return state
                }
            }
            #expect(check(.free).message == "127.0.0.1:7400 is free, TCP and UDP")
            configuration.cluster.keyFile = "/etc/cluster.key"
            #expect(check(.taken("UDP")).message == "0.0.0.0:7400: another program is using the UDP port")
            configuration.listen.address = "10.0.0.5:7500"
            #expect(check(.unusable("no such address")).verdict == .fail)
            #expect(asked == ["127.0.0.1:7400", "0.0.0.0:7400", "10.0.0.5:7500"])
            var running = NodeStatus()
            running.address = "10.0.0.5:7600"
            #expect(check(.taken("TCP"), running: running).message == "held by the running node: 10.0.0.5:7600")
            #expect(asked.count == 3)
        }
    }

    @Test func `a node that fails the jobs which others finish is named`() {
        var status = StatusReport()
        status.nodes = [NodeStatus(), NodeStatus()]
        status.nodes[1].name = "scan-2"
        status.nodes[1].waits = [.init()]
        status.nodes[1].waits[0].kind = .jobs
        status.nodes[1].waits[0].what = "timeout"
        status.nodes[1].waits[0].reason = "over 1 s"
        let findings = ClusterChecks.health(status)
        #expect(findings.map(\.verdict) == [.warn])
        #expect(findings.map(\.message) == ["scan-2 fails jobs that other nodes finish: timeout: over 1 s"])
    }

    @Test func `dropped and blocked datagrams are named with their fix`() {
        var status = StatusReport()
        status.answeredBy = "1"
        var own = NodeStatus()
        own.id = "1"
        status.nodes = [own]
        #expect(ClusterChecks.datagrams(status).map(\.verdict) == [.ok])
        status.nodes[0].droppedDatagrams = ["wrong-key": 3, "replay": 1, "truncated": 0]
        var other = NodeStatus()
        other.name = "scan-2"
        other.address = "10.0.0.2:7400"
        other.datagramsBlocked = true
        status.nodes.append(other)
        let findings = ClusterChecks.datagrams(status)
        #expect(findings.map(\.verdict) == [.warn, .warn])
        #expect(findings[0].message == "dropped since startup: 3 wrong-key, 1 replay")
        #expect(findings[0].fix.contains("node keys list"))
        #expect(findings[1].message == "scan-2 (10.0.0.2:7400): reachable over TCP but not UDP")
    }
}
