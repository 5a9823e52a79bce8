// Which jobs belong in one page of a list of files. Each node applies it to its ledger.

import Algorithms
import ClusterModel
import Wire

/// The conditions of a `FileQuery`.
struct FileFilter: Sendable {
    /// Files that one request asks for, at most: a page of 500, and one more that shows whether the list continues.
    static let fileLimit = 501

    let limit: Int
    /// Empty where any file is wanted.
    let positions: Set<[UInt8]>
    let order: SourceOrder
    /// In byte order.
    private let lastPosition: [UInt8]?
    /// A rank.
    private let after: [UInt8]
    /// In lower case.
    private let text: String
    /// Nil unless the text is ASCII, which is compared without decoding the source.
    private let asciiText: [UInt8]?

    init(_ query: Ocr_V1_FileQuery) {
        limit = min(max(1, Int(query.limit)), Self.fileLimit)
        positions = Set(query.positions.prefix(Self.fileLimit).map { Array($0) })
        lastPosition = positions.max { $0.lexicographicallyPrecedes($1) }
        order = query.natural ? .natural : .bytes
        after = query.after.isEmpty ? [] : order.rank(of: Array(query.after))
        text = query.contains.lowercased()
        asciiText = text.utf8.allSatisfy { $0 < 0x80 } ? Array(text.utf8) : nil
    }

    /// What identifies a file. No source has a zero byte.
    static func position(source: some Sequence<UInt8>, batch: String) -> [UInt8] { Array(source) + [0] + batch.utf8 }

    /// - Parameter bound: the last rank of a page that is already full.
    func admits(_ source: UnsafeRawBufferPointer, batch: String, before bound: [UInt8]? = nil) -> Bool {
        // These two tests allocate nothing.
        if let bound = lastPosition ?? (order == .bytes ? bound : nil), bound.lexicographicallyPrecedes(source) {
            return false
        }
        guard contains(source) else { return false }
        guard positions.isEmpty else { return positions.contains(Self.position(source: source, batch: batch)) }
        let rank: [UInt8] = order.key(of: Array(source)) + [0] + batch.utf8
        return bound?.lexicographicallyPrecedes(rank) != true && after.lexicographicallyPrecedes(rank)
    }

    private func contains(_ source: UnsafeRawBufferPointer) -> Bool {
        guard let asciiText else { return SourceReference(bytes: Array(source)).text.lowercased().contains(text) }
        guard source.count >= asciiText.count else { return false }
        let capitals = UInt8(ascii: "A")...UInt8(ascii: "Z")
        return (0...(source.count - asciiText.count)).contains { start in
            asciiText.indices.allSatisfy { offset in
                let byte = source[start + offset]
                return (capitals.contains(byte) ? byte | 0x20 : byte) == asciiText[offset]
            }
        }
    }
}

/// The first files in the order of the list, each with one of its jobs. Holds at most `limit` of them.
struct FirstFiles: Sendable {
    private let limit: Int
    private let order: SourceOrder
    private(set) var files: [(rank: [UInt8], position: [UInt8], line: Ocr_V1_JobLine)] = []

    init(limit: Int, order: SourceOrder) { (self.limit, self.order) = (limit, order) }

    /// The last rank, once no later file can enter.
    var bound: [UInt8]? { files.count == limit ? files.last?.rank : nil }

    mutating func add(_ line: Ocr_V1_JobLine) {
        let position = FileFilter.position(source: line.source, batch: line.batch)
        let rank: [UInt8] = order.rank(of: position)
        let index: Int = files.partitioningIndex { !$0.rank.lexicographicallyPrecedes(rank) }
        guard index < limit, index == files.count || files[index].position != position else { return }
        files.insert((rank, position, line), at: index)
        if files.count > limit { files.removeLast() }
    }
}

extension SourceOrder {
    /// The bytes by which the file at a position is sorted: by source, then by batch.
    fileprivate func rank(of position: [UInt8]) -> [UInt8] {
        let source: ArraySlice<UInt8> = position.prefix { $0 != 0 }
        return key(of: Array(source)) + position.dropFirst(source.count)
    }
}
