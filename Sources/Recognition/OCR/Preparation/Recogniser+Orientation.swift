// Which way up a page is, and its script.
//
// The body decides: most letters give the axis, and a few lines from all over the page are read along it. Tesseract's detector
// costs several times as much, and sees the whole page only where those lines are inconclusive.

import ClusterModel

/// Where sample lines come from, and what reads them.
struct PageSample {
    let body: PageBody
    /// The language specification that reads them first.
    let reader: String
    let job: PageJob

    /// Those of the reader.
    var scripts: Set<String> { Set(NamedModel.all(of: reader, in: job.directory).map(\.properties.script)) }
}

extension Recogniser {
    private enum OrientationBounds {
        /// From this confidence on, the detector held no page of the corpus wrongly.
        static let certainDetection: Float = 8
        /// Lines that are read each way: the few, and all if those are inconclusive.
        static let lineCounts = [3, 6]
        /// Fewer lines are enough if this share of their characters counts as `LineReading.letters`.
        static let clearLineCount = 2
        static let clearShare = 0.7
        /// Upside down, up to this share of the characters counts as `LineReading.letters`.
        static let upsideDownShare = 0.4
        /// A model of another script reaches this share either way up.
        static let foreignShare = 0.33
        /// A lead of so many letters over the opposite rotation is certain, and is reported as a confidence of 10.
        static let certainLead = 20.0
        /// Least letters that turn a page: noise has fewer.
        static let turningLetters = 8.0
        /// Shares of the characters that a Latin model reads with confidence on a Latin page, and that are in its dictionary
        /// on no page in Fraktur.
        static let latinShare = 0.65
        static let knownShare = 0.45
        /// It reaches this share only on roman type, in whatever language.
        static let romanShare: Double = 0.7
        /// Lines in which the detector looks for the script: to report it, and to choose a language by it.
        static let reportedLineCount = 4
        static let decisiveLineCount = 8
        /// Letters that it classifies: for a script that is only reported, and otherwise Tesseract's default.
        static let reportedLetterCount = 80
        static let decisiveLetterCount = 250
        /// Letters of a first attempt, which settles the script of most pages at a fifth of the cost.
        static let quickLetterCount: Int = 40
        /// The confidence from which that attempt is trusted. Where it errs, it takes Latin for another alphabet.
        static let quickLatinConfidence: Float = 1.5
        static let quickConfidence: Float = 6
    }

    /// These may be written in columns, so the axis of their lines does not tell the orientation.
    private static let columnScripts: Set<String> = ["Han", "Japanese", "Korean", "Katakana", "Hiragana", "Hangul"]

    /// A rotation in which sample lines read clearly best.
    private struct Legible {
        var quarterTurns: Int
        var reading: LineReading
        /// In letters, over the opposite rotation.
        var lead: Double

        var confidence: Float { OrientationDetector.rounded(Float(10 * lead / OrientationBounds.certainLead)) }
    }

    /// Turns a page so that its body is upright; tells by how many quarter turns, 0...3.
    ///
    /// - Throws: as `prepare`.
    func turnUpright(_ page: inout DecodedPage, _ job: PageJob) throws(Failure) -> Int {
        let sample = PageSample(body: try PageBody(page), reader: job.language, job: job)
        let turns: Int =
            if let legible = try legibleRotation(of: page, sample) { legible.quarterTurns } else {
                try fallbackRotation(of: page, sample, try detect(on: page))
            }
        try page.turn(quarterTurns: turns)
        return turns
    }

    /// Turns a page so that its body is upright; tells by how much, how certain that is, and the script.
    ///
    /// - Parameter candidates: the languages among which the script will choose; empty where it is only reported.
    /// - Throws: as `prepare`.
    func turnUpright(_ page: inout DecodedPage, _ sample: PageSample, choosingAmong candidates: [NamedModel])
        throws(Failure) -> OrientationDetector.Detection
    {
        if let legible = try legibleRotation(of: page, sample) {
            let detection = try detection(of: legible, on: page, sample, isDecisive: !candidates.isEmpty)
            try page.turn(quarterTurns: legible.quarterTurns)
            return detection
        }
        if let detection = try detection(inOtherScriptOf: candidates, on: page, sample) {
            try page.turn(quarterTurns: detection.quarterTurns)
            return detection
        }
        var detection = try detect(on: page)
        let reader = candidates.isEmpty ? sample.reader : Self.choices(candidates, detection)[0][0].name
        let turns = try fallbackRotation(
            of: page,
            PageSample(body: sample.body, reader: reader, job: sample.job),
            detection)
        try page.turn(quarterTurns: turns)
        if turns != detection?.quarterTurns ?? 0 {
            // Letters that were held wrongly tell little of their script.
            detection = try detect(on: page)
            if detection?.quarterTurns != 0 { detection?.confidence = 0 }
        }
        return OrientationDetector.Detection(
            quarterTurns: turns, confidence: detection?.confidence ?? 0, script: detection?.script,
            scriptConfidence: detection?.scriptConfidence ?? 0)
    }

    /// Reads the first `count` sample lines that are horizontal after `quarterTurns`, unless they have been read.
    ///
    /// - Parameter language: nil for the sample's reader.
    /// - Throws: as `prepare`.
    func read(
        _ count: Int, of page: borrowing DecodedPage, _ sample: PageSample, language: String? = nil,
        quarterTurns: Int = 0
    ) throws(Failure) -> LineReading {
        var sum = LineReading()
        for index in 0..<count {
            let key = PageBody.Key(language: language ?? sample.reader, quarterTurns: quarterTurns, index: index)
            if sample.body.readings[key] == nil {
                guard let line = sample.body.line(index, of: page, quarterTurns: quarterTurns) else { break }
                sample.body.readings[key] = try read(line, language: key.language, sample.job)
            }
            sum.append(sample.body.readings[key] ?? LineReading())
        }
        return sum
    }

    /// Reads a line or a word that has been cut out of a page.
    ///
    /// - Throws: as `prepare`.
    func read(_ line: LineImage, language: String, _ job: PageJob) throws(Failure) -> LineReading {
        try withEngine(job, language: language) { engine throws(Failure) in
            try engine.read(line, remaining: job.remaining)
        }
    }

    /// The rotation in which the sample lines are legible, or nil if they are inconclusive.
    private func legibleRotation(of page: borrowing DecodedPage, _ sample: PageSample) throws(Failure) -> Legible? {
        guard sample.scripts.isDisjoint(with: Self.columnScripts) else { return nil }
        if let clear = try clearRotation(of: page, sample) { return clear }
        for count in OrientationBounds.lineCounts {
            var ways: [Legible] = []
            for turns in sample.body.levelTurns {
                let reading = try read(count, of: page, sample, quarterTurns: turns)
                let opposite = max(
                    OrientationBounds.upsideDownShare * reading.characters, ways.first?.reading.letters ?? 0)
                let way = Legible(quarterTurns: turns, reading: reading, lead: reading.letters - opposite)
                if way.lead >= OrientationBounds.certainLead { return way }
                ways.append(way)
            }
            var (best, rival) =
                ways[0].reading.letters >= ways[1].reading.letters ? (ways[0], ways[1]) : (ways[1], ways[0])
            best.lead = best.reading.letters - rival.reading.letters
            if best.lead >= max(OrientationBounds.certainLead, rival.reading.letters),
                best.reading.letters >= OrientationBounds.foreignShare * best.reading.characters
            {
                return best
            }
        }
        return nil
    }

    /// The first direction along the axis, if its first lines read so well that one more would change nothing.
    private func clearRotation(of page: borrowing DecodedPage, _ sample: PageSample) throws(Failure) -> Legible? {
        let turns: Int = sample.body.levelTurns[0]
        let reading = try read(OrientationBounds.clearLineCount, of: page, sample, quarterTurns: turns)
        let lead: Double = reading.letters - OrientationBounds.upsideDownShare * reading.characters
        guard lead >= OrientationBounds.certainLead,
            reading.letters >= OrientationBounds.clearShare * reading.characters,
            reading.knownLetters >= OrientationBounds.knownShare * reading.characters
        else { return nil }
        return Legible(quarterTurns: turns, reading: reading, lead: lead)
    }

    /// Chooses the clockwise quarter turns when the sample lines are inconclusive: the detector's answer if it is
    /// confident and agrees with the body's axis, otherwise the rotation that reads clearly best, or 0.
    private func fallbackRotation(
        of page: borrowing DecodedPage, _ sample: PageSample, _ detection: OrientationDetector.Detection?
    ) throws(Failure) -> Int {
        let mayHaveColumns: Bool =
            !sample.scripts.isDisjoint(with: Self.columnScripts)
            || detection?.script.map(Self.columnScripts.contains) == true
                && detection?.confidence ?? 0 >= OrientationBounds.certainDetection
        let possible: [Int] = sample.body.hasClearAxis && !mayHaveColumns ? sample.body.levelTurns : [0, 1, 2, 3]
        if let detection, detection.confidence >= OrientationBounds.certainDetection,
            possible.contains(detection.quarterTurns)
        {
            return detection.quarterTurns
        }
        var letters = [Double](repeating: 0, count: 4)
        for turns in possible {
            letters[turns] = try read(OrientationBounds.lineCounts[1], of: page, sample, quarterTurns: turns).letters
        }
        let best = letters.indices.max { letters[$0] < letters[$1] } ?? 0
        return letters[best] >= max(OrientationBounds.turningLetters, 2 * letters[0]) ? best : 0
    }

    /// Builds the detection for a page whose sample lines are legible. Lines that a Latin model reads well are Latin;
    /// for other lines, the detector finds the script.
    private func detection(of legible: Legible, on page: borrowing DecodedPage, _ sample: PageSample, isDecisive: Bool)
        throws(Failure) -> OrientationDetector.Detection
    {
        let confidence = legible.confidence
        var detection = OrientationDetector.Detection(
            quarterTurns: legible.quarterTurns, confidence: confidence, script: "Latin", scriptConfidence: confidence)
        let reading = legible.reading
        if sample.scripts == ["Latin"],
            reading.letters >= OrientationBounds.latinShare * reading.characters,
            !isDecisive || reading.knownLetters >= OrientationBounds.knownShare * reading.characters
                || reading.isConfident(OrientationBounds.romanShare)
        {
            return detection
        }
        let fewest = isDecisive ? OrientationBounds.decisiveLineCount : OrientationBounds.reportedLineCount
        let letterLimit: Int =
            isDecisive ? OrientationBounds.decisiveLetterCount : OrientationBounds.reportedLetterCount
        var detected = isDecisive ? try quickScript(of: page, sample, quarterTurns: legible.quarterTurns) : nil
        // Short lines have too few letters for the detector.
        for count in [fewest, 4 * fewest] where detected == nil {
            guard let excerpt = sample.body.excerpt(of: page, quarterTurns: legible.quarterTurns, lineCount: count)
            else { break }
            defer { withExtendedLifetime(excerpt) {} }
            detected = try detect(in: excerpt.image, letterLimit: letterLimit)
        }
        (detection.script, detection.scriptConfidence) = (detected?.script, detected?.scriptConfidence ?? 0)
        return detection
    }

    /// For lines that the first reader cannot read: the rotation in which a candidate of their script can, if there is one.
    private func detection(
        inOtherScriptOf candidates: [NamedModel], on page: borrowing DecodedPage, _ sample: PageSample
    ) throws(Failure) -> OrientationDetector.Detection? {
        guard candidates.count > 1, sample.body.hasClearAxis,
            var detection = try quickScript(of: page, sample, quarterTurns: sample.body.levelTurns[0]),
            let model = candidates.first(where: { $0.properties.script == detection.script })
        else { return nil }
        let other = PageSample(body: sample.body, reader: model.name, job: sample.job)
        guard let legible = try legibleRotation(of: page, other),
            legible.quarterTurns == (sample.body.levelTurns[0] + detection.quarterTurns) % 4
        else { return nil }
        (detection.quarterTurns, detection.confidence) = (legible.quarterTurns, legible.confidence)
        return detection
    }

    /// What the detector makes of a few letters; nil unless their script is clear.
    private func quickScript(of page: borrowing DecodedPage, _ sample: PageSample, quarterTurns: Int) throws(Failure)
        -> OrientationDetector.Detection?
    {
        let count = OrientationBounds.reportedLineCount
        guard let excerpt = sample.body.excerpt(of: page, quarterTurns: quarterTurns, lineCount: count) else {
            return nil
        }
        defer { withExtendedLifetime(excerpt) {} }
        guard let found = try detect(in: excerpt.image, letterLimit: OrientationBounds.quickLetterCount) else {
            return nil
        }
        let isLatin = found.script == "Latin" || found.script == "Fraktur"
        let least = isLatin ? OrientationBounds.quickLatinConfidence : OrientationBounds.quickConfidence
        return found.scriptConfidence >= least ? found : nil
    }

    private func detect(on page: borrowing DecodedPage) throws(Failure) -> OrientationDetector.Detection? {
        try detect(in: page.image, letterLimit: OrientationBounds.decisiveLetterCount)
    }
}
