// What a search hit in a table shows: whole rows, since a name is of little use without the cells beside it.

enum RowSnippet {
    /// Rows of one page that are shown.
    private static let rowLimit: Int = 5
    /// No register has a longer row. One that is longer gets an ordinary snippet.
    private static let rowByteLimit: Int = 4_096
    private static let (matchBegins, matchEnds, tab, lineFeed): (UInt8, UInt8, UInt8, UInt8) = (2, 3, 9, 10)

    /// The rows with the most different matches, a line each, and a last line "…" if there are more. Nil if a line outside
    /// the tables has more.
    ///
    /// - Parameter page: the whole text, with U+0002 and U+0003 around each match.
    static func rows(of page: some StringProtocol) -> String? {
        var (rows, mostInRow, mostElsewhere) = ([String](), 0, 0)
        var isInMatch: Bool = false
        for line in Array(page.utf8).split(separator: lineFeed) {
            // A phrase can continue on the next line.
            var bytes: [UInt8] = (isInMatch ? [matchBegins] : []) + line
            isInMatch = bytes.last { $0 == matchBegins || $0 == matchEnds } == matchBegins
            if isInMatch { bytes.append(matchEnds) }
            let matches = bytes.split(separator: matchBegins, omittingEmptySubsequences: false).dropFirst()
            let count: Int = Set(
                matches.map { String(decoding: $0.prefix { $0 != matchEnds }, as: UTF8.self).lowercased() }
            ).count
            guard bytes.contains(tab), bytes.count <= rowByteLimit else {
                mostElsewhere = max(mostElsewhere, count)
                continue
            }
            if count > mostInRow { (rows, mostInRow) = ([], count) }
            if count == mostInRow, rows.count <= rowLimit { rows.append(String(decoding: bytes, as: UTF8.self)) }
        }
        guard mostInRow > 0, mostInRow >= mostElsewhere else { return nil }
        return (rows.prefix(rowLimit) + (rows.count > rowLimit ? ["…"] : [])).joined(separator: "\n")
    }
}
