// This node's part of `node verify`: the next of its jobs in a sample, and recognising one again.

import ClusterModel
import Ledger
import SystemSupport
import Wire

extension NodeAnswers {
    /// This node's next jobs of a sample.
    func sampleHere(_ request: Ocr_V1_PeerSampleRequest) async throws -> SamplePage {
        let shards = try shards(request.shards)
        let limit = Int(request.limit)
        guard (1...Limits.sampledJobCount).contains(limit) else {
            throw OperationError.badUsage("a node gives 1 to \(Limits.sampledJobCount) jobs of a sample at once")
        }
        var after: SampleRank?
        if request.hasAfter {
            guard let bits = Bits128(bytes: request.after) else {
                throw OperationError.badUsage("the position from which to resume the sample is invalid")
            }
            after = SampleRank(JobKey(bits))
        }
        let batches = request.hasBatch ? [try await batchID(of: request)] : try await batches(named: nil).map(\.id)
        let (reader, start) = (reader, after)
        // Reading all records takes a while: on a queue of its own, so that `status` does not wait for it.
        return try await BlockingQueue("ledger-sample").run {
            try reader.samplePage(of: batches, shards: shards, after: start, limit: limit)
        }
    }

    /// Recognises a job once more with this node's workers.
    func recogniseHere(_ question: RecogniseQuestion) async throws -> RecogniseReply {
        let profile: Profile = question.batch.jobProfile
        return switch try await verifyWorkers.work(on: question.specification, as: question.key, profile: profile) {
        case .recognised(let result), .recognisedFirstPart(let result, _):
            result.digest == question.knownDigest ? .equal : .other(result)
        case .failed(let failure): .failed(failure)
        case .returned: .failed(Failure(.interrupted, "it was given back"))
        }
    }

    /// Between two signs of life for a caller that waits; far below the silence that it takes.
    private static let signOfLife = Duration.seconds(10)

    /// The same for another node, which hears now and then that this one is at it.
    func recogniseHere(
        _ question: RecogniseQuestion, _ send: @escaping @Sendable (RecogniseReply) async throws -> Void
    ) async throws {
        let reply = try await withThrowingTaskGroup(of: RecogniseReply?.self) { group in
            group.addTask { try await recogniseHere(question) }
            group.addTask {
                while !Task.isCancelled {
                    try? await Task.sleep(for: Self.signOfLife)
                    if !Task.isCancelled { try await send(.working) }
                }
                return nil
            }
            let first = try await group.next() ?? nil
            group.cancelAll()
            // One message at a time.
            while try await group.next() != nil {}
            return first
        }
        if let reply { try await send(reply) }
    }
}

extension LedgerReader {
    /// The recognised jobs of a sample that rank after `after`. Jobs that were deduplicated or read by a fallback
    /// engine are skipped and counted.
    fileprivate func samplePage(
        of batches: [BatchID], shards: ShardSet, after: SampleRank?, limit: Int
    ) throws -> SamplePage {
        var page = SamplePage(jobs: [], reusedAfter: 0, isLast: false)
        var after = after
        while true {
            let keys = try sampledKeys(of: batches, shards: shards, after: after, limit: Limits.sampledKeyCount)
            for key in keys {
                guard let read = try record(key), read.record.outcome == .done, let stored = read.result else {
                    continue
                }
                let result = try ResultCodec.decode(stored.body, withOutputs: false)
                // What another engine has read is no work of Tesseract's that could be repeated.
                guard result.reused == nil, result.pages.allSatisfy({ $0.notes.fallbackReading == nil }) else {
                    page.reusedAfter += 1
                    continue
                }
                page.jobs.append(
                    SampledJob(
                        key: key, specification: read.record.specification, resultDigest: stored.digest,
                        sourceSHA256: result.sourceSHA256, node: result.node, reusedBefore: page.reusedAfter))
                page.reusedAfter = 0
                if page.jobs.count == limit { return page }
            }
            after = keys.last.map { SampleRank($0) }
            if keys.count < Limits.sampledKeyCount {
                page.isLast = true
                return page
            }
        }
    }
}
