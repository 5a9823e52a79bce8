// Submission, stealing and operators' changes: see CoordinationCodec.

import ClusterModel
internal import FoundationEssentials

// MARK: Encoding

extension CoordinationCodec {
    static func encode(_ request: AdmitRequest) -> Ocr_V1_AdmitMessage {
        var message = Ocr_V1_AdmitMessage()
        message.number = request.number
        message.batch = encode(request.batch)
        message.entries = request.entries.map { entry in
            var message = Ocr_V1_SubmissionMessage()
            message.key = Data(entry.key.bits.bytes)
            message.specification = encode(entry.specification)
            message.fileEpoch = entry.fileEpoch
            (message.isBeyondEnd, message.corrections) = (entry.isBeyondEnd, Data(entry.corrections.bytes))
            (message.isRestored, message.keepsOtherOrigin) = (entry.isRestored, entry.keepsOtherOrigin)
            message.isCorrection = entry.isCorrection
            if let sinkEntry = entry.sinkEntry { message.sunk = Self.message(of: sinkEntry) }
            if let rejection = entry.rejection {
                message.rejection.code = UInt32(rejection.code.rawValue)
                message.rejection.detail = rejection.detail
            }
            return message
        }
        message.floor = request.floor
        return message
    }

    static func encode(_ answer: AdmitAnswer) -> Ocr_V1_AdmittedMessage {
        var message = Ocr_V1_AdmittedMessage()
        message.number = answer.number
        message.newCount = UInt32(clamping: answer.new)
        message.knownCount = UInt32(clamping: answer.known)
        message.changedCount = UInt32(clamping: answer.changed)
        message.otherLanguageCount = UInt32(clamping: answer.otherLanguage)
        message.otherOriginCount = UInt32(clamping: answer.otherOrigin)
        message.copies = UInt32(clamping: answer.copies)
        if let refusal = answer.refusal { message.refusal = refusal.prefix(byteCount: refusalByteCount) }
        message.marks = Data(answer.marks.bytes)
        return message
    }

    static func encode(_ request: StealRequest) -> Ocr_V1_StealMessage {
        var message = Ocr_V1_StealMessage()
        message.number = request.number
        message.boot = request.boot.rawValue
        message.workMilliseconds = min(request.workMilliseconds, millisecondLimit)
        message.workers = request.workers
        message.idle = request.idle
        message.languages = request.languages
        message.lacked = request.lacked
        return message
    }

    static func encode(_ grant: StealGrant) -> Ocr_V1_GrantMessage {
        var message = Ocr_V1_GrantMessage()
        message.number = grant.number
        message.jobs = grant.jobs.map { job in
            var message = Ocr_V1_GrantedJobMessage()
            message.record = encode(job.record)
            message.isBackup = job.isSpeculative
            return message
        }
        message.batches = grant.batches.map { encode($0) }
        message.leaseMilliseconds = min(grant.leaseMilliseconds, millisecondLimit)
        message.typicalMilliseconds = min(grant.typicalMilliseconds, millisecondLimit)
        message.backlog = min(grant.backlog, backlogLimit)
        return message
    }

    static func encode(_ jobs: [HeldJob]) -> Ocr_V1_HeldJobsMessage {
        var message = Ocr_V1_HeldJobsMessage()
        message.keys = pack(jobs.lazy.map(\.key))
        message.epochs = jobs.map(\.epoch)
        message.attempts = jobs.map(\.attempt)
        message.running = jobs.map(\.isRunning)
        return message
    }

    static func encode(_ request: OperateRequest) -> Ocr_V1_OperateMessage {
        var message = Ocr_V1_OperateMessage()
        message.number = request.number
        switch request.operation.kind {
        case .retry(let onlyFailed): message.retry.onlyFailed = onlyFailed
        case .cancel: message.cancel = Ocr_V1_CancelOperationMessage()
        case .dismiss: message.cancel.dismiss = true
        case .relabel(let language, let pattern, let redo):
            message.relabel.language = language
            message.relabel.pattern = Data(pattern)
            message.relabel.redo = redo
        }
        switch request.operation.selection {
        case .batch(let batch):
            message.batch.batch = batch.name
            message.batch.generation = batch.generation
        case .allBatches: message.allBatches = Ocr_V1_AllBatchesSelectionMessage()
        case .jobs(let keys): message.jobs.keys = pack(keys)
        }
        message.shards = request.shards.words
        return message
    }

    static func encode(_ answer: OperateAnswer) -> Ocr_V1_OperatedMessage {
        var message = Ocr_V1_OperatedMessage()
        message.number = answer.number
        message.changed = UInt64(clamping: answer.changed)
        message.shards = answer.shards.words
        message.found = pack(answer.found)
        return message
    }
}

// MARK: Decoding

extension CoordinationCodec {
    static func decode(_ message: Ocr_V1_AdmitMessage) throws(PacketError) -> AdmitRequest {
        guard message.entries.count <= Limits.submissionChunkCount else { throw .malformed("number of entries") }
        let batch = try decode(message.batch)
        let entries: [Submission] = try message.entries.map { entry throws(PacketError) in
            let (key, specification) = try job(entry.key, entry.specification)
            guard specification.batch == batch.id else { throw .malformed("entry of another batch") }
            var submission = Submission(
                key: key, specification: specification, fileEpoch: try counter(entry.fileEpoch, "epoch"),
                isBeyondEnd: entry.isBeyondEnd,
                rejection: entry.hasRejection ? try decode(entry.rejection).failure : nil,
                sinkEntry: entry.hasSunk ? try sinkEntry(entry.sunk, of: key) : nil, isRestored: entry.isRestored)
            submission.keepsOtherOrigin = entry.keepsOtherOrigin
            submission.corrections = try Corrections(bytes: entry.corrections).required("corrections")
            submission.isCorrection = entry.isCorrection && entry.hasSunk && !entry.corrections.isEmpty
            return submission
        }
        return AdmitRequest(number: message.number, batch: batch, entries: entries, floor: message.floor)
    }

    static func decode(_ message: Ocr_V1_AdmittedMessage, _ layout: ShardLayout) throws(PacketError) -> AdmitAnswer {
        // In 64 bits: three counts of 32 bits cannot overflow.
        let sum = Int(message.newCount) + Int(message.knownCount) + Int(message.changedCount)
        guard sum <= Limits.submissionChunkCount else { throw .malformed("number of entries") }
        guard message.copies <= Limits.memberCount else { throw .malformed("number of copies") }
        guard message.refusal.utf8.count <= refusalByteCount else { throw .malformed("reason of a refusal") }
        var answer = AdmitAnswer(
            number: message.number, new: Int(message.newCount), known: Int(message.knownCount),
            changed: Int(message.changedCount), copies: Int(message.copies),
            refusal: message.hasRefusal ? message.refusal : nil)
        answer.otherOrigin = Int(min(message.otherOriginCount, message.knownCount))
        answer.otherLanguage = Int(min(message.otherLanguageCount, message.knownCount))
        answer.marks = try inventory(message.marks, layout)
        return answer
    }

    static func decode(_ message: Ocr_V1_StealMessage) throws(PacketError) -> StealRequest {
        guard message.languages.count <= Limits.stealLanguageCount else { throw .malformed("number of languages") }
        guard message.lacked.count <= Limits.stealNeedCount,
            message.lacked.allSatisfy({ $0.utf8.count <= Limits.stealNeedByteCount })
        else { throw .malformed("needs of a thief") }
        guard message.workers <= Limits.workerCount, message.idle <= Limits.workerCount else {
            throw .malformed("number of workers")
        }
        return StealRequest(
            number: message.number, boot: Boot(message.boot),
            workMilliseconds: try boundedNumber(message.workMilliseconds, millisecondLimit, "time of work"),
            workers: message.workers, idle: message.idle, languages: try message.languages.map(language),
            lacked: message.lacked)
    }

    static func decode(_ message: Ocr_V1_GrantMessage) throws(PacketError) -> StealGrant {
        guard message.jobs.count <= Limits.grantCount else { throw .malformed("number of granted jobs") }
        let jobs: [GrantedJob] = try message.jobs.map { job throws(PacketError) in
            let record = try decode(job.record)
            guard record.outcome == .pending else { throw .malformed("granted job that is not pending") }
            return GrantedJob(record: record, isSpeculative: job.isBackup)
        }
        return StealGrant(
            number: message.number, jobs: jobs, batches: try decode(message.batches),
            leaseMilliseconds: try boundedNumber(message.leaseMilliseconds, millisecondLimit, "time of a lease"),
            typicalMilliseconds: try boundedNumber(message.typicalMilliseconds, millisecondLimit, "time of a job"),
            backlog: try boundedNumber(message.backlog, backlogLimit, "backlog"))
    }

    static func decode(_ message: Ocr_V1_HeldJobsMessage) throws(PacketError) -> [HeldJob] {
        let keys = try unpack(message.keys, limit: Limits.heldJobCount, "keys of held jobs")
        guard message.epochs.count == keys.count, message.attempts.count == keys.count,
            message.running.count == keys.count
        else { throw .malformed("held jobs") }
        return try keys.indices.map { index throws(PacketError) in
            HeldJob(
                key: keys[index], epoch: try counter(message.epochs[index], "epoch"),
                attempt: try counter(message.attempts[index], "attempt"), isRunning: message.running[index])
        }
    }

    static func decode(
        _ message: Ocr_V1_OperateMessage, _ layout: ShardLayout
    ) throws(PacketError) -> OperateRequest {
        let kind: Operation.Kind
        switch message.kind {
        case .retry(let retry): kind = .retry(onlyFailed: retry.onlyFailed)
        case .cancel(let cancel): kind = cancel.dismiss ? .dismiss : .cancel
        case .relabel(let relabel):
            guard relabel.pattern.count <= Limits.sourceByteCount else { throw .malformed("pattern") }
            kind = .relabel(
                language: try language(relabel.language), pattern: Array(relabel.pattern), redo: relabel.redo)
        case nil: throw .unknownKind
        }
        let selection: Operation.Selection
        switch message.selection {
        case .batch(let chosen): selection = .batch(try batch(name: chosen.batch, generation: chosen.generation))
        case .allBatches: selection = .allBatches
        case .jobs(let jobs):
            selection = .jobs(try unpack(jobs.keys, limit: Limits.operationJobCount, "jobs of an operation"))
        case nil: throw .unknownKind
        }
        return OperateRequest(
            number: message.number, operation: Operation(kind: kind, selection: selection),
            shards: try shards(message.shards, layout))
    }

    static func decode(
        _ message: Ocr_V1_OperatedMessage, _ layout: ShardLayout
    ) throws(PacketError) -> OperateAnswer {
        guard let changed = Int(exactly: message.changed) else { throw .malformed("number of changes") }
        return OperateAnswer(
            number: message.number, changed: changed, shards: try shards(message.shards, layout),
            found: try unpack(message.found, limit: Limits.operationJobCount, "jobs of an operation"))
    }
}
