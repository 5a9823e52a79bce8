// What happens to a page between decoding and recognition where the job asks for it: it is turned upright, its lines are
// levelled, and its language is found out.
//
// Invariants:
// - What is found depends on the page, the options and the models only, never on pages before.
// - Each step looks at a bounded part of the page: at most 250 letters, a small copy, a few lines.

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
        /// From this confidence on no page of the corpus was held wrongly; below it lines are read to make sure.
        static let certainOrientation: Float = 8
        /// As for orientation, of scripts other than Latin.
        static let certainScript: Float = 10
        /// Lines that are read to tell the way up, and the language.
        static let orientationLineCount = 4
        static let languageLineCount = 8
        /// `LineReading.letters` of a page that is surely upright; held in any other way pages reach a third of that.
        static let uprightLetters = 80.0
        /// Least letters that turn a page: noise has fewer.
        static let turningLetters = 8.0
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
        let candidates = isAutomatic ? LanguageCandidates.names(language, in: directory) : []
        if isAutomatic, candidates.isEmpty {
            throw Failure(.languageUnavailable, "no language is installed in \(directory)")
        }
        var look: OrientationDetector.Look?
        if isAutomatic || profile.rotatesPages {
            look = try self.look(at: page)
            var turns = look?.quarterTurns ?? 0
            if (look?.confidence ?? 0) < Bounds.certainOrientation {
                let reader = isAutomatic ? Self.choices(candidates, look)[0][0] : language
                turns = try turnsByReading(page, reader: reader, in: directory, deadline: deadline)
            }
            try page.turn(quarterTurns: turns)
            // Letters that were held wrongly tell little of their script.
            if turns != look?.quarterTurns ?? 0 { look = try self.look(at: page) }
            findings.script = look?.script
            findings.scriptConfidence = look?.scriptConfidence ?? 0
            findings.orientationConfidence = look?.confidence ?? 0
        }
        if profile.deskews { findings.skewDegrees = try deskew(&page) }
        guard isAutomatic else { return PreparedPage(language: language, findings: findings) }
        let found = try self.language(
            of: page, among: Self.choices(candidates, look), in: directory, deadline: deadline)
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

    // MARK: The way up

    private func look(at page: borrowing DecodedPage) throws(Failure) -> OrientationDetector.Look? {
        let detector = try orientationDetector()
        do {
            return try detector.look(at: page)
        } catch {
            forgetDetector()
            throw error
        }
    }

    /// Turns a page upright of which next to nothing could be read; tells by how many quarter turns, 0...3.
    ///
    /// - Throws: as `prepare`.
    func turnUpright(
        _ page: inout DecodedPage, reader: String, in directory: String, deadline: ProcessorClock.Instant
    ) throws(Failure) -> Int {
        let look = try self.look(at: page)
        var turns = look?.quarterTurns ?? 0
        if (look?.confidence ?? 0) < Bounds.certainOrientation {
            turns = try turnsByReading(page, reader: reader, in: directory, deadline: deadline)
        }
        try page.turn(quarterTurns: turns)
        return turns
    }

    /// Reads a few lines in each of the four ways to hold the page: in three of them next to nothing can be read.
    private func turnsByReading(
        _ page: borrowing DecodedPage, reader: String, in directory: String, deadline: ProcessorClock.Instant
    ) throws(Failure) -> Int {
        let sketch = try PageSketch(page)
        var letters: [Double] = []
        for turns in 0..<4 {
            let lines = sketch.lines(of: page, count: Bounds.orientationLineCount, quarterTurns: turns)
            letters.append(try read(lines, language: reader, in: directory, deadline: deadline).letters)
            if turns == 0, letters[0] >= Bounds.uprightLetters { return 0 }
        }
        let best = letters.indices.max { letters[$0] < letters[$1] } ?? 0
        return letters[best] >= max(Bounds.turningLetters, 2 * letters[0]) ? best : 0
    }

    // MARK: Language

    /// The candidates of each script that the page may be in, the likeliest first. None is empty.
    static func choices(_ candidates: [String], _ look: OrientationDetector.Look?) -> [[String]] {
        func written(in script: String) -> [String] {
            candidates.filter { LanguageCandidates.script(of: $0) == script }
        }
        var choices = [written(in: look?.script ?? "Latin")]
        // Where the detector errs, it takes Latin for something else.
        let isSure = (look?.scriptConfidence ?? 0) >= Bounds.certainScript
        if let look, look.script != "Latin", !isSure || choices[0].isEmpty { choices.append(written(in: "Latin")) }
        choices.removeAll(where: \.isEmpty)
        return choices.isEmpty ? [candidates] : choices
    }

    /// Reads a few lines with one language of each script, and decides by what can be read and by its function words.
    private func language(
        of page: borrowing DecodedPage, among choices: [[String]], in directory: String,
        deadline: ProcessorClock.Instant
    ) throws(Failure) -> String {
        guard choices.count > 1 || choices[0].count > 1 else { return choices[0][0] }
        let lines = try PageSketch(page).lines(of: page, count: Bounds.languageLineCount)
        var best = (languages: choices[0], reading: LineReading())
        for languages in choices {
            let reading = try read(lines, language: languages[0], in: directory, deadline: deadline)
            if reading.letters > best.reading.letters { best = (languages, reading) }
        }
        let scores = FunctionWords.scores(of: best.reading.text, among: best.languages)
        let order = scores.indices.sorted { (-scores[$0], $0) < (-scores[$1], $1) }
        guard let first = order.first, scores[first] > 0 else { return best.languages[0] }
        let close = order.prefix(3).filter { scores[$0] >= Bounds.closeScore * scores[first] }
        if close.count == 1, scores[first] >= Bounds.clearScore { return best.languages[first] }
        // Too close: whose dictionary has more of the words. The reader stays in the race, for a page of names.
        var winner = (language: best.languages[0], letters: best.reading.knownLetters)
        for place in close where place != 0 {
            let reading = try read(lines, language: best.languages[place], in: directory, deadline: deadline)
            if reading.knownLetters > winner.letters { winner = (best.languages[place], reading.knownLetters) }
        }
        return winner.language
    }

    /// Reads lines with the engine of a language.
    private func read(
        _ lines: [LineImage], language: String, in directory: String, deadline: ProcessorClock.Instant
    ) throws(Failure) -> LineReading {
        guard !lines.isEmpty else { return LineReading() }
        let engine = try engine(for: language, in: directory)
        do {
            return try engine.read(lines, deadline: deadline)
        } catch {
            forget(engine)
            throw error
        }
    }
}
