// The options, language and deadline that all recognition passes over one page share, and the choices that follow from
// them.

import ClusterModel

/// The settings for recognising one page: its number, language, model directory, profile, limits and deadline.
struct PageContext {
    /// In its file, from 1.
    let number: Int
    /// Of the models, never automatic.
    let language: String
    let models: [NamedModel]
    let directory: String
    let profile: Profile
    let limits: RecognitionLimits
    /// Until when the page may be read.
    let deadline: ProcessorClock.Instant

    var remaining: Duration { ProcessorClock.now.duration(to: deadline) }
    /// Whether one of the models takes `ch` for `<`.
    var repairsLigatures: Bool { models.contains(where: \.properties.needsLigatureRepair) }
    /// Fraktur loses what tells its letters apart when it becomes smaller.
    var mayShrink: Bool { profile.shrinks && !models.contains { $0.properties.script == "Fraktur" } }
    /// Whether the line model has the letters of all models.
    var suitsLineModel: Bool { models.allSatisfy(\.properties.suitsLineModel) }
    var keepsAccents: Bool { models.contains(where: \.properties.keepsAccents) }
}
