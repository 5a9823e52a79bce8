// A segment line that records the readings of fallback engines, and their cost, for a job whose text had already been
// delivered to the sink. It supplements the line that has the text.
//
// Earlier versions rank it below every line with a text, and pass it over.

import ClusterModel

extension PageNotes {
    mutating func take(_ readings: [FallbackReading]) {
        fallbackReading = readings.first
        otherReadings = Array(readings.dropFirst())
    }
}

/// A line without a text.
package struct ReadingsLine: Decodable {
    /// That of the record that has them: a line with the text of a later one has them, too.
    package let epoch: UInt32
    private let pages: [[FallbackReading]]

    package init(_ line: [UInt8]) throws(ExportError) { self = try SegmentFields.decode(line) }

    package init(from decoder: any Decoder) throws {
        let fields = try SegmentFields(from: decoder)
        epoch = try fields.required("readings_epoch")
        pages = try (fields.required("page_results") as [SegmentFields]).map { try $0.readings() }
    }

    /// Returns the readings line for a record, or nil if no fallback engine had any of its pages.
    static func line(of record: ExportRecord, epoch: UInt32) -> [UInt8]? {
        let pages = record.result?.pages ?? []
        guard pages.contains(where: { !$0.notes.readings.isEmpty }) else { return nil }
        return JSONValue.object([
            ("job", .text(record.job)), ("source", .text(record.source.text)), ("batch", .text(record.batch)),
            ("outcome", .text(record.outcome.name)), ("first_page", JSONValue(record.page)),
            ("last_page", JSONValue(record.lastPage)), ("epoch", .unsigned(0)), ("digest", .null),
            ("readings_epoch", .unsigned(UInt64(epoch))),
            ("page_results", .array(pages.map { .object(ExportRecord.readings(of: $0.notes)) })),
        ]).bytes
    }

    /// Adds to what the line with the text says.
    package func add(to record: inout SegmentRecord) {
        guard epoch > record.epoch, record.record.result?.pages.count == pages.count else { return }
        for (index, page) in pages.enumerated() { record.record.result?.pages[index].notes.take(page) }
    }
}
