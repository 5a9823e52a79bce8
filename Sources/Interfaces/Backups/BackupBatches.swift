// What backup and restore share: which batches are meant, in which order, and how each is reported.

import ClusterModel
import GRPCCore
import OCRClient
import Reports
import Results
internal import Wire

/// One batch that was backed up or restored.
package struct BackupSummary: Sendable {
    package let name: String
    package private(set) var counts = JobCounts()
    /// Where its texts are; they are not part of a backup. Nil where they stay in the cluster.
    package let sink: String?
    /// What is missing; empty if nothing is.
    package var problems: [String]
    /// The adapted models that the batch or its jobs name, while a backup is written.
    var models: Set<AdaptedModel> = []

    init(_ header: Ocr_V1_BackupBatch, _ end: Ocr_V1_BackupBatchEnd) {
        name = header.batch.name
        (counts.pending, counts.done) = (end.pending, end.done)
        (counts.failed, counts.cancelled) = (end.failed, end.cancelled)
        sink = header.batch.hasSink ? header.batch.sink : nil
        problems = header.problem.isEmpty ? [] : ["the backup may lack jobs: \(header.problem)"]
    }
}

extension Ocr_V1_BackupBatchEnd {
    var total: UInt64 { pending + done + failed + cancelled }
}

/// Chooses among the batches of a cluster or a backup.
enum BatchSelection {
    /// The named batches with their second passes, each pass after the batch that it improves.
    ///
    /// - Parameters:
    ///   - names: empty for all.
    ///   - location: "the cluster" or a file, for errors.
    ///   - identity: the name of a batch, and that of the one it improves.
    static func ordered<Item>(
        _ all: [Item], named names: [String], in location: String, identity: (Item) -> (name: String, improves: String?)
    ) throws(OperationError) -> [Item] {
        let known = Set(all.map { identity($0).name })
        func isFirstPass(_ item: Item) -> Bool { identity(item).improves.map { !known.contains($0) } ?? true }
        for name in names {
            guard let item = all.first(where: { identity($0).name == name }) else {
                throw .notFound("\(location) has no batch \(HumanText.printable(name))")
            }
            if let first = identity(item).improves, !isFirstPass(item), !names.contains(first) {
                throw .badUsage(
                    "\(HumanText.printable(name)) is a second pass",
                    hint: "use --batch \(HumanText.printable(first)), which includes it")
            }
        }
        var level: [Item] = all.filter { isFirstPass($0) && (names.isEmpty || names.contains(identity($0).name)) }
        var rest: [Item] = all.filter { !isFirstPass($0) }
        var chosen: [Item] = []
        while !level.isEmpty {
            chosen += level
            let firsts = Set(level.map { identity($0).name })
            func follows(_ item: Item) -> Bool { identity(item).improves.map(firsts.contains) ?? false }
            level = rest.filter(follows)
            rest.removeAll(where: follows)
        }
        return chosen + (names.isEmpty ? rest : [])
    }
}

extension BackupReader.Section {
    /// Whether a batch of the cluster is the one that this section was taken of, or was restored from it.
    func isOf(_ live: BatchDetail) -> Bool {
        guard let batch = try? BackupCodec.batch(header), batch.id.name == live.counts.name else { return false }
        if let first = batch.improves { return live.improves == first.name }
        return live.createdSeconds == batch.createdSeconds && live.profile == batch.profile
            && live.sink == batch.sink
    }
}

extension AdminClient {
    /// The messages of a backup pass between the file and the node as they are, with any fields of a later release.
    var messages: Ocr_V1_Admin.Client<NodeTransport> { .init(wrapping: connection) }

    /// An adapted model of the cluster. Throws `model-missing` if it has none.
    func model(_ model: AdaptedModel) async throws -> ModelFile {
        var question = Ocr_V1_ModelRequest()
        question.model = model.description
        return try await messages.getModel(question) { response in
            var receiver = ModelFile.Receiver(of: model)
            for try await chunk in response.messages { try receiver.add(chunk) }
            return try receiver.finish()
        }
    }
}
