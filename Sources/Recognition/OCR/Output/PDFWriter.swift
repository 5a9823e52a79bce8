// Writing PDFs: a new one page by page, or an existing one with text layers.

import CPoppler
import CTesseract
import ClusterModel
import PageFormats
import PageModel

/// Passes the bytes of a PDF from C to a closure.
private final class ByteSink {
    private let take: (UnsafeRawBufferPointer) -> Void

    init(_ take: @escaping (UnsafeRawBufferPointer) -> Void) { self.take = take }

    /// Valid as long as this object.
    var sink: pdf_sink {
        pdf_sink(
            take: { context, bytes, count in
                guard let context else { return }
                Unmanaged<ByteSink>.fromOpaque(context).takeUnretainedValue().take(
                    UnsafeRawBufferPointer(start: bytes, count: count))
            }, context: Unmanaged.passUnretained(self).toOpaque())
    }
}

private func require(_ isWritten: Bool) throws(Failure) {
    if !isWritten { throw Failure(.undecodable, "the PDF cannot be written: \(String(cString: pdf_writing_error()))") }
}

/// A new document. Not used again after a failure.
final class PDFWriter {
    /// A4, in points: the size of a page that has no picture and no known size.
    private static let sheet: (width: Double, height: Double) = (595.44, 841.68)
    /// The sides of a page that PDF allows, in points.
    private static let sides: ClosedRange<Double> = 3...14_400

    private let handle: OpaquePointer
    private let output: ByteSink

    /// - Parameter take: gets the bytes in order.
    /// - Throws: `outOfMemory`.
    init(take: @escaping (UnsafeRawBufferPointer) -> Void) throws(Failure) {
        let output = ByteSink(take)
        guard let handle = pdf_writer_create(output.sink) else {
            throw Failure(.outOfMemory, "no memory for a PDF")
        }
        (self.handle, self.output) = (handle, output)
    }

    /// Documents whose form fields were copied. They share the defaults of the first.
    var formCount: Int { Int(pdf_writer_form_count(handle)) }

    /// Whether the document is not PDF/A, although some page was, or asked for it.
    var lacksConformance: Bool { pdf_writer_lacks_conformance(handle) }

    deinit { pdf_writer_free(handle) }

    /// Adds a page that is an image, or an empty one.
    func add(_ image: PDFImage?, _ given: PageLayer, straightens: Bool) throws(Failure) {
        var layer: PageLayer = given
        if layer.width == 0 || layer.height == 0 {
            (layer.width, layer.height) = Self.sheet
            if let image {
                let isSideways: Bool = image.orientation.quarterTurns % 2 == 1
                layer.setSize(
                    width: isSideways ? image.height : image.width, height: isSideways ? image.width : image.height,
                    resolution: 0)
            }
        }
        let scale: Double = max(Self.sides.lowerBound / min(layer.width, layer.height), 1)
        func side(_ points: Double) -> Double { min(max(points * scale, Self.sides.lowerBound), Self.sides.upperBound) }
        // In a PDF y counts upward.
        let flip = PageMap(a: 1, b: 0, c: 0, d: -1, x: 0, y: 1)
        let map: PageMap = flip.then(.turn(image?.orientation ?? .upright, width: 1, height: 1)).then(flip)
        let (bytes, profile) = (image?.bytes ?? [], image?.profile?.bytes ?? [])
        let isWritten: Bool = (image?.keys ?? "").withCString { keys in
            bytes.withUnsafeBufferPointer { bytes in
                profile.withUnsafeBufferPointer { profile in
                    var page = pdf_image(
                        page_width: side(layer.width), page_height: side(layer.height),
                        matrix: (map.a, map.b, map.c, map.d, map.x, map.y),
                        keys: image == nil ? nil : keys, bytes: bytes.baseAddress, byte_count: bytes.count,
                        profile: profile.baseAddress, profile_byte_count: profile.count,
                        profile_component_count: Int32(image?.profile?.componentCount ?? 0),
                        is_archival: layer.isArchival)
                    return layer.with(straightens: straightens) { pdf_writer_add_image(handle, &page, $0) }
                }
            }
        }
        try require(isWritten)
    }

    /// Adds a page of another PDF, counted from 1.
    func copy(page number: Int, of document: PDFDocument) throws(Failure) {
        try require(pdf_writer_copy_page(handle, try document.writableContents(), Int32(number - 1)))
    }

    func finish() throws(Failure) { try require(pdf_writer_finish(handle)) }
}

extension PDFDocument {
    fileprivate func writableContents() throws(Failure) -> OpaquePointer {
        guard let contents else { throw Failure(.undecodable, "the PDF is too damaged to be given a text layer") }
        return contents
    }

    var hasBookmarks: Bool { contents.map(pdf_contents_has_bookmarks) ?? false }
    var isSigned: Bool { contents.map(pdf_contents_is_signed) ?? false }
    var isArchival: Bool { contents.map(pdf_contents_is_archival) ?? false }

    /// Changes a page, counted from 1, for `write` and `PDFWriter.copy`. It renders as before, unless the layer turns it.
    ///
    /// - Returns: whether it keeps hidden text that the layer was to replace, because it would look different without.
    func add(_ layer: PageLayer, toPage number: Int, straightens: Bool) throws(Failure) -> Bool {
        let contents: OpaquePointer = try writableContents()
        let (removed, isIncomplete) = layer.replacesHiddenText ? removableText(ofPage: number) : ([], false)
        try require(
            layer.with(straightens: straightens, removing: removed) {
                pdf_contents_add_layer(contents, Int32(number - 1), Int32(pageCount), $0)
            })
        return isIncomplete
    }

    /// A page, counted from 1, as a document of its own, without some of its text and the icons of its comments.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func excerpt(ofPage number: Int, without kinds: TextKinds) throws(Failure) -> PDFDocument {
        var bytes: [UInt8] = []
        let output = ByteSink { bytes += $0 }
        defer { withExtendedLifetime(output) {} }
        try require(pdf_contents_write_excerpt(try writableContents(), Int32(number - 1), kinds.rawValue, output.sink))
        let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes.count, alignment: 1)
        copy.copyBytes(from: bytes)
        do throws(Failure) {
            let document = try PDFDocument(
                UnsafeRawBufferPointer(copy), resolution: nil, limits: limits, isExamined: false)
            document.ownsBytes = true
            return document
        } catch {
            copy.deallocate()
            throw error
        }
    }

    /// Writes the file with its layers, as an incremental update where it allows one.
    func write(to take: @escaping (UnsafeRawBufferPointer) -> Void) throws(Failure) {
        let output = ByteSink(take)
        defer { withExtendedLifetime(output) {} }
        let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
        try require(pdf_contents_write(try writableContents(), start, bytes.count, output.sink))
    }
}
