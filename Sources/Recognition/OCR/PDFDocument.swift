// A PDF's pages as images. A page that is one scan gives the scan's own pixels; any other is rendered at the resolution of the
// scans on it, so that none of their pixels is lost or made up.

import CPoppler
import CTesseract
import ClusterModel
import PageModel

/// An opened PDF over bytes that must outlive it.
final class PDFDocument {
    /// Resolution of pages without scans where the profile names none, in pixels per inch.
    static let standardResolution = 300
    /// A page that would have too many pixels is rendered at a lower resolution, but at no lower one than this.
    private static let leastResolution = 100.0
    private static let pointsPerInch = 72.0

    /// How a page is rendered.
    struct Rendering {
        var width: Int
        var height: Int
        /// Pixels per inch of the page, and per 72 units of it, which is what poppler takes for an inch.
        var resolution: Double
        var unitResolution: Double
        /// Of the page as it is shown.
        var inches: (width: Double, height: Double)

        /// The whole page.
        var sheet: PageBox { PageBox(left: 0, top: 0, right: Double(width), bottom: Double(height)) }
        var region: pdf_region {
            pdf_region(dpi: unitResolution, left: 0, top: 0, width: Int32(width), height: Int32(height))
        }
    }

    let pageCount: Int
    let handle: OpaquePointer
    /// The whole file.
    let bytes: UnsafeRawBufferPointer
    /// What the pages are made of; nil where that does not matter or cannot be told.
    let contents: OpaquePointer?
    private let resolution: Int?
    /// Entries of the page tree that are no pages, counted from 1.
    private let strayEntries: [Int]

    /// - Parameters:
    ///   - bytes: expected to begin as `ImageFormat.sniff` wants it of a PDF.
    ///   - resolution: at which pages are rendered; nil leaves it to what is on them.
    ///   - isExamined: whether it matters what the pages are made of.
    /// - Throws: `undecodable` if it is damaged, has no page or wants a password; `tooManyPages`, `outOfMemory`.
    init(
        _ bytes: UnsafeRawBufferPointer, resolution: Int?, limits: RecognitionLimits, isExamined: Bool = true
    ) throws(Failure) {
        // Offsets count from here, unless somebody moved them: then poppler looks for the objects itself.
        let head = ByteView(bytes).offset(of: "%PDF-", within: ImageFormat.documentSearchCount) ?? 0
        let start = bytes.baseAddress.map { $0.assumingMemoryBound(to: UInt8.self) + head }
        let byteCount = bytes.count - head
        var status: Int32 = 0
        guard let handle = pdf_open(start, byteCount, &status) else {
            switch pdf_status(UInt32(bitPattern: status)) {
            case PDF_LOCKED: throw Failure(.undecodable, "PDF: a password is needed to read it")
            case PDF_TOO_LARGE: throw Failure(.tooManyBytes, "\(byteCount) bytes; a PDF must have less than 2 GiB")
            case PDF_OUT_OF_MEMORY: throw Failure(.outOfMemory, "no memory to open the PDF")
            default: throw Failure(.undecodable, "PDF: \(Self.complaint ?? "the document is damaged or cut off")")
            }
        }
        let count = Int(pdf_page_count(handle))
        guard (1...max(limits.maximumPages, 1)).contains(count) else {
            pdf_close(handle)
            if count > 0 { throw Failure(.tooManyPages, "more than \(limits.maximumPages) pages ([limits] max_pages)") }
            throw Failure(.undecodable, "PDF: \(Self.complaint ?? "the document has no page")")
        }
        self.handle = handle
        self.bytes = bytes
        self.resolution = resolution
        let contents: OpaquePointer? = isExamined ? pdf_contents_open(start, byteCount) : nil
        // poppler believes the tree's own count, and would pass over further pages in silence.
        let entryCount: Int = min(contents.map { Int(pdf_contents_page_count($0)) } ?? 0, limits.maximumPages)
        strayEntries = (0..<entryCount).filter { !pdf_contents_is_page(contents, Int32($0)) }.map { $0 + 1 }
        self.contents = contents
        pageCount = max(count, entryCount)
    }

    deinit {
        if let contents { pdf_contents_close(contents) }
        pdf_close(handle)
    }

    /// Where poppler has a page, counted from 1. It skips stray entries of the page tree, and has no index for them.
    func renderedIndex(ofPage number: Int) -> Int32 {
        strayEntries.contains(number) ? -1 : Int32(number - 1 - strayEntries.count { $0 < number })
    }

    /// Summarises the images and kinds of text on a page, counted from 1.
    func pageInfo(atPage number: Int) -> pdf_look {
        var pageInfo = pdf_look()
        pageInfo.user_unit = 1
        // A page that cannot be followed is rendered as if it had neither a scan nor text.
        if let contents { _ = pdf_contents_look(contents, Int32(number - 1), &pageInfo) }
        return pageInfo
    }

    /// Checks that a page, counted from 1, can be had within the limits.
    ///
    /// - Throws: `undecodable` if there is no such page, `tooManyPixels`.
    func check(page number: Int, limits: RecognitionLimits) throws(Failure) {
        _ = try rendering(ofPage: number, pageInfo(atPage: number), limits: limits)
    }

    /// - Throws: `undecodable` if there is no such page, `tooManyPixels`.
    func rendering(ofPage number: Int, _ pageInfo: pdf_look, limits: RecognitionLimits) throws(Failure) -> Rendering {
        var units = (width: 0.0, height: 0.0)
        guard pdf_page_size(handle, renderedIndex(ofPage: number), &units.width, &units.height) else {
            throw Failure(.undecodable, "PDF: page \(number) of \(pageCount) cannot be found")
        }
        let inches = (
            width: units.width * pageInfo.user_unit / Self.pointsPerInch,
            height: units.height * pageInfo.user_unit / Self.pointsPerInch
        )
        let wanted = resolution.map(Double.init) ?? Self.resolution(for: pageInfo)
        let used = resolution == nil ? Self.lowered(wanted, inches, limits) : wanted
        let width = Self.pixels(inches.width, used)
        let height = Self.pixels(inches.height, used)
        do throws(Failure) {
            try ImageHeader.checkSize(width: width, height: height, limits: limits)
        } catch {
            guard error.code == .tooManyPixels else { throw error }
            throw Failure(error.code, "\(error.detail); rendered at \(Int(used.rounded())) dpi")
        }
        return Rendering(
            width: width, height: height, resolution: used, unitResolution: used * pageInfo.user_unit, inches: inches)
    }

    /// The resolution of the scans that make up most of a page; of any other page the usual one.
    private static func resolution(for pageInfo: pdf_look) -> Double {
        let standard = Double(standardResolution)
        guard pageInfo.image_share >= 0.5, pageInfo.dpi > 0 else { return standard }
        // Text beside a coarse scan is not to become as coarse.
        return pageInfo.has_other && pageInfo.dpi.rounded() < standard / 2 ? standard : pageInfo.dpi
    }

    /// A resolution at which a page keeps to the limits, if there is one that is worth reading; else the one that was wanted.
    private static func lowered(
        _ wanted: Double, _ inches: (width: Double, height: Double), _ limits: RecognitionLimits
    ) -> Double {
        guard inches.width > 0, inches.height > 0 else { return wanted }
        let longest = Double(min(limits.maximumSidePixels, RecognitionLimits.engineSidePixels))
        // Both sides are rounded up afterwards.
        let bySide = (longest - 1) / max(inches.width, inches.height)
        let byArea = (Double(limits.maximumPixels) / (inches.width * inches.height)).squareRoot() * 0.999
        let possible = min(bySide, byArea)
        return possible < wanted && possible >= min(leastResolution, wanted / 2) ? possible : wanted
    }

    /// Bytes to render a page and to hand Tesseract its copy.
    static func neededByteCount(width: Int, height: Int) -> Int { 3 * (width + 3) / 4 * 4 * height }

    /// Gives a page, counted from 1, as an image: its scan, or what poppler draws.
    ///
    /// - Throws: `outOfMemory`, `undecodable`, `tooManyPixels`.
    func render(page number: Int, limits: RecognitionLimits) throws(Failure) -> DecodedPage {
        let pageInfo = pageInfo(atPage: number)
        if resolution == nil, pageInfo.is_one_image, let scan = try scan(ofPage: number, pageInfo, limits: limits) {
            return scan
        }
        let rendering = try rendering(ofPage: number, pageInfo, limits: limits)
        let (image, fault) = try draw(page: number, pageInfo, rendering, limits: limits)
        var page = try DecodedPage(image: image, orientation: .upright)
        if resolution == nil { Self.enlargeFilm(&page, inches: max(rendering.inches.width, rendering.inches.height)) }
        // Its pixels were rounded up.
        try page.setPlacement(
            in: PageBox(
                left: 0, top: 0, right: Double(rendering.width) / (rendering.inches.width * rendering.resolution),
                bottom: Double(rendering.height) / (rendering.inches.height * rendering.resolution)))
        let remarks: [String] = [
            try damage(ofPage: number, pageInfo, complaint: Self.complaint, limits: limits), fault,
        ].compactMap(\.self)
        page.damage = remarks.isEmpty ? nil : remarks.joined(separator: "; ")
        return page
    }

    /// Draws a page without the icons of comments, and with all characters of its form values.
    ///
    /// - Returns: an image that the caller owns, and a remark if the page could only be drawn as it is stored.
    /// - Throws: `outOfMemory`, `undecodable`.
    private func draw(page number: Int, _ pageInfo: pdf_look, _ rendering: Rendering, limits: RecognitionLimits)
        throws(Failure) -> (image: OpaquePointer, fault: String?)
    {
        var fault: String?
        if pageInfo.needs_substitutes || !TextKinds(rawValue: pageInfo.text_kinds).isDisjoint(with: [.icon, .redrawn]) {
            do throws(Failure) {
                return try withExcerpt(ofPage: number, limits: limits) { copy throws(Failure) in
                    (try copy.grey(rendering.region, ofPage: 1, resolution: rendering.resolution), nil)
                }
            } catch {
                fault = "form values or text under an icon may be missing: \(error.detail)"
            }
        }
        return (try grey(rendering.region, ofPage: number, resolution: rendering.resolution), fault)
    }

    /// Renders a part of a page. The caller owns the image.
    ///
    /// - Parameter drawnHeight: the rows below are white, and cost little.
    /// - Throws: `outOfMemory`, `undecodable`.
    func grey(_ region: pdf_region, drawnHeight: Int32 = .max, ofPage number: Int, resolution: Double) throws(Failure)
        -> OpaquePointer
    {
        guard ocr_can_allocate(Self.neededByteCount(width: Int(region.width), height: Int(region.height))),
            let image = ocr_image_grey(region.width, region.height, Int32(resolution.rounded()))
        else {
            throw Failure(.outOfMemory, "no memory for \(region.width) × \(region.height) pixels of the page")
        }
        var rowByteCount = 0
        let rows: UnsafeMutablePointer<UInt8> = ocr_image_grey_rows(image, &rowByteCount)
        var drawn: pdf_region = region
        drawn.height = min(drawnHeight, region.height)
        let words: UnsafeMutablePointer<UInt32> = UnsafeMutableRawPointer(rows).assumingMemoryBound(to: UInt32.self)
        guard drawnHeight == 0 || pdf_render_grey(handle, renderedIndex(ofPage: number), drawn, words, rowByteCount / 4)
        else {
            ocr_image_free(image)
            throw Failure(.undecodable, "PDF: \(Self.complaint ?? "the page cannot be rendered")")
        }
        (rows + Int(drawn.height) * rowByteCount).update(
            repeating: 0xFF, count: Int(region.height - drawn.height) * rowByteCount)
        return image
    }

    /// A page in colour, as people see it, and its size.
    ///
    /// - Throws: `outOfMemory`, `undecodable`, `tooManyPixels`.
    func picture(ofPage number: Int, limits: RecognitionLimits) throws(Failure) -> (OpaquePointer, Rendering) {
        let rendering: Rendering = try rendering(ofPage: number, pageInfo(atPage: number), limits: limits)
        let region: pdf_region = rendering.region
        try ImageDecoder.reserve(4 * Self.neededByteCount(width: rendering.width, height: rendering.height))
        var pixels: UnsafeMutablePointer<UInt32>?
        guard let image = ocr_image_colour(region.width, region.height, &pixels) else {
            throw Failure(.outOfMemory, "no memory for a picture of the page")
        }
        guard pdf_render_colour(handle, renderedIndex(ofPage: number), region, pixels) else {
            ocr_image_free(image)
            throw Failure(.undecodable, "PDF: \(Self.complaint ?? "the page cannot be rendered")")
        }
        return (image, rendering)
    }

    /// Bounded before it becomes an integer: a page's box may be anything.
    private static func pixels(_ inches: Double, _ resolution: Double) -> Int {
        // A hair less, so that a page of a whole number of pixels does not get another one from rounding errors.
        let count = (inches * resolution - 1e-6).rounded(.up)
        return count > 0 ? Int(min(count, 1e9)) : 0
    }

    /// What poppler said first.
    static var complaint: String? {
        var message = [CChar](repeating: 0, count: 300)
        pdf_message(&message, message.count)
        let text = ImageDecoder.text(message)
        return text.isEmpty ? nil : text
    }
}
