// From bytes to upright pixels, page by page.

import CTesseract
import ClusterModel

/// An image file whose headers have been checked: it decodes within the limits, or says why not.
struct ImageDecoder {
    /// Resolutions that Tesseract believes, in pixels per inch.
    static let credibleResolutions = Profile.resolutions

    private enum Plan {
        case single(ImageHeader)
        case directories([TIFFDirectory])
        case document(PDFDocument)
        case optional(OptionalFormat)
        case archive(ArchivePages)
    }

    let format: ImageFormat
    let bytes: UnsafeRawBufferPointer
    private let plan: Plan
    let limits: RecognitionLimits
    let isAsStored: Bool
    /// Whether oblong pixels stay as they are.
    var keepsPixelShape: Bool = false

    /// Identifies the format and checks the page, where it is only one, against `limits`; decodes nothing. `bytes` must outlive
    /// the decoder.
    ///
    /// - Parameters:
    ///   - resolution: at which the pages of a PDF are rendered, in pixels per inch; nil leaves it to what is on them.
    ///   - isAsStored: whether an image is taken as it is, whatever it says of its orientation and resolution: for who draws it on a
    ///     page that is nothing.
    ///   - index: that of the file, if it is an archive that was opened before.
    ///   - opened: what was unpacked of it then.
    ///   - narrow: told the file's number of pages where `range` is all of them; answers which ones are wanted.
    /// - Throws: `emptyFile`, `tooManyBytes`, `unsupportedFormat`, `undecodable`, `tooManyPixels`, `tooManyPages`.
    init(
        _ bytes: UnsafeRawBufferPointer, pages range: PageRange,
        resolution: Int? = nil, limits: RecognitionLimits, isAsStored: Bool = false, index: ArchiveIndex? = nil,
        opened: [OpenedMember] = [],
        narrow: (_ pageCount: Int) -> PageRange = { _ in .all }
    ) throws(Failure) {
        guard bytes.count <= limits.maximumBytes else {
            throw Failure(
                .tooManyBytes, "\(bytes.count) bytes; \(limits.maximumBytes) are allowed ([limits] max_bytes)")
        }
        self.bytes = bytes
        self.limits = limits
        self.isAsStored = isAsStored
        format = try ImageFormat.identify(bytes)
        switch format {
        case .tiff:
            let directories = try TIFFFile(bytes).pages(limits: limits)
            plan = .directories(directories)
            pageCount = directories.count
        case .pdf:
            let document = try PDFDocument(bytes, resolution: resolution, limits: limits)
            try document.requirePages()
            plan = .document(document)
            pageCount = document.pageCount
        case .jpegXL, .heic, .avif, .djvu:
            let file = try OptionalFormat(bytes, as: format, limits: limits)
            plan = .optional(file)
            pageCount = file.pageCount
        case .zip, .tar, .gzip:
            let members: ArchiveIndex
            if let index { members = index } else { members = try ArchiveIndex(bytes, as: format, limits: limits) }
            plan = .archive(ArchivePages(members, of: bytes, resolution: resolution, limits: limits, opened: opened))
            pageCount = members.pageCount
        default:
            var header = try ImageHeader.read(bytes, as: format, limits: limits)
            if isAsStored { header.orientation = .upright }
            plan = .single(header)
            pageCount = 1
        }
        switch range == .all ? narrow(pageCount) : range {
        case .all:
            pageNumbers = 1...pageCount
        case .pages(let first, let last):
            guard first >= 1, first <= last, first <= pageCount else {
                throw Failure(.undecodable, "pages \(first) to \(last) were asked for; the file has \(pageCount)")
            }
            pageNumbers = first...min(last, pageCount)
        }
        // Of several pages one that is too large costs only itself.
        if pageNumbers.count == 1 { try check(page: pageNumbers.lowerBound) }
    }

    /// Checks what the file says of one of `pageNumbers` against the limits; decodes nothing.
    ///
    /// - Throws: `undecodable`, `tooManyPixels`.
    func check(page number: Int) throws(Failure) {
        switch plan {
        case .single, .archive: break
        case .optional(let file): try file.check(page: number)
        case .directories(let directories): try directories[number - 1].check(limits: limits)
        case .document(let document): _ = try document.standardRendering(ofPage: number)
        }
    }

    /// The file, if it is a PDF.
    var document: PDFDocument? { if case .document(let document) = plan { document } else { nil } }

    /// The file's members, if it is an archive.
    var archive: ArchivePages? { if case .archive(let pages) = plan { pages } else { nil } }

    /// The name of the member that has a page; nil where the file is no archive, or the member has none.
    func member(ofPage number: Int) -> String? {
        archive.map { $0.index.entry(ofPage: number).entry.name }.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The image or PDF that has a page, and the page's number in it. Valid until another page is asked for.
    func source(ofPage number: Int) throws(Failure) -> (decoder: ImageDecoder, number: Int) {
        guard let archive else { return (self, number) }
        let (entry, own) = archive.index.entry(ofPage: number)
        return (try archive.decoder(of: entry), own)
    }

    /// The directory of a page, if the file is a TIFF.
    func directory(ofPage number: Int) -> TIFFDirectory? {
        if case .directories(let directories) = plan { directories[number - 1] } else { nil }
    }

    /// The file's header, if it is one image that leptonica decodes.
    var header: ImageHeader? { if case .single(let header) = plan { header } else { nil } }

    /// Whether the end of a PDF is missing, so that a page which fails is one of several that were lost.
    var isCutOff: Bool {
        guard case .document = plan else { return false }
        // Readers look there for it.
        let end = UnsafeRawBufferPointer(rebasing: bytes.suffix(1_024))
        return !end.indices.contains { ByteView(end).starts(with: "%%EOF", at: $0) }
    }

    /// Whether the file, if it is one image, says that it is to be mirrored as well as turned.
    var isMirrored: Bool { header?.orientation.isMirrored ?? false }

    /// Pages of the file.
    let pageCount: Int

    /// The pages to decode, counted from 1: those of the range that the file has.
    let pageNumbers: ClosedRange<Int>

    /// Decodes one of `pageNumbers`.
    ///
    /// - Throws: `outOfMemory` if the pixels cannot be held, `undecodable`, `unsupportedFormat`, `tooManyPixels`.
    func decode(page number: Int) throws(Failure) -> DecodedPage {
        switch plan {
        case .single(let header):
            try Self.reserve(header.neededByteCount)
            var page = try decodeSingle(header)
            if header.hasMoreImages {
                let remark = "only the first image of this \(format.rawValue) was read; convert it to TIFF or PDF"
                page.damage = page.damage.map { "\($0); \(remark)" } ?? remark
            }
            return page
        case .directories(let directories):
            let directory = directories[number - 1]
            try check(page: number)
            guard directory.orientation != .upright, let offset = directory.orientationOffset else {
                try Self.reserve(directory.neededByteCount)
                return try decodeTIFF(directory, from: bytes)
            }
            // libtiff and leptonica each apply part of the tag, differently for different samples. A copy that says
            // "upright" makes them leave it alone, and the page is turned like any other.
            try Self.reserve(directory.neededByteCount + bytes.count)
            let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes.count, alignment: 8)
            defer { copy.deallocate() }
            copy.copyMemory(from: bytes)
            copy[offset] = 1
            return try decodeTIFF(directory, from: UnsafeRawBufferPointer(copy))
        case .document(let document): return try document.render(page: number)
        case .optional(let file): return try file.decode(page: number)
        case .archive:
            let (decoder, own) = try source(ofPage: number)
            return try decoder.decode(page: own)
        }
    }

    /// A C string in a buffer, invalid UTF-8 replaced.
    static func text(_ buffer: [CChar]) -> String {
        String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }
}
