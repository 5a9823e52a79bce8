// Amazon SQS and what speaks its query API: the messages of one queue, taken by long polls and deleted when they are done.
//
// No retries here: who polls comes again, and a message that was not deleted is delivered again.

import AsyncHTTPClient
package import ClusterModel
internal import Crypto
internal import Glibc
internal import NIOCore
internal import NIOHTTP1
import SystemSupport

package struct QueueMessage: Hashable, Sendable {
    /// Names this delivery of the message.
    package let receipt: String
    package let body: [UInt8]
}

package struct QueueClient: Sendable {
    /// Messages of one answer: what the service allows.
    package static let messageCount = 10
    /// Ten messages of 256 KiB, escaped.
    private static let answerByteLimit = 16 << 20
    /// An answer may take up to 20 s by the service's own rules.
    private static let longestWaitSeconds = 10

    private let client: StoreClient
    private let provider: any CredentialProvider
    private let url: StoreURL
    private let text: String
    private let region: String
    /// Shorter than the silence after which a connection is given up; 0 has the queue answer at once.
    private let waitSeconds: Int
    private let clock: @Sendable () -> Int64

    /// - Parameters:
    ///   - url: of the queue, as the service names it: "https://sqs.REGION.amazonaws.com/ACCOUNT/NAME".
    ///   - region: where the host does not name one.
    /// Throws when it is no URL.
    package init(
        _ client: StoreClient, url text: String, region: String, credentials: any CredentialProvider,
        clock: @escaping @Sendable () -> Int64 = { Int64(time(nil)) }
    ) throws(StoreError) {
        guard let url = StoreURL(text), url.path.count > 1 else {
            throw StoreError(
                .unusable, "'\(text)' is not the URL of a queue (https://sqs.REGION.amazonaws.com/ACCOUNT/NAME)")
        }
        self.client = client
        self.url = url
        self.text = text
        provider = credentials
        self.clock = clock
        self.region = AmazonRegion.ofQueue(host: url.host) ?? region
        waitSeconds = min(Self.longestWaitSeconds, Int(client.options.stallTimeout.inSeconds * 3 / 4))
    }

    /// Waits for messages, for some seconds; none is an answer too. They are hidden from others for the queue's visibility
    /// time, and come again unless they are deleted.
    package func receive() async throws(StoreError) -> [QueueMessage] {
        let body = try await ask([
            ("Action", "ReceiveMessage"), ("MaxNumberOfMessages", "\(Self.messageCount)"),
            ("WaitTimeSeconds", "\(waitSeconds)"),
        ])
        let messages: [QueueMessage]
        do throws(XMLReader.Malformed) {
            messages = try Self.messages(xml: body)
        } catch {
            throw StoreError(.unavailable, "the queue \(text): the answer is malformed: \(error.text)")
        }
        // Who asks comes again at once: one of the two has to wait.
        if messages.isEmpty, waitSeconds == 0 {
            do { try await client.options.retry.sleep(.seconds(1)) } catch {
                throw StoreError(.cancelled, "the queue \(text): cancelled")
            }
        }
        return messages
    }

    /// Deletes messages, at most `messageCount`. Throws if the queue keeps any, which it reports with status 200.
    package func delete(_ messages: [QueueMessage]) async throws(StoreError) {
        guard !messages.isEmpty else { return }
        precondition(messages.count <= Self.messageCount, "too many messages for one request")
        var query = [("Action", "DeleteMessageBatch")]
        for (number, message) in messages.enumerated() {
            query.append(("DeleteMessageBatchRequestEntry.\(number + 1).Id", "m\(number)"))
            query.append(("DeleteMessageBatchRequestEntry.\(number + 1).ReceiptHandle", message.receipt))
        }
        let error = S3ErrorBody(xml: try await ask(query))
        guard error.code.isEmpty else {
            throw StoreError(.unavailable, "the queue \(text) did not delete a message: \(error.code) \(error.message)")
        }
    }

    /// Reads the answer to ReceiveMessage.
    package static func messages(xml: [UInt8]) throws(XMLReader.Malformed) -> [QueueMessage] {
        var messages: [QueueMessage] = []
        var (receipt, body): (String, [UInt8]) = ("", [])
        try XMLReader.elements(in: xml) { path, text throws(XMLReader.Malformed) in
            guard path[0].hasPrefix("ReceiveMessage") else {
                throw XMLReader.Malformed(text: "<\(path[0])>, no messages")
            }
            if path.suffix(2) == ["Message", "ReceiptHandle"] { receipt = String(decoding: text, as: UTF8.self) }
            if path.suffix(2) == ["Message", "Body"] { body = text }
            guard path.last == "Message" else { return }
            if messages.count < messageCount, !receipt.isEmpty {
                messages.append(QueueMessage(receipt: receipt, body: body))
            }
            (receipt, body) = ("", [])
        }
        return messages
    }

    private func ask(_ parameters: [(String, String)]) async throws(StoreError) -> [UInt8] {
        let form = SignatureV4.canonicalQuery(parameters + [("Version", "2012-11-05")])
        let bytes = Array(form.utf8)
        let request = SignatureV4.Request(
            method: "POST", path: url.path, query: [],
            headers: [
                (name: "Host", value: url.authority),
                (name: "Content-Type", value: "application/x-www-form-urlencoded"),
                (name: "Accept", value: "application/xml"),
            ], payloadHash: HexText.text(SHA256.hash(data: bytes)))
        let (headers, signer) = try await provider.sign(
            request, region: region, service: "sqs", clock: clock, name: "the queue \(text)")
        do {
            return try await send(bytes, headers, signer)
        } catch let error as StoreError {
            throw error
        } catch {
            let fault = StoreFault(error)
            throw StoreError(fault.isCancelled ? .cancelled : .unavailable, "the queue \(text): \(fault.reason)")
        }
    }

    private func send(
        _ body: [UInt8], _ headers: [(name: String, value: String)], _ signer: Credentials?
    ) async throws -> [UInt8] {
        let response = try await client.send(
            PreparedRequest(base: url, target: url.path, headers: headers, method: "POST", body: body),
            limit: .nanoseconds(client.options.stallTimeout.nanoseconds))
        let answer: [UInt8] = try await StoreClient.whole(
            response.body, limit: Self.answerByteLimit, of: "the queue \(text)")
        guard response.status.code == 200 else {
            let error = S3ErrorBody(xml: answer)
            if error.refusesCredentials, let signer { provider.refuse(signer) }
            let isMissing = ["NonExistentQueue", "QueueDoesNotExist"].contains {
                error.code.hasSuffix($0)
                    || String(decoding: answer.prefix(S3ErrorBody.byteLimit), as: UTF8.self).contains($0)
            }
            let said =
                isMissing
                ? "there is no such queue"
                : error.code.isEmpty ? "status \(response.status.code)" : "\(error.code) \(error.message)"
            throw StoreError(.unavailable, "the queue \(text): \(said)")
        }
        return answer
    }
}
