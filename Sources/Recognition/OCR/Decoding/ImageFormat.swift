// Why a file is refused that is no image.

import ClusterModel

extension ImageFormat {
    /// The format, or why the bytes are not an image that can be decoded.
    ///
    /// - Throws: `emptyFile`, or `unsupportedFormat` with what it looks like.
    package static func identify(_ bytes: UnsafeRawBufferPointer) throws(Failure) -> ImageFormat {
        guard !bytes.isEmpty else { throw Failure(.emptyFile, "the file is empty") }
        if let format = sniff(bytes) { return format }
        throw Failure(.unsupportedFormat, "not an image in a supported format; it looks like \(appearance(of: bytes))")
    }

    /// A guess for people at what bytes are that are no supported image.
    static func appearance(of bytes: UnsafeRawBufferPointer) -> String {
        let view = ByteView(bytes)
        if view.starts(with: "%!PS") { return "PostScript" }
        if let name = otherContainer(bytes) { return name + "; repack it as ZIP or tar" }
        if view.starts(with: [0x50, 0x4B]) { return "a part of a split ZIP archive" }
        if view.starts(with: "8BPS") { return "a Photoshop document" }
        if view.starts(with: "ftyp", at: 4) { return "a video (an ISO media file)" }
        if view.starts(with: [0x97, 0x4A, 0x42, 0x32]) { return "JBIG2" }
        if view.starts(with: "P7") { return "a PAM image" }
        let head = view.part(0, 512)
        guard resemblesText(head) else {
            let first = head.part(0, 8).bytes.map { HexText.text([$0]) }
            return "binary data of unknown kind (it begins with \(first.joined(separator: " ")))"
        }
        let text = String(decoding: head.bytes, as: UTF8.self).lowercased()
        if text.contains("<!doctype html") || text.contains("<html") {
            return "an HTML page, perhaps of a failed download"
        }
        if text.contains("<svg") { return "an SVG drawing" }
        if text.contains("<mets") || text.contains(":mets") {
            return "a METS file; name it as a source, uncompressed and as NAME.xml"
        }
        if text.contains("<?xml") || text.contains("<error>") {
            return "XML, perhaps the error answer of an object store"
        }
        return "plain text"
    }

    private static func resemblesText(_ head: ByteView) -> Bool {
        head.bytes.allSatisfy { byte in
            byte >= 0x80 || (byte >= 0x20 && byte != 0x7F) || (0x09...0x0D).contains(byte) || byte == 0x1B
        }
    }
}
