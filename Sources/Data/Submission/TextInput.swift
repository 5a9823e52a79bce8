// Text as programs of Windows and of Macs save it, as UTF-8; read as a stream.
//
// What marks itself is decoded: UTF-8 and UTF-16 with a byte-order mark, UTF-16 without one by its NUL bytes. Other bytes stay
// as they are: names of files may be any, and only the disk tells which encoding was meant (`ListedName`).

internal import ClusterModel

extension ByteSource {
    private static let firstLineByteCount = 16 << 10

    /// The same text in UTF-8 without a byte-order mark.
    package func text() throws(SubmissionError) -> ByteSource {
        var beginning: [UInt8] = []
        // No more than is needed: somebody may type the list.
        var isKnown = false
        while !isKnown {
            let piece = try read()
            beginning += piece
            let isPart = EncodedText.marks.contains { $0.count > beginning.count && $0.starts(with: beginning) }
            // What looks like a mark of UTF-16 is one if a NUL follows within the first line.
            let mayBeWide = EncodedText.marks.dropFirst().contains { beginning.starts(with: $0) }
            let hasLine = beginning.contains(0) || beginning.contains(0x0A) || beginning.count > Self.firstLineByteCount
            isKnown = piece.isEmpty || beginning.count > 1 && !isPart && (!mayBeWide || hasLine)
        }
        guard let isBigEndian = UTF16Text.isBigEndian(beginning) else {
            if beginning.starts(with: EncodedText.marks[0]) { beginning.removeFirst(3) }
            return following(beginning)
        }
        var decoder = UTF16Text(isBigEndian: isBigEndian)
        let whole = following(beginning)
        var hasEnded = false
        return ByteSource { () throws(SubmissionError) in
            while !hasEnded {
                let piece = try whole.read()
                hasEnded = piece.isEmpty
                let text = decoder.decode(piece, isLast: hasEnded)
                if !text.isEmpty { return text }
            }
            return []
        }
    }

    /// These bytes, which were read ahead, and then the rest.
    func following(_ bytes: [UInt8]) -> ByteSource {
        var first: [UInt8]? = bytes.isEmpty ? nil : bytes
        return ByteSource { () throws(SubmissionError) in
            if let piece = first.take() { return piece }
            return try self.read()
        }
    }

    /// Reads ahead until `isEnough`, the end, or `limit` bytes; the source gives them out again.
    mutating func beginning(
        limit: Int, until isEnough: ([UInt8]) -> Bool = { _ in false }
    ) throws(SubmissionError) -> (bytes: [UInt8], isAll: Bool) {
        var bytes: [UInt8] = []
        var isAll = false
        while bytes.count < limit {
            let piece = try read()
            isAll = piece.isEmpty
            bytes += piece
            if isAll || isEnough(piece) { break }
        }
        self = following(bytes)
        return (bytes, isAll)
    }

    /// All bytes. Throws if there are more than `limit`. `name` is for messages.
    mutating func whole(limit: Int, name: String) throws(SubmissionError) -> [UInt8] {
        let (bytes, isAll) = try beginning(limit: limit + 1)
        guard isAll else { throw SubmissionError("\(name) is larger than \(limit >> 20) MiB") }
        return bytes
    }
}
