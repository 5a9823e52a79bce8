// What a submission leaves to the node: its language, its quality level, and the models that `auto` may use.

import AdminCodec
import ClusterModel
import NodeSupport
import Reports
import Wire

extension NodeFacts {
    /// The language of a submission that names none.
    package func defaultLanguage(for profile: Profile) -> String {
        profile.quality == .auto && detectsLanguage ? LanguageSpecification.automatic : defaultLanguage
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

extension Admissions {
    /// The models that a new batch records: those that all nodes have, so that each can do its jobs.
    func autoModels(for profile: Profile, language: String) async throws -> [String] {
        guard profile.quality == .auto else { return [] }
        let nodes: [Ocr_V1_NodeStatus] = try await questions.survey().nodes.values.map(\.node).filter {
            !$0.languages.isEmpty
        }
        let hasLineModel: Bool = !nodes.isEmpty && nodes.allSatisfy { NodeStatus($0).hasLineModel }
        let languages: [String] = (language == LanguageSpecification.automatic ? own.languages.installed() : []).filter
        { name in
            AdaptedModel(name) == nil && nodes.allSatisfy { $0.languages.contains(name) }
                && own.languages.complaint(about: name, models: profile.models) == nil
        }
        return languages + (hasLineModel ? [Profile.lineModel] : [])
    }
}
