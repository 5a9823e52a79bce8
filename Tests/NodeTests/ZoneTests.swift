// Where a node's zone comes from. Every metadata service here is a fake on loopback.

import ArgumentParser
import CloudMetadata
import ClusterConfiguration
import ClusterModel
import Foundation
import Glibc
import Logging
import MetadataFixture
@testable import NodeCluster
@testable import NodeSupport
@testable import Operations
import Synchronization
import TestHarness
import Testing
import WorkerPool

@testable import node

@Suite(.waits) struct ZoneTests {
    private static let ec2Path = "/latest/meta-data/placement/availability-zone"

    private struct Log: LogHandler {
        final class Store: Sendable { let text = Mutex("") }

        let store = Store()
        var metadata = Logger.Metadata()
        var logLevel = Logger.Level.warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { store.text.withLock { $0 += event.message.description } }
    }

    private func zone(
        of cloud: Cloud, _ metadata: FakeMetadata, timeout: Duration = .seconds(300), log: Log = Log()
    ) async throws -> String {
        let service = try await FakeService(metadata.answer)
        let directory = NSTemporaryDirectory() + "zone-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer {
            try? FileManager.default.removeItem(atPath: directory)
            withExtendedLifetime(service) {}
        }
        var options = NodeOptions(
            dataDirectory: directory, name: "a", workers: WorkerPoolConfiguration(slots: 1, tessdata: ""))
        options.cloud = CloudSettings(
            metadata: MetadataEndpoint(cloud: cloud, endpoint: service.endpoint, evidence: "test"))
        let logger = Logger(label: "test") { _ in log }
        return await CloudZone.apply(to: options, requestTimeout: timeout, logger).zone
    }

    @Test func `each cloud reports its zone`() async throws {
        let (ec2, gcp, azure) = (FakeMetadata(.ec2), FakeMetadata(.gcp), FakeMetadata(.azure))
        ec2.set(Self.ec2Path, "eu-central-1a")
        gcp.set("/computeMetadata/v1/instance/zone", "projects/123456/zones/us-central1-a")
        azure.set("/metadata/instance/compute/location", "westeurope")
        azure.set("/metadata/instance/compute/zone", "2")
        #expect(try await zone(of: .ec2, ec2) == "eu-central-1a")
        #expect(try await zone(of: .gcp, gcp) == "us-central1-a")
        #expect(try await zone(of: .azure, azure) == "westeurope-2")
        azure.set("/metadata/instance/compute/zone", "")
        #expect(try await zone(of: .azure, azure) == "")
    }

    @Test(arguments: [
        (FakeAnswer(404), "status 404"), (FakeAnswer(200, "<html>a proxy</html>"), "not the name of a zone"),
        (FakeAnswer(200, String(repeating: "a", count: 64)), "not the name of a zone"),
        (FakeAnswer(manner: .silent), "/latest/"), (FakeAnswer(manner: .dripping), "/latest/"),
    ])
    func `a service that gives no zone does not keep a node from starting`(answer: FakeAnswer, reason: String)
        async throws
    {
        let (metadata, log) = (FakeMetadata(.ec2), Log())
        metadata.set(Self.ec2Path, answer: answer)
        // Only answers that never end get a timeout that can expire.
        let timeout: Duration = if case .whole = answer.manner { .seconds(300) } else { .milliseconds(300) }
        #expect(try await zone(of: .ec2, metadata, timeout: timeout, log: log) == "")
        let warning = log.store.text.withLock { $0 }
        #expect(warning.contains(reason) && warning.contains("starting without a zone"), "\(warning)")
    }

    @Test func `a node keeps its cloud's zone over restarts, and asks only if it has to`() async throws {
        let metadata = FakeMetadata(.ec2)
        metadata.set(Self.ec2Path, "eu-central-1a")
        let service = try await FakeService(metadata.answer)
        let node = try RunningNode(
            workers: 1, configuration: "[cloud]\nprovider = \"ec2\"\nmetadata_endpoint = \"\(service.endpoint)\"\n")
        func shown() -> String? { RunningCluster.members(node).first?["zone"] as? String }
        func restart(_ environment: [String: String] = [:]) throws -> String? {
            node.kill(SIGKILL)
            node.environment = environment
            try node.start()
            return shown()
        }
        #expect(shown() == "eu-central-1a", "\(node.log)")
        metadata.set(Self.ec2Path, nil)
        #expect(try restart() == "eu-central-1a")
        metadata.set(Self.ec2Path, "eu-central-1b")
        #expect(try restart() == "eu-central-1b", "the disk was attached to another machine")
        let asked = service.requests.count { $0.path == Self.ec2Path }
        #expect(try restart(["NODE_ZONE": "rack-7"]) == "rack-7")
        #expect(try restart(["NODE_CLOUD_PROVIDER": "none"]) == nil)
        #expect(service.requests.count { $0.path == Self.ec2Path } == asked)
    }

    @Test func `the flag comes before the environment, and that before the file`() throws {
        var configuration = NodeConfiguration()
        configuration.zone = "file"
        func zone(_ flags: [String], _ variable: String) throws -> String {
            try RunOptions.parse(flags).ownZone(configuration, environment: ["NODE_ZONE": variable])
        }
        #expect(try zone(["--zone", "flag"], "variable") == "flag")
        #expect(try zone([], "variable") == "variable")
        #expect(try zone([], "") == "file")
        #expect(throws: OperationError.self) { try zone([], "rack 7") }
    }

    @Test func `the private node of run keeps the cloud settings`() throws {
        let text = "[cloud]\nprovider = \"none\"\n"
        let configuration = try NodeConfiguration.parse(bytes: Array(text.utf8), path: "cluster.conf")
        #expect(PrivateNode.configuration(configuration).cloud.provider == .none)
    }
}
