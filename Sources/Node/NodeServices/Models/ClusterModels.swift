// Moves adapted models between this node, its peers and the sinks. `ModelCatalogue` decides which.

import ClusterModel
import Coordination
import Logging
import Membership
import NodeCore
import NodeEngine
import NodeSupport
import Synchronization
import SystemSupport
import Wire

/// The adapted models of the cluster, as one node fetches and serves them.
package final class ClusterModels: ClusterUser {
    private typealias Retries = [AdaptedModel: (due: Instant, pause: Duration)]

    /// Between two checks of the catalogue. While no model is wanted, only a changed batch or a waiting job causes one.
    private static let interval: Duration = .seconds(1)
    /// The longest pause before a model that nobody had is asked for again.
    private static let retryLimit: Duration = .seconds(30)
    /// How long a peer may take to fetch a model.
    private static let copyTimeout: Duration = .seconds(120)

    let questions: ClusterQuestions
    let indexes: SinkIndexes
    let disk: BlockingQueue = BlockingQueue("models")
    private let fetches: SharedRuns<AdaptedModel, [String], Bool> = SharedRuns()
    private let tested: Mutex<Set<AdaptedModel>> = Mutex([])

    init(questions: ClusterQuestions, indexes: SinkIndexes) { (self.questions, self.indexes) = (questions, indexes) }

    var store: ModelStore { own.engine.workerNote.faults.store }

    func catalogue() async throws -> ModelCatalogue { ModelCatalogue(try await own.batches(named: nil)) }

    // MARK: Fetching

    /// Fetches the models that batches name or jobs wait for, until its group stops it.
    package func run() async {
        await runUntilShutdown { [self] in
            var retries: Retries = [:]
            while !Task.isCancelled {
                let seen: UInt64? = loop.snapshot?.inventoryDigest
                let wanted: Set<AdaptedModel>? = try? await wantedModels()
                if let wanted { await fetchMissing(wanted, &retries) }
                do { try await Task.sleep(for: Self.interval) } catch { return }
                guard wanted == [] else { continue }
                await loop.waiters.wait { $0.inventoryDigest != seen || !$0.waits.isEmpty }
            }
        }
    }

    private func wantedModels() async throws -> Set<AdaptedModel> {
        var wanted = try await Set(catalogue().needed)
        for case .language(let language, .fast) in loop.snapshot?.waits.map(\.need) ?? [] {
            wanted.formUnion(AdaptedModel.all(in: language))
        }
        return wanted
    }

    private func fetchMissing(_ wanted: Set<AdaptedModel>, _ retries: inout Retries) async {
        if !wanted.isEmpty { await disk.run { self.store.refresh() } }
        let missing = wanted.subtracting(store.held)
        retries = retries.filter { missing.contains($0.key) }
        for model in missing where retries[model].map({ $0.due <= loop.now }) ?? true {
            do {
                _ = try await file(model)
                logger.info("fetched the model \(model)")
            } catch {
                if retries[model] == nil { logger.warning("\(error)") }
                let pause = min(Self.retryLimit, retries[model].map { $0.pause * 2 } ?? Self.interval)
                retries[model] = (loop.now + pause, pause)
            }
        }
    }

    /// The bytes of a model, which is fetched if necessary.
    func file(_ model: AdaptedModel) async throws -> ModelFile {
        if let file = await stored(model) { return file }
        if try await acquire(model), let file = await stored(model) { return file }
        let (message, hint) = InstalledLanguages.complaint(aboutMissing: model)
        throw OperationError(message, hint: hint, kind: .incomplete, code: "model-missing")
    }

    /// Gets a model into the store, from this machine, a peer or a sink. Returns false if none of them gives it.
    ///
    /// - Parameters:
    ///   - holder: a node that has it.
    ///   - sink: the location of a batch that may not exist yet.
    func acquire(_ model: AdaptedModel, from holder: NodeID? = nil, or sink: (any SinkStorage)? = nil) async throws
        -> Bool
    {
        if store.held.contains(model) { return true }
        return try await fetches.run(model, variant: [holder?.description ?? "", sink?.text ?? ""]) { [self] in
            if store.held.contains(model) { return true }
            guard let file = try await find(model, holder, sink) else { return false }
            try await add(file)
            return true
        }
    }

    /// A peer that fails is skipped: the caller reports the model as missing.
    private func find(_ model: AdaptedModel, _ holder: NodeID?, _ sink: (any SinkStorage)?) async throws -> ModelFile? {
        if let file = await local(model) { return file }
        // In random order, so that the nodes which have fetched it serve the others.
        var peers = await questions.otherNodes().shuffled()
        if let index = peers.firstIndex(where: { $0.member.identity.id == holder }) { peers.swapAt(0, index) }
        for peer in peers {
            let receiver = Mutex(ModelFile.Receiver(of: model))
            try? await peer.follow(PeerMethod.ReadModel.self, Ocr_V1_ModelRequest(model.description)) { chunk in
                try receiver.withLock { try $0.add(chunk) }
            }
            if let file = try? receiver.withLock({ try $0.finish() }) { return file }
        }
        let known = try await catalogue().sinks(for: model).map { location(of: $0.id.name, in: $0.sink) }
        var failure: (any Error)?
        for location in [sink] + known {
            do { if let file = try await location?.model(model) { return file } } catch { failure = failure ?? error }
        }
        if let failure {
            throw OperationError(
                "no reachable node has the model \(model), and a sink cannot be read: \(failure)", kind: .incomplete,
                code: "model-missing")
        }
        return nil
    }

    /// Nil without a valid sink.
    func location(of batch: String, in sink: String?) -> (any SinkStorage)? {
        guard let sink, BatchName.complaint(about: batch) == nil else { return nil }
        return try? Sink.storage(sink, stores).child(batch)
    }

    private func stored(_ model: AdaptedModel) async -> ModelFile? { await disk.run { self.store.read(model) } }

    /// From the store, or else from the models that are installed on this machine.
    private func local(_ model: AdaptedModel) async -> ModelFile? {
        await disk.run { [store] in
            store.read(model)
                ?? [model.name, model.description].compactMap { try? store.installed($0) }.first { $0.model == model }
        }
    }

    private func add(_ file: ModelFile) async throws {
        let needed = try await catalogue().needed
        try await disk.run { try self.store.add(file, keeping: needed) }
        // Any input makes the core check what it can run.
        loop.post(.loads([]))
    }

    /// Stores a model from outside the cluster. Throws if it does not work, since its jobs would wait on every node.
    func accept(_ file: ModelFile) async throws {
        try await add(file)
        guard !tested.withLock({ $0.contains(file.model) }) else { return }
        if let failure = await BlockingQueue("model-test").run({ self.store.failure(of: file.model) }) {
            throw OperationError.refused(
                "language-not-installed", "the model \(file.model.name) fails the test page: \(failure.text)",
                hint: "run `node adapt` again")
        }
        tested.withLock { $0 = $0.intersection(store.held).union([file.model]) }
    }

    // MARK: Replicas

    /// Asks the nodes that stay for a model, until `wanted` of them have it.
    ///
    /// - Parameter wanted: nil for as many as a record has further replicas.
    /// - Parameter copies: whether they fetch it if they lack it.
    /// - Returns: how many have it, and whether some that should have it may not.
    func replicas(of model: AdaptedModel, wanted: Int? = nil, copies: Bool) async -> (count: Int, isShort: Bool) {
        var request = Ocr_V1_ModelRequest(model.description)
        request.fetches = copies
        var (count, isShort) = (0, false)
        for peer in await questions.otherNodes().shuffled() where peer.member.facts.serviceState == .serving {
            let reply = try? await peer.ask(
                PeerMethod.HoldModel.self, request, timeout: copies ? Self.copyTimeout : RemoteNode.defaultTimeout)
            if reply?.model == model.description {
                count += 1
                if count >= wanted ?? facts.replicas - 1 { return (count, false) }
            } else {
                isShort = true
            }
        }
        return (count, isShort)
    }

    /// The evidence about this node's models for a drain.
    ///
    /// - Parameter copies: false asks for all replicas, because other nodes may be terminated together with this one.
    func departure(copies: Bool) async -> Finding {
        let held = store.held
        guard let catalogue = held.isEmpty ? ModelCatalogue([]) : try? await catalogue() else {
            return .unknown("the batches that need its models cannot be read")
        }
        var shared: Set<AdaptedModel> = []
        for model in catalogue.needed where held.contains(model) {
            let (count, isShort) = await replicas(of: model, wanted: copies ? facts.replicas : nil, copies: copies)
            if count > 0, !isShort { shared.insert(model) }
        }
        return catalogue.departure(holding: held, shared: shared)
    }

    // MARK: Answers to peers

    /// Answers `ReadModel`. It asks nobody else, so requests cannot go round in circles.
    func chunks(for request: Ocr_V1_ModelRequest) async throws -> [Ocr_V1_ModelChunk] {
        if let model = AdaptedModel(request.model), let file = await local(model) { return file.chunks }
        throw OperationError.notFound("node \(facts.name) does not have this model")
    }

    /// Answers `HoldModel`.
    func hold(_ request: Ocr_V1_ModelRequest, for peer: NodeID) async throws -> Ocr_V1_ModelResponse {
        var response = Ocr_V1_ModelResponse()
        guard let model = AdaptedModel(request.model) else {
            guard LanguageSpecification.names(in: request.model)?.count == 1 else {
                throw OperationError.badUsage("the name of the model is malformed")
            }
            response.model = try await importInstalled(request.model)?.description ?? ""
            return response
        }
        var isHeld = await stored(model) != nil
        if !isHeld, request.fetches { isHeld = try await acquire(model, from: peer) }
        // Checked last, or two nodes that begin to drain could each rely on the other.
        if isHeld, own.departure.mode != .leave { response.model = model.description }
        return response
    }

    /// Copies the adapted model that this machine has under a name into the store; nil if it has none.
    func importInstalled(_ name: String) async throws -> AdaptedModel? {
        guard let file = try await disk.run({ try self.store.installed(name) }) else { return nil }
        try await accept(file)
        return file.model
    }
}

extension Ocr_V1_ModelRequest {
    init(_ model: String) {
        self.init()
        self.model = model
    }
}
