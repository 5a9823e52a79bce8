// What comes with a job's image: where its existing OCR is (docs/guides/existing-ocr.md), and the terms of use that its IIIF
// manifest states. The cores pass both on as bytes.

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
            SourceReference(bytes: Array(bytes[Self.headByteCount...].prefix { $0 != 0 })),
            number(at: 1) < 0 ? nil : SourceFingerprint(byteCount: number(at: 1), modifiedNanoseconds: number(at: 9)))
    }

    /// The value of `JobSpecification.companion`.
    package static func stored(_ companion: Companion?, terms: String) -> [UInt8] {
        (companion?.stored ?? []) + (terms.isEmpty ? [] : [0] + terms.utf8)
    }

    /// The terms in such a value, as members of a IIIF resource in JSON; empty if it has none.
    package static func terms(in bytes: [UInt8]) -> String {
        let start: Int = Companion(stored: bytes).map { headByteCount + $0.source.bytes.count } ?? 0
        return String(decoding: bytes.dropFirst(start + 1), as: UTF8.self)
    }

    private var stored: [UInt8] {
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
