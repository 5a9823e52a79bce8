// What happens to a page between decoding and recognition where the job asks for it: it is turned upright, its lines are
// levelled, and its language is found out.
//
// Invariants:
// - What is found depends on the page, the options and the models only, never on pages before.
// - Each step examines a bounded part of the page: at most 250 letters, a small copy, a few lines.

import CTesseract
import ClusterModel
import PageFormats
import PageModel

extension Recogniser {
    /// How a page is to be recognised.
    struct PreparedPage {
        var language: String
        /// Nil where nothing was to be found out.
        var findings: PageFindings?
        /// Whether a few of its lines have read so well that it may need no enhancement. Only at `auto`.
        var isClean: Bool = false
    }

    private enum Bounds {
        /// Below the detector's certainty, a script other than Latin must lead by this factor, with this share of confident letters.
        static let otherScriptLead: Double = 1.05
        static let otherScriptShare: Double = 0.2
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
        /// A page seems clean if `LineReading.letters` has this share of the characters of so many lines.
        static let cleanLineCount: Int = 2
        static let cleanShare: Double = 0.8
        /// Unless it is asked to, `auto` leaves less skew to the enhanced passes, because rotation blurs.
        static let autoSkewDegrees: Float = 2
    }

    /// Turns and straightens a page, and finds its language, as far as the job asks for it.
    ///
    /// - Throws: what fails the job: `languageUnavailable`, `outOfMemory`, `timeout`, `engineError`.
    func prepare(_ page: inout DecodedPage, _ job: PageJob) throws(Failure) -> PreparedPage {
        let (language, profile) = (job.language, job.profile)
        let (isAutomatic, isNeeded) = (LanguageSpecification.isAutomatic(language), Cascade(profile).prepares)
        guard isAutomatic || isNeeded || profile.rotatesPages || profile.deskews else {
            return PreparedPage(language: language, findings: nil)
        }
        var findings = PageFindings()
        let candidates = job.candidates
        if isAutomatic, candidates.isEmpty {
            throw Failure(.languageUnavailable, "no language is installed in \(job.directory)")
        }
        var detection: OrientationDetector.Detection?
        var body: PageBody?
        var isClean: Bool = false
        if isAutomatic || isNeeded || profile.rotatesPages {
            let reader = isAutomatic ? Self.choices(candidates, nil)[0][0].name : language
            let sample = PageSample(body: try PageBody(page), reader: reader, job: job)
            detection = try turnUpright(&page, sample, choosingAmong: candidates)
            if detection?.quarterTurns == 0 { body = sample.body }
            if isNeeded, body != nil { isClean = try seemsClean(page, sample) }
            findings.script = detection?.script
            findings.scriptConfidence = detection?.scriptConfidence ?? 0
            findings.orientationConfidence = detection?.confidence ?? 0
        }
        if profile.deskews || isNeeded && !isClean {
            findings.skewDegrees = try deskew(&page, from: profile.deskews ? 0 : Bounds.autoSkewDegrees)
        }
        guard isAutomatic else { return PreparedPage(language: language, findings: findings, isClean: isClean) }
        let choices = Self.choices(candidates, detection)
        var found = choices[0][0].name
        if choices.count > 1 || choices[0].count > 1 {
            let level: PageBody = if let body, findings.skewDegrees == 0 { body } else { try PageBody(page) }
            let sample = PageSample(body: level, reader: found, job: job)
            var isOpen: Bool = !isClean || choices.count > 1
            if !isOpen { isOpen = try suggestsOther(thanFirstOf: choices[0], on: page, sample) }
            if isOpen {
                found = try self.language(
                    of: page, among: choices, sample, isProvisional: Cascade(profile).checksLanguage)
                if isNeeded, level === body { isClean = try seemsClean(page, sample, language: found) }
            }
        }
        findings.language = found
        return PreparedPage(language: found, findings: findings, isClean: isClean)
    }

    /// Also true for a page without lines.
    private func seemsClean(_ page: borrowing DecodedPage, _ sample: PageSample, language: String? = nil)
        throws(Failure) -> Bool
    {
        try read(Bounds.cleanLineCount, of: page, sample, language: language).isConfident(Bounds.cleanShare)
    }

    // MARK: Skew

    /// Levels the lines of a page, and those of facing pages separately. Returns the degrees, of facing pages their mean.
    private func deskew(_ page: inout DecodedPage, from leastDegrees: Float) throws(Failure) -> Float {
        let sketch = try PageSketch(page)
        if let gutter = sketch.gutter, gutter < page.width {
            var left: DecodedPage = try page.columns(0..<gutter)
            var right: DecodedPage = try page.columns(gutter..<page.width)
            if let first = try PageSketch(left).measuredDegrees, let second = try PageSketch(right).measuredDegrees,
                abs(first - second) >= max(Bounds.facingDegrees, leastDegrees)
            {
                if abs(first) >= Bounds.facingDegrees / 4 { try left.straighten(degrees: first) }
                if abs(second) >= Bounds.facingDegrees / 4 { try right.straighten(degrees: second) }
                try page.replace(byLeft: left, right: right)
                return ((first + second) * 50).rounded() / 100
            }
        }
        guard let degrees = sketch.skewDegrees, abs(degrees) >= leastDegrees else { return 0 }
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
        let isCertain = (detection?.scriptConfidence ?? 0) >= OrientationDetector.certainScript
        if script != "Latin", !isCertain || choices[0].isEmpty { choices.append(written(in: "Latin")) }
        choices.removeAll(where: \.isEmpty)
        return choices.isEmpty ? [candidates] : choices
    }

    /// Whether the lines that have been read have more function words of another language.
    private func suggestsOther(thanFirstOf models: [NamedModel], on page: borrowing DecodedPage, _ sample: PageSample)
        throws(Failure) -> Bool
    {
        let text: String = try read(Bounds.cleanLineCount, of: page, sample).text
        let scores: [Double] = FunctionWords.scores(of: text, among: models.map(\.properties.base))
        return scores.contains { $0 > scores[0] }
    }

    /// Reads a few lines with one language of each script, and decides by what can be read and by its function words.
    ///
    /// - Parameter isProvisional: whether `otherLanguage` will check the choice. English then gives way only to clear evidence.
    private func language(
        of page: borrowing DecodedPage, among choices: [[NamedModel]], _ sample: PageSample, isProvisional: Bool
    ) throws(Failure) -> String {
        var models: [NamedModel] = choices[0]
        if choices.count > 1 {
            let other: LineReading = try read(Bounds.scriptLineCount, of: page, sample, language: models[0].name)
            // An English model would lose to one of Fraktur on any page with umlauts.
            let rival: NamedModel =
                choices[1].first { $0.properties.base == models[0].properties.base } ?? choices[1][0]
            let latin: LineReading = try read(Bounds.scriptLineCount, of: page, sample, language: rival.name)
            // Some model makes a few letters of any handwriting.
            if Bounds.otherScriptLead * latin.letters >= other.letters || !other.isConfident(Bounds.otherScriptShare) {
                models = choices[1]
            }
        }
        let languages = models.map(\.name)
        let bases = models.map(\.properties.base)
        guard languages.count > 1, bases.contains(where: FunctionWords.has) else { return languages[0] }
        var reading = LineReading()
        var (scores, order, lineCount): ([Double], [Int], Int) = ([], [], 0)
        for count in Bounds.languageLineCounts {
            lineCount = count
            reading = try read(count, of: page, sample, language: languages[0])
            scores = FunctionWords.scores(of: reading.text, among: bases, countsRepeats: !isProvisional)
            order = scores.indices.sorted { (-scores[$0], $0) < (-scores[$1], $1) }
            if scores[order[0]] >= max(Bounds.earlyScore, 2 * scores[order[1]]) { return languages[order[0]] }
        }
        let first = order[0]
        let staysEnglish: Bool = isProvisional && bases[0] == "eng" && scores[first] < Bounds.earlyScore
        guard scores[first] > 0, !staysEnglish else { return languages[0] }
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
