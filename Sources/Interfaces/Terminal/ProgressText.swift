// Progress bars and the text form of sources in messages.

/// A bar of characters.
package enum ProgressText {
    /// Of a bar that has room.
    private static let widestBar: Int = 30
    /// "[" and "] " around a bar, "100.0 %", and the gap before the text.
    private static let frameWidth: Int = 12

    /// A bar and its text in fewer than `columns` characters, so that the line can be redrawn. The bar gives way first, and
    /// then the end of `text`.
    ///
    /// - Parameter ending: follows the text, and is kept whole.
    package static func line(finished: UInt64, total: UInt64, text: String, ending: String = "", columns: Int) -> String
    {
        let room: Int = max(0, columns - 1)
        let width: Int = min(widestBar, room - frameWidth - text.count - ending.count)
        var line: String = "\(bar(finished: finished, total: total, width: width))  \(text)"
        if line.count + ending.count > room { line = line.prefix(max(0, room - ending.count - 1)) + "…" }
        return String((line + ending).suffix(room))
    }

    /// "[#######---] 71.0 %"; without the bar when there is no room for it. Shows 100 % only when all is finished.
    package static func bar(finished: UInt64, total: UInt64, width: Int) -> String {
        guard total > 0 else { return "" }
        let share = min(1, Double(finished) / Double(total))
        let tenths = finished >= total ? 1_000 : min(999, Int(share * 1_000))
        let percent = "\(tenths / 10).\(tenths % 10) %"
        guard width >= 10 else { return percent }
        let filled = min(width, Int(share * Double(width)))
        return "[\(String(repeating: "#", count: filled))\(String(repeating: "-", count: width - filled))] \(percent)"
    }
}
