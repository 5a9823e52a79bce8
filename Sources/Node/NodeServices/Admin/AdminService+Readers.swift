// Checks that some node has the fallback engine that a command names.

import ClusterModel
import Coordination
import Wire

extension AdminService {
    /// Throws when no node has a reader, or none that has it reads the language.
    func require(reader name: String, language: String) async throws {
        guard ReaderName.isValid(name) else {
            throw OperationError.badUsage("'\(name)' is not a valid name for a fallback engine")
        }
        let all = try await questions.survey().nodes.values.flatMap(\.node.readers)
        let named = all.filter { $0.name == name }
        guard !named.isEmpty else {
            let others = Set(all.map(\.name)).sorted().joined(separator: ", ")
            throw OperationError.refused(
                "reader-unknown", "no node has the fallback engine '\(name)'",
                hint: (others.isEmpty ? "" : "there is \(others); ")
                    + "run `node readers install paddle`, or configure one in [readers.NAME] of cluster.conf")
        }
        let names = (LanguageSpecification.names(in: AdaptedModel.removingDigests(from: language)) ?? []).filter {
            $0 != LanguageSpecification.automatic
        }
        guard named.contains(where: { $0.languages.isEmpty || names.allSatisfy($0.languages.contains) }) else {
            throw OperationError.refused(
                "reader-language", "the fallback engine \(name) does not support \(language)",
                hint: "submit it without --reader; --quality better reprocesses pages with Tesseract alone")
        }
    }

    /// Throws when the second pass of a new batch's reader cannot have its name.
    func requireReaderPass(of batch: String, reader: String) async throws {
        let name = Batch.readerPass(of: batch, reader: reader)
        if let complaint = BatchName.complaint(about: name) {
            throw OperationError.refused("batch-name", "the second pass would be called \(name): \(complaint)")
        }
        if try await own.batches(named: nil).contains(where: { $0.id.name == name && $0.improves?.name != batch }) {
            throw OperationError.refused(
                "batch-exists", "the fallback engine's pass needs the batch name \(name), which is already in use",
                hint: "submit to another --batch, or remove it: node batch rm \(name)")
        }
    }
}
