// Where the existing OCR of a job's image is (docs/guides/existing-ocr.md). The cores pass it on as bytes.

/// An ALTO, PAGE or hOCR file that belongs to an image.
package struct Companion: Hashable, Sendable {
    /// A larger file is not read.
    package static let fileByteLimit: Int = Limits.resultByteCount
    private static let version: UInt8 = 1
    private static let headByteCount: Int = 17

    /// An absolute path, or a URL without secrets.
    package let source: SourceReference
    /// Its size and time when it was found; nil if it was not examined.
    package let fingerprint: SourceFingerprint?

    package init(_ source: SourceReference, _ fingerprint: SourceFingerprint?) {
        self.source = source
        self.fingerprint = fingerprint.map {
            SourceFingerprint(byteCount: $0.byteCount, modifiedNanoseconds: $0.modifiedNanoseconds)
        }
    }

    /// Reads `stored`; nil for anything else.
    package init?(stored bytes: [UInt8]) {
        guard bytes.count > Self.headByteCount, bytes[0] == Self.version else { return nil }
        func number(at start: Int) -> Int64 { bytes[start..<start + 8].reduce(0) { $0 << 8 | Int64($1) } }
        self.init(
            SourceReference(bytes: Array(bytes[Self.headByteCount...])),
            number(at: 1) < 0 ? nil : SourceFingerprint(byteCount: number(at: 1), modifiedNanoseconds: number(at: 9)))
    }

    /// As `JobSpecification.companion` has it.
    package var stored: [UInt8] {
        let numbers: [Int64] = [fingerprint?.byteCount ?? -1, fingerprint?.modifiedNanoseconds ?? 0]
        return [Self.version] + numbers.flatMap { withUnsafeBytes(of: $0.bigEndian) { Array($0) } } + source.bytes
    }
}

/// What a node has read of a job's `Companion`, for its worker.
package struct ExistingOCR: Codable, Hashable, Sendable {
    /// The names of its file and of the image, without their folders.
    package var name: String
    package var imageName: String
    /// In UTF-8.
    package var bytes: [UInt8] = []
    /// Why there are no bytes.
    package var problem: String?

    package init(name: String, imageName: String) { (self.name, self.imageName) = (name, imageName) }
}

extension Profile {
    /// Whether a job reads its `Companion`. `Quality.plain` gives Tesseract's text unless the other is asked for.
    package var readsExistingOCR: Bool { existingText == .keep || existingText == .replace && quality != .plain }
}
