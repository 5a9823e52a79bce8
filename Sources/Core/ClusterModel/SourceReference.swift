// Identifies a job's input: the path or URL of the file, its fingerprint and a page range. File names are arbitrary
// bytes, so nothing here assumes UTF-8.

/// An absolute path (it begins with "/") as raw bytes, or a URL of another scheme.
package struct SourceReference: Hashable, Comparable, Sendable {
    package let bytes: [UInt8]

    package init(bytes: [UInt8]) { self.bytes = bytes }
    package init(path: String) { bytes = Array(path.utf8) }

    /// Whether this names a file of a machine rather than a URL.
    package var isPath: Bool { bytes.first == UInt8(ascii: "/") }

    /// Where every node reads it by itself, nil for a file of a machine.
    package var remoteScheme: RemoteScheme? {
        if isPath { return nil }
        return RemoteScheme.allCases.first { bytes.starts(with: $0.prefix.utf8) && bytes.count > $0.prefix.utf8.count }
    }

    /// Whether two downloads may differ although the document has not changed, as when a web server stamps each.
    package var mayBeStamped: Bool { remoteScheme?.isObjectStore == false }

    /// Whether this names an object or a prefix in a bucket.
    package var isInBucket: Bool { remoteScheme?.isObjectStore ?? false }

    package static func < (left: SourceReference, right: SourceReference) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }

    /// Text that `init(text:)` turns back into the same bytes: the path or URL itself where it is UTF-8, else a `file:`
    /// URL with every byte outside of printable ASCII percent-encoded.
    package var text: String {
        if let text = String(validating: bytes, as: UTF8.self), !bytes.contains(0) { return text }
        return "file://" + PercentEncoding.encode(bytes) { $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "%") }
    }

    /// Reads what `text` wrote: `file:///…` is percent-decoded to a path, everything else is taken as it is.
    package init(text: String) {
        let given = Array(text.utf8)
        bytes = given.starts(with: "file:///".utf8) ? PercentEncoding.decode(given.dropFirst("file://".count)) : given
    }
}

/// Where sources are that belong to no machine of the cluster.
package enum RemoteScheme: String, Hashable, CaseIterable, Sendable {
    case s3, gs, http, https

    /// Whether it has buckets, and prefixes that can be listed.
    package var isObjectStore: Bool { self == .s3 || self == .gs }

    /// "s3://". Schemes are written in lower case.
    package var prefix: String { rawValue + "://" }
}

/// Size, modification time and, of an object, ETag of a file when it was submitted: tells a changed file from an unchanged
/// one.
package struct SourceFingerprint: Hashable, Comparable, Sendable {
    package let byteCount: Int64
    /// Nanoseconds since 1970, as the file system or the server says; 0 where a server did not say.
    package let modifiedNanoseconds: Int64
    /// The ETag, quotes included, as the server gave it; nil for files and where it is unknown. At most
    /// `Limits.sourceTagByteCount` bytes, never none.
    package let tag: [UInt8]?

    /// A tag that is empty or longer than its limit is left out: nothing could be compared with it.
    package init(byteCount: Int64, modifiedNanoseconds: Int64, tag: [UInt8]? = nil) {
        self.byteCount = byteCount
        self.modifiedNanoseconds = modifiedNanoseconds
        self.tag = tag.flatMap { $0.isEmpty || $0.count > Limits.sourceTagByteCount ? nil : $0 }
    }

    /// Whether the file has changed between the two. Where both have tags, these and the sizes decide: an object that was
    /// uploaded again with the same bytes is the same.
    package func isOther(than earlier: SourceFingerprint) -> Bool {
        guard let tag, let before = earlier.tag else { return self != earlier }
        return byteCount != earlier.byteCount || tag != before
    }

    /// A hash of what `isOther` compares. The parts of one version of a file have the same.
    package var version: UInt64 {
        tag.map { InventoryHash.of($0, seed: UInt64(bitPattern: byteCount)) }
            ?? InventoryHash.of(UInt64(bitPattern: byteCount), UInt64(bitPattern: modifiedNanoseconds))
    }

    package static func < (left: SourceFingerprint, right: SourceFingerprint) -> Bool {
        let (first, second) = ((left.byteCount, left.modifiedNanoseconds), (right.byteCount, right.modifiedNanoseconds))
        return first != second ? first < second : (left.tag ?? []).lexicographicallyPrecedes(right.tag ?? [])
    }
}

/// The pages of a source that a job covers, counted from 1. `all` sorts before every explicit range.
package enum PageRange: Codable, Hashable, Comparable, Sendable {
    /// All pages there are; how many is known only after decoding.
    case all
    /// `first...last`, both counted from 1.
    case pages(first: Int, last: Int)

    /// First page of the range, 1 for `all`.
    package var firstPage: Int {
        switch self {
        case .all: 1
        case .pages(let first, _): first
        }
    }
}
