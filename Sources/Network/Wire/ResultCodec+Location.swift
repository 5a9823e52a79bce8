// The name of the segment that has a stub's text, so that one document is read without an index of its sink
// (docs/internals/completeness.md#delivery).
//
// Invariant: the name is only a hint. A reader checks the digest of what it finds, and falls back on the index.

import ClusterModel
internal import SwiftProtobuf

extension ResultCodec {
    /// The longest name that file systems allow.
    private static let segmentNameByteLimit: Int = 255

    /// Adds the name of its segment to a stored result. It replaces an earlier name; an invalid one is left out.
    package static func locating(_ stored: StoredResult, in segment: String) -> StoredResult {
        var location = Ocr_V1_ResultLocationMessage()
        location.segment = segment
        guard isSegmentName(segment), let suffix: [UInt8] = try? location.serializedBytes(),
            stored.body.count + suffix.count <= Limits.resultByteCount
        else { return stored }
        // Protocol Buffers reads two concatenated messages as one.
        return StoredResult(digest: stored.digest, body: stored.body + suffix)
    }

    /// The name that `locating` added to a stored body; nil if it has none.
    package static func segment(of body: [UInt8]) -> String? {
        let location = try? Ocr_V1_ResultLocationMessage(serializedBytes: body, options: .bounded)
        return location.flatMap { isSegmentName($0.segment) ? $0.segment : nil }
    }

    /// Names come from peers and backups, and must not lead out of the batch's folder.
    static func isSegmentName(_ name: String) -> Bool {
        (1...segmentNameByteLimit).contains(name.utf8.count) && !name.utf8.contains { $0 == 0 || $0 == 0x2F }
    }
}
