// One bad page of a file costs that page: which failures are a page's own.

import CTesseract
import ClusterModel

/// What may keep a page of several from being read without failing the others.
package struct PageTolerance: Sendable {
    /// Whether the job has failed before for a reason that may pass: then a page for which memory is lacking is given up, too.
    package var isRepeated: Bool
    /// Pages that are not to be tried, by their numbers in the file.
    package var lostPages: [Int: Failure]

    package init(isRepeated: Bool = false, lostPages: [Int: Failure] = [:]) {
        self.isRepeated = isRepeated
        self.lostPages = lostPages
    }

    /// Whether a failure is that of the page, and no other attempt would help.
    func allows(_ failure: Failure, of number: Int) -> Bool {
        if lostPages[number] != nil { return true }
        return switch failure.code {
        case .undecodable, .unsupportedFormat, .tooManyPixels, .timeout: true
        case .outOfMemory, .engineError: isRepeated
        default: false
        }
    }
}

extension Recogniser {
    /// A sheet of A4 at the least resolution that Tesseract likes.
    private static let sheet = (width: 827, height: 1_169, resolution: 100)

    /// Puts an empty page in the place of one that cannot be read, so that those behind it keep their numbers.
    ///
    /// - Throws: what fails the job.
    func leaveOut(
        _ number: Int, language: String, in directory: String, profile: Profile, outputs: OutputCollector
    ) throws(Failure) {
        guard outputs.wanted != 0 || outputs.document != nil else { return }
        // Any model will do.
        let name =
            LanguageSpecification.isAutomatic(language)
            ? LanguageCandidates.names(language, in: directory).first ?? language : language
        let engine = try engine(for: name, in: directory)
        let (width, height, resolution) = Self.sheet
        guard let image = ocr_image_grey(Int32(width), Int32(height), Int32(resolution)) else {
            throw Failure(.outOfMemory, "no memory for an empty page")
        }
        var rowByteCount = 0
        if let rows = ocr_image_grey_rows(image, &rowByteCount) {
            rows.update(repeating: 0xFF, count: rowByteCount * height)
        }
        ocr_image_grey_filled(image)
        var page = try DecodedPage(image: image, orientation: .upright)
        _ = try engine.recognise(&page, number: number, profile: profile, remaining: .seconds(60), outputs: outputs)
    }
}
