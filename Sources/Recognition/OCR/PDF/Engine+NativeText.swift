// What the checks of a PDF's text ask of recognition: a job's dictionary, and the reading of sample strips.

import CImages
import ClusterModel
import NativeText
import PageModel

extension Engine {
    /// Page segmentation modes: one line as it is, and one line that Tesseract finds and scales itself.
    private static let rawLineMode: Int = 13
    private static let lineMode: Int = 7

    /// Tesseract answers only for its first model, so the others count as having all letters of their scripts.
    var knowledge: ModelKnowledge {
        let others = namedModels.dropFirst().filter { $0.properties.script != namedModels[0].properties.script }
        return ModelKnowledge(
            hasCharacter: { scalar in self.hasCharacter(scalar) || others.contains { $0.isOfScript(of: scalar) } },
            hasWord: hasWord)
    }

    /// Reads a line of samples.
    ///
    /// - Throws: as `read`.
    func read(_ strip: SampleStrip, isRetry: Bool, _ job: PageJob) throws(Failure) -> [Word] {
        let resolution = Int32(PDFDocument.standardResolution)
        guard let image = ocr_image_grey(Int32(strip.width), Int32(SampleStrip.height), resolution) else {
            throw Failure(.outOfMemory, "no memory for samples of a font")
        }
        var rowByteCount = 0
        let rows = ocr_image_grey_rows(image, &rowByteCount)
        strip.write(to: UnsafeMutableBufferPointer(start: rows, count: rowByteCount * SampleStrip.height))
        var own = job
        own.profile = Profile(pageSegmentationMode: isRetry ? Self.lineMode : Self.rawLineMode)
        return try read(picture: try DecodedPage(image: image, orientation: .upright), own).words
    }
}

extension Recogniser {
    /// Letters at the beginning of a text that decide its script.
    private static let scriptSampleCount: Int = 200

    /// The models that suit a PDF's own text. Of the candidates of `auto`, they are those with most of its function words,
    /// or else the first that reads its script.
    ///
    /// - Returns: also whether its function words have shown the language.
    func language(of lines: [Line], _ job: PageJob) -> (name: String, isFound: Bool) {
        guard LanguageSpecification.isAutomatic(job.language) else { return (job.language, false) }
        let models = job.candidates
        guard let usual = Self.choices(models, nil).first?.first else { return (job.language, false) }
        let text = lines.map(\.text).joined(separator: "\n")
        let scores = FunctionWords.scores(of: text, among: models.map(\.properties.base))
        if let best = zip(models, scores).max(by: { $0.1 < $1.1 }), best.1 > 0 { return (best.0.name, true) }
        let letters = Array(text.unicodeScalars.lazy.filter(\.properties.isAlphabetic).prefix(Self.scriptSampleCount))
        let fitting = ([usual] + models).first { 2 * letters.count(where: $0.isOfScript) >= letters.count }
        return ((fitting ?? usual).name, false)
    }
}
