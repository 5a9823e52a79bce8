// What happens to a page between decoding and recognition where the job asks for it: it is turned upright, its lines are
// levelled, and its language is found out.
//
// Invariants:
// - What is found depends on the page, the options and the models only, never on pages before.
// - Each step examines a bounded part of the page: at most 250 letters, a small copy, a few lines.

import CTesseract
import ClusterModel

extension Recogniser {
    /// How a page is to be recognised.
    struct PreparedPage {
        var language: String
        /// Nil where nothing was to be found out.
        var findings: PageFindings?
    }

    private enum Bounds {
        /// From this confidence on, a script other than Latin is trusted.
        static let certainScript: Float = 10
        /// Lines that are read to choose between scripts, and between languages: the few, and all if those are
        /// inconclusive.
        static let scriptLineCount = 4
        static let languageLineCounts = [3, 4, 6, 8, 10, 14]
        /// Function words of the first few lines that say this much, and twice as much as for any other language, suffice.
        static let earlyScore = 2.0
        /// The least that function words must say, and how close the next language may come.
        static let clearScore = 1.0
        static let closeScore = 0.7
        /// Halves whose lines differ by less are one page.
        static let facingDegrees: Float = 1
    }

    /// Turns and straightens a page, and finds its language, as far as the job asks for it.
    ///
    /// - Throws: what fails the job: `languageUnavailable`, `outOfMemory`, `timeout`, `engineError`.
    func prepare(
        _ page: inout DecodedPage, language: String, in directory: String, profile: Profile,
        deadline: ProcessorClock.Instant
    ) throws(Failure) -> PreparedPage {
        let isAutomatic = LanguageSpecification.isAutomatic(language)
        guard isAutomatic || profile.rotatesPages || profile.deskews else {
            return PreparedPage(language: language, findings: nil)
        }
        var findings = PageFindings()
        let candidates = isAutomatic ? LanguageCandidates.models(language, in: directory) : []
        if isAutomatic, candidates.isEmpty {
            throw Failure(.languageUnavailable, "no language is installed in \(directory)")
        }
        var detection: OrientationDetector.Detection?
        var body: PageBody?
        if isAutomatic || profile.rotatesPages {
            let reader = isAutomatic ? Self.choices(candidates, nil)[0][0].name : language
            let sample = PageSample(body: try PageBody(page), reader: reader, directory: directory, deadline: deadline)
            detection = try turnUpright(&page, sample, choosingAmong: candidates)
            if detection?.quarterTurns == 0 { body = sample.body }
            findings.script = detection?.script
            findings.scriptConfidence = detection?.scriptConfidence ?? 0
            findings.orientationConfidence = detection?.confidence ?? 0
        }
        if profile.deskews { findings.skewDegrees = try deskew(&page) }
        guard isAutomatic else { return PreparedPage(language: language, findings: findings) }
        let choices = Self.choices(candidates, detection)
        var found = choices[0][0].name
        if choices.count > 1 || choices[0].count > 1 {
            let level: PageBody = if let body, findings.skewDegrees == 0 { body } else { try PageBody(page) }
            found = try self.language(
                of: page, among: choices,
                PageSample(body: level, reader: found, directory: directory, deadline: deadline))
        }
        findings.language = found
        return PreparedPage(language: found, findings: findings)
    }

    // MARK: Skew

    /// Levels the lines of a page, and those of facing pages separately. Returns the degrees, of facing pages their mean.
    private func deskew(_ page: inout DecodedPage) throws(Failure) -> Float {
        let sketch = try PageSketch(page)
        if let gutter = sketch.gutter, gutter < page.width {
            var left: DecodedPage = try page.columns(0..<gutter)
            var right: DecodedPage = try page.columns(gutter..<page.width)
            if let first = try PageSketch(left).measuredDegrees, let second = try PageSketch(right).measuredDegrees,
                abs(first - second) >= Bounds.facingDegrees
            {
                if abs(first) >= Bounds.facingDegrees / 4 { try left.straighten(degrees: first) }
                if abs(second) >= Bounds.facingDegrees / 4 { try right.straighten(degrees: second) }
                try page.replace(byLeft: left, right: right)
                return ((first + second) * 50).rounded() / 100
            }
        }
        guard let degrees = sketch.skewDegrees else { return 0 }
        try page.straighten(degrees: degrees)
        return degrees
    }

    // MARK: Language

    /// The candidates of each script that the page may be in, the likeliest first. None is empty.
    static func choices(_ candidates: [NamedModel], _ detection: OrientationDetector.Detection?) -> [[NamedModel]] {
        let script = detection?.script ?? "Latin"
        func written(in script: String) -> [NamedModel] {
            candidates.filter { $0.properties.script == script }
        }
        var choices = [written(in: script)]
        // Where the detector errs, it takes Latin for something else.
        let isCertain = (detection?.scriptConfidence ?? 0) >= Bounds.certainScript
        if script != "Latin", !isCertain || choices[0].isEmpty { choices.append(written(in: "Latin")) }
        choices.removeAll(where: \.isEmpty)
        return choices.isEmpty ? [candidates] : choices
    }

    /// Reads a few lines with one language of each script, and decides by what can be read and by its function words.
    private func language(of page: borrowing DecodedPage, among choices: [[NamedModel]], _ sample: PageSample)
        throws(Failure) -> String
    {
        var (models, mostLetters) = (choices[0], 0.0)
        for choice in choices where choices.count > 1 {
            let letters = try read(Bounds.scriptLineCount, of: page, sample, language: choice[0].name).letters
            if letters > mostLetters { (models, mostLetters) = (choice, letters) }
        }
        let languages = models.map(\.name)
        let bases = models.map(\.properties.base)
        guard languages.count > 1, bases.contains(where: FunctionWords.has) else { return languages[0] }
        var reading = LineReading()
        var (scores, order, lineCount): ([Double], [Int], Int) = ([], [], 0)
        for count in Bounds.languageLineCounts {
            lineCount = count
            reading = try read(count, of: page, sample, language: languages[0])
            scores = FunctionWords.scores(of: reading.text, among: bases)
            order = scores.indices.sorted { (-scores[$0], $0) < (-scores[$1], $1) }
            if scores[order[0]] >= max(Bounds.earlyScore, 2 * scores[order[1]]) { return languages[order[0]] }
        }
        let first = order[0]
        guard scores[first] > 0 else { return languages[0] }
        let close = order.prefix(3).filter { scores[$0] >= Bounds.closeScore * scores[first] }
        if close.count == 1, scores[first] >= Bounds.clearScore { return languages[first] }
        // Too close: whose dictionary has more of the words. The reader stays in the race, for a page of names.
        var winner = (language: languages[0], letters: reading.knownLetters)
        for position in close where position != 0 {
            let letters = try read(lineCount, of: page, sample, language: languages[position]).knownLetters
            if letters > winner.letters { winner = (languages[position], letters) }
        }
        return winner.language
    }
}
