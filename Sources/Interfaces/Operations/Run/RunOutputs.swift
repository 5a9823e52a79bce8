// Finds the batch that a run with other formats has left, so that a new format costs no recognition.

import ClusterModel
import OCRClient
import PageFormats
import Reports
import Results

extension OperationContext {
    /// The outputs that a run asks for. They are part of its batch's identity, so it names those of an earlier batch if
    /// that one's results can give every document.
    ///
    /// - Parameter batchName: names the batch that the run would have with some outputs.
    func outputs(
        for kinds: [TreeKind], _ admin: AdminClient, batchName: ([Profile.Output]) async throws -> String
    ) async throws -> [Profile.Output] {
        let wanted: [Profile.Output] = kinds.map(\.preferredOutput)
        let batches: [BatchDetail] = try await admin.batches().batches
        var tried: Set<Set<Profile.Output>> = [Set(wanted + [.text])]
        let others: [[Profile.Output]] = batches.map(\.profile.outputs).filter { tried.insert(Set($0)).inserted }
        let names = Set(batches.map(\.counts.name))
        guard !others.isEmpty, try await !names.contains(batchName(wanted)) else { return wanted }
        // A node keeps an uploaded original only for a batch with PDF layers.
        let needsLayers: Bool = server != nil && kinds.contains(.pdf)
        for outputs in others where !needsLayers || outputs.contains(.pdfLayer) {
            let name: String = try await batchName(outputs)
            if names.contains(name), try await gives(kinds, batch: name, admin) { return outputs }
        }
        return wanted
    }

    /// Whether each result of a batch has its page models, or else the outputs that these documents are made of.
    private func gives(_ kinds: [TreeKind], batch: String, _ admin: AdminClient) async throws -> Bool {
        let visitor = RecordVisitor { record in
            guard let result = record.result, !result.hasModels else { return }
            let stored: [Profile.Output] = result.outputs.map(\.kind) + [.text]
            guard kinds.allSatisfy({ $0.isAvailable(in: result) && stored.contains($0.preferredOutput) }) else {
                throw RecordVisitor.Passed()
            }
        }
        do {
            try await readRecords(RecordQuery(batch: batch, acceptsPartial: true), from: admin, into: visitor)
            return true
        } catch is RecordVisitor.Passed {
            return false
        }
    }
}
