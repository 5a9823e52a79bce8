// The adapted models in a batch's location (docs/reference/formats.md#sink-layout).

import ClusterModel
import Wire

extension SinkStorage {
    private static var modelFolder: String { "models" }

    /// The files in the folder of models.
    func modelFiles() async throws -> [SinkObject] {
        var found: [SinkObject] = []
        try await objects(below: Self.modelFolder) { found += $0 }
        return found
    }

    /// Those that it lists.
    func models() async throws -> [AdaptedModel] {
        try await modelFiles().compactMap {
            AdaptedModel(fileName: String($0.name.trimmingPrefix(Self.modelFolder + "/")))
        }
    }

    /// Nil if it is absent or damaged.
    func model(_ model: AdaptedModel) async throws -> ModelFile? {
        try await contents("\(Self.modelFolder)/\(model.fileName)", limit: AdaptedModel.byteLimit)
            .flatMap { ModelFile(model, $0) }
    }

    /// The same as a listing shows it. Downloads it only if it is not among the files that are known to be intact.
    func intactFile(of model: AdaptedModel, known: Set<SinkObject>) async throws -> SinkObject? {
        guard let file = try await modelFiles().first(where: { $0.name == "\(Self.modelFolder)/\(model.fileName)" }),
            !file.isArchived
        else { return nil }
        if known.contains(file) { return file }
        return try await self.model(model) == nil ? nil : file
    }

    func write(_ file: ModelFile) async throws -> SinkObject {
        try await write(file.model.fileName, in: Self.modelFolder, file.bytes)
    }
}
