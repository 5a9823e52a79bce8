// What Tesseract's ALTO gets wrong: confidences below 10 and of 100, spaces in right-to-left and vertical lines, and words that
// are divided at the end of a line. Tesseract writes each word on a line of its own, with the space that follows it.

enum ALTOCorrections {
    /// A line of the file.
    private struct Line {
        var bytes: [UInt8]
        let isWord: Bool

        init(_ bytes: some Collection<UInt8>) {
            self.bytes = Array(bytes)
            isWord = bytes.drop { $0 <= 0x20 }.starts(with: "<String ".utf8)
        }

        /// Whether a table's cell begins here. No word continues in it.
        var opensCell: Bool { !isWord && self["ID"].contains("_column_") }

        /// The byte range of the value of the first attribute with this name. In content, a quotation mark is an
        /// entity.
        func range(of name: String) -> Range<Int>? {
            guard let mark = bytes.firstRange(of: Array(" \(name)=\"".utf8)),
                let end = bytes[mark.upperBound...].firstIndex(of: UInt8(ascii: "\""))
            else { return nil }
            return mark.upperBound..<end
        }

        subscript(name: String) -> String {
            get { range(of: name).map { String(decoding: bytes[$0], as: UTF8.self) } ?? "" }
            set { if let range = range(of: name) { bytes.replaceSubrange(range, with: newValue.utf8) } }
        }

        /// The first and the last pixel of the word along "HPOS" and "WIDTH", or the like.
        func extent(_ start: String, _ length: String) -> (start: Int, end: Int) {
            let first = Int(self[start]) ?? 0
            return (first, first + (Int(self[length]) ?? 0))
        }

        /// Where the word's tag ends, before its "/>".
        var tagEnd: Int { bytes.firstRange(of: Array("/>".utf8))?.lowerBound ?? bytes.count }
    }

    private static let hyphens: Set<Character> = ["-", "\u{AD}", "\u{2010}", "¬", "⸗"]

    /// A corrected element `Page`.
    static func applied(to page: String) -> String {
        var lines: [Line] = page.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).map(Line.init)
        let words: [Int] = lines.indices.filter { lines[$0].isWord }
        for index in words { lines[index]["WC"] = confidence(lines[index]["WC"]) }
        for (index, next) in zip(words, words.dropFirst()) {
            let following: Line = lines[next]
            if next == index + 1 {
                correctSpace(after: &lines[index], before: following)
            } else if !lines[index..<next].contains(where: \.opensCell),
                let whole = divide(&lines[index], before: following["CONTENT"])
            {
                mark(&lines[next], as: "HypPart2", of: whole)
            }
        }
        return String(decoding: Array(lines.map(\.bytes).joined(separator: [0x0A])), as: UTF8.self)
    }

    /// Tesseract writes "0." and the percentage.
    private static func confidence(_ written: String) -> String {
        guard written.hasPrefix("0."), let percent = Int(written.dropFirst(2)) else { return written }
        return percent >= 100 ? "1.00" : percent < 10 ? "0.0\(percent)" : written
    }

    /// Makes the space the gap between its words, on whichever side that is.
    private static func correctSpace(after word: inout Line, before next: Line) {
        guard let space = word.bytes.firstRange(of: Array("<SP ".utf8)) else { return }
        let (own, other) = (word.extent("HPOS", "WIDTH"), next.extent("HPOS", "WIDTH"))
        let start: Int = min(own.end, other.end)
        let width: Int = max(max(own.start, other.start) - start, 0)
        let (rows, otherRows) = (word.extent("VPOS", "HEIGHT"), next.extent("VPOS", "HEIGHT"))
        let top: Int = width == 0 && otherRows.start >= rows.end ? rows.end : rows.start
        word.bytes.replaceSubrange(
            space.lowerBound..., with: "<SP WIDTH=\"\(width)\" VPOS=\"\(top)\" HPOS=\"\(start)\"/>".utf8)
    }

    /// Marks the last word of a line as a first part, if it is one. Returns the whole word.
    private static func divide(_ word: inout Line, before rest: String) -> String? {
        var content: String = word["CONTENT"]
        guard let hyphen = content.popLast(), hyphens.contains(hyphen), content.last?.isLetter == true,
            rest.first?.isLowercase == true, word.range(of: "SUBS_TYPE") == nil
        else { return nil }
        word["CONTENT"] = content
        mark(&word, as: "HypPart1", of: content + rest)
        word.bytes += "<HYP CONTENT=\"\(hyphen)\"/>".utf8
        return content + rest
    }

    private static func mark(_ word: inout Line, as part: String, of whole: String) {
        word.bytes.insert(contentsOf: " SUBS_TYPE=\"\(part)\" SUBS_CONTENT=\"\(whole)\"".utf8, at: word.tagEnd)
    }
}
