// Whether this node has the models of a language: the core asks for every job that comes, and models are files.

internal import ClusterModel
internal import Coordination
import OCR
import Synchronization

/// Remembers each answer for a moment: a language that is installed is taken up within a second.
final class ReadableLanguages: Sendable {
    struct Question: Hashable {
        let language: String
        let models: Profile.ModelSet
    }

    private struct Answer {
        let isReadable: Bool
        /// Models that are installed, but whose files cannot be opened.
        let unreadable: [String]
        /// What `auto` chooses from.
        let candidates: [String]
        let at: ContinuousClock.Instant
    }

    private static let validity = Duration.seconds(1)
    /// Languages and combinations of them; those of a submission are few.
    private static let answerLimit = 1_000

    private let directories: [Profile.ModelSet: String]
    private let answers = Mutex<[Question: Answer]>([:])

    /// - Parameter directories: of the models of each set; none for those that are not there.
    init(_ directories: [Profile.ModelSet: String]) { self.directories = directories }

    func contains(_ language: String, _ models: Profile.ModelSet) -> Bool { answer(language, models).isReadable }

    /// The languages among which an automatic specification chooses.
    func candidates(of language: String, _ models: Profile.ModelSet) -> [String] { answer(language, models).candidates }

    /// Models that jobs have asked for, and whose files exist but cannot be opened.
    var unreadable: [Question] {
        let asked = answers.withLock { answers in answers.filter { !$0.value.unreadable.isEmpty }.map(\.key) }
        return asked.flatMap { question in
            answer(question.language, question.models).unreadable.map {
                Question(language: $0, models: question.models)
            }
        }
    }

    /// Makes the next answers look at the files again.
    func forget() { answers.withLock { answers in answers = answers.filter { !$0.value.unreadable.isEmpty } } }

    private func answer(_ language: String, _ models: Profile.ModelSet) -> Answer {
        let question = Question(language: language, models: models)
        return answers.withLock { answers in
            let now = ContinuousClock.now
            if let known = answers[question], now - known.at < Self.validity { return known }
            let answer = look(for: language, in: directories[models], at: now)
            if answers.count >= Self.answerLimit { answers = [:] }
            answers[question] = answer
            return answer
        }
    }

    private func look(for language: String, in directory: String?, at now: ContinuousClock.Instant) -> Answer {
        guard let directory, language != JobNeed.documentFont else {
            let hasFont = directory.map { ModelDirectory.hasDocumentFont(in: $0) } ?? false
            return Answer(isReadable: hasFont, unreadable: [], candidates: [], at: now)
        }
        let missing = ModelDirectory.missing(specification: language, in: directory)
        let isAutomatic = LanguageSpecification.isAutomatic(language)
        return Answer(
            isReadable: missing.isEmpty,
            unreadable: missing.filter { ModelDirectory.facts(of: $0, in: directory) != nil },
            candidates: isAutomatic ? LanguageCandidates.names(language, in: directory) : [], at: now)
    }
}
