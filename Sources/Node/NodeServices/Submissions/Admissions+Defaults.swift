// What a submission leaves to the node: its language, its quality level, and the models that `auto` may use.

import AdminCodec
import ClusterModel
import NodeEngine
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
    /// The models that a new batch records: those of this node that half of all nodes have. The others leave its jobs, so
    /// that one machine with fewer models does not spoil the text.
    func autoModels(for profile: Profile, _ survey: ClusterSurvey) -> [String] {
        guard profile.quality == .auto else { return [] }
        let nodes: [Ocr_V1_NodeStatus] = survey.nodes.values.map(\.node).filter { !$0.languages.isEmpty }
        func isCommon(_ has: (Ocr_V1_NodeStatus) -> Bool) -> Bool { 2 * nodes.count(where: has) >= nodes.count }
        let lineModels: [String] = Profile.lineModels.filter { name in
            survey.nodes[facts.id].map { NodeStatus($0.node).has(lineModel: name) } == true
                && isCommon { NodeStatus($0).has(lineModel: name) }
        }
        return ownLanguages(for: profile).filter { name in isCommon { $0.languages.contains(name) } } + lineModels
    }

    private func ownLanguages(for profile: Profile) -> [String] {
        own.languages.installed().filter {
            AdaptedModel($0) == nil && own.languages.complaint(about: $0, models: profile.models) == nil
        }
    }

    /// Refuses to detect languages among recorded ones that no node has, as when a sink is resumed elsewhere.
    func requireRecordedLanguages(of profile: Profile) async throws {
        var missing: [String] = []
        for name in profile.autoLanguages where try await complaint(about: name, models: profile.models) != nil {
            missing.append(name)
        }
        guard !missing.isEmpty else { return }
        throw OperationError.refused(
            "language-not-installed", "the batch also detects \(missing.joined(separator: ", ")), which no node has",
            hint:
                "run `node models install \(profile.models.rawValue) \(missing.joined(separator: " "))`, or name a --language"
        )
    }

    /// The models that a new batch would use, and that one at quality auto lacks.
    func newerModels(than batch: Batch) async throws -> [String] {
        guard batch.profile.quality == .auto else { return [] }
        let languages: [String] =
            batch.language == LanguageSpecification.automatic ? ownLanguages(for: batch.profile) : []
        let unused: Set<String> = Set(languages + own.languages.lineModels()).subtracting(batch.profile.autoModels)
        // A new batch records only models of this node, so the others need not be asked.
        guard !unused.isEmpty else { return [] }
        return autoModels(for: batch.profile, try await questions.survey()).filter(unused.contains)
    }

    /// Tells a submission that its batch has less than the default would now give; empty otherwise.
    func defaultsNote(for header: Ocr_V1_SubmitHeader, in batch: Batch) async throws -> String {
        let newer: [String] = try await newerModels(than: batch)
        guard newer.isEmpty else {
            return "the batch keeps the models that it began with; to use \(newer.joined(separator: ", ")) too, "
                + (header.exactOptions
                    ? "add --quality auto, which reads all files again"
                    : "use `node redo --below-accuracy 100 --quality auto`")
        }
        if batch.profile.quality == .auto, batch.language == LanguageSpecification.automatic {
            let rare: [String] = ownLanguages(for: batch.profile).filter { !batch.profile.autoModels.contains($0) }
            return rare.isEmpty ? "" : "the batch does not use \(rare.joined(separator: ", ")), which most nodes lack"
        }
        guard !header.profile.namesQuality, facts.defaultProfile.quality == .auto, batch.profile.quality == .plain,
            let older = try await questions.survey().nodesWithoutAuto.first
        else { return "" }
        return
            "the batch is read at --quality plain; the default is auto once every node is upgraded, including \(older)"
    }
}
