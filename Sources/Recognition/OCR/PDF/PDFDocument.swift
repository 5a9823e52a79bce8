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
    /// Tesseract misreads ordinary print in a scan of a lower resolution, unless that is enlarged.
    static let coarseResolution: Double = 150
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
        /// What its pixels cover, in shares of the page's sides. They were rounded up.
        var area: PageBox { sheet.mapped(.scale(1 / (inches.width * resolution), 1 / (inches.height * resolution))) }
        var region: pdf_region { region(sheet) }

        /// The whole pixels around a part of the page, in a rendering that is `scale` times as large.
        ///
        /// - Parameter hasHardEdges: leaves paths unsmoothed, which is several times faster.
        func region(_ box: PageBox, scale: Double = 1, hasHardEdges: Bool = false) -> pdf_region {
            var region = pdf_region()
            region.has_hard_edges = hasHardEdges
            (region.dpi, region.left, region.top) = (
                unitResolution * scale, Int32(box.left * scale), Int32(box.top * scale)
            )
            region.width = max(Int32((box.right * scale).rounded(.up)) - region.left, 1)
            region.height = max(Int32((box.bottom * scale).rounded(.up)) - region.top, 1)
            return region
        }
    }

    let pageCount: Int
    let handle: OpaquePointer
    /// The whole file.
    let bytes: UnsafeRawBufferPointer
    /// What the pages are made of; nil where that does not matter or cannot be told.
    let contents: OpaquePointer?
    /// At which pages are rendered; nil leaves it to what is on them.
    let resolution: Int?
    let limits: RecognitionLimits
    /// Whether `bytes` are its own, and go with it.
    var ownsBytes: Bool = false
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
        self.limits = limits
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
        if ownsBytes { bytes.deallocate() }
    }

    /// Where poppler has a page, counted from 1. It skips stray entries of the page tree, and has no index for them.
    func renderedIndex(ofPage number: Int) -> Int32 {
        strayEntries.contains(number) ? -1 : Int32(number - 1 - strayEntries.count { $0 < number })
    }

    /// Summarises the images and kinds of text on a page, counted from 1.
    ///
    /// - Parameter followsContents: false gives only its unit and what its annotations say, which is quick.
    func pageInfo(atPage number: Int, followsContents: Bool = true) -> pdf_look {
        var pageInfo = pdf_look()
        pageInfo.user_unit = 1
        // A page that cannot be followed is rendered as if it had neither a scan nor text.
        if let contents { _ = pdf_contents_look(contents, Int32(number - 1), followsContents, &pageInfo) }
        return pageInfo
    }

    /// How a page, counted from 1, is rendered if it is no scan. A sheet that is too large for that must be one.
    ///
    /// - Throws: `undecodable` if there is no such page, `tooManyPixels`.
    func standardRendering(ofPage number: Int) throws(Failure) -> Rendering {
        if let usual = try? rendering(ofPage: number, pageInfo(atPage: number, followsContents: false)) { return usual }
        return try rendering(ofPage: number, pageInfo(atPage: number))
    }

    /// - Throws: `undecodable` if there is no such page, `tooManyPixels`.
    func rendering(ofPage number: Int, _ pageInfo: pdf_look) throws(Failure) -> Rendering {
        var units = (width: 0.0, height: 0.0)
        guard pdf_page_size(handle, renderedIndex(ofPage: number), &units.width, &units.height) else {
            throw Failure(.undecodable, "PDF: page \(number) of \(pageCount) cannot be found")
        }
        let inches = (
            width: units.width * pageInfo.user_unit / Self.pointsPerInch,
            height: units.height * pageInfo.user_unit / Self.pointsPerInch
        )
        let wanted = resolution.map(Double.init) ?? Self.resolution(for: pageInfo)
        let used = resolution == nil ? lowered(wanted, inches) : wanted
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
        return pageInfo.dpi.rounded() < coarseResolution ? standard : pageInfo.dpi
    }

    /// A resolution at which a page keeps to the limits, if there is one that is worth reading; else the one that was wanted.
    private func lowered(_ wanted: Double, _ inches: (width: Double, height: Double)) -> Double {
        guard inches.width > 0, inches.height > 0 else { return wanted }
        let longest = Double(min(limits.maximumSidePixels, RecognitionLimits.engineSidePixels))
        // Both sides are rounded up afterwards.
        let bySide = (longest - 1) / max(inches.width, inches.height)
        let byArea = (Double(limits.maximumPixels) / (inches.width * inches.height)).squareRoot() * 0.999
        let possible = min(bySide, byArea)
        return possible < wanted && possible >= min(Self.leastResolution, wanted / 2) ? possible : wanted
    }

    /// Bytes to render a page and to hand Tesseract its copy.
    static func neededByteCount(width: Int, height: Int) -> Int { 3 * (width + 3) / 4 * 4 * height }

    /// Gives a page, counted from 1, as an image: its scan, or what poppler draws.
    ///
    /// - Parameter drawn: the page, if its visible text is to be left out.
    /// - Throws: `outOfMemory`, `undecodable`, `tooManyPixels`.
    func render(page number: Int, withoutTextOf drawn: PDFPage? = nil) throws(Failure) -> DecodedPage {
        var pageInfo = pageInfo(atPage: number)
        if resolution == nil, pageInfo.is_one_image, let scan = try scan(ofPage: number, pageInfo) {
            return scan
        }
        // Without the text on top, a coarse background needs only the resolution of a coarse scan.
        if drawn != nil, pageInfo.dpi < Self.coarseResolution {
            pageInfo.dpi = max(2 * pageInfo.dpi, Self.coarseResolution)
        }
        let rendering = try rendering(ofPage: number, pageInfo)
        let source: DrawablePage = drawn?.source ?? drawable(page: number, pageInfo)
        let image: OpaquePointer = try source.grey(
            rendering.region, resolution: rendering.resolution, omitting: drawn?.shownGlyphs)
        var page = try DecodedPage(image: image, orientation: .upright)
        if resolution == nil { Self.enlargeFilm(&page, inches: max(rendering.inches.width, rendering.inches.height)) }
        try page.setPlacement(in: rendering.area)
        let own: String? = try damage(ofPage: number, pageInfo, complaint: Self.complaint)
        let remarks: [String] = [own, source.fault].compactMap(\.self)
        page.damage = remarks.isEmpty ? nil : remarks.joined(separator: "; ")
        return page
    }

    /// A page in colour, as people see it, and its size.
    ///
    /// - Throws: `outOfMemory`, `undecodable`, `tooManyPixels`.
    func picture(ofPage number: Int) throws(Failure) -> (OpaquePointer, Rendering) {
        let rendering: Rendering = try rendering(ofPage: number, pageInfo(atPage: number))
        let region: pdf_region = rendering.region
        try ImageDecoder.reserve(4 * Self.neededByteCount(width: rendering.width, height: rendering.height))
        var pixels: UnsafeMutablePointer<UInt32>?
        guard let image = ocr_image_colour(region.width, region.height, &pixels) else {
            throw Failure(.outOfMemory, "no memory for a picture of the page")
        }
        guard pdf_render_colour(handle, renderedIndex(ofPage: number), region, pixels) else {
            ocr_image_free(image)
            throw DrawablePage.notRendered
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
