// The shell of a simulated node that performs the requests of `SinkLifecycle`, as `SinkShell` does. It decides nothing.
//
// Each step takes simulated time and ends by calling its continuation, or `fail`. Exactly one of them is called, also if
// the process ends meanwhile.

internal import ClusterModel
internal import Coordination
internal import NodeCore

/// What the process of a node keeps about sinks.
struct SinkProcess {
    var memories: [BatchID: SinkMemory] = [:]
    /// By batch name.
    var indexes: [String: SimulatedSinkShell.Contents] = [:]
}

/// One command's use of one batch's sink, through one process.
struct SimulatedSinkShell {
    /// As `SinkContents`.
    struct Contents {
        var index: SimulatedIndex
        let label: SinkLabel?
        let listed: Instant

        /// Whether another label selects the same objects.
        func isOf(_ other: SinkLabel?) -> Bool { label?.journal == other?.journal && label?.removed == other?.removed }
    }

    /// For how long a listing serves submissions.
    private static let listingLife: Duration = .seconds(5)

    unowned let world: ClusterWorld
    private(set) unowned var node: ClusterNode
    private var life: Int
    var id: BatchID
    /// The same for all that one command does.
    let author: SinkLocation.Author
    private(set) var fail: (any Error) -> Void

    init(_ node: ClusterNode, _ id: BatchID, in world: ClusterWorld, fail: @escaping (any Error) -> Void) {
        (self.world, self.node, life, self.id, self.fail) = (world, node, node.life, id, fail)
        world.client.commandCount += 1
        author = .command(world.client.commandCount)
    }

    var isAlive: Bool { node.life == life && node.core != nil }
    var location: SinkLocation { world.store[id.name] }

    /// The same shell with another handler for its errors.
    func catching(_ handler: @escaping (any Error) -> Void) -> SimulatedSinkShell {
        var shell: SimulatedSinkShell = self
        shell.fail = handler
        return shell
    }

    /// Continues when the process runs.
    func resume(_ next: @escaping () -> Void) {
        guard isAlive else { return fail(OperationError("the process has ended")) }
        guard world.world.isHeldUp(node.member) else { return next() }
        world.after(.milliseconds(500)) { _ in resume(next) }
    }

    // MARK: Procedures

    /// Runs the procedure that `make` chooses.
    func run<Outcome>(_ make: (SinkLifecycle) -> SinkProcedure<Outcome>, then end: @escaping (Outcome) -> Void) {
        step(make(SinkLifecycle(location: id.name)), nil, end)
    }

    private func step<Outcome>(
        _ procedure: SinkProcedure<Outcome>, _ contents: Contents?, _ end: @escaping (Outcome) -> Void
    ) {
        resume {
            let next: SinkProcedure<Outcome>.Step
            do { next = try procedure.next() } catch { return fail(error) }
            switch next {
            case .finished(let outcome): end(outcome)
            case .perform(let request):
                func record(_ answer: Result<SinkAnswer, any Error>, _ contents: Contents?) {
                    var procedure: SinkProcedure<Outcome> = procedure
                    procedure.record(answer)
                    step(procedure, contents, end)
                }
                let shell: SimulatedSinkShell = catching { record(.failure($0), contents) }
                guard case .index(let label, let reply) = request else {
                    return shell.perform(request, contents?.index) { record(.success($0), contents) }
                }
                shell.contents(isFresh: true) { fresh in
                    guard fresh.isOf(label) else { return shell.fail(OperationError("the label has just changed")) }
                    record(.success(reply(fresh.index.totals)), fresh)
                }
            }
        }
    }

    private func perform(_ request: SinkRequest, _ index: SimulatedIndex?, _ answer: @escaping (SinkAnswer) -> Void) {
        var indexed: SimulatedIndex {
            guard let index else { preconditionFailure("a procedure uses the index before it has asked for one") }
            return index
        }
        switch request {
        case .readBatch(let reply): state { answer(reply($0)) }
        case .remember(let change, let reply): answer(reply(change(&node.sinks.memories[id, default: SinkMemory()])))
        case .makeToken(let reply): answer(reply(world.store.makeName("token")))
        case .readHeader(let reply):
            read { (label: SinkLabel?) in
                read { (inventory: SinkInventory?) in
                    read { (opening: SinkOpening?) in
                        answer(
                            reply(SinkHeader(label: label, proof: SinkProof(opening: opening, inventory: inventory))))
                    }
                }
            }
        case .begin(let label, let reply): write(label) { answer(reply(())) }
        case .write(let file, let reply):
            if file is SinkOpening, skipsOpening { return answer(reply(())) }
            write(file) { answer(reply(())) }
        case .list(let label, let reply):
            let trusted: SinkListing? = isBroken(by: .trustClosedSink) ? location.proof.inventory?.listing : nil
            send(.list, { trusted ?? location.listing(of: label) }, then: { answer(reply($0)) })
        case .index: preconditionFailure("`step` keeps the index")
        // All batches of a world have the same options.
        case .agrees(_, _, _, let reply): answer(reply(true))
        case .stillLost(let records, let reply):
            answer(reply(SinkReconciler.differences(of: records, states: indexed.jobs(of:)).lost))
        case .remains(let inventory, let label, let reply):
            let hashes: Set<UInt32> = inventory.listing?.hashes ?? []
            send(.read("summaries")) {
                SimulatedIndex(location.jobFiles(of: label).filter { hashes.contains(SinkListing.hash($0.key)) })
            } then: {
                answer(reply(indexed.remains(in: $0, of: BatchID(name: id.name, generation: inventory.generation))))
            }
        // No script relabels jobs.
        case .fork(_, _, let reply): answer(reply(nil))
        case .auditSegments(let label, let readsAll, let records, let reply):
            auditSegments(of: label, readsAll: readsAll, records: records) { answer(reply($0)) }
        case .auditPDFs(_, let reply): answer(reply(auditPDFs(of: indexed)))
        case .listPDFs(let reply): answer(reply(pdfListing))
        case .remakePDFs(let lines, let reply): remakePDFs(of: lines, indexed) { answer(reply(())) }
        case .listModels(let reply):
            let sizes: [UInt64] = AdaptedModel.all(in: ClusterWorld.adaptedLanguage).compactMap {
                location.objects[$0.fileName]?.byteCount
            }
            answer(reply(sizes.reduce(0, +)))
        case .lackedModels(let models, let reply):
            send(.read("models"), { models.filter { !location.has($0) } }, then: { answer(reply($0)) })
        case .storeModels(let models, let reply): store(models[...]) { answer(reply(())) }
        case .survey(let reply): survey { answer(reply($0)) }
        case .restoreAbsent(let reply): restoreAbsent(indexed) { answer(reply($0)) }
        case .restoreDisplaced(let reply): restore(indexed.displaced) { answer(reply(())) }
        case .redeliver(let records, let reply):
            let kept: [JobKey: StoredResult] = records.filter { $0.epoch > 0 }
                .reduce(into: [:]) { $0[$1.key] = indexed.result(of: $1) }
            let entries: [Submission] = SinkReconciler.repetitions(
                of: records.filter { kept[$0.key] != nil }, kept: kept)
            guard !entries.isEmpty else { return answer(reply(0)) }
            admit(entries) { answer(reply(entries.count)) }
        case .compare(let outcomes, let adopts, let reply):
            compare(outcomes, with: indexed, adopts: adopts) { answer(reply($0)) }
        case .improvements(let records, let reply): askPeers { answer(reply(improvements(of: records))) }
        // Simulated workers can always recognise a job again.
        case .haveSources(_, let reply): answer(reply(true))
        case .admit(let entries, let reply):
            world.checkRepetitions(entries)
            admit(entries) { answer(reply(())) }
        case .inherit(let submissions, let reply):
            announce(submissions.compactMap { $0.inherited(by: node.id, boot: node.member.boot) }) { answer(reply(())) }
        case .delegate(let check, let reply):
            let peers: [ClusterNode] = world.open.filter { $0 !== node && world.isInReach($0, of: node) }
            delegate(check, to: peers.prefix(3)) { answer(reply($0)) }
        case .warn(let text, let reply): answer(reply(world.trace(node, "warning: \(text)")))
        }
    }

    private func isBroken(by sabotage: Sabotage) -> Bool { world.settings.sabotage.contains(sabotage) }

    /// An export notices either a new opening or a longer journal, so the sabotage omits both.
    private var skipsOpening: Bool { isBroken(by: .admitWithoutOpening) && location.proof.inventory != nil }

    /// What the node knows of the batch; nil if it has been removed.
    func state(then next: (SinkBatchState?) -> Void) {
        let all: [Batch] = world.batches(of: node)
        guard let batch = all.first(where: { $0.id == id }), let inventory = try? node.disk.inventory(of: id) else {
            return fail(OperationError("the node does not know the batch yet"))
        }
        guard !batch.isRemoved else { return next(nil) }
        next(
            SinkBatchState(
                batch: batch, removed: removed, inventory: inventory, watches: watches,
                hasSecondPasses: all.contains { $0.improves == id && !$0.isRemoved },
                models: ModelCatalogue(all).needed(by: id), memory: node.sinks.memories[id] ?? SinkMemory()))
    }

    var removed: [Batch] { world.batches(of: node).filter { $0.isRemoved && $0.id.name == id.name && $0.sink != nil } }
    var watches: [Watch] { node.core?.watches.filter { $0.batch == id } ?? [] }

    // MARK: The store

    /// Sends one request to the store.
    func send<Value>(
        _ request: SinkMatrix.Moment.Kind, isRefused: Bool = false, _ apply: @escaping () -> Value,
        then next: @escaping (Value) -> Void
    ) {
        world.request(request, at: id.name, by: node, isRefused: isRefused, apply) { value in
            guard let value else { return fail(OperationError("\(request) has failed")) }
            resume { next(value) }
        }
    }

    private func read<File: SinkFile>(then next: @escaping (File?) -> Void) {
        send(.read(File.name), { location.file() }, then: next)
    }

    private func write(_ file: any SinkFile, then next: @escaping () -> Void) {
        let name: String = type(of: file).name
        send(.write(name)) {
            world.store[id.name].ignoresIdentities = isBroken(by: .readRemovedBatch)
            world.store[id.name].put(.file(file), as: name, by: author)
            world.checkExport(of: id.name)
        } then: {
            next()
        }
    }

    /// As `SinkStorage.label`, for which a damaged label is an error.
    func label(then next: @escaping (SinkLabel?) -> Void) {
        read { (label: SinkLabel?) in
            guard label == nil, location.objects[SinkLabel.name] != nil else { return next(label) }
            fail(OperationError("the label is damaged"))
        }
    }

    /// Adds a file to the journal of a label.
    func append(_ entries: [SinkEntry], of batch: Batch, to label: SinkLabel?, then next: @escaping () -> Void) {
        guard !entries.isEmpty, !skipsOpening else { return next() }
        guard label?.removed?.contains(batch.identity) != true else { return fail(OperationError("batch removed")) }
        let name: String = world.store.makeName("journal")
        let content = StoredObject.Content.journal(entries, identity: batch.identity, journal: label?.journal)
        send(.write(name), { world.store[id.name].put(content, as: name) }, then: next)
    }

    /// The node's index of the sink.
    ///
    /// - Parameter isFresh: whether every segment that exists now must be in it.
    func contents(isFresh: Bool, then next: @escaping (Contents) -> Void) {
        if !isFresh, let known = node.sinks.indexes[id.name], world.now - known.listed < Self.listingLife {
            return next(known)
        }
        let begin: Instant = world.now
        read { (label: SinkLabel?) in
            send(.list) {
                Set(location.jobFiles(of: label).keys)
            } then: { names in
                send(.read("summaries")) {
                    SimulatedIndex(location.objects.filter { names.contains($0.key) })
                } then: { index in
                    let contents = Contents(index: index, label: label, listed: begin)
                    node.sinks.indexes[id.name] = contents
                    next(contents)
                }
            }
        }
    }

    // MARK: Peers

    private func delegate(
        _ check: SinkCheck, to peers: ArraySlice<ClusterNode>, then next: @escaping (Finding?) -> Void
    ) {
        guard let peer = peers.first else { return next(nil) }
        var remote: SimulatedSinkShell = self
        (remote.node, remote.life) = (peer, peer.life)
        remote.check(.locate, isForPeer: true) { located in
            guard located.state == .proved else { return delegate(check, to: peers.dropFirst(), then: next) }
            if check == .locate { next(located) } else { remote.check(check, isForPeer: true, then: next) }
        }
    }
}
