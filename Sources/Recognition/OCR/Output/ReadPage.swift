// What a page gave, as its job's result takes it. Nothing here needs pixels or an engine.

import ClusterModel
import PageFormats
import PageModel

/// What a page gave.
struct ReadPage {
    var result: PageResult
    /// From which its outputs are written.
    private(set) var stored: StoredPage
    /// The page as it was decoded, where it was asked for.
    var original: OriginalPage?
}

extension ReadPage {
    /// Derives the text, the statistics and the notes of a result from a page's words and warnings.
    ///
    /// - Parameters:
    ///   - geometry: nil for a page that was read as it is shown.
    ///   - layer: how the text layer joins the original; its operators are ignored.
    ///   - notes: what the page itself does not tell, such as damage and remarks.
    init(
        _ page: Page, geometry: PageGeometry? = nil, layer: PageLayer,
        findings: PageFindings? = nil, notes: PageNotes = .none
    ) {
        stored = StoredPage(page, geometry: geometry, layer: layer)
        let words: [Word] = page.words
        let confidenceSum: Double = words.reduce(0) { $0 + Double($1.confidence) }
        result = PageResult(
            text: page.text, confidence: words.isEmpty ? nil : Float(confidenceSum / Double(words.count)),
            wordCount: words.count, width: stored.geometry.output.width, height: stored.geometry.output.height,
            dpi: page.resolution, rotationDegrees: stored.geometry.rotationDegrees, isBlank: words.isEmpty,
            findings: findings, notes: notes)
        result.notes.textOrigin = Self.origin(of: words)
        for warning in page.warnings where !result.notes.warnings.contains(warning.rawValue) {
            if warning == .unreadInk {
                result.notes.hasUnreadInk = true
            } else {
                result.notes.warnings.append(warning.rawValue)
            }
        }
        result.model = stored.encode(text: result.text) ?? []
        if result.model.isEmpty {
            result.notes.add(remark: "page \(page.number): its layout is too large to be stored for other formats")
        }
    }

    /// The placeholder for a page that cannot be read, so that later pages keep their numbers: an empty A4 sheet.
    init(unread failure: Failure, _ job: PageJob) {
        let sheet = Page(number: job.number, width: 827, height: 1_169, resolution: 100)
        self.init(
            result: .unread(failure), stored: StoredPage(sheet, layer: PageLayer(isArchival: job.profile.isArchival)))
        result.model = stored.encode(text: result.text) ?? []
    }

    private static func origin(of words: [Word]) -> PageNotes.TextOrigin? {
        let count: Int = words.count { $0.source == .nativeText || $0.source == .ocrLayer }
        guard count > 0 else { return nil }
        guard count == words.count else { return .mixed }
        return words.contains { $0.source == .ocrLayer } ? .kept : .extracted
    }
}
