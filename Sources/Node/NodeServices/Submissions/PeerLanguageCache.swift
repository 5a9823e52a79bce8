// Languages that this node has no models for, and others have: jobs in them go there.

import AdminCodec
import ClusterModel
import NodeEngine
import NodeSupport
import Reports
import Synchronization
import Wire

/// Remembers for a while who can read what: a submission of many chunks asks the others once.
final class PeerLanguageCache: Sendable {
    private static let lifetime = Duration.seconds(30)
    private static let count = 1_024

    private let known = Mutex<[String: (isRead: Bool, until: ContinuousClock.Instant)]>([:])

    /// Whether another node reads a language; `ask` finds that out where it is not known.
    func isRead(_ language: String, _ ask: () async throws -> Bool) async rethrows -> Bool {
        if let answer = known.withLock({ $0[language] }), .now < answer.until { return answer.isRead }
        let isRead = try await ask()
        known.withLock { known in
            if known.count >= Self.count { known = [:] }
            known[language] = (isRead, .now + Self.lifetime)
        }
        return isRead
    }
}

extension Admissions {
    /// What is wrong with a language; nil when this node or another one has its models.
    package func complaint(
        about specification: String, models: Profile.ModelSet
    ) async throws -> (message: String, hint: String)? {
        guard let complaint = own.languages.complaint(about: specification, models: models) else { return nil }
        // Nobody tells which models of tessdata_best he has.
        guard models == .fast, let names = LanguageSpecification.names(in: specification) else { return complaint }
        let wanted = names.filter { $0 != LanguageSpecification.automatic }
        let isRead = try await foreignLanguages.isRead(specification) {
            try await questions.survey().nodes.contains { id, report in
                id != facts.id && wanted.allSatisfy { report.node.languages.contains($0) }
            }
        }
        return isRead ? nil : complaint
    }

    /// Refuses a language whose models no node has.
    func require(language: String, models: Profile.ModelSet) async throws {
        if let complaint = try await complaint(about: language, models: models) {
            throw OperationError.missingLanguage(complaint)
        }
    }

    /// Refuses a profile that needs a model which this node lacks. For the line model, another node will do.
    func requireModels(for profile: Profile) async throws {
        var wanted: Profile = profile
        if let model = profile.requiredLineModel, !own.languages.lineModels().contains(model),
            try await questions.survey().nodes.values.contains(where: { NodeStatus($0.node).has(lineModel: model) })
        {
            (wanted.quality, wanted.autoModels) = (profile.quality == .best ? .better : profile.quality, [])
        }
        guard let complaint = own.languages.complaint(about: wanted) else { return }
        throw OperationError.refused("model-not-installed", complaint.message, hint: complaint.hint)
    }

    /// The languages and quality levels that a submission with the default models can ask for.
    package func installedChoices() async throws -> (languages: [String], qualities: [Profile.Quality]) {
        let others: [String] = try await questions.survey().nodes.values.flatMap(\.node.languages)
        let models: Profile.ModelSet = facts.defaultProfile.models
        let languages: [String] = Set(others + [LanguageSpecification.automatic]).sorted().filter {
            models == .fast && others.contains($0) || own.languages.complaint(about: $0, models: models) == nil
        }
        var qualities: [Profile.Quality] = []
        for quality in Profile.Quality.allCases where (try? await requireModels(for: Profile(quality: quality))) != nil
        {
            qualities.append(quality)
        }
        return (languages, qualities)
    }

    /// A language as somebody has written it, in the names of models, where nodes have these: "de" is deu, and an adapted
    /// model gets its digest. What is wrong with it otherwise.
    package func read(
        language text: String, models: Profile.ModelSet, in scope: ModelScope = .cluster
    ) async throws -> (specification: String, complaint: (message: String, hint: String)?) {
        var written = LanguageSpecification.written(text) ?? text
        do {
            if models == .fast { written = try await self.models.pinned(written, in: scope) }
            try await self.models.requireUnique(written, in: scope)
        } catch let error as OperationError where error.kind == .refused {
            return (written, (error.message, error.hint))
        }
        guard let complaint = try await complaint(about: written, models: models) else { return (written, nil) }
        guard let meant = LanguageWords.specification(written, installed: own.languages.installed()) else {
            return (written, complaint)
        }
        let other = try await self.complaint(about: meant, models: models)
        return (meant, other.map { ("'\(written)' is \(meant), and \($0.message)", $0.hint) })
    }
}
