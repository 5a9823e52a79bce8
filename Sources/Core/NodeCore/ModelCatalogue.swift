// Decides which adapted models a cluster needs, what their names mean in a batch, and whether they outlast a node.
//
// A batch names a model in its language. It names each further one, from a rule, a manifest or a command, in the language of
// an empty second pass, which every release replicates, backs up and removes with the batch.
//
// Invariants:
// - A model is on a second node or in the batch's sink before the batch names it, and the batch names it before a job does.
// - A name means one model in a batch, its second passes and its sink.

package import ClusterModel
package import Coordination

/// The adapted models of a node's batches.
package struct ModelCatalogue: Sendable {
    private let batches: [Batch]

    /// - Parameter batches: all that the node knows.
    package init(_ batches: [Batch]) { self.batches = batches.filter { !$0.isRemoved } }

    /// What every node fetches and keeps.
    package var needed: [AdaptedModel] { Self.models(of: batches) }

    /// What the sink of a batch must have.
    package func needed(by id: BatchID) -> [AdaptedModel] {
        Self.models(of: batches.filter { $0.id == id || $0.improves == id })
    }

    /// The models that a batch names itself, and so keeps when a `redo` is removed.
    package func declared(by id: BatchID) -> [AdaptedModel] {
        Self.models(of: batches.filter { $0.id == id || $0.improves == id && Self.isDeclaration($0) })
    }

    /// The model that keeps one of `added` out of a batch, because it has the same name and another digest.
    package static func conflict(of added: [AdaptedModel], with known: [AdaptedModel]) -> AdaptedModel? {
        (known + added).first { other in added.contains { $0.name == other.name && $0 != other } }
    }

    /// The batches whose sinks may have a model. One that was resumed may use models that it has not named.
    package func sinks(for model: AdaptedModel) -> [Batch] {
        let all: [Batch] = batches.filter { $0.sink != nil }
        let naming: [Batch] = all.filter { needed(by: $0.id).contains(model) }
        return naming.isEmpty ? all : naming
    }

    /// The second pass with which a batch names a further model.
    package static func declaration(of model: AdaptedModel, in batch: BatchID, seconds: Int64) -> BatchDraft {
        BatchDraft(
            name: declarationName(model.description, batch), profile: .standard, language: model.description,
            createdSeconds: seconds, improves: batch)
    }

    /// Whether a batch exists only to name a model.
    package static func isDeclaration(_ batch: Batch) -> Bool {
        batch.improves.map { batch.id.name == declarationName(batch.language, $0) } == true
    }

    /// Whether a node may leave with its models.
    ///
    /// - Parameter shared: those that a node which stays has confirmed.
    package func departure(holding held: Set<AdaptedModel>, shared: Set<AdaptedModel>) -> Finding {
        guard let last = needed.first(where: held.subtracting(shared).contains) else {
            return .proved("no adapted model exists only on this node")
        }
        return .refuted("no other node has confirmed the model \(last)")
    }

    private static func declarationName(_ model: String, _ batch: BatchID) -> String { "\(batch.name).model-\(model)" }

    private static func models(of batches: [Batch]) -> [AdaptedModel] {
        Set(batches.flatMap { AdaptedModel.all(in: $0.language) }).sorted()
    }
}
