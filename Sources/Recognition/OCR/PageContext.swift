// The options, language and deadline that all recognition passes over one page share, and the choices that follow from
// them.

import ClusterModel

/// The settings for recognising one page: its number, language, model directory, profile, limits and deadline.
struct PageContext {
    /// In its file, from 1.
    let number: Int
    /// Of the models, never automatic.
    let language: String
    let directory: String
    let profile: Profile
    let limits: RecognitionLimits
    /// Until when the page may be read.
    let deadline: ProcessorClock.Instant

    var remaining: Duration { ProcessorClock.now.duration(to: deadline) }
    /// Whether the model is read that takes `ch` for `<`.
    var hasFrakturModel: Bool { names.contains("frk") }
    /// Fraktur loses what tells its letters apart when it becomes smaller.
    var mayShrink: Bool { profile.shrinks && !names.contains { Self.frakturModels.contains($0) } }
    /// Whether the line model has the letters of all languages, and reads them as well as Tesseract does.
    var suitsLineModel: Bool { names.allSatisfy { Self.lineModelLanguages.contains(Substring($0)) } }
    /// The English model invents accents; the others know theirs better than the line model.
    var keepsAccents: Bool { language != "eng" }

    private var names: [String] { LanguageSpecification.names(in: language) ?? [] }
    private static let frakturModels: Set<String> = [
        "frk", "deu_latf", "deu_frak", "dan_frak", "slk_frak", "Fraktur", "script/Fraktur",
    ]
    private static let lineModelLanguages: Set<Substring> = Set(
        """
        afr bos cat ces cos cym dan deu eng est eus fin fra gle glg hrv hun ind isl ita lat lav lit ltz mlt nld nor oci \
        pol por slk slv spa sqi swe tur
        """.split(separator: " "))
}
