// With which models this node recognises a language, as results name them, without loading one.

import ClusterModel
import OCR
import Synchronization
import WorkerPool

/// What results of this node will say about their models. Digests are computed once for each state of a model's file.
package final class ModelNames: Sendable {
    private struct Computed {
        let facts: ModelFileInfo
        let digest: String
    }

    private struct State {
        /// As results said: a model may bring others that the specification does not name.
        var learned: [Requirement: String] = [:]
        var computed: [Requirement: Computed] = [:]
        var lineModel: (location: LineModelLocation, digest: String)?
        var used: [String: String] = [:]
    }

    /// A language and the model set from which its model is needed.
    private struct Requirement: Hashable {
        let language: String
        let set: Profile.ModelSet
    }

    private let workers: WorkerPoolConfiguration
    private let state = Mutex(State())

    /// Specifications that are remembered; beyond them all are learned again.
    private static let learnedCount = 1_024

    init(_ workers: WorkerPoolConfiguration) { self.workers = workers }

    /// "deu:<16 hexadecimal digits>,eng:…", or the digest of all candidates where the language is to be found out; nil when a
    /// model is not there. Blocks while models are read (some 15 MB each).
    ///
    /// A guess until a result has come: then what it said.
    package func models(of language: String, profile: Profile) -> String? {
        guard var models = tesseractModels(of: language, profile: profile) else { return nil }
        if profile.needsLineModel {
            guard let digest = lineModelDigest else { return nil }
            models += ",\(LineModelFiles.name):\(digest)"
        }
        return LanguageSpecification.isAutomatic(language) ? LanguageCandidates.digest(ofModels: models) : models
    }

    /// Nil when it is not installed. Blocks while it is read.
    var lineModelDigest: String? {
        guard let location = workers.lineModel() else { return nil }
        if let known = state.withLock({ $0.lineModel }), known.location == location { return known.digest }
        guard let digest = try? LineModelFiles(directory: location.directory)?.read().digest else { return nil }
        state.withLock { $0.lineModel = (location, digest) }
        return digest
    }

    private func tesseractModels(of language: String, profile: Profile) -> String? {
        let (set, isAutomatic) = (profile.models, LanguageSpecification.isAutomatic(language))
        let hasDetector: Bool =
            (isAutomatic || profile.needsDetector) && ModelDirectory.hasOrientationModel(in: workers.tessdata)
        if isAutomatic {
            guard let directory = workers.directory(of: language, set) else { return nil }
            return models(LanguageCandidates.names(language, in: directory), set, withDetector: hasDetector)
        }
        if let learned = state.withLock({ $0.learned[Requirement(language: language, set: set)] }) {
            return hasDetector ? models([], set, withDetector: true).map { "\(learned),\($0)" } : learned
        }
        return LanguageSpecification.names(in: language).flatMap { models($0, set, withDetector: hasDetector) }
    }

    /// The detector of orientation and script is always that of the ordinary models.
    private func models(_ names: [String], _ set: Profile.ModelSet, withDetector: Bool) -> String? {
        var parts: [String] = []
        let requirements = names.map { Requirement(language: $0, set: set) }
        for requirement in requirements + (withDetector ? [Requirement(language: "osd", set: .fast)] : []) {
            guard let digest = digest(of: requirement) else { return nil }
            parts.append("\(requirement.language):\(digest)")
        }
        return parts.joined(separator: ",")
    }

    /// A worker of this node has recognised something.
    func learn(_ models: String, of language: String, profile: Profile) {
        guard !LanguageSpecification.isAutomatic(language) else { return }
        // The detector and the line model are named last, and have nothing to do with the language.
        var parts: [Substring] = models.split(separator: ",").dropLast(profile.needsLineModel ? 1 : 0)
        if profile.needsDetector, parts.last?.hasPrefix("osd:") == true { parts.removeLast() }
        let models: String = parts.joined(separator: ",")
        state.withLock { state in
            if state.learned.count >= Self.learnedCount { state.learned = [:] }
            state.learned[Requirement(language: language, set: profile.models)] = models
        }
    }

    /// The digests of the models with which this node has recognised pages, so that `status` can tell when nodes differ.
    /// By name: "deu", or "best/deu".
    var usedDigests: [String: String] { state.withLock { $0.used } }

    /// A page was recognised with a model. Blocks while a file that is new or has changed is read.
    func noteUse(of language: String, _ set: Profile.ModelSet) {
        guard let digest = digest(of: Requirement(language: language, set: set)) else { return }
        state.withLock { $0.used[set == .fast ? language : "\(set.rawValue)/\(language)"] = digest }
    }

    /// The digest of one model; nil when it is not there. Blocks while it is read.
    private func digest(of requirement: Requirement) -> String? {
        guard let directory = workers.directory(of: requirement.language, requirement.set),
            let facts = ModelDirectory.facts(of: requirement.language, in: directory)
        else { return nil }
        if let known = state.withLock({ $0.computed[requirement] }), known.facts == facts { return known.digest }
        guard let digest = try? ModelDirectory.digest(of: requirement.language, in: directory) else { return nil }
        state.withLock { $0.computed[requirement] = Computed(facts: facts, digest: digest) }
        return digest
    }
}
