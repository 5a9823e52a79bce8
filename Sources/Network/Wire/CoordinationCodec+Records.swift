// Records, their results and their batches: see CoordinationCodec.

import ClusterModel
internal import FoundationEssentials

// MARK: Encoding

extension CoordinationCodec {
    package static func encode(_ specification: JobSpecification) -> Ocr_V1_SpecificationMessage {
        var message = Ocr_V1_SpecificationMessage()
        message.batch = specification.batch.name
        message.generation = specification.batch.generation
        message.source = Data(specification.source.bytes)
        if case .pages(let first, let last) = specification.pages {
            message.firstPage = UInt32(clamping: first)
            message.lastPage = UInt32(clamping: last)
        }
        message.language = specification.language
        message.priority = Int32(clamping: specification.priority)
        if let fingerprint = specification.fingerprint { message.fingerprint = encode(fingerprint) }
        if let origin = specification.origin { message.origin = Data(origin.bits.bytes) }
        if let signed = specification.signedURL { message.signedURL = Data(signed.stored) }
        message.companion = Data(specification.companion)
        return message
    }

    package static func encode(_ fingerprint: SourceFingerprint) -> Ocr_V1_FingerprintMessage {
        var message = Ocr_V1_FingerprintMessage()
        message.byteCount = fingerprint.byteCount
        message.modifiedNanoseconds = fingerprint.modifiedNanoseconds
        if let tag = fingerprint.tag { message.tag = Data(tag) }
        return message
    }

    static func encode(_ record: Record) -> Ocr_V1_RecordMessage {
        var message = Ocr_V1_RecordMessage()
        message.key = Data(record.key.bits.bytes)
        message.specification = encode(record.specification)
        message.epoch = record.epoch
        message.outcome = UInt32(record.outcome.rawValue)
        message.attempts = record.attempts
        if let runner = record.runner { message.runner = Data(runner.bits.bytes) }
        message.failures = record.failures
        if let last = record.lastFailure {
            message.lastFailure.attempt = last.attempt
            message.lastFailure.code = UInt32(last.failure.code.rawValue)
            message.lastFailure.detail = last.failure.detail
        }
        if let digest = record.resultDigest { message.resultDigest = Data(digest.bytes) }
        (message.cohorts, message.corrections) = (record.cohorts.packed, Data(record.corrections.bytes))
        return message
    }

    static func encode(_ batch: Batch) -> Ocr_V1_BatchMessage {
        var message = Ocr_V1_BatchMessage()
        message.name = batch.id.name
        message.generation = batch.id.generation
        message.options = .init(batch.profile)
        message.language = batch.language
        message.version = min(batch.version, versionLimit)
        message.writer = Data(batch.writer.bits.bytes)
        message.createdSeconds = batch.createdSeconds
        message.isRemoved = batch.isRemoved
        message.creations = Data(batch.creations.bytes)
        if let sink = batch.sink { message.sink = sink }
        if let improves = batch.improves {
            message.improves = improves.name
            message.improvesGeneration = improves.generation
        }
        return message
    }

    static func encode(_ copies: CopyBatch) -> Ocr_V1_CopiesMessage {
        var message = Ocr_V1_CopiesMessage()
        message.batches = copies.batches.map { encode($0) }
        message.copies = copies.copies.map { Self.message(of: $0) }
        return message
    }

    static func encode(_ request: ImproveRequest) -> Ocr_V1_ImproveMessage {
        var message = Ocr_V1_ImproveMessage()
        message.number = request.number
        message.key = Data(request.key.bits.bytes)
        message.specification = encode(request.specification)
        message.result = Data(request.result.body)
        return message
    }

    static func encode(_ receipts: [CopyReceipt]) -> Ocr_V1_ReceiptsMessage {
        var message = Ocr_V1_ReceiptsMessage()
        message.sequences = receipts.map(\.sequence)
        message.keys = pack(receipts.lazy.map(\.stamp.key))
        message.stamps = receipts.map(\.stamp.value)
        return message
    }

    static func encode(_ stamps: [RecordStamp]) -> Ocr_V1_StampsMessage {
        var message = Ocr_V1_StampsMessage()
        message.keys = pack(stamps.lazy.map(\.key))
        message.stamps = stamps.map(\.value)
        return message
    }
}

// MARK: Decoding

extension CoordinationCodec {
    package static func decode(
        _ message: Ocr_V1_SpecificationMessage
    ) throws(PacketError) -> JobSpecification {
        let priority = Int(message.priority)
        guard Limits.priorityRange.contains(priority) else { throw .malformed("priority") }
        guard message.companion.count <= Limits.companionByteCount else { throw .malformed("existing OCR of a job") }
        var specification = JobSpecification(
            batch: try batch(name: message.batch, generation: message.generation), source: try source(message.source),
            pages: try pages(
                first: message.hasFirstPage ? message.firstPage : nil,
                last: message.hasLastPage ? message.lastPage : nil),
            language: try language(message.language), priority: priority,
            fingerprint: message.hasFingerprint ? try decode(message.fingerprint) : nil,
            origin: try optionalNode(message.origin), signedURL: SignedURL(stored: message.signedURL))
        specification.companion = Array(message.companion)
        return specification
    }

    package static func decode(_ message: Ocr_V1_FingerprintMessage) throws(PacketError) -> SourceFingerprint {
        guard message.tag.count <= Limits.sourceTagByteCount else { throw .malformed("tag of a file") }
        return SourceFingerprint(
            byteCount: message.byteCount, modifiedNanoseconds: message.modifiedNanoseconds, tag: Array(message.tag))
    }

    /// A specification under the key that follows from it: nobody can store a job under another job's key.
    static func job(
        _ bytes: Data, _ message: Ocr_V1_SpecificationMessage
    ) throws(PacketError) -> (key: JobKey, specification: JobSpecification) {
        let key = try key(bytes)
        let specification = try decode(message)
        guard
            key
                == JobKeys.key(
                    batch: specification.batch, source: specification.source, pages: specification.pages)
        else { throw .malformed("job under a foreign key") }
        return (key, specification)
    }

    static func decode(_ message: Ocr_V1_RecordMessage) throws(PacketError) -> Record {
        let (key, specification) = try job(message.key, message.specification)
        let outcome = try UInt8(exactly: message.outcome).flatMap(Outcome.init(rawValue:)).required("outcome")
        let digest: Bits128? = message.resultDigest.isEmpty ? nil : try bits(message.resultDigest, "digest of a result")
        guard let cohorts = CohortRange(packed: message.cohorts) else { throw .malformed("cohorts of a job") }
        var record = Record(
            key: key, specification: specification, epoch: try counter(message.epoch, "epoch"), outcome: outcome,
            attempts: try counter(message.attempts, "number of attempts"), runner: try optionalNode(message.runner),
            failures: try counter(message.failures, "number of failures"),
            lastFailure: message.hasLastFailure ? try decode(message.lastFailure) : nil, resultDigest: digest,
            cohorts: cohorts)
        record.corrections = try Corrections(bytes: message.corrections).required("corrections")
        guard record.isConsistent else { throw .malformed("record that contradicts itself") }
        return record
    }

    static func decode(_ message: Ocr_V1_AttemptFailureMessage) throws(PacketError) -> AttemptFailure {
        let code = try UInt16(exactly: message.code).flatMap(Failure.Code.init(rawValue:)).required("code of a failure")
        // `Failure` would cut it, and the record would have another stamp than at the sender.
        guard message.detail.utf8.count <= Limits.failureDetailByteCount else {
            throw .malformed("detail of a failure")
        }
        return AttemptFailure(
            attempt: try counter(message.attempt, "attempt of a failure"), failure: Failure(code, message.detail))
    }

    static func decode(_ message: Ocr_V1_BatchMessage) throws(PacketError) -> Batch {
        guard let profile = message.options.profile else { throw .malformed("options") }
        guard message.sink.utf8.count <= Limits.sourceByteCount, message.hasSink != message.sink.isEmpty else {
            throw .malformed("sink")
        }
        guard message.hasImproves == message.hasImprovesGeneration else { throw .malformed("batch to be bettered") }
        guard let creations = [BatchCreation](bytes: Array(message.creations)),
            creations.isEmpty || message.isRemoved == creations.allSatisfy({ $0.removal != nil })
        else { throw .malformed("creations of a batch") }
        return Batch(
            id: try batch(name: message.name, generation: message.generation), profile: profile,
            language: try language(message.language),
            version: try boundedNumber(message.version, versionLimit, "version of a batch"),
            writer: try node(message.writer), createdSeconds: message.createdSeconds, isRemoved: message.isRemoved,
            sink: message.hasSink ? message.sink : nil,
            improves: message.hasImproves
                ? try batch(name: message.improves, generation: message.improvesGeneration) : nil,
            creations: creations)
    }

    static func decode(_ messages: [Ocr_V1_BatchMessage]) throws(PacketError) -> [Batch] {
        guard messages.count <= Limits.catalogueChunkCount else { throw .malformed("number of batches") }
        return try messages.map(decode)
    }

    static func decode(_ message: Ocr_V1_CopiesMessage) throws(PacketError) -> CopyBatch {
        guard message.copies.count <= Limits.replicationChunkCount else { throw .malformed("number of copies") }
        let copies: [RecordCopy] = try message.copies.map(decode)
        return CopyBatch(batches: try decode(message.batches), copies: copies)
    }

    static func decode(_ message: Ocr_V1_CopyMessage) throws(PacketError) -> RecordCopy {
        guard message.sequence >= 0 else { throw .malformed("sequence of a copy") }
        let record = try decode(message.record)
        guard message.hasResult == (record.resultDigest != nil) else { throw .malformed("done without its result") }
        guard let digest = record.resultDigest else {
            return RecordCopy(sequence: message.sequence, record: record, result: nil)
        }
        // A receipt says that the result is safe here: it has to be one.
        let result = try storedResult(message.result)
        guard result.digest == digest else { throw .malformed("result of another digest") }
        return RecordCopy(sequence: message.sequence, record: record, result: result)
    }

    /// A result under the digest that follows from it.
    private static func storedResult(_ bytes: Data) throws(PacketError) -> StoredResult {
        guard bytes.count <= Limits.resultByteCount else { throw .malformed("size of a result") }
        let body = Array(bytes)
        guard let result = try? ResultCodec.decode(body) else { throw .malformed("result") }
        return StoredResult(digest: ResultCodec.digest(of: result), body: body)
    }

    static func decode(_ message: Ocr_V1_ImproveMessage) throws(PacketError) -> ImproveRequest {
        let (key, specification) = try job(message.key, message.specification)
        return ImproveRequest(
            number: message.number, key: key, specification: specification, result: try storedResult(message.result))
    }

    static func decode(_ message: Ocr_V1_StampsMessage) throws(PacketError) -> [RecordStamp] {
        let keys = try unpack(message.keys, limit: Limits.deliveryStatusChunkCount, "keys of records in sinks")
        guard message.stamps.count == keys.count else { throw .malformed("stamps of records in sinks") }
        return zip(keys, message.stamps).map { RecordStamp(key: $0, value: $1) }
    }

    static func decode(_ message: Ocr_V1_ReceiptsMessage) throws(PacketError) -> [CopyReceipt] {
        let keys = try unpack(message.keys, limit: Limits.replicationChunkCount, "keys of receipts")
        guard message.sequences.count == keys.count, message.stamps.count == keys.count,
            message.sequences.allSatisfy({ $0 >= 0 })
        else { throw .malformed("receipts") }
        return keys.indices.map { index in
            CopyReceipt(
                sequence: message.sequences[index], stamp: RecordStamp(key: keys[index], value: message.stamps[index]))
        }
    }
}
