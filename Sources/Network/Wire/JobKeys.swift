// The keys of jobs and the digest of profiles: SHA-256 over canonical bytes, the same on every node for ever.

import ClusterModel
internal import Crypto

/// Makes the key of a job.
package enum JobKeys {
    /// The first 128 bits of SHA-256 over batch name, generation, source bytes and page range, each with its length, so
    /// that no two different jobs have the same bytes.
    package static func key(batch: BatchID, source: SourceReference, pages: PageRange) -> JobKey {
        var digest = CanonicalDigest(domain: "job/1")
        digest.update(batch.name)
        digest.update(UInt64(batch.generation))
        digest.update(source.bytes)
        digest.update(pages)
        return JobKey(digest.bits)
    }
}

/// Makes the identity of a watch.
package enum WatchKeys {
    /// The first 128 bits of SHA-256 over batch, source and, of a folder, the node on which it is: the same path may be
    /// another folder elsewhere.
    package static func id(batch: BatchID, source: SourceReference, origin: NodeID) -> WatchID {
        var digest = CanonicalDigest(domain: "watch/1")
        digest.update(batch.name)
        digest.update(UInt64(batch.generation))
        digest.update(source.bytes)
        if source.isPath { digest.update(origin.bits.bytes) }
        return WatchID(digest.bits)
    }
}

/// Makes the name by which a submission that names no batch finds its earlier one.
package enum SubmissionKeys {
    /// Returns 10 hexadecimal digits of SHA-256 over the submitted sources, regardless of their order. Each source
    /// comes with bytes that identify its location, because the same path may be a different folder on another machine.
    package static func text(of sources: [(source: SourceReference, position: [UInt8])]) -> String {
        var digest = CanonicalDigest(domain: "submission/1")
        for (source, position) in sources.sorted(by: { $0.source < $1.source }) {
            digest.update(source.bytes)
            digest.update(position)
        }
        return String(digest.bits.hex.prefix(10))
    }
}

/// Makes the digest of a profile that results carry.
package enum ProfileDigest {
    /// 16 hexadecimal digits of SHA-256 over the profile's canonical text for a job's language.
    package static func digest(of profile: Profile, language: String) -> String {
        let text = profile.canonicalText(language: language)
        return String(CanonicalDigest.bits(of: SHA256.hash(data: Array(text.utf8))).hex.prefix(16))
    }
}

/// SHA-256 over a sequence of fields, each with its length in front, begun by a name that keeps uses apart.
///
/// The fields are put together first: each call of the hash costs more than the bytes of a path.
struct CanonicalDigest {
    private var hash = SHA256()
    private var fields: [UInt8] = []
    private static let usualByteCount = 256
    /// A field that is hashed where it is: outputs have megabytes.
    private static let largeByteCount = 64 << 10

    init(domain: String) {
        fields.reserveCapacity(Self.usualByteCount)
        update(domain)
    }

    mutating func update(_ bytes: [UInt8]) {
        update(UInt64(bytes.count))
        guard bytes.count >= Self.largeByteCount else { return fields += bytes }
        fields.withUnsafeBytes { hash.update(bufferPointer: $0) }
        fields.removeAll(keepingCapacity: true)
        bytes.withUnsafeBytes { hash.update(bufferPointer: $0) }
    }

    mutating func update(_ text: String) {
        update(UInt64(text.utf8.count))
        fields += text.utf8
    }

    mutating func update(_ value: UInt64) {
        withUnsafeBytes(of: value.bigEndian) { fields.append(contentsOf: $0) }
    }

    mutating func update(_ value: Int64) { update(UInt64(bitPattern: value)) }

    mutating func update(_ pages: PageRange) {
        switch pages {
        case .all:
            update(UInt64(0))
        case .pages(let first, let last):
            update(UInt64(1))
            update(Int64(first))
            update(Int64(last))
        }
    }

    var bits: Bits128 {
        var hash = hash
        fields.withUnsafeBytes { hash.update(bufferPointer: $0) }
        return Self.bits(of: hash.finalize())
    }

    /// The first 128 bits of a SHA-256.
    static func bits(of digest: SHA256.Digest) -> Bits128 {
        digest.withUnsafeBytes { bytes in
            Bits128(
                high: UInt64(bigEndian: bytes.loadUnaligned(as: UInt64.self)),
                low: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self)))
        }
    }
}
