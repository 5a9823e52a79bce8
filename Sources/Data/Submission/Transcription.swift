// The true text of a scan, as a user has it: plain text, ALTO, PAGE XML or hOCR.

internal import ClusterModel
internal import PageFormats
package import PageModel
import SystemPackage
internal import SystemSupport

/// The text of each page of one file.
package struct Transcription: Hashable, Sendable {
    /// One or more.
    package let pages: [String]
    /// The lines and words of each page, with boxes in the file's own units. Empty for plain text.
    package let layouts: [Page]
    /// Whether the file is not Unicode, and was read as Windows-1252.
    package let isGuessed: Bool
    /// Whether it is a .gt.txt file with one printed line, the usual form of training data.
    package let isOfLine: Bool

    private static let fileByteLimit: Int = 64 << 20
    /// Comparing two texts takes time in proportion to the product of their lengths.
    private static let pageByteLimit: Int = 1 << 20
    /// A longer line is a paragraph.
    private static let lineLengthLimit: Int = 250

    /// Reads a file. Blocks.
    package init(path: [UInt8]) throws(SubmissionError) {
        let name: String = SourceReference(bytes: path).text
        if let status = FileStatus(path), !status.isFile { throw SubmissionError("\(name) is not a regular file") }
        let bytes: [UInt8]
        do throws(Errno) {
            let file = try FileDescriptor.open(bytes: path)
            defer { file.release() }
            bytes = try file.read(upTo: Self.fileByteLimit + 1)
        } catch {
            throw SubmissionError("\(name) cannot be read: \(error.reason)")
        }
        guard bytes.count <= Self.fileByteLimit else {
            throw SubmissionError("\(name) is larger than \(Self.fileByteLimit >> 20) MiB")
        }
        try self.init(bytes, name: name)
    }

    /// - Parameter name: for messages. Unless it ends in ".txt", the bytes must be ALTO, PAGE XML or hOCR.
    package init(_ bytes: [UInt8], name: String) throws(SubmissionError) {
        let source: ByteSource = try ByteSource(bytes: bytes).text()
        var decoded: [UInt8] = []
        while case let piece = try source.read(), !piece.isEmpty { decoded += piece }
        // DOS programs end a text with Ctrl-Z.
        if decoded.last == 0x1A { decoded.removeLast() }
        let unicode: String? = String(validating: decoded, as: UTF8.self)
        guard !decoded.contains(where: { $0 < 0x09 }), !decoded.starts(with: "{\\rtf".utf8),
            let text = unicode ?? LegacyText.reading(decoded)
        else { throw SubmissionError("\(name) is not plain text: save it as UTF-8") }
        isGuessed = unicode == nil
        isOfLine =
            name.lowercased().hasSuffix(".gt.txt") && text.count <= Self.lineLengthLimit
            && text.split(whereSeparator: \.isNewline).count { !$0.allSatisfy(\.isWhitespace) } == 1
        if let markup = PageMarkup(of: text.utf8) {
            let readings: [PageMarkup.Reading]
            do throws(XMLReader.Malformed) { readings = try markup.readings(of: Array(text.utf8)) } catch {
                throw SubmissionError("\(name) is not valid \(markup.rawValue): \(error.text)")
            }
            (pages, layouts) = (readings.map(\.text), readings.map(\.page))
        } else if name.lowercased().hasSuffix(".txt"), !text.drop(while: \.isWhitespace).hasPrefix("<?xml") {
            var parts: [String] = text.split(separator: "\u{0C}", omittingEmptySubsequences: false).map(String.init)
            // pdftotext ends every page with a form feed.
            if parts.count > 1, parts.last?.allSatisfy(\.isWhitespace) == true { parts.removeLast() }
            (pages, layouts) = (parts, [])
        } else {
            throw SubmissionError("\(name) is not ALTO, PAGE XML or hOCR: convert it, or name plain text *.txt")
        }
        guard pages.allSatisfy({ $0.utf8.count <= Self.pageByteLimit }) else {
            throw SubmissionError(
                "\(name) has a page of more than \(Self.pageByteLimit >> 20) MiB: separate pages with form feeds")
        }
    }
}
