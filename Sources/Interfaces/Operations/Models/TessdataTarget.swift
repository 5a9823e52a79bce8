// Where `node models install` puts Tesseract's models (docs/guides/models.md#where-models-are-kept).

import ClusterConfiguration
import ClusterModel
import OCR

/// The directory that receives models of a set. Workers use one directory per set, so a new one takes over the models of the old.
struct TessdataTarget: Sendable {
    let set: Profile.ModelSet
    let directory: String
    /// The directory that is in use until `directory` has models; nil if it is the same, or there is none.
    let replaced: String?
    /// The directory of the standard models, which need not exist yet.
    let standard: String

    /// Blocks. Throws `OperationError`.
    init(_ set: Profile.ModelSet, _ configuration: NodeConfiguration) throws {
        self.set = set
        guard set == .fast else {
            standard = try NodeSettings.tessdata(configuration)
            directory = NodeSettings.optionalModels(configuration, tessdata: standard).bestInstallDirectory
            replaced = nil
            return
        }
        let (configured, models): (String, String) = (configuration.ocr.tessdata, configuration.ocr.modelDirectory)
        let used: String? = try? NodeSettings.tessdata(configuration)
        if !configured.isEmpty {
            directory = used ?? configured
        } else if let named = ModelDirectory.namedByEnvironment {
            directory = ModelDirectory.fromEnvironment ?? named
        } else if let used, models.isEmpty, ModelDirectory.isWritable(used) {
            directory = used
        } else {
            directory = OptionalModels.ownTessdata(directory: models)[0]
        }
        replaced = used == directory ? nil : used
        standard = used ?? directory
    }

    /// Whether a model is installed already. Blocks.
    func has(_ language: String) -> Bool { ModelDirectory.facts(of: language, in: replaced ?? directory) != nil }
}
