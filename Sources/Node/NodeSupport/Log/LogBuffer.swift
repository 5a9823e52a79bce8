// The lines that wait for the log's thread, within a limit.

/// A bounded queue of log lines that counts what does not fit.
struct LogBuffer: Sendable {
    /// A line, and how many were dropped just before it.
    struct Entry: Equatable, Sendable {
        let droppedBefore: Int
        /// Empty for a gap that no line follows yet.
        let text: String
    }

    /// Some 5,000 usual lines.
    static let usualByteLimit: Int = 1 << 20

    private let byteLimit: Int
    private var entries: [Entry] = []
    private var byteCount = 0
    private var gap = 0

    init(byteLimit: Int = usualByteLimit) { self.byteLimit = byteLimit }

    var isEmpty: Bool { entries.isEmpty && gap == 0 }

    /// Returns false when the line was dropped.
    ///
    /// - Parameter isLast: it says why the process exits, and is kept in any case.
    mutating func append(_ text: String, isLast: Bool = false) -> Bool {
        guard isLast || byteCount + text.utf8.count <= byteLimit else {
            gap += 1
            return false
        }
        entries.append(Entry(droppedBefore: gap, text: text))
        byteCount += text.utf8.count
        gap = 0
        return true
    }

    /// Removes everything, in order.
    mutating func takeAll() -> [Entry] {
        defer { self = LogBuffer(byteLimit: byteLimit) }
        return entries + (gap > 0 ? [Entry(droppedBefore: gap, text: "")] : [])
    }
}
