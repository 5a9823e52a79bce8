// Where S3 is asked first on an EC2 instance. No request is made: it is only looked at.

import ClusterConfiguration
import ClusterModel
import Foundation
import MetadataFixture
import TestHarness
import Testing

@testable import ObjectStorage
@testable import Operations
@testable import node

@Suite(.computes) struct OwnRegionTests {
    private static let document = "/latest/dynamic/instance-identity/document"

    /// Stores of a node on an instance whose metadata service is `service`.
    private func stores(_ service: FakeService, _ more: String = "") throws -> RemoteStores {
        let text = """
            [cloud]
            provider = "ec2"
            metadata_endpoint = "\(service.endpoint)"
            [s3]
            anonymous = true
            \(more)
            """
        return try StoreAccess.stores(
            try NodeConfiguration.parse(bytes: Array(text.utf8), path: "cluster.conf"),
            environment: ["HOME": "/nonexistent"])
    }

    /// Where the first request for an object would go.
    private func location(_ stores: RemoteStores) async throws -> String {
        let object = S3Location(bucket: "scans", key: Array("1.png".utf8))
        return try await S3Request(stores.s3, object, query: [], name: "").request(from: 0, validator: nil).endpoint
    }

    @Test func `with no region named the first request goes to that of the instance, which is asked once`()
        async throws
    {
        let metadata = FakeMetadata(.ec2)
        metadata.set(Self.document, #"{"region": "eu-central-1", "accountId": "1"}"#)
        let service = try await FakeService(metadata.answer)
        let stores = try stores(service)
        #expect(service.requests.isEmpty)
        for _ in 0..<2 { #expect(try await location(stores) == "https://scans.s3.eu-central-1.amazonaws.com") }
        #expect(service.requests.count { $0.path == Self.document } == 1)
    }

    @Test func `a region that is named and a store of one's own are taken as they are; nobody is asked`() async throws {
        let metadata = FakeMetadata(.ec2)
        metadata.set(Self.document, #"{"region": "eu-central-1"}"#)
        let service = try await FakeService(metadata.answer)
        let named = try stores(service, "region = \"eu-west-3\"")
        #expect(try await location(named) == "https://scans.s3.eu-west-3.amazonaws.com")
        let own = try stores(service, "endpoint = \"http://127.0.0.1:9\"")
        #expect(try await location(own) == "http://127.0.0.1:9")
        #expect(await own.s3.firstRegion() == "us-east-1")
        #expect(service.requests.isEmpty)
    }

    @Test func `an instance that does not tell its region is asked again later, not for each request`() async throws {
        let metadata = FakeMetadata(.ec2)
        let service = try await FakeService(metadata.answer)
        let stores = try stores(service)
        for _ in 0..<3 { #expect(try await location(stores) == "https://scans.s3.us-east-1.amazonaws.com") }
        #expect(service.requests.count { $0.path == Self.document } == 1)
    }
}
