// Identifies the format of an input file. Decoding goes by the first bytes alone, because names can be wrong and
// Tesseract treats an unknown format as a list of file names. A folder scan goes by the file name extension.

/// A format that can be decoded.
package enum ImageFormat: String, Hashable, CaseIterable, Sendable {
    case png = "PNG"
    case jpeg = "JPEG"
    case tiff = "TIFF"
    case gif = "GIF"
    case bmp = "BMP"
    case pnm = "PNM"
    case webp = "WebP"
    case jpeg2000 = "JPEG 2000"
    case pdf = "PDF"
    case jpegXL = "JPEG XL"
    case heic = "HEIC"
    case avif = "AVIF"
    case djvu = "DjVu"
    case zip = "ZIP"
    case tar = "tar"
    case gzip = "gzip"

    /// Whether its pages are in other files inside of it.
    package var isArchive: Bool { self == .zip || self == .tar || self == .gzip }

    private static let extensions: Set<String> = [
        "png", "jpg", "jpeg", "jpe", "jfif", "tif", "tiff", "gif", "bmp", "dib", "pnm", "pbm", "pgm", "ppm", "webp",
        "jp2", "j2k", "jpf", "jpx", "j2c", "jpc", "pdf", "jph", "ptif", "ptiff", "btf", "tf8", "jxl", "heic", "heif",
        "hif", "avif", "djvu", "djv", "zip", "cbz", "tar", "tgz", "cbt",
    ]

    /// Whether a name ends like that of an image, in any case.
    package static func hasExtension(_ name: [UInt8]) -> Bool { hasExtension(name[...]) }

    /// The same of a slice. A generic function would be unspecialised in other modules, which call it for every source.
    package static func hasExtension(_ name: ArraySlice<UInt8>) -> Bool {
        guard let dot = name.lastIndex(of: UInt8(ascii: ".")), dot != name.startIndex else { return false }
        let ending = name[name.index(after: dot)...]
        guard ending.count <= 5, !ending.isEmpty else { return false }
        let text: String = String(decoding: ending, as: UTF8.self).lowercased()
        guard text == "gz" else { return extensions.contains(text) }
        return String(decoding: name[..<dot].suffix(4), as: UTF8.self).lowercased() == ".tar"
    }

    /// A PDF begins within so many bytes: a web server's script may have put others before it, and readers accept them.
    package static let documentSearchCount = 1_024
    /// First bytes of a file that `sniff` examines.
    package static let sniffByteCount = documentSearchCount + documentMark.count - 1
    private static let documentMark = Array("%PDF-".utf8)

    /// The format that the first bytes announce, or nil. A match does not promise that the rest is sound.
    package static func sniff(_ bytes: UnsafeRawBufferPointer) -> ImageFormat? {
        func begins(_ mark: [UInt8], at offset: Int = 0) -> Bool { bytes.dropFirst(offset).starts(with: mark) }
        // A tar begins with the name of a member, which may be anything.
        if isTar(bytes) { return .tar }
        if begins([0x50, 0x4B, 0x03, 0x04]) || begins([0x50, 0x4B, 0x05, 0x06]) { return .zip }
        if begins([0x1F, 0x8B, 0x08]) { return .gzip }
        if begins([0xFF, 0x0A]) || begins([0, 0, 0, 0x0C] + "JXL ".utf8) { return .jpegXL }
        if begins(Array("AT&TFORM".utf8)) { return .djvu }
        if begins(Array("ftyp".utf8), at: 4), let format = imageBrand(bytes) { return format }
        if begins([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A]) { return .png }
        if begins([0xFF, 0xD8, 0xFF]) { return .jpeg }
        if begins([0x49, 0x49, 0x2A, 0x00]) || begins([0x4D, 0x4D, 0x00, 0x2A])
            || begins([0x49, 0x49, 0x2B, 0x00]) || begins([0x4D, 0x4D, 0x00, 0x2B])
        {
            return .tiff
        }
        if begins(documentMark) { return .pdf }
        if begins(Array("GIF87a".utf8)) || begins(Array("GIF89a".utf8)) { return .gif }
        if begins(Array("RIFF".utf8)), begins(Array("WEBP".utf8), at: 8) { return .webp }
        if begins([0, 0, 0, 0x0C, 0x6A, 0x50, 0x20, 0x20, 0x0D, 0x0A, 0x87, 0x0A]) || begins([0xFF, 0x4F, 0xFF, 0x51]) {
            return .jpeg2000
        }
        if isBitmap(bytes) { return .bmp }
        if isPortableMap(bytes) { return .pnm }
        if otherContainer(bytes) != nil { return nil }
        let isDocument = (0..<min(documentSearchCount, bytes.count)).contains { start in
            bytes[start] == documentMark[0] && begins(documentMark, at: start)
        }
        return isDocument ? .pdf : nil
    }

    /// What a file is that holds others and is not read. A PDF near its beginning is only one of them.
    package static func otherContainer(_ bytes: UnsafeRawBufferPointer) -> String? {
        let marks: [(mark: String, name: String)] = [
            ("WARC/", "a WARC archive"), ("filedesc://", "an ARC archive"), ("Rar!", "a RAR archive"),
            ("7z", "a 7z archive"), ("!<arch>", "an ar archive"), ("07070", "a cpio archive"),
            ("MSCF", "a CAB archive"),
        ]
        if bytes.starts(with: [0xC7, 0x71]) { return "a cpio archive" }
        return marks.first { bytes.starts(with: $0.mark.utf8) }?.name
    }

    /// Old archives have no mark, but every header has the sum of its bytes.
    private static func isTar(_ bytes: UnsafeRawBufferPointer) -> Bool {
        let field: Range<Int> = 148..<156
        guard bytes.count >= 512 else { return false }
        let digits = bytes[field].drop { $0 == 0x20 }.prefix { $0 != 0 && $0 != 0x20 }
        guard let stated = Int(String(decoding: digits, as: UTF8.self), radix: 8) else { return false }
        return stated == (0..<512).reduce(0) { $0 + (field.contains($1) ? 0x20 : Int(bytes[$1])) }
    }

    /// By the brands of an ISO media file; nil for a video.
    private static func imageBrand(_ bytes: UnsafeRawBufferPointer) -> ImageFormat? {
        let brands: [String] = stride(from: 8, through: min(Int(bytes[3]), bytes.count) - 4, by: 4).map {
            String(decoding: bytes[$0..<($0 + 4)], as: UTF8.self)
        }
        if brands.contains("avif") || brands.contains("avis") { return .avif }
        return brands.contains(where: ["heic", "heix", "heim", "heis", "mif1"].contains) ? .heic : nil
    }

    /// "BM" begins many a text: a size of a header that exists must follow.
    private static func isBitmap(_ bytes: UnsafeRawBufferPointer) -> Bool {
        bytes.count >= 18 && bytes.starts(with: Array("BM".utf8)) && bytes[15..<18].allSatisfy { $0 == 0 }
            && [12, 16, 40, 52, 56, 64, 108, 124].contains(bytes[14])
    }

    /// So does "P4": white space must follow, and then more of it, a number or a comment; or a comment at once.
    private static func isPortableMap(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard bytes.count >= 4, bytes[0] == UInt8(ascii: "P"),
            (UInt8(ascii: "1")...UInt8(ascii: "6")).contains(bytes[1])
        else { return false }
        let space: [UInt8] = [0x20, 0x09, 0x0A, 0x0D]
        let comment = UInt8(ascii: "#")
        if bytes[2] == comment { return true }
        return space.contains(bytes[2])
            && (space.contains(bytes[3]) || bytes[3] == comment
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(bytes[3]))
    }
}
