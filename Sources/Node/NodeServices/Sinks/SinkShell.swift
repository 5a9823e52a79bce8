// Performs the requests of `SinkLifecycle` for one batch. It decides nothing.

import ClusterModel
import ImageSources
import Logging
import NodeCore
import NodeSupport
import ObjectStorage
import ResultDatabases
import Results
import SystemSupport
import Wire

/// Runs one procedure on the sink of a batch.
struct SinkShell: ClusterUser {
    /// Peers that are asked about an object store. A folder may be mounted on only a few nodes, so all are asked.
    private static let delegateCount: Int = 3
    /// How long a peer may take to check a sink, which includes indexing it.
    private static let delegationTimeout: Duration = .seconds(1_800)
    /// Sources whose results tell with which options a sink without a label was made.
    private static let sampleCount: Int = 1_000
    /// Earlier results that are read from their segments and admitted together.
    private static let displacedCount: Int = 256
    /// Sources in a store that are opened at the same time.
    private static let sourceConcurrency: Int = 16

    private let sinks: BatchSinks
    private let id: BatchID
    private let storage: any SinkStorage
    /// From the latest `.index` request.
    private var index: SinkIndex?

    var questions: ClusterQuestions { sinks.questions }

    /// Runs the procedure that `make` chooses, on the batch's location in `sink`.
    static func run<Outcome>(
        _ sinks: BatchSinks, _ id: BatchID, in sink: String, _ make: (SinkLifecycle) -> SinkProcedure<Outcome>
    ) async throws -> Outcome {
        var shell = SinkShell(sinks: sinks, id: id, storage: try Sink.storage(sink, sinks.stores).child(id.name))
        var procedure: SinkProcedure<Outcome> = make(SinkLifecycle(location: shell.storage.text))
        while true {
            switch try procedure.next() {
            case .finished(let outcome): return outcome
            case .perform(let request):
                do { procedure.record(.success(try await shell.perform(request))) } catch {
                    procedure.record(.failure(error))
                }
            }
        }
    }

    private mutating func perform(_ request: SinkRequest) async throws -> SinkAnswer {
        switch request {
        case .readBatch(let reply): return reply(try await sinks.state(of: id))
        case .remember(let change, let reply): return reply(sinks.keeper.remember(id, change))
        case .makeToken(let reply):
            return reply(Bits128(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max)).hex)
        case .readHeader(let reply):
            return reply(SinkHeader(label: try await storage.intactLabel(), proof: try await storage.proof()))
        case .begin(let label, let reply): return reply(try await storage.begin(label.json, name: SinkLabel.name))
        case .write(let file, let reply):
            try await storage.write(type(of: file).name, file.json)
            return reply(())
        case .list(let label, let reply): return reply(try await storage.listing(label))
        case .index(let label, let reply):
            let fresh: SinkContents = try await sinks.indexes.contents(of: storage, isFresh: true)
            guard fresh.journal == SinkJournal(of: label) else {
                throw SinkError("\(storage.text)/\(SinkLabel.name) has just changed", hint: "try again")
            }
            index = fresh.index
            return reply(
                try await query {
                    SinkTotals(
                        counts: try $0.counts(), epochs: try $0.epochSum(), doneCount: try $0.doneCount(),
                        hasDisplaced: try !$0.displaced(after: 0, limit: 1).lines.isEmpty,
                        writers: fresh.listing.writers, unjournalled: fresh.listing.unjournalled)
                })
        case .agrees(let profile, let language, let hasLabel, let reply):
            return reply(
                try await query {
                    try hasLabel
                        ? $0.agrees(with: profile, language: language) : Self.sample($0, has: profile, language)
                })
        case .stillLost(let records, let reply):
            return reply(try await query { try SinkReconciler.differences(of: records, states: $0.jobs(of:)).lost })
        case .remains(let inventory, let label, let reply):
            let listing: SinkJobFiles = try await storage.jobFiles(label)
            let own: [String?] = try await batch().allCreations.map(\.identity)
            let files: [SinkJobFiles.File] =
                inventory.isTooLongToList
                ? listing.files.filter { !own.contains(SinkName.identity(in: $0.name)) } : listing.files(of: inventory)
            let earlier: SinkIndex = try await sinks.indexes.index(of: files, in: storage)
            let closed = BatchID(name: id.name, generation: inventory.generation)
            return reply(try await query { try $0.remains(in: earlier, of: closed) })
        case .fork(let listing, let own, let reply):
            return reply(try await query { try $0.fork(apartFrom: listing?.hashes ?? [], own: own) })
        case .auditSegments(let label, let readsAll, let records, let reply):
            return reply(try await audit(records: records).damagedSegment(of: label, readsAll: readsAll, index))
        case .auditPDFs(let records, let reply):
            var found: PDFAudit = try await audit(records: records).pdfs(of: query { $0 })
            if records { found.hasLostUploads = await lacksUploads(of: found.lost) }
            return reply(found)
        case .listPDFs(let reply): return reply(try await storage.listPDFs())
        case .listModels(let reply): return reply(try await storage.modelFiles().reduce(0) { $0 &+ $1.version })
        case .lackedModels(let models, let reply):
            var lacked: [AdaptedModel] = []
            for model in models {
                let file: SinkObject? = try await storage.intactFile(
                    of: model, known: sinks.keeper.memory(of: id).models)
                if let file { sinks.keeper.remember(id) { $0.models.insert(file) } } else { lacked.append(model) }
            }
            return reply(lacked)
        case .storeModels(let models, let reply):
            for model in models {
                let file: SinkObject = try await storage.write(sinks.models.file(model))
                sinks.keeper.remember(id) { $0.models.insert(file) }
            }
            return reply(())
        case .remakePDFs(let records, let reply):
            let keys: [JobKey] = records.map { JobKeys.key(batch: id, source: $0.specification.source, pages: .all) }
            try await sinks.remakePDFs(keys, of: try await batch()) { $0.outcome == .done }
            return reply(())
        case .survey(let reply): return reply(try await questions.sinkSurvey(of: id, try await questions.survey()))
        case .restoreAbsent(let reply):
            var count: Int = 0
            try await sinks.restoreFromSink(try await batch(), in: .all(facts.layout), listed: index) {
                count += $0.count
            }
            return reply(count)
        case .restoreDisplaced(let reply): return reply(try await restoreDisplaced())
        case .redeliver(let records, let reply): return reply(try await redeliver(records))
        case .compare(let outcomes, let adopts, let reply): return reply(try await compare(outcomes, adopts: adopts))
        case .improvements(let records, let reply): return reply(try await sinks.improvements(of: records, in: id))
        case .haveSources(let records, let reply): return reply(try await haveSources(of: records))
        case .admit(let submissions, let reply): return reply(try await changes.admitAll(submissions))
        case .inherit(let submissions, let reply):
            let records: [SubmissionRecord] = submissions.compactMap { $0.inherited(by: facts.id, boot: facts.boot) }
            return reply(try await changes.announce(ClusterModel.Inventory(submissions: records), in: id))
        case .delegate(let check, let reply): return reply(try await delegate(check))
        case .warn(let text, let reply):
            return reply(sinks.indexes.logger.warning("\(text)", metadata: ["batch": "\(id.name)"]))
        }
    }

    private func batch() async throws -> Batch {
        guard let batch = try await own.batch(id) else {
            throw OperationError("batch \(id.name) was removed", code: "batch-removed")
        }
        return batch
    }

    private func audit(records: Bool) -> SinkAudit {
        SinkAudit(storage: storage, queue: sinks.indexes.queue, records: records)
    }

    // MARK: The index

    private func query<Value: Sendable>(_ body: @escaping @Sendable (SinkIndex) throws -> Value) async throws -> Value {
        guard let index else { preconditionFailure("a procedure uses the index before it has asked for one") }
        return try await sinks.indexes.queue.run { try body(index) }
    }

    /// Only results of epoch 0 count: a later one may be that of a second pass with other options. Blocks.
    private static func sample(_ index: SinkIndex, has profile: Profile, _ language: String) throws -> Bool {
        let digests: [String] = try index.sources(after: nil, limit: sampleCount)
            .flatMap { try index.jobs(of: $0.source) }.filter { $0.record.epoch == 0 }.compactMap(\.stub)
            .map { try ResultCodec.decode($0.body, withOutputs: false).profileDigest }
        return digests.isEmpty || digests.contains(ProfileDigest.digest(of: profile, language: language))
    }

    private func compare(_ outcomes: [Outcome], adopts: Bool) async throws -> SinkDifferences {
        let batch: Batch = try await batch()
        var differences = SinkDifferences()
        try await sinks.records(of: batch, outcomes: outcomes) { records in
            let found: SinkDifferences = try await query {
                try SinkReconciler.differences(of: records, states: $0.jobs(of:))
            }
            differences.add(found)
            guard adopts, let index else { return }
            try await sinks.restore(Array(Set(found.behind)), of: batch, from: index)
        }
        return differences
    }

    private func restoreDisplaced() async throws {
        var position: Int64 = 0
        while true {
            let page = try await query { [position] in try $0.displaced(after: position, limit: Self.displacedCount) }
            guard !page.lines.isEmpty else { return }
            position = page.position
            try await sinks.restore(page.lines, of: try await batch())
        }
    }

    private func redeliver(_ records: [Record]) async throws -> Int {
        let returned: [Record] = try await query { index in
            try records.filter { record in
                let job: JobSpecification = record.specification
                return try record.epoch > 0
                    && record.resultDigest.flatMap { try index.segment(of: job.source, pages: job.pages, digest: $0) }
                        != nil
            }
        }
        for chunk in returned.chunked(by: Self.displacedCount) {
            try await sinks.redeliver(chunk, of: try await batch())
        }
        return returned.count
    }

    // MARK: Sources

    private func lacksUploads(of records: [Record]) async -> Bool {
        await BlockingQueue("sink-sources").run { [id, resolver = sinks.resolver] in
            records.filter(\.specification.isUpload).contains { record in
                var job: JobSpecification = record.specification
                job.batch = id
                let key: JobKey = JobKeys.key(batch: id, source: job.source, pages: .all)
                return (try? resolver.original(of: key, job, cancellation: SourceCancellation()).get()) == nil
            }
        }
    }

    /// Throws if a store does not answer.
    private func haveSources(of records: [Record]) async throws -> Bool {
        // An upload is not at its path, and is kept only until delivery: its job must fail before it can be sent again.
        let jobs: [JobSpecification] = records.map(\.specification).filter { !$0.isUpload }
        let hasFiles: Bool = await BlockingQueue("sink-sources").run {
            jobs.filter(\.source.isPath).allSatisfy { job in
                guard case .success(let file) = FileSource.openFile(job.source, maximumBytes: .max) else {
                    return false
                }
                return job.fingerprint.map(file.facts.fingerprint.isOther) != true
            }
        }
        guard hasFiles else { return false }
        let remote = Dictionary(jobs.filter { !$0.source.isPath }.map { ($0.source, $0) }) { first, _ in first }
        let found: [Bool] = try await Array(remote.values).concurrentMap(limit: Self.sourceConcurrency) { [sinks] job in
            do throws(StoreError) {
                _ = try await sinks.stores.transfer(job.signedURL?.url ?? job.source, expected: job.fingerprint).open()
                return true
            } catch {
                guard error.kind == .unavailable || error.kind == .cancelled else { return false }
                throw error
            }
        }
        return !found.contains(false)
    }

    // MARK: Peers

    private func delegate(_ check: SinkCheck) async throws -> Finding? {
        let others: [RemoteNode] = await questions.otherNodes().shuffled()
        let peers: [RemoteNode] = storage is SinkFolder ? others : Array(others.prefix(Self.delegateCount))
        let found = try await peers.locateSink(of: id, timeout: RemoteNode.defaultTimeout)
        guard let found, check != .locate else { return found?.finding }
        let reply = try await found.peer.checkSink(of: id, check, timeout: Self.delegationTimeout)
        if let proved = SinkInventory.decoded(Array(reply.sinkInventory)) {
            sinks.keeper.remember(id) { $0.exported = proved }
        }
        return reply.value
    }
}
