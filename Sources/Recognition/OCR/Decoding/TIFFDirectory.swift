// The directory chain of a TIFF, walked before any library sees it: leptonica and libtiff go round a cycle for ever, and
// both take the reduced copies in a pyramid for pages.

import CImages
import ClusterModel

/// One image file directory: what is needed to bound its decoding and to choose the way.
struct TIFFDirectory: Hashable, Sendable {
    /// Offset of the directory in the file.
    var offset: Int
    var width = 0
    var height = 0
    var bitsPerSample = 1
    var samplesPerPixel = 1
    /// Sides of a tile; nil for an image in strips.
    var tileWidth: Int?
    var tileHeight: Int?
    /// Bit 0: reduced copy of another image; bit 2: transparency mask.
    var subfileType = 0
    var orientation = Orientation.upright
    /// How its samples are to be taken, -1 where it does not say: 0 white is 0, 1 black is 0; 32,803 and 34,892 are what a camera's sensor saw.
    var photometric = -1
    /// Greatest value of a sample; 0 where it does not say.
    var greatestSample = 0
    /// Whether one of its samples is an alpha channel.
    var hasAlpha = false
    /// Whether its colours were multiplied by the alpha channel.
    var isMultiplied = false
    /// Offsets of directories below this one, at most `subdirectoryCount`.
    var subdirectories: [Int] = []
    /// Whether it has the tag that every DNG has.
    var isDNG = false
    /// Where the lowest byte of the orientation's value stands, if there is one.
    var orientationOffset: Int?
    /// 1 unsigned, 2 signed, 3 floating point.
    var sampleFormat = 1
    var compression = 1
    /// Where its bytes are, if it has a single strip.
    var stripOffset: Int?
    var stripByteCount: Int?
    /// Whether the first pixel of a byte is its lowest bit.
    var isBitReversed = false
    /// Pixels along a row per inch, or else per centimetre; 0 where it does not say.
    var resolution: Double = 0
    var isMetric = false
    /// Whether it lies beyond the end of the file, and so stands for all pages from here on.
    var isMissing = false

    var isTiled: Bool { tileWidth != nil || tileHeight != nil }
    var isReducedOrMask: Bool { subfileType & 0b101 != 0 }
    var isSensorData: Bool { photometric == 32_803 || photometric == 34_892 }

    /// leptonica turns samples of 1 and 8 bits round where white is 0, and no others; of 16 bits it takes the upper 8.
    var picture: ocr_picture {
        guard samplesPerPixel == 1 else { return ocr_picture() }
        return ocr_picture(
            is_negative: photometric == 0 && [2, 4, 16].contains(bitsPerSample),
            greatest_sample: bitsPerSample == 16 ? Int32(clamping: greatestSample) : 0)
    }

    /// Whether its samples are of a depth, such as 10 or 12 bits, that only `ocr_image_decode_tiff_packed` reads.
    var hasPackedSamples: Bool {
        let isPlain: Bool =
            samplesPerPixel == 1 && (0...1).contains(photometric) || samplesPerPixel == 3 && photometric == 2
        return isPlain && !isTiled && sampleFormat == 1 && bitsPerSample < 16 && bitsPerSample.nonzeroBitCount > 1
    }

    /// What about the page explains that no decoder takes it; nil where that is rather damage.
    var unsupportedKind: String? {
        if !ocr_tiff_has_codec(UInt16(clamping: compression)) { return "compression \(compression)" }
        if sampleFormat == 3 { return "floating-point samples" }
        return [1, 2, 4, 8, 16].contains(bitsPerSample) ? nil : "samples of \(bitsPerSample) bits"
    }

    static let subdirectoryCount = 16

    /// Whether this is a smaller copy of `page`.
    func isThumbnail(of page: TIFFDirectory) -> Bool {
        guard subfileType & 1 != 0, page.subfileType & 1 == 0, width > 0, height > 0, width <= page.width / 2,
            height <= page.height / 2, page.width < 1 << 20, page.height < 1 << 20
        else { return false }
        // The sides of small copies are rounded.
        return abs(width * page.height - height * page.width) <= max(page.width, page.height)
    }

    /// Whether its sides are those of another image, halved once or more.
    func isLevel(of image: TIFFDirectory) -> Bool {
        (1...12).contains { abs(width - image.width >> $0) <= 1 && abs(height - image.height >> $0) <= 1 }
    }

    /// Whether this is a page, and no other picture of the one before it.
    func isPage(after page: TIFFDirectory) -> Bool {
        if isMissing { return true }
        // Copies of masters that are elsewhere may all be marked as reduced.
        if isReducedOrMask { return subfileType & 4 == 0 && page.isReducedOrMask && !isLevel(of: page) }
        // Not every program marks the levels of a pyramid, but all of them write tiles.
        return !(page.isTiled && isLevel(of: page))
    }

    /// Bytes to decode the image and to hand Tesseract its copy.
    var neededByteCount: Int {
        let bitsPerPixel = !isTiled && samplesPerPixel == 1 ? min(bitsPerSample, 16) : 32
        return 2 * ((width * bitsPerPixel + 31) / 32 * 4) * height
    }

    /// - Throws: `undecodable` or `tooManyPixels`.
    func check(limits: RecognitionLimits) throws(Failure) {
        guard !isMissing else {
            throw Failure(.undecodable, "TIFF: the file is cut off at this page; more pages may be missing")
        }
        try ImageHeader.checkSize(width: width, height: height, limits: limits)
        guard (1...8).contains(samplesPerPixel), (1...64).contains(bitsPerSample) else {
            throw Failure(.undecodable, "TIFF: \(samplesPerPixel) samples of \(bitsPerSample) bits cannot be read")
        }
        if isTiled { try ImageHeader.checkSize(width: tileWidth ?? 0, height: tileHeight ?? 0, limits: limits) }
    }
}

/// Byte order and flavour of a TIFF, with the walk over its directories.
struct TIFFFile {
    let view: ByteView
    let isBigEndian: Bool
    let isBigTIFF: Bool

    /// Expects bytes that `ImageFormat.sniff` calls TIFF.
    init(_ bytes: UnsafeRawBufferPointer) {
        view = ByteView(bytes)
        isBigEndian = view.starts(with: "MM")
        isBigTIFF = view.uint16(2, bigEndian: isBigEndian) == 43
    }

    /// The directories that are pages, in order. A chain that comes back to a directory seen before ends there; one that
    /// leads out of the file ends with a page that `isMissing`.
    ///
    /// - Throws: `undecodable` if no page lies within the file, `tooManyPages`.
    func pages(limits: RecognitionLimits) throws(Failure) -> [TIFFDirectory] {
        var pages: [TIFFDirectory] = []
        var seen: Set<Int> = []
        var next = isBigTIFF ? pointer(at: 8) : pointer(at: 4)
        while let offset = next, offset != 0, seen.insert(offset).inserted {
            let (directory, following) = directory(at: offset) ?? (TIFFDirectory(offset: offset, isMissing: true), nil)
            guard !directory.isMissing || pages.contains(where: { !$0.isReducedOrMask }) else {
                throw Failure(
                    .undecodable, "TIFF: directory \(seen.count) lies beyond the end of the file (is the file cut off?)"
                )
            }
            if pages.isEmpty {
                pages.append(try wholeImage(directory))
            } else if let last = pages.last, directory.isPage(after: last) {
                pages.append(directory)
            }
            // Pyramids have several directories a page; a bound on all of them bounds the walk.
            guard pages.count <= limits.maximumPages, seen.count <= 16 * max(limits.maximumPages, 1) else {
                throw Failure(.tooManyPages, "more than \(limits.maximumPages) pages ([limits] max_pages)")
            }
            next = following
        }
        guard !pages.isEmpty else { throw Failure(.undecodable, "TIFF: the file has no image directory") }
        // Some scanners write a small copy before the page.
        if pages.count > 1, pages[0].isThumbnail(of: pages[1]) { pages.removeFirst() }
        return pages
    }

    /// The image of which the first directory is a thumbnail, as in the files of cameras; else that directory.
    ///
    /// - Throws: `unsupportedFormat` where there is only what the sensor saw.
    private func wholeImage(_ first: TIFFDirectory) throws(Failure) -> TIFFDirectory {
        let candidates = first.subdirectories.compactMap { directory(at: $0)?.0 }.filter { !$0.isReducedOrMask }
        if first.isReducedOrMask, var whole = candidates.first(where: { !$0.isSensorData && $0.width > first.width }) {
            // It is said once, of all images in the file.
            if whole.orientationOffset == nil { whole.orientation = first.orientation }
            return whole
        }
        let isCanon = view.starts(with: "CR", at: 8)
        guard !first.isSensorData, !isCanon, !first.isReducedOrMask || !candidates.contains(where: \.isSensorData)
        else {
            let kind = first.isDNG ? "DNG" : isCanon ? "CR2" : "NEF, ARW or the like"
            throw Failure(
                .unsupportedFormat,
                "a camera's raw file (\(kind)); develop it to TIFF or JPEG, which is what a raw converter does")
        }
        return first
    }

    func pointer(at offset: Int) -> Int? { number(at: offset, size: isBigTIFF ? 8 : 4) }

    /// An unsigned number of 1, 2, 4 or 8 bytes.
    private func number(at offset: Int, size: Int) -> Int? {
        switch size {
        case 1: view.byte(offset).map(Int.init)
        case 2: view.uint16(offset, bigEndian: isBigEndian)
        case 4: view.uint32(offset, bigEndian: isBigEndian)
        default: view.integer(offset, as: UInt64.self, bigEndian: isBigEndian).map { Int(clamping: $0) }
        }
    }

    /// The directory at an offset and the pointer to the next; nil if it does not lie within the file.
    func directory(at offset: Int) -> (TIFFDirectory, next: Int?)? {
        let countSize = isBigTIFF ? 8 : 2
        let entrySize = isBigTIFF ? 20 : 12
        guard let entryCount = number(at: offset, size: countSize) else { return nil }
        let entries = offset + countSize
        guard entries <= view.count, entryCount <= (view.count - entries) / entrySize else { return nil }
        var directory = TIFFDirectory(offset: offset)
        var known: Set<Int> = []
        for index in 0..<entryCount {
            // The first of several entries with one tag counts, as it does for libtiff: both must see the same size.
            let entry = entries + index * entrySize
            if view.uint16(entry, bigEndian: isBigEndian) == 282,
                let start = isBigTIFF ? entry + 12 : pointer(at: entry + 8),
                let over = view.uint32(start, bigEndian: isBigEndian),
                let under = view.uint32(start + 4, bigEndian: isBigEndian), under > 0
            {
                directory.resolution = Double(over) / Double(under)
            }
            guard let tag = view.uint16(entry, bigEndian: isBigEndian), known.insert(tag).inserted,
                let (value, valueOffset) = firstValue(of: entry)
            else { continue }
            switch tag {
            case 259: directory.compression = value
            case 266: directory.isBitReversed = value == 2
            case 273: if pointer(at: entry + 4) == 1 { directory.stripOffset = value }
            case 279: directory.stripByteCount = value
            case 339: directory.sampleFormat = value
            case 262: directory.photometric = value
            case 281: directory.greatestSample = value
            case 330: directory.subdirectories = values(of: entry, atMost: TIFFDirectory.subdirectoryCount)
            case 338:
                directory.hasAlpha = value == 1 || value == 2
                directory.isMultiplied = value == 1
            case 50_706: directory.isDNG = true
            case 254: directory.subfileType = value
            // The old SubfileType: 1 full, 2 reduced, 3 a page of several.
            case 255: if value == 2 { directory.subfileType |= 1 }
            case 256: directory.width = value
            case 257: directory.height = value
            case 258: directory.bitsPerSample = value
            case 274:
                directory.orientation = Orientation(tagValue: value)
                directory.orientationOffset = valueOffset
            case 277: directory.samplesPerPixel = value
            case 296: directory.isMetric = value == 3
            case 322: directory.tileWidth = value
            case 323: directory.tileHeight = value
            default: break
            }
        }
        // A missing pointer at the very end of the file is what some writers leave: the chain ends.
        return (directory, pointer(at: entries + entryCount * entrySize))
    }

    /// Offsets in an entry, the first of them.
    private func values(of entry: Int, atMost limit: Int) -> [Int] {
        guard let count = pointer(at: entry + 4), count > 0, let (first, offset) = firstValue(of: entry) else {
            return []
        }
        let size = isBigTIFF && view.uint16(entry + 2, bigEndian: isBigEndian) != 4 ? 8 : 4
        guard count > 1 else { return [first] }
        let start = isBigEndian ? offset - size + 1 : offset
        return (0..<min(count, limit)).compactMap { number(at: start + $0 * size, size: size) }
    }

    /// First value of an entry of an integer type, and where its lowest byte stands. Signed types are taken as unsigned:
    /// what is negative becomes too large.
    private func firstValue(of entry: Int) -> (value: Int, offset: Int)? {
        let inlineSize = isBigTIFF ? 8 : 4
        guard let type = view.uint16(entry + 2, bigEndian: isBigEndian), let count = pointer(at: entry + 4), count > 0
        else { return nil }
        let size: Int
        switch type {
        case 1, 6: size = 1
        case 3, 8: size = 2
        case 4, 9, 13: size = 4
        case 16, 17, 18: size = 8
        default: return nil
        }
        var offset = entry + 4 + inlineSize
        if count > inlineSize / size {
            guard let outside = pointer(at: offset) else { return nil }
            offset = outside
        }
        let lowest = isBigEndian ? offset.addingReportingOverflow(size - 1).partialValue : offset
        return number(at: offset, size: size).map { ($0, lowest) }
    }
}
