// This node's jobs: its part of `node jobs`, and its copies of single ones for `node show`.

import ClusterModel
import Coordination
import FoundationEssentials
import Ledger
import NodeEngine
import NodeSupport
import Reports
import SystemSupport
import Wire

extension NodeAnswers {
    /// This node's jobs of the named shards, in order of arrival.
    func listHere(
        _ request: Ocr_V1_PeerListRequest, _ write: @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        if request.distribution { return try await write(try await distributionHere(request)) }
        if request.hasFiles { return try await listFilesHere(request, write) }
        if request.hasBelowConfidence { return try await listLowConfidenceJobs(request, write) }
        if request.outcome == Self.damagedOutcome { return try await listDamagedHere(request, write) }
        let shards = try shards(request.shards)
        let outcome = request.hasOutcome ? try Self.outcome(named: request.outcome) : nil
        let wanted: [BatchID] =
            request.hasBatch ? [try await batchID(of: request)] : try await batches(named: nil).map(\.id)
        let keys = [UInt8](request.running)
        let running = stride(from: 0, to: keys.count, by: 16).compactMap { Bits128(bytes: keys[$0...].prefix(16)) }
        // Formatted lines come many in each message.
        let formatter = JobFormatter.Form(request.form).map { JobFormatter($0, running: Set(running.map(JobKey.init))) }
        let pageCount: Int = formatter == nil ? Limits.listingPageCount : Limits.formattedPageCount
        @Sendable func page(
            of batch: BatchID, after sequence: Int64, _ count: Int
        ) async throws -> [(sequence: Int64, record: Record)] {
            guard count > 0 else { return [] }
            return try await reads.run {
                try reader.records(
                    batch: batch, outcome: outcome, afterSequence: sequence, limit: min(count, pageCount),
                    shards: shards)
            }
        }
        let origins = failingOrigins
        var left = request.limit == 0 ? Int.max : Int(clamping: request.limit)
        for batch in wanted {
            var current = try await page(of: batch, after: 0, left)
            while let last = current.last?.sequence {
                left -= current.count
                // The next page is read while this one is formatted and sent.
                let rest = left
                async let next = page(of: batch, after: last, rest)
                let records = current.map { origins.explaining($0.record) }
                for message in formatter?.messages(records) ?? records.map(Self.line) { try await write(message) }
                current = try await next
            }
        }
    }

    /// The origins from which this node currently cannot fetch files, which explain why their jobs wait.
    private var failingOrigins: FailingOrigins { FailingOrigins(loop.snapshot?.waits ?? [], at: facts.id) }

    /// What a request names as the outcome to get the done jobs that have a damaged page.
    static let damagedOutcome: String = JobQuery.State.damaged.rawValue

    /// Those of a second pass only where it is named.
    private func listDamagedHere(
        _ request: Ocr_V1_PeerListRequest, _ write: @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        let shards = try shards(request.shards)
        let wanted: [BatchID] =
            request.hasBatch
            ? [try await batchID(of: request)]
            : try await batches(named: nil).filter { $0.improves == nil }.map(\.id)
        var sent: UInt64 = 0
        for batch in wanted {
            for position in try await reads.run({ try reader.damagedPositions(batch: batch, shards: shards) }) {
                if request.limit > 0, sent >= request.limit { return }
                let found = try await reads.run {
                    try reader.records(batch: batch, outcome: nil, afterSequence: position - 1, limit: 1)
                }
                // It may have been begun again since.
                guard let entry = found.first, entry.sequence == position, entry.record.damage != nil else { continue }
                try await write(Self.line(entry.record))
                sent += 1
            }
        }
    }

    package static func line(_ record: Record) -> Ocr_V1_JobLine {
        var line = Ocr_V1_JobLine()
        line.job = record.key.description
        line.source = Data(record.specification.source.bytes)
        line.batch = record.specification.batch.name
        if case .pages(let first, let last) = record.specification.pages {
            line.firstPage = UInt32(first)
            line.lastPage = UInt32(last)
        }
        line.outcome = record.outcome.name
        line.language = record.specification.language
        line.priority = Int32(record.specification.priority)
        line.attempts = record.attempts
        line.epoch = record.epoch
        if let fingerprint = record.specification.fingerprint { line.version = fingerprint.version }
        if let reason = record.reason { line.failure = message(reason) }
        if let damage = record.damage { line.damage = damage }
        if !record.corrections.isEmpty { line.correctionCount = UInt32(clamping: record.corrections.current.count) }
        return line
    }

    static func message(_ failure: Failure) -> Ocr_V1_FailureMessage {
        var message = Ocr_V1_FailureMessage()
        message.code = failure.code.name
        message.detail = failure.detail
        return message
    }

    /// This node's copies of some jobs.
    func lookupHere(_ keys: [JobKey], withResult: Bool) async throws -> [Ocr_V1_JobDetail] {
        guard keys.count <= Limits.lookupCount else {
            throw OperationError.badUsage("at most \(Limits.lookupCount) jobs can be looked up at once")
        }
        let (reader, origins) = (reader, failingOrigins)
        let entries = try await reads.run { try reader.records(keys) }
        return entries.map { entry in
            let record = entry.record
            var detail = Ocr_V1_JobDetail()
            detail.line = Self.line(origins.explaining(record))
            detail.shard = UInt64(facts.layout.shard(of: record.key).rawValue)
            if let signed = record.specification.signedURL { detail.signedURL = Data(signed.stored) }
            (detail.companion, detail.cohorts) = (Data(record.specification.companion), record.cohorts.packed)
            if let fingerprint = record.specification.fingerprint {
                detail.byteCount = fingerprint.byteCount
                detail.modifiedNanoseconds = fingerprint.modifiedNanoseconds
                if let tag = fingerprint.tag { detail.tag = Data(tag) }
            }
            if let origin = record.specification.origin {
                detail.origin = nodeName(origin)
                detail.originID = origin.description
            }
            if let digest = record.resultDigest { detail.resultDigest = digest.hex }
            if let decoded = entry.summary {
                detail.node = nodeName(decoded.node)
                detail.line.describeFile(from: decoded)
                if let reused = decoded.reused { detail.reused = reused.description }
            }
            if let last = record.lastFailure, record.damage == nil {
                detail.failedAttempt = last.attempt
                detail.lastFailure = Self.message(last.failure)
            }
            if let result = entry.result, withResult { detail.result = Data(result.body) }
            return detail
        }
    }
}

extension JobFormatter.Form {
    /// Nil if the jobs are not to be formatted, or if this node does not know the form.
    fileprivate init?(_ form: Ocr_V1_JobForm) {
        switch form {
        case .text: self = .text
        case .json: self = .json
        case .fields, .UNRECOGNIZED: return nil
        }
    }
}

extension JobFormatter {
    /// Lines of jobs in messages of a bounded size.
    fileprivate func messages(_ records: [Record]) -> [Ocr_V1_JobLine] {
        var messages: [Ocr_V1_JobLine] = []
        var text: [UInt8] = []
        var count: UInt64 = 0
        for (index, record) in records.enumerated() {
            format(record, to: &text)
            count += 1
            guard text.count >= Limits.formattedByteCount || index == records.count - 1 else { continue }
            var message = Ocr_V1_JobLine()
            message.printed.text = Data(text)
            message.printed.count = count
            messages.append(message)
            text.removeAll(keepingCapacity: true)
            count = 0
        }
        return messages
    }
}
