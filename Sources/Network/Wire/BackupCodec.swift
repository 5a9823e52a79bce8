// The messages of a backup (Protos/backup.proto). What is read gets the checks that a peer's message gets.

import ClusterModel
internal import FoundationEssentials
internal import SwiftProtobuf

/// Converts between the model, the blocks of a backup and their bytes.
package enum BackupCodec {
    package static func bytes(of block: Ocr_V1_BackupBlock) throws(PacketError) -> [UInt8] {
        do { return try block.serializedBytes() } catch { throw .malformed("block of a backup") }
    }

    package static func block(from bytes: [UInt8]) throws(PacketError) -> Ocr_V1_BackupBlock {
        do { return try Ocr_V1_BackupBlock(serializedBytes: bytes) } catch { throw .malformed("block of a backup") }
    }

    /// A batch with those of `watches` that run for it.
    package static func message(of batch: Batch, watches: [Watch]) -> Ocr_V1_BackupBatch {
        var message = Ocr_V1_BackupBatch()
        message.batch = CoordinationCodec.encode(batch)
        message.watches = watches.filter { $0.isRunning && $0.batch == batch.id }.map { CoordinationCodec.encode($0) }
        return message
    }

    package static func batch(_ message: Ocr_V1_BackupBatch) throws(PacketError) -> Batch {
        try CoordinationCodec.decode(message.batch)
    }

    /// The watches that were running.
    package static func watches(_ message: Ocr_V1_BackupBatch) throws(PacketError) -> [Watch] {
        try CoordinationCodec.decode(message.watches)
    }

    package static func message(of record: Record) -> Ocr_V1_RecordMessage { CoordinationCodec.encode(record) }

    package static func record(_ message: Ocr_V1_RecordMessage) throws(PacketError) -> Record {
        try CoordinationCodec.decode(message)
    }

    package static func copy(_ message: Ocr_V1_CopyMessage) throws(PacketError) -> RecordCopy {
        try CoordinationCodec.decode(message)
    }

    /// The field `earlier` for a job that is running again.
    package static func bytes(of earlier: EarlierResult, of job: Record) throws(PacketError) -> [UInt8] {
        let damage: String? = ResultCodec.damage(of: earlier.result, pages: job.specification.pages)
        return try CoordinationCodec.bytes(
            of: RecordCopy(sequence: 0, record: earlier.record(of: job, damage: damage), result: earlier.result))
    }

    /// The done record that a job had before it ran again; nil if the backup has none.
    package static func earlier(of job: Ocr_V1_CopyMessage) throws(PacketError) -> RecordCopy? {
        guard !job.earlier.isEmpty else { return nil }
        let copy: RecordCopy = try CoordinationCodec.copy(from: Array(job.earlier))
        guard copy.record.key == (try record(job.record).key) else { throw .malformed("earlier result of a job") }
        return copy
    }

    /// The job of an export's row that has a record. Its result is given the name of the node that recognised it.
    package static func job(of row: Ocr_V1_ExportRow) -> Ocr_V1_CopyMessage {
        var job = Ocr_V1_CopyMessage()
        (job.record, job.earlier) = (row.record, row.earlier)
        guard row.hasResult else { return job }
        job.result = row.result
        guard let origin = ResultCodec.origin(of: Array(row.result)), origin.name == nil else { return job }
        var named = Ocr_V1_ResultOriginMessage()
        named.nodeName = row.node
        // Protocol Buffers reads two concatenated messages as one.
        let name: [UInt8] = (try? named.serializedBytes()) ?? []
        if job.result.count + name.count <= Limits.resultByteCount { job.result.append(contentsOf: name) }
        return job
    }
}
