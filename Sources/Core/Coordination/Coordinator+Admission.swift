// Admission of submitted jobs (docs/internals/coordination.md#submission). The node that the client contacts forwards
// each job to the primary of its shard. The primary admits the job, and answers once every live replica has committed
// it or a timeout has passed.

import ClusterModel

extension Coordinator {
    /// Copies that a client should have: a node without any other is not blamed for having one.
    private var wantedCopies: Int { hasPeers ? configuration.replicas : 1 }

    // MARK: At the node that the client asks

    mutating func submit(
        _ entries: [Submission], request: RequestID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var refused = Admission()
        refused.wantedCopies = wantedCopies
        guard let id = entries.first?.specification.batch else {
            return answer(request, refused, in: &step)
        }
        guard let batch = try step.ledger.batch(id), !batch.isRemoved else {
            refused.refusal = "the batch \(id.name) was removed"
            return answer(request, refused, in: &step)
        }
        if wouldStrandFiles(entries) {
            refused.unanswered = entries.count
            return answer(request, refused, in: &step)
        }
        var pending = PendingSubmission(
            request: request, batch: id, deadline: step.now + timing.submission,
            nextCheck: step.now + timing.resend)
        pending.admission.copies = Int.max
        pending.admission.wantedCopies = wantedCopies
        let accepted = entries.prefix(Limits.submissionChunkCount).filter { $0.specification.batch == id }
        let (own, others) = byPrimary(accepted)
        for (primary, part) in others {
            // Remembered first: the sources can be read through this node from then on. Parts of files and jobs of second
            // passes are read where the file was submitted.
            let ownFiles = part.filter {
                !$0.isBeyondEnd && $0.specification.source.isPath && $0.specification.origin ?? node == node
            }
            try step.ledger.noteOrigin(of: ownFiles.map(\.key), batch: id)
            let number = takeNumber()
            pending.parts[number] = PendingSubmission.Part(entries: part, primary: primary)
            // A chunk has few jobs per primary in a large cluster. Parts that leave together share calls and commits.
            if !isSmallCluster, submissions.pipes[primary] != nil {
                submissions.pipes[primary]?.waiting.append((request, number))
            } else {
                try ask(primary, toAdmit: part, to: batch, number: number, in: &step)
            }
        }
        submissions.byRequest[request] = pending
        if !own.isEmpty {
            submissions.byRequest[request]?.ownParts = 1
            try admit(own, batch, for: .client(request), in: &step)
        } else if others.isEmpty {
            settle(request, in: &step)
        }
    }

    private mutating func ask(
        _ primary: NodeID, toAdmit entries: [Submission], to batch: Batch, number: UInt64,
        in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let floor = try floor(of: entries, in: batch.id, ledger: step.ledger)
        send(.admit(AdmitRequest(number: number, batch: batch, entries: entries, floor: floor)), to: primary, in: &step)
        submissions.pipes[primary, default: (number, [])].asked = number
    }

    /// Sends the parts that have waited for a primary's answer.
    private mutating func askNext(_ primary: NodeID, in step: inout Step<some Ledger>) throws(LedgerError) {
        for (request, number) in submissions.pipes.removeValue(forKey: primary)?.waiting ?? [] {
            guard let pending = submissions.byRequest[request], let part = pending.parts[number],
                let batch = try step.ledger.batch(pending.batch)
            else { continue }
            try ask(primary, toAdmit: part.entries, to: batch, number: number, in: &step)
        }
    }

    /// While answers arrive in a large cluster, the missing ones are probably queued, and asking again would delay them.
    private mutating func postponeResends(at now: Instant) {
        guard !isSmallCluster, let lastAnswer = submissions.lastAnswer else { return }
        let checkTime: Instant = lastAnswer + timing.resend
        let deadline: Instant = lastAnswer + timing.submission
        for (request, pending) in submissions.byRequest where now >= pending.nextCheck && now < checkTime {
            submissions.byRequest[request]?.deadline = max(pending.deadline, deadline)
            let isPostponed: Bool = pending.postponementsLeft > 0
            submissions.byRequest[request]?.postponementsLeft =
                isPostponed ? pending.postponementsLeft - 1 : PendingSubmission.postponementCount
            if isPostponed { submissions.byRequest[request]?.nextCheck = checkTime }
        }
    }

    /// Jobs by who admits them: this node, and others in their order. Where nobody is there for a shard, the job is kept here
    /// until somebody is.
    private func byPrimary(
        _ entries: [Submission]
    ) -> (own: [Submission], others: [(key: NodeID, value: [Submission])]) {
        var byPrimary: [NodeID: [Submission]] = [:]
        for entry in entries {
            byPrimary[admitter(of: entry.key) ?? node, default: []].append(entry)
        }
        let own = byPrimary.removeValue(forKey: node) ?? []
        return (own, byPrimary.inOrder)
    }

    /// Asks again where no answer has come, the primaries of now; gives up at the deadline.
    mutating func resendSubmissions(in step: inout Step<some Ledger>) throws(LedgerError) {
        postponeResends(at: step.now)
        let next = step.now + timing.resend
        for (request, pending) in submissions.byRequest.inOrder where step.now >= pending.nextCheck {
            guard step.now < pending.deadline, let batch = try step.ledger.batch(pending.batch),
                !batch.isRemoved
            else {
                var ended = pending
                ended.admission.unanswered += pending.parts.values.reduce(0) { $0 + $1.entries.count }
                ended.parts = [:]
                submissions.byRequest[request] = ended
                // What waits for copies here ends by its own, shorter deadline.
                settle(request, in: &step)
                submissions.byRequest[request]?.nextCheck = next
                continue
            }
            submissions.byRequest[request]?.nextCheck = min(pending.deadline, next)
            for (number, part) in pending.parts.inOrder {
                submissions.byRequest[request]?.parts[number] = nil
                let (own, others) = byPrimary(part.entries)
                for (primary, entries) in others {
                    // The same number where nothing has changed, so that an answer on its way counts.
                    let isSame = primary == part.primary && entries.count == part.entries.count
                    let used = isSame ? number : takeNumber()
                    submissions.byRequest[request]?.parts[used] = .init(entries: entries, primary: primary)
                    try ask(primary, toAdmit: entries, to: batch, number: used, in: &step)
                }
                guard !own.isEmpty else { continue }
                submissions.byRequest[request]?.ownParts += 1
                try admit(own, batch, for: .client(request), in: &step)
            }
        }
    }

    /// A primary's answer.
    mutating func handleAdmitted(_ answer: AdmitAnswer, from peer: NodeID, in step: inout Step<some Ledger>)
        throws(LedgerError)
    {
        submissions.lastAnswer = step.now
        if submissions.pipes[peer]?.asked == answer.number { try askNext(peer, in: &step) }
        guard let (request, pending) = submissions.byRequest.first(where: { $0.value.parts[answer.number] != nil }),
            pending.parts[answer.number]?.primary == peer
        else { return }
        try merge(answer.marks, into: pending.batch, isOwn: true, in: &step)
        submissions.byRequest[request]?.parts[answer.number] = nil
        // The first chunk in a large cluster waits for a connection to every primary: only silence ends the wait.
        let deadline = step.now + timing.submission
        submissions.byRequest[request]?.deadline = deadline
        submissions.byRequest[request]?.isExtended = false
        submissions.byRequest[request]?.add(answer)
        settle(request, in: &step)
    }

    /// Answers the client when all parts are there.
    private mutating func settle(_ request: RequestID, in step: inout Step<some Ledger>) {
        guard let pending = submissions.byRequest[request], pending.parts.isEmpty, pending.ownParts == 0 else { return }
        submissions.byRequest[request] = nil
        if submissions.byRequest.isEmpty { submissions.pipes = [:] }
        var admission = pending.admission
        if admission.copies == Int.max { admission.copies = 0 }
        answer(request, admission, in: &step)
    }

    // MARK: At the primary

    mutating func handleAdmit(
        _ request: AdmitRequest, from peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let requester = PendingAdmission.Requester.peer(peer, number: request.number)
        if submissions.isAwaited(by: requester) { return }
        if let known = submissions.answer(to: peer, request.number) {
            return send(.admitted(known), to: peer, in: &step)
        }
        guard drain == nil, !isStopping, !configuration.isReadOnly else { return }
        try merge(Catalogue(batches: [request.batch]), in: &step)
        guard let batch = try step.ledger.batch(request.batch.id), !batch.isRemoved else {
            let refusal = "the batch \(request.batch.id.name) was removed"
            return send(
                .admitted(AdmitAnswer(number: request.number, copies: 0, refusal: refusal)), to: peer, in: &step)
        }
        try admit(request.entries, batch, for: requester, floor: request.floor, in: &step)
    }

    /// Admits jobs: new ones become pending, known ones stay as they are, and those whose file changed since become
    /// pending in the next epoch.
    private mutating func admit(
        _ entries: [Submission], _ batch: Batch, for requester: PendingAdmission.Requester, floor: UInt32 = 0,
        in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var admission = AdmitAnswer(number: 0, copies: wantedCopies)
        var owed: [NodeID: [JobKey: Int64]] = [:]
        var shards = ShardSet(layout: layout)
        var choice = try CohortChoice(batch: batch.id, floor: floor, ledger: step.ledger)
        if entries.count > 1 { step.ledger.expect(entries.map(\.key), of: batch.id) }
        for entry in entries where entry.specification.batch == batch.id {
            try addCorrections(of: entry, in: &step)
            if entry.isCorrection {
                for (peer, sequence) in try owe(entry.key, ledger: step.ledger) {
                    owed[peer, default: [:]][entry.key] = sequence
                }
                shards.insert(layout.shard(of: entry.key))
                admission.known += 1
                continue
            }
            if entry.isRestored, let own = try step.ledger.record(entry.key), Self.hasLaterFile(own, than: entry) {
                admission.known += 1
                continue
            }
            var record = Record(key: entry.key, specification: entry.specification, epoch: entry.fileEpoch)
            record.corrections = entry.corrections
            if let sinkEntry = entry.sinkEntry, try adopt(sinkEntry, by: &choice, in: &step),
                isInSink(entry, of: batch), try isCurrent(sinkEntry, ledger: step.ledger)
            {
                try step.ledger.markDelivered(entry.key, stub: nil)
            }
            let existing = try step.ledger.record(entry.key)
            if existing == nil, entry.isBeyondEnd { continue }
            shards.insert(layout.shard(of: entry.key))
            let cell = InventoryCell(key: entry.key, pages: entry.specification.pages, layout: layout)
            choice.touched.insert(cell)
            if let existing {
                let signed: SignedURL? = Self.signedURL(of: existing, after: entry)
                record.specification.signedURL = signed
                guard let epoch = Self.nextEpoch(of: existing, for: entry, in: batch) else {
                    admission.known += 1
                    if existing.specification.language != entry.specification.language { admission.otherLanguage += 1 }
                    let isRenewed: Bool = signed != existing.specification.signedURL
                    if isRenewed {
                        // A pending copy of the same epoch changes nothing but the specification.
                        var renewed = Record(
                            key: existing.key, specification: existing.specification, epoch: existing.epoch,
                            cohorts: existing.cohorts)
                        renewed.specification.signedURL = signed
                        _ = try merge(renewed, result: nil, ledger: step.ledger)
                    }
                    // Admitted a moment ago, here or by a primary that is gone, and the answer was lost: who has it is
                    // not known. What has ended was owed by whoever ended it, but a replica that has come lately
                    // may lack it.
                    if existing.outcome == .pending || isRenewed {
                        for (peer, sequence) in try owe(entry.key, ledger: step.ledger) {
                            owed[peer, default: [:]][entry.key] = sequence
                        }
                    }
                    let shard = layout.shard(of: entry.key)
                    let lacking = comparisons.unsynced[shard].map { $0.keys.sorted() } ?? []
                    for peer in try step.ledger.pendingRecipients(of: entry.key) + lacking
                    where owed[peer]?[entry.key] == nil {
                        owed[peer, default: [:]][entry.key] = try owe(entry.key, to: peer, ledger: step.ledger)
                    }
                    continue
                }
                if entry.keepsOtherOrigin,
                    existing.specification.mayBeFromElsewhere(
                        than: entry.specification.fingerprint, origin: entry.specification.origin,
                        sender: entry.specification.sender, hasFailure: existing.outcome == .failed)
                {
                    admission.known += 1
                    admission.otherOrigin += 1
                    continue
                }
                if entry.specification.source.isPath { record.specification.sender = entry.specification.sender }
                record.epoch = epoch
                record.cohorts = existing.cohorts
                if entry.isBeyondEnd { withdraw(&record) }
                admission.changed += 1
            } else {
                record.cohorts = cohorts(in: cell, by: &choice)
                admission.new += 1
            }
            if let rejection = entry.rejection {
                record.outcome = .failed
                record.lastFailure = AttemptFailure(attempt: 0, failure: rejection)
                step.report(.jobFailed(record.key, record.specification.source, rejection))
            }
            let effect = try merge(record, result: nil, ledger: step.ledger)
            for (peer, sequence) in try owe(record.key, ledger: step.ledger) {
                owed[peer, default: [:]][record.key] = sequence
            }
            try enqueue(effect, ledger: step.ledger)
        }
        admission.marks = try marks(of: choice.touched, in: batch.id, in: &step)
        try awaitCopies(
            PendingAdmission(
                requester: requester, answer: admission, owed: isBroken(by: .confirmWithoutCopies) ? [:] : owed,
                shards: shards, table: placement.table, deadline: step.now + timing.copies, batch: batch.id),
            in: &step)
    }

    /// Answers when the copies are there.
    mutating func awaitCopies(_ pending: PendingAdmission, in step: inout Step<some Ledger>) throws(LedgerError) {
        if pending.owed.isEmpty {
            try answer(pending, in: &step)
        } else {
            submissions.admitted.append(pending)
        }
    }

    /// Whether this cluster has seen a later version of a file than a backup has. The epochs of two clusters cannot tell.
    private static func hasLaterFile(_ own: Record, than restored: Submission) -> Bool {
        guard own.runner != nil || own.outcome == .pending, let now = own.specification.fingerprint,
            let then = restored.specification.fingerprint
        else { return false }
        return now.isOther(than: then) && now.modifiedNanoseconds > then.modifiedNanoseconds
    }

    /// The signature that a known job has after a submission: a new one replaces it, and none leaves it. An upload keeps
    /// its first sender.
    private static func signedURL(of existing: Record, after entry: Submission) -> SignedURL? {
        let known: SignedURL? = existing.specification.signedURL
        if existing.specification.source.isPath { return known ?? entry.specification.signedURL }
        guard let url = entry.specification.signedURL?.url, url != known?.url else { return known }
        return SignedURL(url, renewal: (known?.renewal ?? 0) &+ 1)
    }

    /// The epoch in which a known job restarts because of this submission; nil if the job stays as it is.
    private static func nextEpoch(of existing: Record, for entry: Submission, in batch: Batch) -> UInt32? {
        if entry.isRestored { return entry.fileEpoch > existing.epoch ? entry.fileEpoch : nil }
        if existing.isRejected {
            // It has never run. It restarts when it is submitted in a form that can run, or is rejected for another
            // reason.
            let isSame = existing.outcome == .failed && existing.reason == entry.rejection
            return isSame ? nil : NextEpoch.changedFile(after: existing.epoch)
        }
        if entry.rejection != nil { return nil }
        // The old signature may be why it failed.
        if existing.outcome == .failed || existing.reason?.isDismissed == true, !entry.specification.source.isPath,
            signedURL(of: existing, after: entry) != existing.specification.signedURL
        {
            return max(NextEpoch.changedFile(after: existing.epoch), entry.fileEpoch)
        }
        let (before, after) = (existing.specification.fingerprint, entry.specification.fingerprint)
        // A sink or the file's first part has found that a job without a version is outdated.
        let isOvertaken: Bool = before == nil && after != nil && entry.fileEpoch > existing.epoch
        let failure: Failure? = existing.outcome == .pending ? nil : existing.reason
        if isOvertaken
            || existing.specification.isOutdated(by: after, failure: failure, createdSeconds: batch.createdSeconds)
        {
            // A run of the file's earlier version may count its pages after the run of the present one.
            let isStalePart: Bool =
                entry.specification.pages != .all && batch.improves == nil
                && NextEpoch.changedFile(after: entry.fileEpoch) <= existing.epoch
                && after?.modifiedNanoseconds ?? 0 < before?.modifiedNanoseconds ?? .min
            return isStalePart ? nil : max(NextEpoch.changedFile(after: existing.epoch), entry.fileEpoch)
        }
        if batch.improves == nil, existing.hasOutdatedCompanion(beside: entry.specification, batch.profile) {
            return max(NextEpoch.changedFile(after: existing.epoch), entry.fileEpoch)
        }
        // A part that was made of the file as it was before somebody gave it another language or other existing OCR.
        let isOutdated =
            existing.epoch < entry.fileEpoch
            && (existing.specification.language != entry.specification.language
                || existing.specification.companion != entry.specification.companion)
        return isOutdated && !entry.isBeyondEnd ? entry.fileEpoch : nil
    }

    /// Cancels the record of a part whose pages the file no longer has. The record keeps the file's new version, so
    /// that the part restarts if the file changes back.
    private mutating func withdraw(_ record: inout Record) {
        record.outcome = .cancelled
        record.lastFailure = AttemptFailure(
            attempt: 0, failure: Failure(.sourceChanged, "the file has changed, and does not have these pages any more")
        )
        takeOut(record.key, of: [.queue, .lease, .held])
    }

    /// Answers those whose copies are committed at every replica that is there, or that have waited for long enough.
    mutating func settleAdmissions(in step: inout Step<some Ledger>) throws(LedgerError) {
        var index = 0
        while index < submissions.admitted.count {
            let pending = submissions.admitted[index]
            if pending.owed.keys.contains(where: { placement.alive.contains($0) }), step.now < pending.deadline {
                index += 1
                continue
            }
            try answer(pending, in: &step)
            submissions.admitted.remove(at: index)
        }
    }

    private mutating func answer(_ pending: PendingAdmission, in step: inout Step<some Ledger>) throws(LedgerError) {
        if let batch = pending.batch { try merge(pending.answer.marks, into: batch, isOwn: true, in: &step) }
        var answer = pending.answer
        // The job with the fewest copies counts.
        answer.copies =
            pending.shards.shards.map { shard in
                pending.table.replicas(of: shard).count { $0 == node || pending.owed[$0] == nil }
            }.min() ?? answer.copies
        // A node that is no replica has a copy all the same, until it has been handed over.
        answer.copies = max(1, answer.copies)
        switch pending.requester {
        case .client(let request):
            submissions.byRequest[request]?.ownParts -= 1
            submissions.byRequest[request]?.add(answer)
            settle(request, in: &step)
        case .peer(let peer, let number):
            answer.number = number
            submissions.keep(answer, to: peer)
            send(.admitted(answer), to: peer, in: &step)
        case .secondPass(let runner, let number): answerImprovement(number, of: runner, in: &step)
        }
    }

    /// Puts a record that has just become pending into the queue, if it is this node's to run.
    mutating func enqueue(_ effect: MergeEffect, ledger: some Ledger) throws(LedgerError) {
        let record = effect.new
        guard record.outcome == .pending, isQueueable(record.key) else { return }
        queueUp(try entry(of: record, at: effect.position, ledger: ledger))
    }
}
