// Files from and to other nodes, over the connections between them: what `ImageSources` wants, as calls of the peer service.

import ClusterModel
import FoundationEssentials
import ImageSources
import NodeCluster
import SwiftProtobuf
import Synchronization
import SystemSupport
import Transport
import Wire

/// Calls that block the thread that makes them, which is never one of the cooperative pool.
struct SourcePeerCalls: SourcePeers, SpoolPeers {
    /// Connecting, and after it silence, may take so long. A slot may wait for it.
    static let silence = Duration.seconds(30)
    /// Answers to offers: the other node may have to read and compare files.
    static let offerTimeout = Duration.seconds(60)

    /// Called on any thread; must not wait.
    let location: @Sendable (NodeID) -> PeerLocation

    func readSource(
        _ request: SourceRequest, from node: NodeID, cancellation: SourceCancellation, into consumer: any SourceConsumer
    ) -> SourceReadEnd {
        let (endpoint, clients): (Endpoint, PeerClients)
        switch location(node) {
        case .at(let found, let connections): (endpoint, clients) = (found, connections)
        case .gone(let why): return .unreachable(why)
        }
        let message = SourceCodec.encode(request)
        let result = BlockingCall.wait(cancellation) {
            await clients.follow(PeerMethod.ReadSource.self, message, at: endpoint, member: node, silence: Self.silence)
            { chunk in
                let isWanted: Bool
                switch chunk.kind {
                case .header(let header): isWanted = consumer.begin(try SourceDescription(header))
                case .bytes(let bytes): isWanted = bytes.withUnsafeBytes { consumer.take($0) }
                case nil: throw InvalidMessage()
                }
                guard isWanted else { throw StreamAbandoned() }
            }
        }
        switch result {
        case .success: return .complete
        case .failure(let failure): return Self.end(failure, cancellation)
        }
    }

    private static func end(_ failure: PeerFailure, _ cancellation: SourceCancellation) -> SourceReadEnd {
        if cancellation.isCancelled { return .cancelled }
        switch failure.kind {
        case .stopped: return .stopped
        case .failed:
            guard let answer = failure.answer else { return .unreachable(failure.message) }
            return answer.failure.map { .failed($0) } ?? .notHere(answer.message)
        case .refused, .unreachable, .timedOut, .wrongKey, .wrongNode, .notANode, .closed, .tooLarge, .cancelled,
            .local:
            return .unreachable(failure.message)
        }
    }

    // MARK: Spooling

    func offerSpool(
        _ offers: [SpoolOffer], to node: NodeID, cancellation: SourceCancellation
    ) -> Result<[SpoolAnswer], SpoolUnreachable> {
        let (endpoint, clients): (Endpoint, PeerClients)
        switch location(node) {
        case .at(let found, let connections): (endpoint, clients) = (found, connections)
        case .gone(let why): return .failure(SpoolUnreachable(why))
        }
        let request = Ocr_V1_SpoolOffer.with { $0.entries = offers.map(SourceCodec.encode) }
        let result = BlockingCall.wait(cancellation) {
            await clients.ask(
                PeerMethod.OfferSpool.self, request, at: endpoint, member: node, timeout: Self.offerTimeout)
        }
        return result.map { Self.answers($0, count: offers.count) }.mapError { SpoolUnreachable($0.message) }
    }

    /// The answer to each offer. Indices that were not asked about are passed over.
    static func answers(_ message: Ocr_V1_SpoolAnswer, count: Int) -> [SpoolAnswer] {
        var answers = Array(repeating: SpoolAnswer.refused("it was not checked"), count: count)
        func set(_ index: UInt32, _ answer: SpoolAnswer) {
            if Int(index) < count { answers[Int(index)] = answer }
        }
        for index in message.wanted { set(index, .wanted) }
        for index in message.present { set(index, .present) }
        for index in message.readable { set(index, .readable) }
        for refusal in message.refused { set(refusal.index, .refused(refusal.reason)) }
        return answers
    }

    func writeSpool(
        _ offer: SpoolOffer, to node: NodeID, cancellation: SourceCancellation,
        next: @escaping @Sendable () -> Result<[UInt8]?, Failure>
    ) -> SpoolWriteEnd {
        let (endpoint, clients): (Endpoint, PeerClients)
        switch location(node) {
        case .at(let found, let connections): (endpoint, clients) = (found, connections)
        case .gone(let why): return .unreachable(why)
        }
        let first = Ocr_V1_SpoolChunk.with { $0.header = SourceCodec.encode(offer) }
        let hasBegun = Mutex(false)
        let unreadable = Mutex<Failure?>(nil)
        let disk = BlockingQueue("spool-read")
        let result = BlockingCall.wait(cancellation) {
            await clients.send(PeerMethod.WriteSpool.self, to: endpoint, member: node, silence: Self.silence) { send in
                // The bytes are read once: what broke in the middle is offered to another node.
                let isAgain = hasBegun.withLock { exchange(&$0, with: true) }
                if isAgain { throw StreamAbandoned() }
                try await send(first)
                while true {
                    switch await disk.run(next) {
                    case .success(nil): return
                    case .success(let bytes?):
                        try await send(Ocr_V1_SpoolChunk.with { $0.bytes = Data(bytes) })
                    case .failure(let failure):
                        unreadable.withLock { $0 = failure }
                        throw failure
                    }
                }
            }
        }
        if let failure = unreadable.withLock({ $0 }) { return .failed(failure) }
        switch result {
        case .success(let receipt):
            guard let digest = SourceDigest(bytes: Array(receipt.sha256)) else {
                return .unreachable("its receipt is malformed")
            }
            return .stored(digest)
        case .failure(let failure):
            if cancellation.isCancelled { return .cancelled }
            if let answer = failure.answer { return .refused(answer.message) }
            return .unreachable(failure.kind == .stopped ? "the connection was lost" : failure.message)
        }
    }

    // MARK: Jobs

    /// What a node knows of at most `Limits.lookupCount` jobs; nil when it does not answer.
    func lookup(
        _ keys: [JobKey], on node: NodeID, withResult: Bool, timeout: Duration = silence,
        cancellation: SourceCancellation
    ) -> [Ocr_V1_JobDetail]? {
        guard case .at(let endpoint, let clients) = location(node) else { return nil }
        let request = Ocr_V1_PeerLookUpRequest(keys, withResult: withResult)
        let result = BlockingCall.wait(cancellation) {
            await clients.ask(PeerMethod.LookUp.self, request, at: endpoint, member: node, timeout: timeout)
        }
        return try? result.get().jobs
    }
}

extension Ocr_V1_PeerLookUpRequest {
    package init(_ keys: [JobKey], withResult: Bool) {
        self.init()
        self.keys = keys.map { Data($0.bits.bytes) }
        self.withResult = withResult
    }
}

/// The consumer, or the sender, wants no more of a stream.
private struct StreamAbandoned: Error {}
/// A peer sent a stream message that is empty or has an invalid header.
private struct InvalidMessage: Error {}

extension SourceDescription {
    /// Throws for a size that cannot be or a digest of a wrong length.
    fileprivate init(_ header: Ocr_V1_SourceHeader) throws {
        guard let byteCount = Int64(exactly: header.byteCount) else { throw InvalidMessage() }
        let digest = header.hasSha256 ? SourceDigest(bytes: Array(header.sha256)) : nil
        if header.hasSha256, digest == nil { throw InvalidMessage() }
        self.init(byteCount: byteCount, modifiedNanoseconds: header.modifiedNanoseconds, digest: digest)
    }
}
