// The shell of a simulated node that moves an adapted model, as `ClusterModels` does, and the oracle for it.

internal import ClusterModel
internal import Coordination
internal import NodeCore

extension SimulatedSinkShell {
    /// Gets models onto the node's disk, from a peer or else from the sink.
    func acquire(_ models: [AdaptedModel], then next: @escaping () -> Void) {
        guard let model = models.first(where: { !node.models.contains($0) }) else { return next() }
        func store() {
            node.models.insert(model)
            acquire(models, then: next)
        }
        askPeers {
            if world.peers(of: node).contains(where: { $0.models.contains(model) }) { return store() }
            send(.read(model.fileName)) {
                location.has(model)
            } then: {
                $0 ? store() : fail(OperationError("nobody has the model", code: "model-missing"))
            }
        }
    }

    /// Performs `SinkRequest.storeModels`.
    func store(_ models: ArraySlice<AdaptedModel>, then next: @escaping () -> Void) {
        guard let model = models.first else { return next() }
        acquire([model]) {
            send(.write(model.fileName)) {
                world.store[id.name].put(.model, as: model.fileName)
            } then: {
                store(models.dropFirst(), then: next)
            }
        }
    }
}

extension SinkLocation {
    func has(_ model: AdaptedModel) -> Bool { objects[model.fileName]?.isWhole == true }
}

extension ClusterWorld {
    /// The language of `SinkScript.model`.
    static let adaptedLanguage: String = "letters@0123456789abcdef"

    fileprivate func peers(of node: ClusterNode) -> [ClusterNode] {
        open.filter { $0 !== node && isInReach($0, of: node) }
    }

    /// Has a process fetch what its batches name. It is slow, so that jobs and drains come first.
    func fetchModels(_ node: ClusterNode, _ life: Int) {
        after(chance.uniform(.seconds(3), .seconds(6))) { world in
            guard node.life == life else { return }
            world.fetchModels(node, life)
            let catalogue = ModelCatalogue(world.batches(of: node))
            for model in catalogue.needed {
                for batch in catalogue.sinks(for: model) {
                    SimulatedSinkShell(node, batch.id, in: world) { _ in }.acquire([model]) {}
                }
            }
        }
    }

    /// Part of the last step of a drain.
    func handOverModels(of node: ClusterNode) -> Finding {
        guard !node.models.isEmpty else { return .proved("it has no model") }
        let catalogue = ModelCatalogue(batches(of: node))
        let peer = chance.happens(0.3) ? nil : chance.pick(peers(of: node).filter { $0.drain != .leave })
        peer?.models.formUnion(node.models.intersection(catalogue.needed))
        let finding: Finding = catalogue.departure(holding: node.models, shared: peer?.models ?? [])
        guard finding.state == .proved else { return finding }
        if !sinkBatches(of: node).isEmpty, !disks.contains(where: { $0 !== node && !$0.models.isEmpty }) {
            violate(.sink, "\(node.name) leaves with the last copy of a model")
        }
        return finding
    }
}
