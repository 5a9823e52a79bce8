// Jobs of the whole cluster, and everything about one: `node jobs`, `node show`.

import AdminCodec
import ClusterModel
import Coordination
import FoundationEssentials
import NodeEngine
import NodeSupport
import Reports
import SwiftProtobuf
import Synchronization
import SystemSupport
import Transport
import Wire

extension ClusterQuestions {
    /// Judges the files of a batch, or of all (nil), whose wait has ended with `progress`.
    func verdict(onFilesOf batch: String?, after progress: WaitProgress) async throws -> BatchVerdict {
        let all = BatchList(try await self.batches(Ocr_V1_BatchesRequest()))
        let batches: [BatchDetail] = batch.flatMap(all.batch(named:)).map { [$0] } ?? all.batches
        let result = Mutex(BatchVerdict())
        if batches.contains(where: { $0.counts.damaged ?? 0 > 0 || $0.counts.mayHaveSplitFiles }) {
            try await list(Ocr_V1_JobsRequest(JobQuery(batch: batch, state: .damaged))) { line in
                result.withLock { $0.add(damaged: JobLine(line).part) }
            }
        }
        var files: BatchVerdict = result.withLock { $0 }
        for (state, count) in [(JobQuery.State.failed, progress.failed), (.cancelled, progress.cancelled)]
        where count > 0 && files.verdict < .lacksPages {
            if try await !areHarmless(JobQuery(batch: batch, state: state), count: count) {
                files.verdict = .lacksPages
            }
        }
        return files
    }

    /// Whether all `count` jobs of a list are withdrawn or superseded. Stops at the first that is neither.
    private func areHarmless(_ query: JobQuery, count: UInt64) async throws -> Bool {
        let seen = Mutex<(harmless: UInt64, hasLoss: Bool)>((0, false))
        do {
            try await list(Ocr_V1_JobsRequest(query)) { message in
                let line = JobLine(message)
                if line.part.verdict != .whole, try await !current([line]).isEmpty {
                    seen.withLock { $0.hasLoss = true }
                    throw CancellationError()
                }
                seen.withLock { $0.harmless += 1 }
            }
        } catch  where seen.withLock({ $0.hasLoss }) {
            return false
        }
        return seen.withLock { $0.harmless } >= count
    }

    /// The jobs that are asked for, those of one node after the other.
    package func list(
        _ request: Ocr_V1_JobsRequest, to send: @escaping @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        let batch = request.hasBatch ? try await own.batch(named: request.batch).id : nil
        let wantsDamaged = request.outcome == NodeAnswers.damagedOutcome
        if request.hasOutcome, request.outcome != "running", !wantsDamaged {
            _ = try NodeAnswers.outcome(named: request.outcome)
        }
        if request.hasBelowConfidence, request.hasOutcome, request.outcome != Outcome.done.name {
            throw OperationError.badUsage("only jobs that are done have a confidence")
        }
        let survey = try await survey()
        if request.distribution {
            return try await send(try await distribution(of: batch, byAccuracy: request.byAccuracy, survey))
        }
        if request.hasFiles { return try await files(request, of: batch, survey, to: send) }
        let running = survey.runningKeys
        let limit = request.limit == 0 ? UInt64.max : request.limit
        if request.hasOutcome, request.outcome == "running" {
            let (found, missing) = try await details(of: running.sorted())
            var sent: UInt64 = 0
            for (_, detail) in found.sorted(by: { $0.key < $1.key })
            where detail.line.outcome == Outcome.pending.name && (batch == nil || detail.line.batch == batch?.name) {
                guard sent < limit else { return }
                var line = detail.line
                line.running = true
                try await send(line)
                sent += 1
            }
            guard missing.isEmpty, survey.coversAllShards else { throw incomplete(survey, "their jobs are not listed") }
            return
        }
        let sent = Tally()
        let pacer = LocalServer.makePacer()
        for (node, shards) in chosenNodes(survey) where sent.value < limit {
            var part = Ocr_V1_PeerListRequest(batch)
            if request.hasOutcome { part.outcome = request.outcome }
            part.limit = limit == .max ? 0 : limit - sent.value
            part.shards = shards.words
            if request.hasBelowConfidence {
                part.threshold = request.threshold
            } else if running.count <= Limits.heldJobCount {
                // More do not go into a message: then each job comes by itself.
                part.form = request.form
                part.running = Data(running.flatMap(\.bits.bytes))
            }
            let write: @Sendable (Ocr_V1_JobLine) async throws -> Void = { line in
                guard sent.value < limit else { return }
                if line.hasPrinted {
                    try await send(line)
                    try await pacer.pass(weight: line.printed.text.count)
                    return sent.add(line.printed.count)
                }
                var line = line
                line.running = Bits128(hex: line.job).map { running.contains(JobKey($0)) } ?? false
                line.running = line.running && line.outcome == Outcome.pending.name
                try await send(line)
                try await pacer.pass(weight: Self.lineByteCount)
                sent.add(1)
            }
            if wantsDamaged || request.hasBelowConfidence {
                try await listCurrent(part, on: node, write)
            } else {
                try await list(part, on: node, write)
            }
        }
        if wantsDamaged, sent.value < limit {
            for batch in try await own.batches(named: request.hasBatch ? request.batch : nil) {
                try await mismatchedParts(of: batch, survey) { line in
                    guard sent.value < limit else { return }
                    try await send(line)
                    sent.add(1)
                }
            }
        }
        guard survey.coversAllShards || sent.value >= limit else {
            throw incomplete(survey, "their jobs are not listed")
        }
    }

    /// Gives the jobs of another node, or of this one (nil).
    func list(
        _ request: Ocr_V1_PeerListRequest, on node: RemoteNode?,
        _ take: @escaping @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        guard let node else { return try await own.listHere(request, take) }
        try await node.follow(PeerMethod.ListJobs.self, request, receive: take)
    }

    /// Gives the jobs of one node. Superseded ones are left out, and do not count towards the limit.
    private func listCurrent(
        _ request: Ocr_V1_PeerListRequest, on node: RemoteNode?,
        _ take: @escaping @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        let limit: UInt64 = request.limit == 0 ? .max : request.limit
        let sent = Tally()
        let held = Mutex<[Ocr_V1_JobLine]>([])
        let flush: @Sendable () async throws -> Void = {
            for line in try await current(held.withLock { exchange(&$0, with: []) }) {
                try await take(line)
                sent.add(1)
                if sent.value == limit { throw CancellationError() }
            }
        }
        let receive: @Sendable (Ocr_V1_JobLine) async throws -> Void = { line in
            held.withLock { $0.append(line) }
            if held.withLock({ $0.count }) >= min(limit, UInt64(Limits.lookupCount)) { try await flush() }
        }
        var unlimited: Ocr_V1_PeerListRequest = request
        unlimited.limit = 0
        do {
            try await list(unlimited, on: node, receive)
            try await flush()
        } catch {
            guard sent.value == limit else { throw error }
        }
    }

    /// Gives the jobs of a batch that have an outcome, or are damaged. Returns whether every shard answered.
    func list(_ outcome: String, of batch: BatchID, _ take: @escaping @Sendable (Ocr_V1_JobLine) async throws -> Void)
        async throws -> Bool
    {
        let survey = try await survey()
        for (node, shards) in chosenNodes(survey) {
            var request = Ocr_V1_PeerListRequest(batch)
            (request.outcome, request.shards) = (outcome, shards.words)
            try await list(request, on: node, take)
        }
        return survey.choice.unknown.isEmpty
    }

    /// How many done jobs there are by their confidence or accuracy, as far as nodes answer.
    private func distribution(of batch: BatchID?, byAccuracy: Bool, _ survey: ClusterSurvey) async throws
        -> Ocr_V1_JobLine
    {
        let sums = Mutex<[UInt64]>([])
        let add: @Sendable (Ocr_V1_JobLine) async throws -> Void = { line in
            sums.withLock { sums in
                if sums.isEmpty { return sums = line.distribution }
                for (step, count) in zip(sums.indices, line.distribution) { sums[step] &+= count }
            }
        }
        for (node, shards) in chosenNodes(survey) {
            var part = Ocr_V1_PeerListRequest(batch)
            part.shards = shards.words
            (part.distribution, part.byAccuracy) = (true, byAccuracy)
            try await list(part, on: node, add)
        }
        return Ocr_V1_JobLine.with { $0.distribution = sums.withLock { $0 } }
    }

    /// About that of a job's line.
    private static let lineByteCount = 256

    /// Everything about one job, or about the jobs of one source. Those of a second pass only where it is named.
    package func show(_ request: Ocr_V1_ShowRequest) async throws -> Ocr_V1_ShowResponse {
        if request.currentFile { return try await currentFile(request) }
        let name = request.hasBatch ? request.batch : nil
        var jobs: [Ocr_V1_JobDetail] = []
        if request.hasJob, let bits = Bits128(hex: request.job) {
            jobs = try await show([JobKey(bits)], withResult: request.withResult)
            if let name, let job = jobs.first, job.line.batch != name,
                try await own.batch(named: name).id.name != job.line.batch
            {
                jobs = []
            }
        }
        if jobs.isEmpty, request.hasSource {
            let source = SourceReference(bytes: Array(request.source))
            let batches = try await own.batches(named: name).filter { name != nil || $0.improves == nil }
            let keys = try await keys(of: source, in: batches.map(\.id))
            jobs = try await show(Array(keys.prefix(Limits.lookupCount)), withResult: request.withResult)
        }
        guard !jobs.isEmpty else {
            let wanted =
                request.hasSource ? SourceReference(bytes: Array(request.source)).withoutSecrets.text : request.job
            throw OperationError.notFound("there is no job \(wanted)", hint: "see `node jobs`")
        }
        return Ocr_V1_ShowResponse.with { $0.jobs = jobs }
    }

    /// Asks every node for its copy of each job.
    private func show(_ keys: [JobKey], withResult: Bool) async throws -> [Ocr_V1_JobDetail] {
        let others = await otherNodes()
        var copies: [(node: RemoteNode?, details: [Ocr_V1_JobDetail])] = [
            (nil, try await own.lookupHere(keys, withResult: false))
        ]
        // One that does not answer is not named among the copies: what it has is not known.
        copies += try await others.concurrentMap(limit: .max) { other in
            (node: Optional(other), details: (try? await other.lookup(keys, withResult: false)) ?? [])
        }
        let survey = try await survey()
        var shown: [Ocr_V1_JobDetail] = []
        for key in keys {
            let text = key.description
            let held = copies.compactMap { node, details in
                details.first { $0.line.job == text }.map { (node, $0) }
            }
            guard var best = held.max(by: { Self.sortKey($0.1).lexicographicallyPrecedes(Self.sortKey($1.1)) }) else {
                continue
            }
            if withResult, best.1.line.outcome == Outcome.done.name {
                best.1 =
                    if let node = best.0 {
                        try await node.lookup([key], withResult: true).first ?? best.1
                    } else {
                        try await own.lookupHere([key], withResult: true).first ?? best.1
                    }
            }
            var detail = best.1
            detail.copies = held.filter { Self.sortKey($0.1) == Self.sortKey(detail) }
                .map { $0.0?.name ?? facts.name }.sorted()
            if let placement = loop.snapshot?.placement {
                detail.wantedCopies = UInt64(placement.replicaCount)
                let primary = placement.primary(of: facts.layout.shard(of: key))
                if let primary { detail.primary = survey.members.isEmpty ? facts.name : survey.name(of: primary) }
            }
            let runner = survey.nodes.values.first { $0.node.slots.contains { $0.job == text } }
            if detail.line.outcome == Outcome.pending.name, let runner {
                detail.line.running = true
                detail.node = runner.node.name
            }
            shown.append(detail)
        }
        try await noteSecondPasses(&shown)
        return shown
    }

    /// Orders the replicas of a job: the greatest key is the newest, and replicas with equal keys are equal.
    private static func sortKey(_ detail: Ocr_V1_JobDetail) -> [UInt32] {
        let outcome = Outcome(name: detail.line.outcome)?.rawValue ?? 0
        return [detail.line.epoch, UInt32(outcome), detail.line.attempts]
    }

    /// Says of jobs which second pass gave their results: its job has the same one.
    func noteSecondPasses(_ details: inout [Ocr_V1_JobDetail]) async throws {
        for index in details.indices where details[index].hasResultDigest {
            let line = details[index].line
            guard let batch = try? await own.batch(named: line.batch) else { continue }
            var passes: [JobKey: String] = [:]
            for pass in try await own.secondPasses(of: [batch.id]) {
                let source = SourceReference(bytes: Array(line.source))
                for pages in PageSplit.secondPasses(of: line.pageRange) {
                    passes[JobKeys.key(batch: pass.id, source: source, pages: pages)] = pass.id.name
                }
            }
            guard !passes.isEmpty else { continue }
            let found = try await self.details(of: passes.keys.sorted()).found
            let giver = passes.keys.sorted().first { found[$0]?.resultDigest == details[index].resultDigest }
            if let giver, let name = passes[giver] { details[index].secondBatch = name }
        }
    }
}
