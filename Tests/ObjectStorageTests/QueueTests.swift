// Queues: whose they are by their names, and how long they are asked to wait.

import ClusterModel
import MetadataFixture
import Synchronization
import TestHarness
import Testing

@testable import ObjectStorage

@Suite("A queue", .waits)
struct QueueTests {
    @Test(
        "is of the region in its name",
        arguments: [
            ("sqs.eu-central-1.amazonaws.com", "eu-central-1"), ("sqs-fips.us-east-1.amazonaws.com", "us-east-1"),
            ("vpce-0a-1b.sqs.eu-central-1.vpce.amazonaws.com", "eu-central-1"),
            ("vpce-0a-1b-eu-west-1a.sqs.eu-west-1.vpce.amazonaws.com", "eu-west-1"),
            ("queue.amazonaws.com", "us-east-1"), ("eu-west-1.queue.amazonaws.com", "eu-west-1"),
            ("sqs.eu-north-1.api.aws", "eu-north-1"), ("sqs-fips.us-gov-west-1.api.aws", "us-gov-west-1"),
            ("sqs.cn-north-1.amazonaws.com.cn", "cn-north-1"), ("sqs.eusc-de-east-1.amazonaws.eu", "eusc-de-east-1"),
            ("sqs.example.org", nil), ("localhost", nil), ("sqs.eu-west-1.amazonaws.com.example.org", nil),
        ])
    func regions(host: String, region: String?) {
        #expect(AmazonRegion.ofQueue(host: host) == region)
    }

    @Test(
        "has the domain of its partition, as a store has",
        arguments: [
            ("eu-central-1", "amazonaws.com"), ("us-gov-west-1", "amazonaws.com"), ("cn-north-1", "amazonaws.com.cn"),
            ("eusc-de-east-1", "amazonaws.eu"),
        ])
    func domains(region: String, domain: String) {
        #expect(AmazonRegion.domain(of: region) == domain)
    }

    @Test("is not empty because a gateway answers with a page")
    func page() {
        #expect(throws: (any Error).self) { try QueueClient.messages(xml: Array("<html>back soon</html>".utf8)) }
    }

    @Test("reports a message that it has not deleted, although the status is 200")
    func undeleted() async throws {
        let service = try await FakeService { _ in
            FakeAnswer(
                200,
                "<DeleteMessageBatchResponse><DeleteMessageBatchResult><BatchResultErrorEntry><Id>m0</Id>"
                    + "<Code>ReceiptHandleIsInvalid</Code></BatchResultErrorEntry></DeleteMessageBatchResult>"
                    + "</DeleteMessageBatchResponse>")
        }
        let queue = try QueueClient(
            StoreClient(), url: service.endpoint + "/1/scans", region: "us-east-1", credentials: StaticCredentials(nil))
        let error = await #expect(throws: StoreError.self) {
            try await queue.delete([QueueMessage(receipt: "r", body: [])])
        }
        #expect(error?.text.contains("did not delete a message: ReceiptHandleIsInvalid") == true)
    }

    @Test("answers before the connection is given up", arguments: [(30, "10"), (10, "7"), (4, "3"), (1, "0")])
    func waits(stallSeconds: Int, wait: String) async throws {
        let service = try await FakeService { _ in
            FakeAnswer(200, "<ReceiveMessageResponse><ReceiveMessageResult/></ReceiveMessageResponse>")
        }
        var options = Store.options(stall: .seconds(stallSeconds))
        let slept = Mutex(Duration.zero)
        options.retry.sleep = { time in slept.withLock { $0 += time } }
        let queue = try QueueClient(
            StoreClient(options), url: service.endpoint + "/1/news", region: "us-east-1",
            credentials: StaticCredentials(nil))
        #expect(try await queue.receive().isEmpty)
        #expect(service.requests.first?.body.hasSuffix("WaitTimeSeconds=\(wait)") == true)
        // One that answers at once is not asked without a pause.
        #expect(slept.withLock { $0 } == (wait == "0" ? .seconds(1) : .zero))
    }
}
