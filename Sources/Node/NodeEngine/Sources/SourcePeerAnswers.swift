// Files for other nodes: the part of the peer service that serves and spools them.

import ClusterModel
import FoundationEssentials
import ImageSources
import SwiftProtobuf
import SystemSupport
import Wire

/// Answers `readSource`, `offerSpool` and `writeSpool`. Every call reads and writes on a thread of its own, never on the
/// cooperative pool.
package struct SourcePeerAnswers: Sendable {
    let server: SourceServer
    /// Nil where the node takes no copies.
    let receiver: SpoolReceiver?
    /// The batch of which another one is a second pass; may block.
    let firstPass: @Sendable (BatchID) throws -> BatchID?
    /// Whether this node is leaving, so that what it takes now might not be handed over again.
    var isLeaving: @Sendable () -> Bool = { false }
    /// Durably records that this node serves these jobs' paths from now on. Returns whether it did.
    var takeOver: @Sendable ([JobKey], BatchID) async -> Bool = { _, _ in true }

    package func readSource(
        _ request: Ocr_V1_ReadSourceRequest, send: @escaping @Sendable (Ocr_V1_SourceChunk) async throws -> Void
    ) async throws {
        let question = try Self.decoded(SourceCodec.decode(request))
        let disk = BlockingQueue("source-read")
        let opened = try await disk.run {
            if question.isForCompanion { return server.open(question) }
            var answer = server.open(Self.request(question, question.batch, pages: question.pages))
            // A part of a file was submitted by whoever counted its pages, and a second pass by whoever was asked for it; the
            // file itself was submitted here.
            if case .failure(.notHere) = answer, question.pages != .all {
                answer = server.open(Self.request(question, question.batch, pages: .all))
            }
            if case .failure(.notHere) = answer, let first = try firstPass(question.batch) {
                answer = server.open(Self.request(question, first, pages: .all))
            }
            return answer
        }
        let served: ServedSource
        switch opened {
        case .success(let source): served = source
        case .failure(.notHere(let why)): throw OperationError.notFound(why)
        case .failure(.failed(let failure)): throw OperationError(failure)
        }
        var header = Ocr_V1_SourceChunk()
        header.header.byteCount = UInt64(clamping: served.description.byteCount)
        header.header.modifiedNanoseconds = served.description.modifiedNanoseconds
        if let digest = served.description.digest { header.header.sha256 = Data(digest.bytes) }
        try await send(header)
        if question.isDigestOnly { return }
        while let bytes = try await disk.run({ served.next() }).mapError({ OperationError($0) }).get() {
            try await send(Ocr_V1_SourceChunk.with { $0.bytes = Data(bytes) })
        }
    }

    private static func request(_ question: SourceRequest, _ batch: BatchID, pages: PageRange) -> SourceRequest {
        SourceRequest(
            key: JobKeys.key(batch: batch, source: question.source, pages: pages), batch: batch,
            source: question.source, pages: pages, fingerprint: question.fingerprint,
            isDigestOnly: question.isDigestOnly, prefersCopy: question.prefersCopy)
    }

    package func offerSpool(_ offer: Ocr_V1_SpoolOffer) async throws -> Ocr_V1_SpoolAnswer {
        let receiver = try taking()
        guard offer.entries.count <= Limits.spoolOfferCount else {
            throw OperationError.badUsage("\(offer.entries.count) offers in one message")
        }
        let offers: [SpoolOffer] = try offer.entries.map { try Self.decoded(SourceCodec.decode($0)) }
        let cancellation = SourceCancellation()
        var answers = await withTaskCancellationHandler {
            await BlockingQueue("spool-offer").run { receiver.answers(to: offers, cancellation: cancellation) }
        } onCancel: {
            cancellation.cancel()
        }
        let images: [Int] = offers.indices.filter { offers[$0].specification.offeredCompanion == nil }
        let readable = Dictionary(grouping: images.filter { answers[$0] == .readable }) {
            offers[$0].specification.batch
        }
        for (batch, indices) in readable where await !takeOver(indices.map { offers[$0].key }, batch) {
            for index in indices { answers[index] = .refused("it cannot record that it reads the file") }
        }
        _ = try taking()
        var message = Ocr_V1_SpoolAnswer()
        for (index, answer) in answers.enumerated() {
            let index = UInt32(index)
            switch answer {
            case .wanted: message.wanted.append(index)
            case .present: message.present.append(index)
            case .readable: message.readable.append(index)
            case .refused(let why):
                var refusal = Ocr_V1_SpoolRefusal()
                refusal.index = index
                refusal.reason = why
                message.refused.append(refusal)
            }
        }
        return message
    }

    /// Takes one copy: the header, then its bytes. The receipt is given after the copy is durable.
    package func writeSpool(
        _ chunks: some AsyncSequence<Ocr_V1_SpoolChunk, any Error> & Sendable
    ) async throws -> Ocr_V1_SpoolReceipt {
        do {
            return try await write(chunks, to: try taking())
        } catch let refusal as SpoolRefusal {
            throw OperationError.refused("spool-refused", refusal.detail)
        }
    }

    private func write(
        _ chunks: some AsyncSequence<Ocr_V1_SpoolChunk, any Error>, to receiver: SpoolReceiver
    ) async throws -> Ocr_V1_SpoolReceipt {
        let disk = BlockingQueue("spool-write")
        var writer: SpoolWriter?
        var byteCount: Int64 = 0
        for try await chunk in chunks {
            switch chunk.kind {
            case .header(let entry):
                guard writer == nil else { throw OperationError.badUsage("a second header") }
                let offer: SpoolOffer = try Self.decoded(SourceCodec.decode(entry))
                byteCount = offer.byteCount
                writer = try await disk.run { try receiver.begin(offer) }
            case .bytes(let bytes):
                guard let writer else { throw OperationError.badUsage("bytes before their header") }
                try await disk.run { try bytes.withUnsafeBytes { try writer.write($0) } }
            case nil: throw OperationError.badUsage("an empty message")
            }
        }
        guard let writer else { throw OperationError.badUsage("no header") }
        let digest = try await disk.run { try writer.commit() }
        _ = try taking()
        var receipt = Ocr_V1_SpoolReceipt()
        receipt.byteCount = UInt64(clamping: byteCount)
        receipt.sha256 = Data(digest.bytes)
        return receipt
    }

    /// Throws unless this node takes files. Called again before it confirms one, because a drain may have begun.
    private func taking() throws -> SpoolReceiver {
        if isLeaving() { throw OperationError.refused("spool-refused", "it is draining") }
        guard let receiver else { throw OperationError.refused("spool-refused", "it does not accept file copies") }
        return receiver
    }

    private static func decoded<Value>(_ body: @autoclosure () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch {
            throw OperationError.badUsage("the request is malformed: \(error)")
        }
    }

}
