// Keeps the adapted models of a batch in its sink, where the next fleet finds them.

package import ClusterModel

extension SinkLifecycle {
    /// Stores models that the batch is about to name.
    package func keep(_ models: [AdaptedModel]) -> SinkProcedure<Void> {
        SinkProcedure { ask in
            let lacked: [AdaptedModel] = try ask { .lackedModels(models, $0) }
            if !lacked.isEmpty { try ask { .storeModels(lacked, $0) } }
        }
    }

    /// Changes with the models that the batch needs, and with their files.
    func listModels(of state: SinkBatchState, _ ask: SinkSteps) throws -> UInt64 {
        guard !state.models.isEmpty else { return 0 }
        return try state.models.reduce(ask(SinkRequest.listModels)) { $0 &+ InventoryHash.of($1.description.utf8) }
    }

    /// Replaces lost and damaged models if the check allows it. Returns one that was lost.
    func repairModels(of state: SinkBatchState, _ check: SinkCheck, _ ask: SinkSteps) throws -> AdaptedModel? {
        let lacked: [AdaptedModel] = state.models.isEmpty ? [] : try ask { .lackedModels(state.models, $0) }
        guard let first = lacked.first, check.writes else { return lacked.first }
        try ask { .warn("\(location) has lost the model \(first); writing it again", $0) }
        try ask { .storeModels(lacked, $0) }
        return first
    }
}
