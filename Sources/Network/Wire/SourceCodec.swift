// Questions about the files of jobs (Peer.ReadSource, OfferSpool, WriteSpool), and why a file cannot be had.

import ClusterModel
internal import FoundationEssentials

/// As `CoordinationCodec`: what is decoded is within `Limits`, and the key is that of the job.
package enum SourceCodec {
    package static func encode(_ question: SourceRequest) -> Ocr_V1_ReadSourceRequest {
        var request = Ocr_V1_ReadSourceRequest()
        request.key = Data(question.key.bits.bytes)
        request.batch = question.batch.name
        request.generation = question.batch.generation
        request.source = Data(question.source.bytes)
        if case .pages(let first, let last) = question.pages {
            request.firstPage = UInt32(clamping: first)
            request.lastPage = UInt32(clamping: last)
        }
        if let fingerprint = question.fingerprint { request.fingerprint = CoordinationCodec.encode(fingerprint) }
        request.digestOnly = question.isDigestOnly
        (request.prefersCopy, request.companion) = (question.prefersCopy, question.isForCompanion)
        return request
    }

    package static func decode(_ request: Ocr_V1_ReadSourceRequest) throws(PacketError) -> SourceRequest {
        let batch = try CoordinationCodec.batch(name: request.batch, generation: request.generation)
        let source = try CoordinationCodec.source(request.source)
        let pages = try CoordinationCodec.pages(
            first: request.hasFirstPage ? request.firstPage : nil, last: request.hasLastPage ? request.lastPage : nil)
        let key = try CoordinationCodec.key(request.key)
        guard key == JobKeys.key(batch: batch, source: source, pages: pages) else {
            throw .malformed("job under a foreign key")
        }
        var question = SourceRequest(
            key: key, batch: batch, source: source, pages: pages,
            fingerprint: request.hasFingerprint ? try CoordinationCodec.decode(request.fingerprint) : nil,
            isDigestOnly: request.digestOnly, prefersCopy: request.prefersCopy)
        question.isForCompanion = request.companion
        return question
    }

    package static func encode(_ offer: SpoolOffer) -> Ocr_V1_SpoolEntry {
        var entry = Ocr_V1_SpoolEntry()
        entry.key = Data(offer.key.bits.bytes)
        entry.specification = CoordinationCodec.encode(offer.specification)
        entry.byteCount = UInt64(clamping: offer.byteCount)
        return entry
    }

    package static func decode(_ entry: Ocr_V1_SpoolEntry) throws(PacketError) -> SpoolOffer {
        let (key, specification) = try CoordinationCodec.job(entry.key, entry.specification)
        guard let byteCount = Int64(exactly: entry.byteCount) else { throw .malformed("size of a file") }
        return SpoolOffer(key: key, specification: specification, byteCount: byteCount)
    }
}

// MARK: Failures

extension OperationError {
    /// Why a node cannot give a file: the failure's name as the code, its detail as the message.
    package init(_ failure: Failure) { self.init(failure.detail, code: failure.code.name) }

    /// The failure that the error was made of; nil for every other error, and for a failure of a newer version.
    package var failure: Failure? {
        Failure.Code(name: code).map { Failure($0, message) }
    }
}

extension Ocr_V1_JobDetail {
    /// The file as it was submitted, where that is known.
    package var fingerprint: SourceFingerprint? {
        guard hasByteCount, hasModifiedNanoseconds else { return nil }
        return SourceFingerprint(
            byteCount: byteCount, modifiedNanoseconds: modifiedNanoseconds, tag: hasTag ? Array(tag) : nil)
    }
}
