// Gives a fallback engine's text the geometry that ALTO, hOCR and the text layer of a PDF need.

package import ClusterModel
import FoundationEssentials
import PageFormats
import PageModel

extension PageReading {
    /// Makes this the text of a page. Its words get the engine's own boxes, or else those of the words that they replace.
    /// A PDF's own text, such as a footer on its scan, stays and comes last.
    ///
    /// - Parameter page: has the confidence of this reading already, which the words without one of their own take.
    package func replaceText(of page: inout PageResult, engine: String) {
        let earlier: StoredPage? = page.stored
        // As Tesseract ends its texts.
        (page.text, page.model) = (text + "\n", [])
        guard var stored = earlier else { return }
        var words = Page(text: text, source: .fallback(engine), confidence: page.confidence ?? 0)
        var (scan, native): (Page, Page) = (stored.page, stored.page)
        scan.replaceWords { $0.source == .nativeText ? nil : $0 }
        native.replaceWords { $0.source == .nativeText ? $0 : nil }
        words.locate(on: located(on: scan, engine: engine) ?? scan)
        if !native.words.isEmpty {
            words.regions += native.regions.filter(\.hasWords)
            (page.text, page.wordCount, page.notes.textOrigin) = (words.text, words.words.count, .mixed)
        }
        words.warnings = stored.page.warnings.filter { $0 != .unreadInk }
        stored.page = words
        page.model = stored.encode(text: page.text) ?? []
    }

    /// The engine's own words, in the pixels of the page whose picture it was given.
    private func located(on page: Page, engine: String) -> Page? {
        guard var own = model.flatMap({ StoredPage(decoding: Array($0), text: text) })?.page else { return nil }
        if own.width > 0, own.height > 0 {
            let map = PageMap.scale(Double(page.width) / Double(own.width), Double(page.height) / Double(own.height))
            own.move { map.point($0) }
        }
        own.changeLines { line in
            for index in line.words.indices { line.words[index].source = .fallback(engine) }
        }
        return Page(
            number: page.number, width: page.width, height: page.height, resolution: page.resolution,
            regions: own.regions)
    }
}
