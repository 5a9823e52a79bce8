// The tables of many sources as one CSV file (docs/guides/export.md#tables).

import ClusterModel

/// Tables of one width share a header, so that a register of many pages is one valid CSV file.
final class TableStream: ExportWriter {
    private let style: DocumentStyle
    private let acceptsUnfinished: Bool
    private let output: any ByteOutput
    /// Of the document whose rows are coming.
    private var rows = RecordBuffer()
    private var register = Register()
    /// Of the table that was written last.
    private var columnCount: Int?
    private(set) var count: UInt64 = 0

    /// - Parameter acceptsUnfinished: whether a file that lacks parts, or has pending ones, is written too.
    init(style: DocumentStyle, acceptsUnfinished: Bool = true, to output: any ByteOutput) {
        (self.style, self.acceptsUnfinished, self.output) = (style, acceptsUnfinished, output)
    }

    // An interrupted file restarts from the beginning: later pages decide its columns.
    var isCheckpointDue: Bool { false }
    func checkpoint(_ state: inout ExportState) throws(ExportError) {}

    func write(_ record: ExportRecord) throws(ExportError) {
        if rows.summaries.last?.document != record.document { try endSource() }
        try rows.add(record)
    }

    private func endSource() throws(ExportError) {
        defer { rows = RecordBuffer() }
        guard acceptsUnfinished || rows.summaries.filter({ $0.joined?.isRepeat != true }).haveEnded else { return }
        for index in rows.summaries.indices {
            let record: ExportRecord = try rows.record(index)
            try write(register.add(record, source: style.name(of: record.source)))
        }
    }

    private func write(_ tables: [Register.Table]) throws(ExportError) {
        for (file, source, cells) in tables {
            let markCount: Int = style.isForExcel && count > 0 ? CSVText.byteOrderMark.count : 0
            let continues: Bool = file.columnCount == columnCount
            let bytes: [UInt8] = file.bytes(of: cells, source: source, isForExcel: style.isForExcel)
            try output.write(
                (continues || count == 0 ? [] : CSVText.row([]))
                    + bytes.dropFirst(markCount + (continues ? file.head.count : 0)))
            (count, columnCount) = (count + 1, file.columnCount)
        }
    }

    /// Writes what is left, after the last row.
    func end() throws(ExportError) {
        try endSource()
        try write(register.finish())
    }

    func finish(_ closing: ExportTrailer) throws(ExportError) -> ExportFiles {
        try end()
        try output.finish()
        return .stream(output.digest)
    }

    func abandon() { output.abandon() }
    func suspend() { output.abandon() }
}
