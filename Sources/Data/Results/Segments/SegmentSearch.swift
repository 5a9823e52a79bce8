// Picks the results of a few sources out of a segment, without decoding its other lines.

import ClusterModel

/// Takes the bytes of one segment piece by piece.
package final class SegmentSearch {
    /// Every line begins with its job and its source.
    private static let sourceOffset: Int = #"{"job":"","source":"#.utf8.count + 32
    private static let sourceEnd: [UInt8] = Array(#","batch":""#.utf8)

    private let reader: SegmentReader
    /// As JSON strings.
    private let sources: Set<[UInt8]>
    /// The results that were found, by their digests.
    package private(set) var results: [Bits128: JobResult] = [:]

    package init(for sources: [SourceReference]) throws(ExportError) {
        reader = try SegmentReader()
        self.sources = Set(sources.map { Array(JSONValue.text($0.text).line.utf8) })
    }

    package func add(_ bytes: [UInt8]) throws(ExportError) {
        try reader.read(bytes) { line throws(ExportError) in
            let rest: ArraySlice<UInt8> = line.dropFirst(Self.sourceOffset)
            guard
                let end = rest.indices.first(where: {
                    rest[$0] == Self.sourceEnd[0] && rest[$0...].starts(with: Self.sourceEnd)
                }),
                sources.contains(Array(rest[..<end])), try SegmentSortKey(line).readingsEpoch == nil
            else { return }
            let read = try SegmentRecord(line: line)
            if let digest = read.digest, let result = read.record.result { results[digest] = result }
        }
    }
}
