// Finds the lines that begin list items. A marker becomes Markdown's own only if it renders as what was printed.

import PageModel

/// The first line of a list item.
struct ListItem {
    enum Marker: Hashable {
        /// A sign that has no other use.
        case bullet
        /// A sign that is a bullet only among others of its kind.
        case sign(Unicode.Scalar)
        case number(Int, delimiter: Unicode.Scalar)
        /// `a)`, `(2)` or `[3]`, which Markdown cannot count: its position in the sequence, and the signs around that.
        case label(Int, signs: String)

        fileprivate var next: Marker {
            switch self {
            case .bullet, .sign: self
            case .number(let value, let delimiter): .number(value + 1, delimiter: delimiter)
            case .label(let value, let signs): .label(value + 1, signs: signs)
            }
        }
    }

    /// With those of the Symbol and Wingdings fonts. Squares and circles are left out, because forms use them as check boxes.
    private static let bullets: Set<Unicode.Scalar> = Set("•◦▪‣⁃∙➢➤►▸\u{F0B7}\u{F0A7}".unicodeScalars)
    /// In German, Danish and Norwegian, the day before them is written like the number of an item.
    private static let months: Set<String> = [
        "januar", "jänner", "februar", "märz", "mars", "marts", "april", "mai", "maj", "juni", "juli", "august",
        "september", "oktober", "november", "dezember", "december", "desember",
    ]
    private static let lineLimit: Int = 12

    let marker: Marker
    /// The line without the marker, if Markdown's replaces that.
    private(set) var text: String

    private init?(_ line: PrintedLine) {
        let scalars: String.UnicodeScalarView = line.text.unicodeScalars
        guard let first = scalars.first else { return nil }
        let isBullet: Bool = Self.bullets.contains(first)
        let word = isBullet ? scalars.prefix(1) : scalars.prefix { !$0.properties.isWhitespace }
        let rest: Substring.UnicodeScalarView = scalars[word.endIndex...].drop(while: \.properties.isWhitespace)
        guard !rest.isEmpty, let last = word.last, word.count <= 5 else { return nil }
        if isBullet {
            (marker, text) = (.bullet, String(rest))
        } else if word.count == 1 {
            // Recognition reads a bullet as one of many characters. Each of them may be meant, so it stays in the text.
            let resemblesBullet: Bool = line.shape.map(Self.beginsWithBullet) ?? false
            guard rest.contains(where: \.properties.isAlphabetic), first.properties.numericType == nil,
                !first.properties.isUppercase,
                resemblesBullet || "-–●■".unicodeScalars.contains(first)
                    || first == "*" && line.shape?.isNative != false
            else { return nil }
            let isDash: Bool = first == "-" || first == "–"
            (marker, text) = isDash ? (.sign("-"), String(rest)) : (.sign("•"), line.text)
        } else {
            let name = String(word.dropFirst(first == "(" || first == "[" ? 1 : 0).dropLast())
            guard ".)]".unicodeScalars.contains(last) else { return nil }
            let signs: String = name.unicodeScalars.first == first ? "\(last)" : "\(first)\(last)"
            if let value = Int(name), String(value) == name, (0..<1_000).contains(value) {
                let isDate: Bool =
                    signs == "." && Self.months.contains(String(rest).prefix(while: \.isLetter).lowercased())
                guard !isDate else { return nil }
                let isPlain: Bool = signs == "." || signs == ")"
                (marker, text) =
                    isPlain ? (.number(value, delimiter: last), String(rest)) : (.label(value, signs: signs), line.text)
            } else if name.utf8.count == 1, ("a"..."z").contains(name), let letter = name.utf8.first {
                (marker, text) = (.label(Int(letter), signs: "a" + signs), line.text)
            } else {
                return nil
            }
        }
    }

    /// Whether the first word has the place of a bullet: in a scan, a dot above the baseline; in a PDF, whose boxes do not
    /// follow the ink, a sign before a wide gap.
    private static func beginsWithBullet(_ shape: LineShape) -> Bool {
        let (gaps, dot): ([Double], PageBox) = (shape.gaps, shape.words[0])
        guard !shape.isNative else {
            return gaps.first ?? 0 > max(1.4 * (gaps.dropFirst().max() ?? 0), 0.4 * shape.size)
        }
        guard let baseline = shape.baseline, abs(dot.width - dot.height) < dot.height / 4 else { return false }
        return dot.height > 0.2 * shape.size && baseline - dot.bottom > 0.07 * shape.size
            && baseline - dot.top < 0.72 * shape.size
    }

    /// The lines of a list that was read as a table, with its markers in the first of two columns; nil for any other table.
    static func lines(of table: [[String]]) -> [PrintedLine]? {
        guard table[0].count == 2, table.allSatisfy({ !$0[0].isEmpty && !$0[0].contains(" ") }) else {
            return nil
        }
        let lines: [PrintedLine] = table.map { PrintedLine(text: $0.joined(separator: " ")) }
        return all(in: lines[...]).values.count { $0.marker != .sign("-") } == lines.count ? lines : nil
    }

    /// The items among some lines, by index. Each needs a neighbour in its sequence, unless it has a bullet.
    static func all(in lines: ArraySlice<PrintedLine>) -> [Int: ListItem] {
        var items: [Int: ListItem] = [:]
        var expected: [Marker: [(index: Int, item: ListItem)]] = [:]
        var sinceItem: Int = 0
        for index in lines.indices {
            guard let item = ListItem(lines[index]) else {
                sinceItem += 1
                if sinceItem > lineLimit { expected = [:] }
                continue
            }
            sinceItem = 0
            if item.marker == .bullet { items[index] = item }
            if let earlier = expected[item.marker]?.popLast() {
                // In running text, a dash or a date comes to begin a line by chance.
                let before: Unicode.Scalar? = lines[..<earlier.index].last?.text.unicodeScalars.last
                if items[earlier.index] != nil || lines[earlier.index].beginsParagraph || before == ":"
                    || earlier.index == index - 1 || items[earlier.index - 1] != nil
                {
                    (items[earlier.index], items[index]) = (earlier.item, item)
                }
            }
            expected[item.marker.next, default: []].append((index, item))
        }
        // A dash that may be a minus sign stays in the text.
        let isSum: Bool = lines.contains { $0.text.hasPrefix("+ ") || $0.text.hasPrefix("= ") }
        for (index, item) in items where item.marker == .sign("-") {
            let words: [Substring] = item.text.split(separator: " ")
            let isAmount: Bool = (words.prefix(2) + words.suffix(2)).joined().contains {
                $0.isNumber || $0.isMathSymbol
            }
            if isSum || isAmount { items[index]?.text = lines[index].text }
        }
        return items
    }
}
