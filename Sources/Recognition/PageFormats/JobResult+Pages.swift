// The pages of a stored result as the page model, and the outputs that follow from them.

import ClusterModel
import PageModel

extension PageResult {
    /// Nil if a release up to 0.4 recognised or rewrote the result, and for a stub.
    package var stored: StoredPage? { model.isEmpty ? nil : StoredPage(decoding: model, text: text) }

    /// Its words. Without a stored model they come from its text, and have no boxes.
    package var content: Page { stored?.page ?? Page(text: text, source: .tesseract) }
}

extension JobResult {
    /// Whether every page has a model, from which any `PageFormat` can be written.
    package var hasModels: Bool { pages.allSatisfy { !$0.model.isEmpty } }

    /// An output as it was written at recognition, if the profile asked for it.
    package func output(_ kind: Profile.Output) -> [UInt8]? { outputs.first { $0.kind == kind }?.bytes }

    /// Writes all pages in a format. Nil if one has no model.
    ///
    /// - Parameters:
    ///   - offset: is added to the numbers of the pages.
    ///   - image: the name of their file.
    package func written(as format: PageFormat, offset: Int = 0, image: String? = nil) -> [UInt8]? {
        var bytes: [UInt8] = []
        for page in pages {
            guard var stored = page.stored else { return nil }
            stored.page.number += offset
            bytes += format.written(stored, image: image)
        }
        return bytes
    }

    /// The lines of `PageLayer`. Nil if the result has a self-contained PDF instead, which needs no original.
    package var textLayers: [UInt8]? { output(.pdfLayer) ?? (output(.pdf) == nil ? written(as: .pdfLayer) : nil) }

    /// Writes the outputs that were asked for again, after a page has changed. A self-contained PDF needs its file.
    package mutating func rewriteOutputs() {
        for index in outputs.indices {
            guard let format = PageFormat(rawValue: outputs[index].kind.rawValue) else { continue }
            outputs[index].bytes = written(as: format) ?? outputs[index].bytes
        }
    }
}
