// The adapted models in a batch's location (docs/reference/formats.md#sink-layout).

import ClusterModel
import ImageSources
import Results
import Wire

extension SinkStorage {
    private static var modelFolder: String { "models" }

    /// Those that it lists.
    func models() async throws -> [AdaptedModel] {
        guard try await child(Self.modelFolder).hasEntries() else { return [] }
        var found: [AdaptedModel] = []
        try await child(Self.modelFolder).objects { found += $0.compactMap { AdaptedModel(fileName: $0.name) } }
        return found
    }

    /// Nil if it is absent or damaged.
    func model(_ model: AdaptedModel) async throws -> ModelFile? {
        try await contents("\(Self.modelFolder)/\(model.fileName)", limit: AdaptedModel.byteLimit)
            .flatMap { ModelFile(model, $0) }
    }

    func write(_ file: ModelFile) async throws {
        let held = try file.bytes.withUnsafeBytes { try OpenFile.holding($0) }
        try await write([Self.modelFolder, file.model.fileName].map { Array($0.utf8) }, from: held)
    }
}
