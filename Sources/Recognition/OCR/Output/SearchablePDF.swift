// A searchable PDF from originals and their text layers (docs/guides/pdfs.md).
//
// Invariant: the document has a page for every layer, in order, whether that page was read or not.

import CImages
import ClusterModel
import NativeText
import PageFormats

/// Puts one document together. Parses the originals: use it inside the sandbox only.
package final class SearchablePDF {
    /// Of pictures that lost detail before, or must become smaller.
    private static let quality: Int32 = 85
    private static let reducedQuality: Int32 = 60
    /// No picture is reduced to fewer pixels on its longer side.
    private static let leastSide: Int = 500
    /// Pages that get a warning of their own.
    private static let namedPageLimit: Int = 5
    private static let notArchival: String = "the result is not PDF/A"

    private let limits: RecognitionLimits
    private let take: (UnsafeRawBufferPointer) -> Void
    /// Nil before the first page of a new document.
    private var writer: PDFWriter?
    private var straightens: Bool = false
    /// Whether a layer has asked for PDF/A. That also holds for the pages that were not read.
    private var isArchival: Bool = false
    /// Whether an update has given out bytes, which cannot be taken back.
    private var hasWritten: Bool = false
    private var rendersPages: Bool = false
    /// Pages that keep hidden text which their layer was to replace.
    private var keptCount: Int = 0
    private var hasCoveredText: Bool = false
    /// The pages of the files that were added before the current one.
    private var addedCount: Int = 0
    /// What the user should know about the document.
    package private(set) var warnings: [String] = []

    /// - Parameter take: gets the bytes of the document in order.
    package init(limits: RecognitionLimits, take: @escaping (UnsafeRawBufferPointer) -> Void) {
        self.limits = limits
        self.take = take
    }

    /// Adds all pages of a file.
    ///
    /// - Parameters:
    ///   - original: nil where it is not to be had: its pages are then empty.
    ///   - lines: those of the output `pdfLayer`, with an empty one for each page that has none; nothing for a file that is
    ///     searchable already.
    ///   - isLast: ends the document. A PDF that is the first file too stays whole.
    package func add(_ original: UnsafeRawBufferPointer?, layers lines: [UInt8], isLast: Bool) throws(Failure) {
        var layers: [PageLayer] = []
        for line in lines.split(separator: 0x0A, omittingEmptySubsequences: false).dropLast() {
            layers.append(try PageLayer(line: line))
        }
        isArchival = isArchival || layers.contains(where: \.isArchival)
        if let original {
            var decoder = try ImageDecoder(original, pages: .all, limits: limits)
            if layers.isEmpty { layers = Array(repeating: PageLayer(), count: decoder.pageCount) }
            guard layers.count == decoder.pageCount else {
                throw Failure(
                    .sourceChanged, "the file has \(decoder.pageCount) pages, and its text layer \(layers.count)")
            }
            if writer == nil, isLast, let document = decoder.document {
                do throws(Failure) { return try update(document, layers) } catch {
                    guard !hasWritten, error.code != .outOfMemory else { throw error }
                    warnings = ["its pages were rendered, because the layer cannot be added: \(error.detail)"]
                    rendersPages = true
                    decoder = try ImageDecoder(original, pages: .all, limits: limits)
                }
            }
            for (number, layer) in zip(decoder.pageNumbers, layers) {
                try add(page: number, of: decoder, layer, to: try begun(), byteLimit: nil)
            }
        } else {
            for layer in layers { try begun().add(nil, layer, straightens: false) }
        }
        addedCount += layers.count
        if isLast { try finish() }
    }

    /// The output `pdf`: some pages of a file as a document of their own, straightened where they were deskewed.
    ///
    /// - Returns: also what the user should know, such as that pictures were reduced to keep within `byteLimit`.
    static func selfContained(
        _ original: UnsafeRawBufferPointer, pages: ClosedRange<Int>, _ layers: [PageLayer], index: ArchiveIndex?,
        limits: RecognitionLimits, byteLimit: Int
    ) throws(Failure) -> (bytes: [UInt8], remarks: [String]) {
        enum Way { case update, copy, reduce }
        var failure = Failure(.tooManyBytes, "output pdf has more than \(byteLimit >> 20) MiB; use pdf-layer")
        for way in [Way.update, .copy, .reduce] {
            var (bytes, isFull) = ([UInt8](), false)
            let document = SearchablePDF(limits: limits) { piece in
                isFull = isFull || piece.count > byteLimit - bytes.count
                if !isFull { bytes += piece }
            }
            (document.straightens, document.isArchival) = (true, layers.contains(where: \.isArchival))
            do throws(Failure) {
                // A new decoder each time, because layers change a PDF's objects.
                let decoder = try ImageDecoder(original, pages: .all, limits: limits, index: index)
                if way == .update {
                    guard let whole = decoder.document, pages.count == decoder.pageCount else { continue }
                    try document.update(whole, layers)
                } else {
                    let writer: PDFWriter = try document.begun()
                    for (number, layer) in zip(pages, layers) where !isFull {
                        let share: Int = (byteLimit - bytes.count) / (pages.upperBound - number + 1) * 9 / 10
                        try document.add(
                            page: number, of: decoder, layer, to: writer, byteLimit: way == .reduce ? share : nil)
                    }
                    try document.finish()
                }
                let reduced: [String] = ["pictures in the output pdf were reduced to fit; pdf-layer keeps them"]
                if !isFull { return (bytes, (way == .reduce ? reduced : []) + document.warnings) }
            } catch {
                failure = error
            }
        }
        throw failure
    }

    private func begun() throws(Failure) -> PDFWriter {
        if let writer { return writer }
        let made = try PDFWriter(take: take)
        writer = made
        return made
    }

    private func finish() throws(Failure) {
        let writer: PDFWriter = try begun()
        try writer.finish()
        guard writer.lacksConformance, !warnings.contains(where: { $0.hasPrefix(Self.notArchival) }) else { return }
        warn("\(Self.notArchival): its pages do not conform together (docs/guides/pdfs.md#pdfa)")
    }

    private func warn(_ text: String) { if !warnings.contains(text) { warnings.append(text) } }

    private func warnUnlessArchival(_ document: PDFDocument, _ layer: PageLayer) {
        guard layer.isArchival, !document.isArchival else { return }
        warn("\(Self.notArchival): --pdfa applies to images, and a PDF is not converted")
    }

    /// - Parameter page: its number in the result, which may join several documents.
    private func add(_ layer: PageLayer, toPage number: Int, of document: PDFDocument, page: Int) throws(Failure) {
        if !hasCoveredText, !layer.hasNoCoveredWords, let drawn = try? PDFPage(number, of: document),
            drawn.text.counts.concealed > 0
        {
            hasCoveredText = true
            warn("the PDF still contains covered or invisible words, first on page \(page): OCR does not redact it")
        }
        guard try document.add(layer, toPage: number, straightens: straightens) else { return }
        keptCount += 1
        let pages: String = keptCount <= Self.namedPageLimit ? "page \(page) keeps its" : "further pages keep their"
        warn("\(pages) hidden text, because removing it would change what is shown")
    }

    private func update(_ document: PDFDocument, _ layers: [PageLayer]) throws(Failure) {
        for (number, layer) in zip(1..., layers) { try add(layer, toPage: number, of: document, page: number) }
        if let first = layers.first(where: \.isArchival) { warnUnlessArchival(document, first) }
        if document.isSigned,
            layers.contains(where: { !$0.operators.isEmpty || $0.replacesHiddenText || $0.quarterTurns != 0 })
        {
            warn(
                "the PDF is signed: its signed revision is kept, but viewers will report the text layer as a later change"
            )
        }
        try document.write { [unowned self] bytes in
            hasWritten = true
            take(bytes)
        }
    }

    /// - Parameter byteLimit: for the page's picture; nil keeps it as it is.
    private func add(page: Int, of file: ImageDecoder, _ given: PageLayer, to writer: PDFWriter, byteLimit: Int?)
        throws(Failure)
    {
        var layer: PageLayer = given
        layer.isArchival = isArchival
        var image: PDFImage?
        do throws(Failure) {
            let (decoder, number) = try file.source(ofPage: page)
            if let document = decoder.document {
                if document.isSigned { warn("a PDF is signed: pages that are copied from it lose the signature") }
                if number == 1, let names = document.attachments?.names {
                    warn("a PDF's attachments are not copied with its pages: \(names)")
                }
                if number == 1, document.hasBookmarks { warn("a PDF's bookmarks are not copied with its pages") }
                // A file that qpdf cannot read is rendered.
                if !rendersPages, try fits(page: number, of: document, in: byteLimit),
                    (try? add(layer, toPage: number, of: document, page: addedCount + page)) != nil
                {
                    warnUnlessArchival(document, layer)
                    try writer.copy(page: number, of: document)
                    if writer.formCount > 1 {
                        warn("the fields of several PDF forms were joined, and a viewer may draw them wrongly")
                    }
                    return
                }
                // The layer leaves out the page's own text, which its picture no longer has.
                do throws(Failure) {
                    try layer.addOwnText(ofPage: number, of: document)
                } catch {
                    warn("page \(page) may have lost its own text: \(error.detail)")
                }
                // The picture of a page is fit for PDF/A.
                layer.isArchival = isArchival || document.isArchival
                let (pixels, rendering) = try document.picture(ofPage: number)
                (layer.width, layer.height) = (72 * rendering.inches.width, 72 * rendering.inches.height)
                image = try encoded(
                    DecodedPage(image: pixels, orientation: .upright), isLossy: true, byteLimit: byteLimit)
            } else {
                image = try picture(ofPage: number, of: decoder, layer, byteLimit: byteLimit)
            }
        } catch {
            // Only a page that was not read may be without its picture.
            guard given.operators.isEmpty, given.width == 0, error.code != .outOfMemory else { throw error }
            warn("page \(page) is empty, because it cannot be read: \(error.detail)")
        }
        try writer.add(image, layer, straightens: straightens)
    }

    private func fits(page number: Int, of document: PDFDocument, in byteLimit: Int?) throws(Failure) -> Bool {
        guard let byteLimit else { return true }
        var count: Int = 0
        let trial = try PDFWriter { count += $0.count }
        return (try? trial.copy(page: number, of: document)) != nil && count <= byteLimit
    }

    private func picture(ofPage number: Int, of file: ImageDecoder, _ layer: PageLayer, byteLimit: Int?) throws(Failure)
        -> PDFImage
    {
        let own: PDFImage? = PDFImage.wrapping(page: number, of: file, isArchival: layer.isArchival)
            .flatMap { $0.bytes.count <= byteLimit ?? .max ? $0 : nil }
        if let own, layer.width > 0, !layer.isRepaired { return own }
        var decoder: ImageDecoder = file
        decoder.keepsPixelShape = true
        do throws(Failure) {
            let isJPEG: Bool = [6, 7].contains(file.directory(ofPage: number)?.compression)
            let isLossy: Bool = isJPEG || ![.png, .tiff, .gif, .bmp, .pnm].contains(file.format)
            return try encoded(decoder.decode(page: number), isLossy: isLossy, byteLimit: byteLimit)
        } catch {
            // A viewer may show what is too large to recognise.
            guard let own, error.code == .tooManyPixels else { throw error }
            return own
        }
    }

    private func encoded(_ page: borrowing DecodedPage, isLossy: Bool, byteLimit: Int?) throws(Failure) -> PDFImage {
        var (side, quality) = (max(page.width, page.height), isLossy ? Self.quality : 0)
        while true {
            var count: Int = 0
            guard let start = ocr_picture_for_document(page.image, page.picture, Int32(side), quality, &count) else {
                throw Failure(.outOfMemory, "no memory for the picture of a page")
            }
            defer { ocr_picture_free(start) }
            if count <= byteLimit ?? .max || side <= Self.leastSide {
                let file = try ImageDecoder(
                    UnsafeRawBufferPointer(start: start, count: count), pages: .all, limits: limits)
                guard let image = PDFImage.wrapping(page: 1, of: file, isArchival: false) else {
                    throw Failure(.engineError, "the picture of a page cannot be encoded")
                }
                return image
            }
            if quality == Self.reducedQuality { side = side * 4 / 5 }
            quality = quality == 0 ? Self.quality : Self.reducedQuality
        }
    }
}
