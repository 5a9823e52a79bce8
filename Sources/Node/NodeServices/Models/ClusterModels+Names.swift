// Finds the digest that belongs to the name of an adapted model.

import ClusterModel
import Membership
import NodeCore
import NodeEngine
import NodeSupport
import ResultDatabases
import Results
import SystemSupport
import Wire

/// What a name can mean in one batch.
package struct ModelScope: Sendable {
    /// These win over whatever is installed, so that a listing or a watch keeps its models.
    var fixed: [AdaptedModel] = []
    /// These apply if this machine has no model of their name.
    var declared: [AdaptedModel] = []
    /// The batch's location, where an earlier fleet may have left its models.
    var sink: (any SinkStorage)?

    /// Outside any batch.
    package static let cluster: ModelScope = ModelScope()
}

extension ClusterModels {
    /// Peers that are asked at the same time what they have installed.
    private static let questionConcurrency: Int = 16

    /// The scope of a batch, which need not exist yet.
    func scope(of name: String, _ existing: Batch?, sink: String?) async throws -> ModelScope {
        let catalogue = try await catalogue()
        return ModelScope(
            declared: existing.map { catalogue.needed(by: $0.improves ?? $0.id) } ?? [],
            sink: location(of: name, in: sink))
    }

    /// A specification in which each adapted model has its digest. Those that can be found are then in the store.
    func pinned(_ specification: String, in scope: ModelScope) async throws -> String {
        guard var names = LanguageSpecification.names(in: specification) else { return specification }
        for (index, name) in names.enumerated() where name != LanguageSpecification.automatic {
            guard let model = try await model(named: name, in: scope) else { continue }
            _ = try await acquire(model, or: scope.sink)
            names[index] = model.description
        }
        return names.joined(separator: "+")
    }

    /// The models that have been used in a batch's sink. Its jobs decide: a model's file may have been lost or added.
    func used(in scope: ModelScope, listsFiles: Bool = true) async throws -> [AdaptedModel] {
        guard let storage = scope.sink else { return [] }
        let contents = try await indexes.contents(of: storage, isFresh: false)
        let named = try await indexes.queue.run { try contents.index.models() }
        guard listsFiles, !contents.listing.files.isEmpty else { return named }
        let others = Dictionary(grouping: try await storage.models(), by: \.name).filter { name, files in
            files.count == 1 && !named.contains { $0.name == name }
        }
        return named + others.values.joined()
    }

    /// Refuses a specification that would give a batch a second model of one name, also after another fleet.
    func requireUnique(_ specification: String, in scope: ModelScope) async throws {
        let added = AdaptedModel.all(in: specification).filter { !scope.declared.contains($0) }
        guard !added.isEmpty else { return }
        let stored: [AdaptedModel]
        do { stored = try await used(in: scope) } catch {
            throw OperationError("the models in the sink are unknown: \(error)", hint: "fix the sink, and try again")
        }
        guard let other = ModelCatalogue.conflict(of: added, with: scope.declared + stored) else { return }
        throw OperationError.refused(
            "model-differs", "the batch or its sink already has another model named \(other.name)",
            hint: "specify \(other) to continue with that one, give the new model another name, or use another batch")
    }

    /// The same for a batch that exists.
    func requireUnique(_ specification: String, in batch: Batch) async throws {
        try await requireUnique(specification, in: scope(of: batch.id.name, batch, sink: batch.sink))
    }

    private func model(named name: String, in scope: ModelScope) async throws -> AdaptedModel? {
        if let model = AdaptedModel(name) ?? scope.fixed.first(where: { $0.name == name }) { return model }
        if await disk.run({ self.store.isInstalled(name) }) { return try await importInstalled(name) }
        if let model = scope.declared.first(where: { $0.name == name }) { return model }
        // A sink that cannot be read refuses the submission later, with a better message.
        let labelled = AdaptedModel.all(in: (try? await scope.sink?.label()?.language) ?? "")
        if let model = labelled.first(where: { $0.name == name }) { return model }
        // Another user's model must not change what the name of a language means.
        guard !LanguageWords.isReserved(name) else { return nil }
        if let model = try Self.only(name, among: (try? await used(in: scope)) ?? []) { return model }
        if let model = try Self.only(name, among: (try? await scope.sink?.models()) ?? []) { return model }
        if let installed = try await installedOnPeers(name) { return try Self.only(name, among: installed) }
        return try Self.only(name, among: try await catalogue().needed)
    }

    /// The adapted models that peers have installed under a name; nil if none has any model of that name.
    private func installedOnPeers(_ name: String) async throws -> [AdaptedModel]? {
        let reports = try await questions.survey().nodes
        let peers = await questions.otherNodes().filter {
            reports[$0.member.identity.id]?.node.languages.contains(name) == true
        }
        guard !peers.isEmpty else { return nil }
        let answers: [AdaptedModel?] = try await peers.concurrentMap(limit: Self.questionConcurrency) { peer in
            do {
                return AdaptedModel(try await peer.ask(PeerMethod.HoldModel.self, Ocr_V1_ModelRequest(name)).model)
            } catch  where peer.member.facts.version != NodeFacts.version {
                return nil
            }
        }
        return answers.compactMap(\.self)
    }

    private static func only(_ name: String, among models: [AdaptedModel]) throws -> AdaptedModel? {
        let named = Set(models.filter { $0.name == name }).sorted()
        guard named.count <= 1 else {
            throw OperationError.refused(
                "model-ambiguous", "\(named.count) different models are named \(name)",
                hint: "specify one of \(named.map(\.description).joined(separator: ", "))")
        }
        return named.first
    }
}
