// The options, language and deadline that all recognition passes over one page share, and the choices that follow from
// them.

import ClusterModel

/// The settings for recognising one page: its number, language, model directory, profile, limits and deadline.
struct PageJob {
    /// In its file, from 1.
    let number: Int
    /// As the job names it, until `read(by:)`.
    var language: String
    let directory: String
    var profile: Profile
    let limits: RecognitionLimits
    /// Until when the page may be read.
    let deadline: ProcessorClock.Instant
    /// The models among which its language is chosen; none if the job names it.
    var candidates: [NamedModel] = []
    /// The models that read it, after `read(by:)`.
    var models: [NamedModel] = []
    /// Whether a fallback engine may need the page as it was decoded.
    var keepsPicture: Bool = false
    /// Told each engine before it reads.
    var used: (Engine) -> Void = { _ in }

    /// The same with the language and the models of an engine.
    func read(by engine: Engine) -> PageJob {
        var job: PageJob = self
        (job.language, job.models) = (engine.language, engine.namedModels)
        return job
    }

    var remaining: Duration { ProcessorClock.now.duration(to: deadline) }
    /// Whether one of the models takes `ch` for `<`.
    var repairsLigatures: Bool { models.contains(where: \.properties.needsLigatureRepair) }
    /// Fraktur loses what tells its letters apart when it becomes smaller.
    var mayShrink: Bool { profile.shrinks && !models.contains { $0.properties.script == "Fraktur" } }
    /// Whether the line model has the letters of all models.
    var suitsLineModel: Bool { models.allSatisfy(\.properties.suitsLineModel) }
    var keepsAccents: Bool { models.contains(where: \.properties.keepsAccents) }
}
