// The models of this machine, and what to tell a user who asks for others.

import ClusterModel
import OCR
import WorkerPool

/// The models in the directories of a node, as submissions are checked against them.
package struct InstalledLanguages: Sendable {
    /// Models that a message names.
    private static let shownCount = 40

    private let workers: WorkerPoolConfiguration
    private var directory: String { workers.tessdata }
    private var best: String? { workers.bestTessdata() }

    private let store: ModelStore?

    /// - Parameter store: the adapted models of a running node.
    package init(_ workers: WorkerPoolConfiguration, store: ModelStore? = nil) {
        (self.workers, self.store) = (workers, store)
    }

    /// Names of installed models, sorted.
    package func installed() -> [String] {
        ModelDirectory.installed(in: directory).union(store?.held.map(\.description) ?? []).sorted()
    }

    /// Those of `Profile.lineModels` that are installed.
    package func lineModels() -> [String] { workers.lineModel()?.names ?? [] }

    /// Why a specification cannot be used with a set of models and what to do about it; nil when it can.
    package func complaint(about specification: String, models: Profile.ModelSet) -> (message: String, hint: String)? {
        guard let names = LanguageSpecification.names(in: specification) else {
            return ("'\(specification)' is not valid", "join language codes with '+', for example deu+eng")
        }
        for model in AdaptedModel.all(in: specification) {
            guard models == .fast else {
                return ("the adapted model \(model.name) has no tessdata_best version", "use --model fast")
            }
            if store?.held.contains(model) != true { return Self.complaint(aboutMissing: model) }
        }
        let isAutomatic = LanguageSpecification.isAutomatic(specification)
        guard let directory = models == .best ? best : directory else {
            return (
                "no tessdata_best models are installed",
                "run `node models install best LANGUAGE` on each node, or set their directory: [ocr] tessdata_best"
            )
        }
        let installed = ModelDirectory.installed(in: directory)
        let missing = names.dropFirst(isAutomatic ? 1 : 0).filter { !installed.contains($0) && AdaptedModel($0) == nil }
        guard !missing.isEmpty else {
            return names.filter(installed.contains).compactMap { name in
                Self.defect(of: name, in: directory).map {
                    ($0, models.installHint(for: [name], in: directory, replacing: true))
                }
            }.first
        }
        let list = missing.map { "'\($0)'" }.joined(separator: ", ")
        let meant = missing.map { name in
            LanguageWords.isModel(name) ? [name] : LanguageWords.models(for: name, installed: installed.sorted())
        }
        let question =
            zip(missing, meant).contains { $0 != $1.first }
            ? meant.map { $0.joined(separator: " or ") }.filter { !$0.isEmpty }.joined(separator: ", ") : ""
        let absent: [String] = Set(meant.joined()).subtracting(installed).sorted()
        let fixes = [
            question.isEmpty ? nil : "did you mean \(question)?",
            absent.isEmpty ? nil : models.installHint(for: absent, in: directory),
            absent.isEmpty || models == .best || ModelDirectory.isWritable(directory)
                ? nil : "restart the node if that installs into another directory",
            "installed: \(installed.sorted().prefix(Self.shownCount).joined(separator: ", "))"
                + (installed.count > Self.shownCount ? ", …" : ""),
        ]
        return (
            "the model for \(list) is not installed in \(directory)",
            fixes.compactMap(\.self).joined(separator: "; ")
        )
    }

    /// The same of a profile, where it needs a model besides those of languages.
    package func complaint(about profile: Profile) -> (message: String, hint: String)? {
        if profile.requiresDetector, !ModelDirectory.hasOrientationModel(in: directory) {
            return missingDetector(
                profile.rotatesPages ? "--rotate-pages" : "--quality \(profile.quality.rawValue)", in: directory)
        }
        if let model = profile.requiredLineModel, !lineModels().contains(model) {
            let need: String =
                profile.quality == .best ? "--quality best needs the line model" : "the batch uses the model '\(model)'"
            return (
                "\(need), which is not installed",
                "run `node models install \(model)` on each node; no restart is needed"
            )
        }
        // Tesseract looks for it beside the models of the language.
        guard [1, 12].contains(profile.pageSegmentationMode),
            let directory = profile.models == .best ? best : directory,
            !ModelDirectory.hasOrientationModel(in: directory)
        else { return nil }
        return missingDetector("--psm \(profile.pageSegmentationMode)", in: directory, models: profile.models)
    }

    private func missingDetector(_ option: String, in directory: String, models: Profile.ModelSet = .fast) -> (
        message: String, hint: String
    ) {
        (
            "\(option) needs the osd model, which is not installed in \(directory)",
            models.installHint(for: ["osd"], in: directory)
        )
    }
}

extension Profile.ModelSet {
    /// The command that adds models of this set to its directory, or replaces damaged ones.
    package func installHint(for languages: [String], in directory: String, replacing: Bool = false) -> String {
        self == .best
            ? "run `node models install best \(languages.joined(separator: " "))`"
            : ModelDirectory.installHint(for: languages, in: directory, replacing: replacing)
    }
}

extension InstalledLanguages {
    /// What to tell a user about an adapted model that cannot be fetched.
    package static func complaint(aboutMissing model: AdaptedModel) -> (message: String, hint: String) {
        (
            "no reachable node or sink has the model \(model)",
            "submit from a machine that has it, or install it on any node with `node models install fast --from DIR`"
        )
    }

    /// Why a model that a directory lists cannot be loaded, as far as its header shows.
    package static func defect(of name: String, in directory: String) -> String? {
        guard !ModelDirectory.isComplete(name, in: directory) else { return nil }
        let isDangling: Bool = ModelDirectory.facts(of: name, in: directory) == nil
        return "the model \(ModelDirectory.path(of: name, in: directory)) is "
            + (isDangling ? "a broken symbolic link" : "damaged or unreadable")
    }

    /// The first of a profile's variables that the installed Tesseract does not take.
    package static func invalidVariable(in profile: Profile) -> String? { Recogniser.invalidVariable(in: profile) }
}
