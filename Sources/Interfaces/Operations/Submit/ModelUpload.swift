// Gives a node the adapted models that a command names. The node may run as another user or on another machine.

import ClusterModel
import NodeEngine
import OCRClient
import SystemSupport
import Wire

extension OperationContext {
    /// Uploads the adapted models of a language that this machine has, and returns the language with their digests.
    package func uploadModels(of language: String, _ admin: AdminClient) async throws -> String {
        guard var names = LanguageSpecification.written(language).flatMap(LanguageSpecification.names) else {
            return language
        }
        let files: [ModelFile?] = try await BlockingQueue("models").run { [names] in
            // A client needs neither models nor a readable configuration: the node then looks the names up.
            guard let directory = try? NodeSettings.tessdata(configuration()) else { return [] }
            return try names.map { name in
                if let file = try ModelStore.installed(name, in: directory) { return file }
                guard let model = AdaptedModel(name) else { return nil }
                return try ModelStore.installed(model.name, in: directory).flatMap { $0.model == model ? $0 : nil }
            }
        }
        guard files.contains(where: { $0 != nil }) else { return language }
        for case (let index, let file?) in files.enumerated() {
            try await admin.putModel(named: file.model.name, file.bytes)
            names[index] = file.model.description
        }
        return names.joined(separator: "+")
    }

    /// The same for the language and the rules of a submission.
    func uploadModels(of header: SubmitHeader, _ admin: AdminClient) async throws -> SubmitHeader {
        var header = header
        if let language = header.language { header.language = try await uploadModels(of: language, admin) }
        for (index, language) in header.ruleLanguages.enumerated() {
            header.ruleLanguages[index] = try await uploadModels(of: language, admin)
        }
        return header
    }
}
