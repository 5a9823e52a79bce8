// The cluster lists S3 prefixes: neither the end of the command nor that of the listing node cuts a submission short.

import Foundation
import Glibc
import MetadataFixture
import Synchronization
import TestHarness
import Testing

/// A bucket of `count` objects in pages of ten. It can withhold the pages from some key on.
private final class PagedBucket: Sendable {
    static let count: Int = 45
    let firstWithheld: Mutex<Int> = Mutex(Int.max)
    /// The key number at which each request for a page began.
    let starts: Mutex<[Int]> = Mutex([])

    func answer(_ request: FakeRequest) -> FakeAnswer {
        let query = Dictionary(
            request.target.split { $0 == "?" || $0 == "&" }.map { pair in
                let parts = pair.split(separator: "=", maxSplits: 1).map(String.init)
                return (parts[0], parts.last ?? "")
            }
        ) { first, _ in first }
        let after = query["continuation-token"] ?? query["start-after"]
        let start = after.flatMap { Int($0.prefix(3)) }.map { $0 - 99 } ?? 0
        if query["max-keys"] != "1" { starts.withLock { $0.append(start) } }
        guard start < firstWithheld.withLock({ $0 }) else {
            return FakeAnswer(503, "<Error><Code>SlowDown</Code></Error>")
        }
        let end = min(start + 10, Self.count)
        let contents = (start..<end).map { "<Contents><Key>\(100 + $0).png</Key><Size>1</Size></Contents>" }.joined()
        let next =
            end < Self.count
            ? "<IsTruncated>true</IsTruncated><NextContinuationToken>\(99 + end)</NextContinuationToken>"
            : "<IsTruncated>false</IsTruncated>"
        return FakeAnswer(200, "<ListBucketResult>\(next)\(contents)</ListBucketResult>")
    }
}

@Suite(.waits)
struct ClusterListingTests {
    private static let credentials: [String: String] = ["AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "hush"]

    private func configuration(_ service: FakeService) -> String {
        "[s3]\nendpoint = \"\(service.endpoint)\"\n[http]\nattempts = 1\n"
    }

    private func submit(at node: RunningNode) -> CommandResult {
        node.command("submit", "s3://scans/", "--batch", "b", "--config", node.directory + "/test.conf")
    }

    @Test(.systemTier)
    func `a listing outlives its command and its node, and resumes at its cursor`() async throws {
        let bucket = PagedBucket()
        bucket.firstWithheld.withLock { $0 = 20 }
        let service = try await FakeService { bucket.answer($0) }
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] {
            try cluster.add(name, configuration: configuration(service), environment: Self.credentials)
        }
        let (a, b) = (cluster.nodes[0], cluster.nodes[1])
        try a.wait("all are alive") { RunningCluster.states(a).values.filter { $0 == "alive" }.count == 3 }
        #expect(a.command("pause", "--cluster").exitCode == 0)
        let submitted = submit(at: a)
        #expect(submitted.exitCode == 1 && submitted.errors.contains("the cluster keeps trying"), "\(submitted.errors)")
        #expect(submitted.output.hasPrefix("batch b: 20 submitted"))
        try b.wait("the cursor has arrived") { b.command("batch", "accept", "b").errors.contains("after 20 inputs") }
        a.kill(SIGKILL)
        bucket.starts.withLock { $0 = [] }
        bucket.firstWithheld.withLock { $0 = .max }
        try b.wait("the listing has ended") {
            b.jobCount == PagedBucket.count && (b.status()["work"] as? [String: Any])?["complete"] as? Bool == true
        }
        #expect(Set(bucket.starts.withLock { $0 }) == [20, 30, 40])
        #expect(submit(at: b).output == "batch b: 0 submitted (0 new, 0 changed), 45 already submitted, 0 skipped\n")
    }

    @Test func `the client lists a bucket that only it may list`() async throws {
        let bucket = PagedBucket()
        let service = try await FakeService { request in
            request.headers["authorization"]?.contains("Credential=client/") == true
                ? bucket.answer(request) : FakeAnswer(403, "<Error><Code>AccessDenied</Code></Error>")
        }
        let node = try RunningNode(configuration: configuration(service), environment: Self.credentials)
        #expect(node.command("pause").exitCode == 0)
        node.environment["AWS_ACCESS_KEY_ID"] = "client"
        let submitted = submit(at: node)
        #expect(submitted.exitCode == 0 && submitted.output.hasPrefix("batch b: 45 submitted"), "\(submitted.errors)")
        #expect((node.status()["work"] as? [String: Any])?["complete"] as? Bool == true)
    }
}
