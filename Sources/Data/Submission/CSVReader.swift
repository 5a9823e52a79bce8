// RFC 4180, read in pieces: quoted fields with separators, quotes and line ends in them; CRLF, LF or CR, also mixed.
//
// States: fieldStart → plain | quoted | fieldStart (empty field); quoted → quoteInQuoted; quoteInQuoted → quoted (a
// doubled quote) | fieldStart (the field ended) | broken; plain → fieldStart | broken; broken → fieldStart at the next
// line end. A broken row is reported, and reading goes on after it.

/// A push parser of CSV. It never traps and keeps at most one row.
package struct CSVReader {
    /// A row as it was read.
    package enum Row: Hashable, Sendable {
        case fields([[UInt8]])
        case broken(String)
    }

    /// Longest field and most fields of a row; what is longer is a broken row.
    package static let fieldByteLimit = 64 << 10
    package static let fieldCountLimit = 1_000

    private enum State { case fieldStart, plain, quoted, quoteInQuoted, broken }

    private var state = State.fieldStart
    private var fields: [[UInt8]] = []
    private var field: [UInt8] = []
    private var complaint = ""
    private var line = 1
    private var rowLine = 1
    private var isRowEmpty = true
    private var followsReturn: Bool = false

    private let separator: UInt8

    package init(separator: UInt8 = UInt8(ascii: ",")) {
        self.separator = separator
    }

    /// Takes the next bytes; calls `body` with each row that ended and the line it began on. Empty lines are no rows.
    /// - Returns: false if `body` returned false.
    package mutating func feed(_ bytes: [UInt8], body: (Row, Int) throws(SubmissionError) -> Bool)
        throws(SubmissionError) -> Bool
    {
        var index = bytes.startIndex
        while index < bytes.endIndex {
            if state == .plain, field.count < Self.fieldByteLimit {
                // Most bytes by far: they are taken together.
                let rest = bytes[index...].prefix(Self.fieldByteLimit - field.count)
                let end = rest.firstIndex { $0 == separator || $0 == 0x0A || $0 == 0x0D } ?? rest.endIndex
                field += bytes[index..<end]
                index = end
                if index == bytes.endIndex { break }
            }
            guard try take(bytes[index], body) else { return false }
            index += 1
        }
        return true
    }

    /// Ends the input: the last row may lack its line end.
    package mutating func finish(body: (Row, Int) throws(SubmissionError) -> Bool) throws(SubmissionError) -> Bool {
        if state == .quoted {
            state = .broken
            complaint = "unterminated quoted field"
        }
        return isRowEmpty ? true : try endRow(body)
    }

    private mutating func take(
        _ byte: UInt8, _ body: (Row, Int) throws(SubmissionError) -> Bool
    ) throws(SubmissionError) -> Bool {
        if byte == 0x0D || byte == 0x0A && !followsReturn { line += 1 }
        followsReturn = byte == 0x0D
        switch (state, byte) {
        case (.quoted, UInt8(ascii: "\"")):
            state = .quoteInQuoted
        case (.quoted, _):
            append(byte)
        case (_, 0x0A), (_, 0x0D):
            return try endRow(body)
        case (.broken, _):
            break
        case (_, separator):
            endField()
        case (.fieldStart, UInt8(ascii: "\"")):
            state = .quoted
            isRowEmpty = false
        case (.quoteInQuoted, UInt8(ascii: "\"")):
            state = .quoted
            append(byte)
        case (.fieldStart, _), (.plain, _), (.quoteInQuoted, _):
            append(byte)
        }
        return true
    }

    private mutating func append(_ byte: UInt8) {
        isRowEmpty = false
        switch state {
        case .broken:
            return
        case .quoteInQuoted:
            fail("text after the closing quote of a field")
        case .fieldStart, .plain, .quoted:
            guard field.count < Self.fieldByteLimit else { return fail("a field of more than 64 KiB") }
            field.append(byte)
            if state == .fieldStart { state = .plain }
        }
    }

    private mutating func fail(_ reason: String) {
        complaint = reason
        state = .broken
        field = []
        fields = []
    }

    private mutating func endField() {
        isRowEmpty = false
        guard fields.count < Self.fieldCountLimit else { return fail("more than \(Self.fieldCountLimit) fields") }
        fields.append(field)
        field.removeAll(keepingCapacity: true)
        state = .fieldStart
    }

    private mutating func endRow(_ body: (Row, Int) throws(SubmissionError) -> Bool) throws(SubmissionError) -> Bool {
        let began = rowLine
        let wasEmpty = isRowEmpty
        if state != .broken, !wasEmpty { endField() }
        let row = state == .broken ? Row.broken(complaint) : .fields(fields)
        state = .fieldStart
        fields = []
        field = []
        isRowEmpty = true
        rowLine = line
        return wasEmpty ? true : try body(row, began)
    }
}
