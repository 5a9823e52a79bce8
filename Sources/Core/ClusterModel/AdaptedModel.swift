// The name under which a cluster distributes a model of `adapt` (docs/internals/workers.md#adapted-models).
//
// The digest is part of a job's language. Scheduling, deduplication and results therefore keep two models of one name apart.

/// One version of an adapted model, written `NAME@DIGEST`.
package struct AdaptedModel: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The largest file that is distributed.
    package static let byteLimit: Int = 64 << 20
    /// The most models that a node stores.
    package static let countLimit: Int = 128
    /// Hexadecimal digits of the file's SHA-256, as many as results record.
    package static let digestLength: Int = 16
    private static let suffix: String = ".traineddata"

    /// The name under which it was installed.
    package let name: String
    package let digest: String

    /// Nil for any other name of a model.
    package init?(_ text: some StringProtocol) {
        guard let sign = text.lastIndex(of: "@") else { return nil }
        (name, digest) = (String(text[..<sign]), String(text[sign...].dropFirst()))
        guard digest.utf8.count == Self.digestLength, HexText.bytes(digest).map(HexText.text) == digest,
            !name.utf8.contains(UInt8(ascii: "/")), LanguageSpecification.names(in: name)?.count == 1,
            text.utf8.count <= Limits.languageByteCount
        else { return nil }
    }

    /// The inverse of `fileName`.
    package init?(fileName: String) {
        guard fileName.hasSuffix(Self.suffix) else { return nil }
        self.init(fileName.dropLast(Self.suffix.count))
    }

    package var description: String { "\(name)@\(digest)" }
    /// In a data directory and in a sink.
    package var fileName: String { description + Self.suffix }

    package static func < (left: Self, right: Self) -> Bool { left.description < right.description }

    /// Those that a language specification names.
    package static func all(in specification: String) -> [AdaptedModel] {
        specification.utf8.contains(UInt8(ascii: "@")) ? specification.split(separator: "+").compactMap(Self.init) : []
    }

    /// A specification as users write it.
    package static func removingDigests(from specification: String) -> String {
        specification.split(separator: "+").map { Self($0)?.name ?? String($0) }.joined(separator: "+")
    }
}
