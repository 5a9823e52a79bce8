// Jobs of a sample, and the question to recognise one of them once more (Peer.SampleShards, Recognise).

import ClusterModel
internal import FoundationEssentials

/// A done job of a sample, and what its result says of the recognition.
package struct SampledJob: Hashable, Sendable {
    package let key: JobKey
    package let specification: JobSpecification
    package let resultDigest: Bits128
    package let sourceSHA256: [UInt8]
    /// Who recognised it.
    package let node: NodeID
    /// Results before it, behind the job before, that repeat another job's recognition.
    package let reusedBefore: UInt64

    package init(
        key: JobKey, specification: JobSpecification, resultDigest: Bits128, sourceSHA256: [UInt8], node: NodeID,
        reusedBefore: UInt64 = 0
    ) {
        self.key = key
        self.specification = specification
        self.resultDigest = resultDigest
        self.sourceSHA256 = sourceSHA256
        self.node = node
        self.reusedBefore = reusedBefore
    }
}

/// A job to be recognised once more.
package struct RecogniseQuestion: Hashable, Sendable {
    package let key: JobKey
    package let specification: JobSpecification
    package let batch: Batch
    /// An equal result is not sent.
    package let knownDigest: Bits128

    package init(key: JobKey, specification: JobSpecification, batch: Batch, knownDigest: Bits128) {
        self.key = key
        self.specification = specification
        self.batch = batch
        self.knownDigest = knownDigest
    }
}

/// What is said about a job that is recognised once more. All but `working` end it.
package enum RecogniseReply: Hashable, Sendable {
    /// It waits for a worker, or is at one.
    case working
    case equal
    case other(StoredResult)
    case failed(Failure)
}

/// As `CoordinationCodec`: what is decoded is within `Limits`, a key is that of its job, a digest that of its result.
package enum SampleCodec {
    package static func encode(_ job: SampledJob) -> Ocr_V1_SampledJobMessage {
        var message = Ocr_V1_SampledJobMessage()
        message.key = Data(job.key.bits.bytes)
        message.specification = CoordinationCodec.encode(job.specification)
        message.resultDigest = Data(job.resultDigest.bytes)
        message.sourceSha256 = Data(job.sourceSHA256)
        message.node = Data(job.node.bits.bytes)
        message.reusedBefore = job.reusedBefore
        return message
    }

    package static func decode(_ message: Ocr_V1_SampledJobMessage) throws(PacketError) -> SampledJob {
        let (key, specification) = try CoordinationCodec.job(message.key, message.specification)
        guard message.sourceSha256.count == 32 else { throw .malformed("digest of a source") }
        return SampledJob(
            key: key, specification: specification, resultDigest: try digest(message.resultDigest),
            sourceSHA256: Array(message.sourceSha256), node: try CoordinationCodec.node(message.node),
            reusedBefore: message.reusedBefore)
    }

    package static func encode(_ question: RecogniseQuestion) -> Ocr_V1_RecogniseRequest {
        var request = Ocr_V1_RecogniseRequest()
        request.key = Data(question.key.bits.bytes)
        request.specification = CoordinationCodec.encode(question.specification)
        request.batch = CoordinationCodec.encode(question.batch)
        request.knownDigest = Data(question.knownDigest.bytes)
        return request
    }

    package static func decode(_ request: Ocr_V1_RecogniseRequest) throws(PacketError) -> RecogniseQuestion {
        let (key, specification) = try CoordinationCodec.job(request.key, request.specification)
        let batch = try CoordinationCodec.decode(request.batch)
        guard batch.id == specification.batch else { throw .malformed("job of another batch") }
        return RecogniseQuestion(
            key: key, specification: specification, batch: batch, knownDigest: try digest(request.knownDigest))
    }

    /// - Parameter known: the digest that was asked with.
    package static func encode(_ reply: RecogniseReply, known: Bits128) -> Ocr_V1_RecogniseAnswer {
        var answer = Ocr_V1_RecogniseAnswer()
        switch reply {
        case .working: answer.working = true
        case .equal: answer.recognised.digest = Data(known.bytes)
        case .other(let result):
            answer.recognised.digest = Data(result.digest.bytes)
            answer.recognised.result = Data(result.body)
        case .failed(let failure):
            answer.failed.code = failure.code.name
            answer.failed.detail = failure.detail
        }
        return answer
    }

    package static func decode(
        _ answer: Ocr_V1_RecogniseAnswer, known: Bits128
    ) throws(PacketError) -> RecogniseReply {
        switch answer.kind {
        case .working: return .working
        case .recognised(let message):
            let digest = try digest(message.digest)
            guard message.hasResult == (digest != known) else { throw .malformed("result that was not asked for") }
            guard message.hasResult else { return .equal }
            let body = Array(message.result)
            guard let result = try? ResultCodec.decode(body), ResultCodec.digest(of: result) == digest else {
                throw .malformed("result of another digest")
            }
            return .other(StoredResult(digest: digest, body: body))
        case .failed(let message):
            let code = try Failure.Code(name: message.code).required("code of a failure")
            return .failed(Failure(code, message.detail))
        case nil: throw .malformed("answer without a kind")
        }
    }

    private static func digest(_ bytes: Data) throws(PacketError) -> Bits128 {
        try CoordinationCodec.bits(bytes, "digest of a result")
    }
}
