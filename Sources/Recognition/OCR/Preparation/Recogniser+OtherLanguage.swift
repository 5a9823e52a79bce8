// Checks the language of a page after it has been read, when there is more evidence than a few lines.
//
// Confidences do not tell languages of one script apart, because the model with the larger dictionary wins. Function
// words do. A list of names has none, and there only accented letters count: without them, the language hardly matters.

import ClusterModel
import PageFormats
import PageModel

extension Recogniser {
    private enum RivalBounds {
        /// Above this estimate, no model reads the page. There is no lower bound, because accents are lost with confidence.
        static let illegibleRate: Float = 0.9
        /// The most languages that read it, which bounds the time where many are installed.
        static let languageCount: Int = 10
        /// A model of roman type has more errors than this on Fraktur, and the reverse.
        static let otherTypeRate: Float = 0.2
        /// Lines that both kinds read. The rival must lead by this factor, with this share of confident characters.
        static let lineCount: Int = 4
        static let lineLead: Double = 1.2
        static let lineShare: Double = 0.5
        /// The sample of words: so many, of at least so many letters, with the lowest confidences in this range.
        static let wordCount: Int = 12
        static let wordLength: Int = 4
        static let uncertain: Range<Float> = 30..<93
        /// A rival must read so many of them, or all, with this confidence and with a further accented letter.
        static let accentedCount: Int = 2
        static let certainShare: Double = 0.8
    }

    /// The candidate that may read a page better than the one that has.
    ///
    /// - Throws: as `prepare`.
    func otherLanguage(for scanned: ScannedPage, on page: borrowing DecodedPage, _ job: PageJob) throws(Failure)
        -> String?
    {
        guard let own = job.candidates.first(where: { $0.name == scanned.language })?.properties else { return nil }
        var rivals: [NamedModel] = job.candidates.filter {
            $0.name != scanned.language && [own.script, "Latin", "Fraktur"].contains($0.properties.script)
        }
        guard !rivals.isEmpty else { return nil }
        let text: String = scanned.page.text
        let base: String? = FunctionWords.has(own.base) ? FunctionWords.language(of: text) : nil
        if let base, base != own.base {
            let named: [NamedModel] = rivals.filter { $0.properties.base == base }
            return (named.first { $0.properties.script == own.script } ?? named.first)?.name
        }
        guard let rate = scanned.notes.estimate?.rate, rate < RivalBounds.illegibleRate else { return nil }
        if base != nil { rivals.removeAll { $0.properties.base != own.base } }
        let scores: [Double] = FunctionWords.scores(of: text, among: rivals.map(\.properties.base))
        rivals = zip(rivals, scores).sorted { $0.1 > $1.1 }.map(\.0)
        let alike = rivals.filter { $0.properties.script == own.script }.prefix(RivalBounds.languageCount)
        let accented: String? = try mostAccented(of: alike.map(\.name), in: scanned, on: page, job)
        guard rate > RivalBounds.otherTypeRate, let other = rivals.first(where: { $0.properties.script != own.script }),
            try readsLinesBetter(other.name, than: accented ?? scanned.language, on: page, job)
        else { return accented }
        return other.name
    }

    /// The language or the script that a page seems to be in, if the job detects languages and no model reads that one.
    func missingModel(for page: Page, _ prepared: PreparedPage, _ job: PageJob) -> String? {
        guard job.language == LanguageSpecification.automatic else { return nil }
        let models: [ModelProperties] = job.candidates.map(\.properties)
        if let findings = prepared.findings, let script = findings.script,
            findings.scriptConfidence >= OrientationDetector.certainScript,
            !models.contains(where: { $0.script == script })
        {
            return "the script \(script)"
        }
        return FunctionWords.language(of: page.text, otherThan: models.map(\.base)).map { "the language \($0)" }
    }

    private func readsLinesBetter(_ rival: String, than own: String, on page: borrowing DecodedPage, _ job: PageJob)
        throws(Failure) -> Bool
    {
        let sample = PageSample(body: try PageBody(page), reader: own, job: job)
        let reading: LineReading = try read(RivalBounds.lineCount, of: page, sample, language: rival)
        let first: LineReading = try read(RivalBounds.lineCount, of: page, sample)
        return reading.isConfident(RivalBounds.lineShare) && reading.letters > RivalBounds.lineLead * first.letters
    }

    /// The rival that turns the most uncertain words into certain ones with further accents.
    private func mostAccented(
        of rivals: [String], in scanned: ScannedPage, on page: borrowing DecodedPage, _ job: PageJob
    )
        throws(Failure) -> String?
    {
        let uncertain: [Word] = scanned.page.words.filter {
            RivalBounds.uncertain.contains($0.confidence) && $0.text.count(where: \.isLetter) >= RivalBounds.wordLength
        }
        let sample: [(word: Word, image: LineImage)] = uncertain.sorted { $0.confidence < $1.confidence }
            .prefix(RivalBounds.wordCount).compactMap { word in LineImage(word, on: page).map { (word, $0) } }
        let needed: Int = min(RivalBounds.accentedCount, sample.count)
        var best: (language: String?, letters: Double) = (nil, 0)
        for rival in rivals {
            var accented: [LineReading] = []
            for (word, image) in sample {
                let reading: LineReading = try read(image, language: rival, job)
                if Self.addsAccent(reading, to: word) { accented.append(reading) }
            }
            let letters: Double = accented.reduce(0) { $0 + $1.letters }
            if accented.count >= needed, letters > best.letters { best = (rival, letters) }
        }
        return best.language
    }

    private static func addsAccent(_ reading: LineReading, to word: Word) -> Bool {
        let share: Double = max(RivalBounds.certainShare, Double(word.confidence) / 100)
        return reading.letters >= share * Double(reading.text.count(where: \.isLetter))
            && reading.text.contains { $0.isLetter && !$0.isASCII && !word.text.contains($0) }
    }
}
