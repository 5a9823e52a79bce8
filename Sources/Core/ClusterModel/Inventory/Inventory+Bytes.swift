// The binary form of inventories, the same in the ledger and on the wire. It is a stored format: only append to it.

/// Appends variable-length integers and byte strings.
struct ByteWriter {
    private(set) var bytes: [UInt8] = []

    mutating func number(_ value: some BinaryInteger) {
        var rest = UInt64(truncatingIfNeeded: value)
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }

    mutating func string(_ value: [UInt8]) {
        number(value.count)
        bytes += value
    }
}

/// Reads what `ByteWriter` wrote. Every call returns nil for input that is cut off or beyond its limit.
struct ByteReader {
    private let bytes: [UInt8]
    private var position: Int = 0

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    var isAtEnd: Bool { position == bytes.count }

    mutating func word() -> UInt64? {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while position < bytes.count, shift < 64 {
            let byte = bytes[position]
            position += 1
            value |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return value }
            shift += 7
        }
        return nil
    }

    mutating func number(upTo limit: Int) -> Int? { word().flatMap { $0 <= UInt64(limit) ? Int($0) : nil } }
    mutating func half() -> UInt32? { word().flatMap { UInt32(exactly: $0) } }
    mutating func byte() -> UInt8? { word().flatMap { UInt8(exactly: $0) } }

    mutating func string(upTo limit: Int) -> [UInt8]? {
        guard let count = number(upTo: limit), count <= bytes.count - position else { return nil }
        position += count
        return Array(bytes[position - count..<position])
    }

    mutating func text(upTo limit: Int) -> String? {
        guard let bytes = string(upTo: limit) else { return nil }
        let text = String(decoding: bytes, as: UTF8.self)
        return text.utf8.elementsEqual(bytes) ? text : nil
    }
}

extension SubmissionRecord {
    var bytes: [UInt8] {
        var writer = ByteWriter()
        for value in [
            id, UInt64(run), UInt64(state.rawValue), step, UInt64(kind.rawValue), boot.rawValue, count, stamp,
        ] {
            writer.number(value)
        }
        for value in [owner.bits.bytes, Array(command.utf8), recipe, cursor] { writer.string(value) }
        return writer.bytes
    }

    /// Ignores what follows the known fields: a later version may add some.
    fileprivate init?(bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard let id = reader.word(), let run = reader.half(), let state = reader.byte().flatMap(State.init),
            let step = reader.word(), let kind = reader.byte().flatMap(Kind.init), let boot = reader.word(),
            let count = reader.word(), let stamp = reader.number(upTo: Inventory.counterLimit),
            let owner = reader.string(upTo: 16).flatMap({ Bits128(bytes: $0) }),
            let command = reader.text(upTo: Self.commandByteCount),
            let recipe = reader.string(upTo: Self.recipeByteCount),
            let cursor = reader.string(upTo: Self.cursorByteCount)
        else { return nil }
        self.init(
            id: id, run: run, state: state, step: step, kind: kind, owner: NodeID(owner), boot: Boot(boot),
            count: count,
            command: command, recipe: recipe, cursor: cursor)
        self.stamp = UInt64(stamp)
    }
}

extension Inventory {
    /// The highest stamp: far from where adding to it would overflow.
    fileprivate static let counterLimit: Int = 1 << 60
    /// The highest count of one mark, so that sums over all cells cannot overflow.
    private static let countLimit: Int = 1 << 32
    /// Concurrent writers can exceed the limits that each of them keeps; these bound what is read all the same.
    private static let readMarkLimit: Int = 4_096
    private static let readSubmissionLimit: Int = 16_384
    private static let submissionByteCount: Int = 64 << 10

    /// The encoded inventory; empty for an empty one.
    package var bytes: [UInt8] {
        guard !isEmpty else { return [] }
        var writer = ByteWriter()
        writer.number(cells.count)
        for (cell, marks) in cells.sorted(by: { $0.key < $1.key }) {
            writer.number(cell.rawValue)
            writer.number(marks.marks.count)
            for mark in marks.marks {
                writer.number(mark.cohort)
                writer.number(mark.revision)
                writer.number(mark.tally.count)
                writer.number(mark.tally.checksum)
            }
        }
        writer.number(horizon)
        writer.number(submissions.count)
        for record in orderedSubmissions { writer.string(record.bytes) }
        return writer.bytes
    }

    /// Reads `bytes`. Returns nil for anything else, and for cells that the layout does not have.
    package init?(bytes: [UInt8], layout: ShardLayout) {
        guard !bytes.isEmpty else {
            self.init()
            return
        }
        var reader = ByteReader(bytes)
        var cells: [InventoryCell: CellMarks] = [:]
        guard let cellCount = reader.number(upTo: 2 * layout.count) else { return nil }
        for _ in 0..<cellCount {
            guard let cell = reader.number(upTo: 2 * layout.count - 1), let marks = Self.marks(&reader) else {
                return nil
            }
            cells[InventoryCell(rawValue: cell)] = marks
        }
        guard let horizon = reader.number(upTo: Self.counterLimit),
            let submissionCount = reader.number(upTo: Self.readSubmissionLimit)
        else { return nil }
        var submissions: [SubmissionRecord] = []
        for _ in 0..<submissionCount {
            guard let record = reader.string(upTo: Self.submissionByteCount).flatMap({ SubmissionRecord(bytes: $0) })
            else { return nil }
            submissions.append(record)
        }
        self.init(cells: cells, submissions: submissions, horizon: UInt64(horizon))
    }

    private static func marks(_ reader: inout ByteReader) -> CellMarks? {
        guard let markCount = reader.number(upTo: readMarkLimit) else { return nil }
        var marks: [Mark] = []
        for _ in 0..<markCount {
            guard let cohort = reader.half(), let revision = reader.half(), let count = reader.number(upTo: countLimit),
                let checksum = reader.word()
            else { return nil }
            marks.append(Mark(cohort: cohort, revision: revision, tally: KeyTally(count: count, checksum: checksum)))
        }
        return CellMarks(marks)
    }
}
