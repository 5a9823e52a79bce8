// A page as `--quality better` sees it before Tesseract does.

import CTesseract
import ClusterModel

/// A page with its background flattened and its ink analysed. `Engine.readTables` adds its tables.
final class PageSurvey {
    /// The `ocr_survey`, valid for as long as this object lives.
    let handle: OpaquePointer

    /// - Throws: `outOfMemory`.
    init(_ page: borrowing DecodedPage) throws(Failure) {
        guard let image = page.image, let handle = ocr_survey_create(image) else {
            throw Failure(.outOfMemory, "no memory for a copy of the page")
        }
        self.handle = handle
    }

    deinit { ocr_survey_free(handle) }

    var facts: ocr_survey_facts { ocr_survey_facts_of(handle) }

    /// By geometry alone: only reading their cells tells that they are tables.
    var proposesTables: Bool { ocr_survey_proposes_tables(handle) }

    /// The flattened page, which the survey owns.
    func image(withoutTables: Bool) -> OpaquePointer { ocr_survey_image(handle, withoutTables) }
}
