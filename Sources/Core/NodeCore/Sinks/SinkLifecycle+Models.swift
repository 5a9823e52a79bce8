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

    /// Replaces lost and damaged models if the check allows it. Returns nil if the sink has them all.
    func verifyModels(of state: SinkBatchState, _ check: SinkCheck, _ ask: SinkSteps) throws -> Finding? {
        // An export needs no model, and a watch would have them read several times a minute.
        guard !state.models.isEmpty, check != .export, check != .background || !state.isWatched else { return nil }
        let lacked: [AdaptedModel] = try ask { .lackedModels(state.models, $0) }
        guard let first = lacked.first else { return nil }
        guard check.writes else { return .refuted("\(location) has lost the model \(first); `node wait` repairs it") }
        try ask { .warn("\(location) has lost the model \(first); writing it again", $0) }
        try ask { .storeModels(lacked, $0) }
        return nil
    }
}
