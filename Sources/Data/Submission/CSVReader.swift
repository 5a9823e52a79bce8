// RFC 4180, read in pieces: quoted fields with separators, quotes and line ends in them; CRLF, LF or CR, also mixed.
//
// States: fieldStart → plain | quoted | fieldStart (empty field); quoted → quoteInQuoted; quoteInQuoted → quoted (a
// doubled quote) | fieldStart (the field ended) | broken; plain → fieldStart | broken; broken → fieldStart at the next
// line end. A broken row is reported, and reading goes on after it.

/// A parser of CSV. It never traps and keeps at most one row.
struct CSVReader {
    /// A row as it was read.
    enum Row: Hashable, Sendable {
        case fields([[UInt8]])
        case broken(String)
    }

    /// Longest field and most fields of a row; what is longer is a broken row.
    static let fieldByteLimit = 64 << 10
    static let fieldCountLimit = 1_000

    private enum State { case fieldStart, plain, quoted, quoteInQuoted, broken }

    private var state = State.fieldStart
    private var fields: [[UInt8]] = []
    private var field: [UInt8] = []
    private var complaint = ""
    private var line = 1
    private var rowLine = 1
    private var isRowEmpty = true
    private var followsReturn: Bool = false

    private let source: ByteSource
    private let separator: UInt8
    /// What is left of the latest piece; nil at the end of the source.
    private var rest: ArraySlice<UInt8>? = []

    init(_ source: ByteSource, separator: UInt8 = UInt8(ascii: ",")) {
        self.source = source
        self.separator = separator
    }

    /// The next row and the line it began on; nil after the last, which may lack its line end. Empty lines are no rows.
    mutating func next() throws(SubmissionError) -> (row: Row, line: Int)? {
        while var bytes = rest {
            while let byte = bytes.popFirst() {
                if let row = take(byte) {
                    rest = bytes
                    return row
                }
                guard state == .plain else { continue }
                // Most bytes by far: they are taken together.
                let run = bytes.prefix(Self.fieldByteLimit - field.count).prefix {
                    $0 != separator && $0 != 0x0A && $0 != 0x0D
                }
                field += run
                bytes.removeFirst(run.count)
            }
            let piece: [UInt8] = try source.read()
            rest = piece.isEmpty ? nil : piece[...]
        }
        if state == .quoted { fail("unterminated quoted field") }
        return endRow()
    }

    /// Returns the row that the byte ends, if any.
    private mutating func take(_ byte: UInt8) -> (row: Row, line: Int)? {
        if byte == 0x0D || byte == 0x0A && !followsReturn { line += 1 }
        followsReturn = byte == 0x0D
        switch (state, byte) {
        case (.quoted, UInt8(ascii: "\"")):
            state = .quoteInQuoted
        case (.quoted, _):
            append(byte)
        case (_, 0x0A), (_, 0x0D):
            return endRow()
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
        return nil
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

    private mutating func endRow() -> (row: Row, line: Int)? {
        defer { (state, fields, field, isRowEmpty, rowLine) = (.fieldStart, [], [], true, line) }
        guard !isRowEmpty else { return nil }
        if state != .broken { endField() }
        return (state == .broken ? .broken(complaint) : .fields(fields), rowLine)
    }
}
