// One page of a job: the text that it has already, what is recognised on it, and its part of each output.

import CPoppler
import CTesseract
import ClusterModel

/// What holds for the reading of one page.
struct PageJob {
    /// In its file, from 1.
    let number: Int
    /// As the job names it.
    let language: String
    let directory: String
    let profile: Profile
    let limits: RecognitionLimits
    let deadline: ProcessorClock.Instant
}

/// What a page gave.
struct ReadPage {
    var result: PageResult
    var outputs: PageOutputs
    /// The page as it was decoded, where it was asked for.
    var original: OriginalPage?
}

extension Recogniser {
    /// What is recognised beside typeset text must be this certain, unless the page is a scan: photographs and charts give
    /// nonsense.
    private static let credibleConfidence: Float = 70
    /// Typeset words that are higher than this share of the page are a watermark, and hide nothing.
    private static let watermarkShare: Double = 0.1

    /// Reads a page of a file.
    ///
    /// - Parameter used: told each engine before it reads.
    /// - Throws: as `recognise`.
    func read(_ file: ImageDecoder, _ job: PageJob, keepsPicture: Bool, used: (Engine) -> Void) throws(Failure)
        -> ReadPage
    {
        let (decoder, number) = try file.source(ofPage: job.number)
        var layer = PageLayer(isArchival: job.profile.isArchival)
        var existing: ExistingText?
        if let document = decoder.document {
            existing = try existingText(ofPage: number, in: document, job) { () throws(Failure) in
                let engine: Engine = try self.engine(for: sampleLanguage(job), in: job.directory)
                used(engine)
                return engine
            }
            layer.replacesHiddenText = existing?.origin != .kept && document.look(atPage: number).has_hidden_text
        }
        if let existing, !existing.mayHaveMore { return extracted(existing, job, layer) }
        var page: DecodedPage = try decoder.decode(page: number)
        for word in existing?.text.words ?? [] where word.box.height < Self.watermarkShare * Double(page.height) {
            page.erase(word.box)
        }
        if decoder.document == nil {
            layer.setSize(width: page.width, height: page.height, resolution: job.profile.dpi ?? page.resolution)
            layer.isRepaired = page.damage != nil
        }
        let plain: PageLayer = layer
        let shownDegrees: Double = page.inFile.left_degrees
        let prepared = try prepare(
            &page, language: job.language, in: job.directory, profile: job.profile, deadline: job.deadline)
        let engine: Engine = try self.engine(for: prepared.language, in: job.directory)
        used(engine)
        let original: OriginalPage? = keepsPicture && existing == nil ? OriginalPage(page) : nil
        let (reading, care, remark) = try read(&page, with: engine, job)
        var result: PageResult = reading.result(of: page, job.profile.coordinates)
        (result.findings, result.notes.care) = (prepared.findings, care.isNone ? nil : care)
        result.notes.remark = remark
        layer.setText(reading.page.layer, shown: page.shown)
        layer.quarterTurns = Int(((page.inFile.left_degrees - shownDegrees) / 90).rounded()) % 4
        if page.inFile.left_degrees == page.inFile.right_degrees {
            layer.skewDegrees = Double(prepared.findings?.skewDegrees ?? 0)
        }
        var outputs = PageOutputs(reading.page)
        outputs.layer = layer
        guard let existing else { return ReadPage(result: result, outputs: outputs, original: original) }
        guard existing.isScan || result.confidence ?? 0 >= Self.credibleConfidence else {
            var alone: ReadPage = extracted(existing, job, plain)
            alone.result.notes.damage = page.damage
            return alone
        }
        let toBoxes: PageMap = page.inFile.left.inverse.then(page.placement(job.profile.coordinates).left)
        outputs.add(existing.text.mapped(toBoxes), page: job.number, width: result.width, height: result.height)
        return ReadPage(result: Self.merged(result, existing), outputs: outputs)
    }

    private func read(_ page: inout DecodedPage, with engine: Engine, _ job: PageJob) throws(Failure) -> (
        PageReading, PageCare, remark: String?
    ) {
        guard job.profile.quality == .plain, !job.profile.shrinks else {
            let looks = PageLooks(
                number: job.number, language: engine.language, directory: job.directory, profile: job.profile,
                limits: job.limits, deadline: job.deadline)
            return try recognise(&page, looks)
        }
        let image: OpaquePointer? = page.take()
        let remaining: Duration = ProcessorClock.now.duration(to: job.deadline)
        return (
            try engine.read(image, of: page, number: job.number, profile: job.profile, remaining: remaining),
            PageCare(), nil
        )
    }

    /// The models that check typeset text, before the page's language is known.
    private func sampleLanguage(_ job: PageJob) -> String {
        guard LanguageSpecification.isAutomatic(job.language) else { return job.language }
        return Self.choices(LanguageCandidates.names(job.language, in: job.directory), nil)[0].first ?? job.language
    }

    /// A page whose text is all there.
    private func extracted(_ existing: ExistingText, _ job: PageJob, _ layer: PageLayer) -> ReadPage {
        let (width, height) = (existing.rendering.width, existing.rendering.height)
        let resolution = Int(existing.rendering.resolution.rounded())
        var result = PageResult(
            text: existing.text.text, confidence: 100, wordCount: existing.text.words.count, width: width,
            height: height,
            dpi: resolution, rotationDegrees: 0, isBlank: false)
        result.notes.textOrigin = existing.origin
        if LanguageSpecification.isAutomatic(job.language) {
            let names: [String] = LanguageCandidates.names(job.language, in: job.directory)
            let best = zip(names, FunctionWords.scores(of: result.text, among: names)).max { $0.1 < $1.1 }
            result.findings = PageFindings(language: best.flatMap { $0.1 > 0 ? $0.0 : nil })
        }
        var outputs = PageOutputs(emptyPage: job.number, width: width, height: height, resolution: resolution)
        outputs.add(existing.text, page: job.number, width: width, height: height)
        outputs.layer = layer
        return ReadPage(result: result, outputs: outputs)
    }

    /// Typeset text follows that of a scan, and precedes that of the pictures on a typeset page.
    private static func merged(_ recognised: PageResult, _ existing: ExistingText) -> PageResult {
        var result: PageResult = recognised
        let texts: [String] =
            existing.isScan ? [recognised.text, existing.text.text] : [existing.text.text, recognised.text]
        let count: Int = existing.text.words.count
        result.text = texts.filter { !$0.allSatisfy(\.isWhitespace) }.joined(separator: "\n")
        result.wordCount += count
        let sum: Float = (recognised.confidence ?? 0) * Float(recognised.wordCount) + 100 * Float(count)
        result.confidence = min(sum / Float(result.wordCount), 100)
        result.isBlank = false
        result.notes.textOrigin = recognised.isBlank ? .extracted : .mixed
        return result
    }

    /// The place of a page that cannot be read, so that those behind it keep their numbers: an empty sheet of A4.
    static func unread(_ failure: Failure, _ job: PageJob) -> ReadPage {
        var outputs = PageOutputs(emptyPage: job.number, width: 827, height: 1_169, resolution: 100)
        outputs.layer.isArchival = job.profile.isArchival
        return ReadPage(result: .unread(failure), outputs: outputs)
    }
}
