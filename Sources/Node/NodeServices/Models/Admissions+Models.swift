// Makes an adapted model durable before a batch names it, and has the batch name it before a job does.

import ClusterModel
import Coordination
import FoundationEssentials
import Logging
import NodeCore
import Wire

extension Admissions {
    var models: ClusterModels { sinks.models }

    /// Copies models to further nodes and to the sink of a batch, which must have its label.
    func secure(_ added: [AdaptedModel], for batch: String, sink: String?) async throws {
        for model in added {
            _ = try await models.file(model)
            let (count, isShort) = await models.replicas(of: model, copies: true)
            guard count > 0 || !isShort || sink != nil else {
                throw OperationError(
                    "no other node has stored the model \(model)", hint: "see `node status`, and try again",
                    kind: .unavailable, code: "not-replicated")
            }
        }
        guard let sink, !added.isEmpty else { return }
        try await sinks.using(sink) { _ in
            try await SinkShell.run(sinks, BatchID(name: batch), in: sink) { $0.keep(added) }
        }
    }

    /// Fetches the models that an earlier fleet has left with its jobs, which a resumed batch must name too.
    func inheritedModels(in scope: ModelScope, isNew: Bool) async throws -> [AdaptedModel] {
        guard let storage = scope.sink else { return [] }
        return try await sinks.using(storage.text) { _ in
            var found: [AdaptedModel] = []
            for model in try await models.used(in: scope, listsFiles: isNew) where !scope.declared.contains(model) {
                if try await models.acquire(model, or: storage) {
                    found.append(model)
                } else {
                    // Finished jobs do not need it. The others wait, and `status` names it.
                    sinks.indexes.logger.warning(
                        "\(storage.text) has lost the model \(model); install it and submit again")
                }
            }
            return found
        }
    }

    /// Reads the language of an entry with the models of its submission and its batch, and prepares the batch for it.
    func read(entryLanguage text: String, in batch: Batch, _ header: Ocr_V1_SubmitHeader) async throws
        -> (specification: String, complaint: (message: String, hint: String)?)
    {
        var scope = try await models.scope(of: batch.id.name, batch, sink: batch.sink)
        scope.fixed = ([batch.language] + header.ruleLanguages).flatMap(AdaptedModel.all) + scope.declared
        let reading = try await read(language: text, models: batch.profile.models, in: scope)
        if reading.complaint == nil, !header.dryRun { try await declareModels(of: [reading.specification], in: batch) }
        return reading
    }

    /// Prepares a batch for jobs in some languages.
    func declareModels(of languages: some Sequence<String>, in batch: Batch) async throws {
        var added = Set(languages.flatMap(AdaptedModel.all))
        guard !added.isEmpty else { return }
        let catalogue = try await models.catalogue()
        let owner = batch.improves ?? batch.id
        added.subtract(batch.improves == nil ? catalogue.declared(by: owner) : catalogue.needed(by: owner))
        try await secure(added.sorted(), for: batch.id.name, sink: batch.sink)
        for model in added {
            let draft = ModelCatalogue.declaration(of: model, in: owner, seconds: Int64(Date().timeIntervalSince1970))
            guard case .batch(.opened) = try await changes.reply({ .openBatch($0, draft) }) else {
                throw OperationError.refused(
                    "batch-name", "the model cannot be recorded, because the name \(draft.name) is taken or too long",
                    hint: "submit to another --batch")
            }
        }
    }
}
