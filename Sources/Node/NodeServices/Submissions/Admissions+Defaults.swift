// What a submission leaves to the node: its language, its quality level, and the models that `auto` may use.

import AdminCodec
import ClusterModel
import NodeSupport
import Reports
import Wire

extension NodeFacts {
    /// The language of a submission that names none.
    package func defaultLanguage(for profile: Profile) -> String {
        !defaultLanguage.isEmpty ? defaultLanguage : profile.quality == .auto ? LanguageSpecification.automatic : "eng"
    }

    /// The options of a submission that names none, if it may continue work that was begun with `earlier`. Neither a
    /// default of `auto` nor a new model may recognise that work again.
    func defaultProfile(continuing earlier: Profile) -> Profile {
        var profile: Profile = defaultProfile
        if profile.quality == .auto, earlier.quality == .plain { profile.quality = .plain }
        profile.autoModels = earlier.autoModels
        return profile
    }
}

extension SinkLabel {
    /// The options of its batch, as far as it has them.
    var profile: Profile { Profile(pairs: (options ?? [:]).map(OptionPair.init)) ?? .standard }
}

extension ClusterSurvey {
    /// The names of the members that would leave every job of `Profile.Quality.auto` to the others.
    var nodesWithoutAuto: [String] { nodes.values.filter { !$0.node.knowsAuto }.map(\.node.name).sorted() }
}

extension Admissions {
    /// The models that a new batch records: those that all nodes have, so that each can do its jobs.
    func autoModels(for profile: Profile, language: String, _ survey: ClusterSurvey) -> [String] {
        guard profile.quality == .auto else { return [] }
        let nodes: [Ocr_V1_NodeStatus] = survey.nodes.values.map(\.node).filter { !$0.languages.isEmpty }
        let hasLineModel: Bool = !nodes.isEmpty && nodes.allSatisfy { NodeStatus($0).hasLineModel }
        let installed: [String] = language == LanguageSpecification.automatic ? own.languages.installed() : []
        let languages: [String] = installed.filter { name in
            AdaptedModel(name) == nil && nodes.allSatisfy { $0.languages.contains(name) }
                && own.languages.complaint(about: name, models: profile.models) == nil
        }
        return languages + (hasLineModel ? [Profile.lineModel] : [])
    }

    /// The models that a new batch would record, and that one at quality auto lacks.
    func newerModels(than batch: Batch) async throws -> [String] {
        guard batch.profile.quality == .auto else { return [] }
        let models: [String] = autoModels(for: batch.profile, language: batch.language, try await questions.survey())
        return models.filter { !batch.profile.autoModels.contains($0) }
    }

    /// Tells a submission that its batch has less than the default would now give; empty otherwise.
    func defaultsNote(for header: Ocr_V1_SubmitHeader, in batch: Batch) async throws -> String {
        let newer: [String] = try await newerModels(than: batch)
        guard newer.isEmpty else {
            return "the batch keeps the models that it began with; to use \(newer.joined(separator: ", ")) too, "
                + (header.exactOptions
                    ? "add --quality auto, which reads all files again" : "use `node redo --quality auto`")
        }
        guard !header.profile.namesQuality, facts.defaultProfile.quality == .auto, batch.profile.quality == .plain,
            let older = try await questions.survey().nodesWithoutAuto.first
        else { return "" }
        return
            "the batch is read at --quality plain; the default is auto once every node is upgraded, including \(older)"
    }
}
