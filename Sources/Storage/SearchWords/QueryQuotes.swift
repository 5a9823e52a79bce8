// Recognises the quotation marks of any language by their Unicode properties, and reduces them to those of the query lexer.

enum QueryQuotes {
    /// Stands for both marks of a pair.
    static let paired: Unicode.Scalar = "\u{1}"

    private enum Kind {
        /// Also an apostrophe.
        case single
        case double
    }

    /// Languages disagree on which mark opens, and people mix them, so its neighbours decide.
    private enum Role { case opens, closes, spaced, embedded }

    /// The query with `paired` around each phrase, `'` for single quotes, and a space for the other marks. If all double
    /// quotes are ASCII, they stay, because FTS5 has its own rules for them.
    static func normalised(_ query: [Unicode.Scalar]) -> (query: [Unicode.Scalar], hasLoneMark: Bool) {
        let kinds: [Kind?] = query.map(kind)
        var result: [Unicode.Scalar] = zip(query, kinds).map { $1 == .single ? "'" : $0 }
        guard kinds.contains(.double) else { return (result, false) }
        var marks: ArraySlice<Int> = query.indices.filter { kinds[$0] == .double || query[$0] == "\"" }[...]
        for index in marks { result[index] = " " }
        // Hebrew abbreviations contain a quote.
        for index in marks where role(index, query) == .embedded && (0x5D0...0x5EA).contains(query[index - 1].value) {
            result[index] = "'"
        }
        marks.removeAll { result[$0] == "'" }
        var hasLoneMark: Bool = false
        while let start = marks.popFirst() {
            guard let end = closing(start, among: marks, query) else {
                hasLoneMark = hasLoneMark || !followsNumber(start, query)
                continue
            }
            (result[start], result[end], marks) = (paired, paired, marks.drop { $0 <= end })
        }
        return (result, hasLoneMark)
    }

    private static func closing(_ start: Int, among marks: ArraySlice<Int>, _ query: [Unicode.Scalar]) -> Int? {
        guard let next = marks.first else { return nil }
        switch role(start, query) {
        case .closes: return nil
        // A separator, as in `Home » Letters » 1914`, but not the French `« a b »`.
        case .spaced where query[start] == query[next] && query[start] != "\"" || role(next, query) == .opens:
            return nil
        default: break
        }
        var depth: Int = 0
        for (position, mark) in zip(marks.indices, marks) {
            let isInch: Bool =
                followsNumber(mark, query) && (marks.endIndex - position).isMultiple(of: 2)
                && marks[(position + 1)...].first.map {
                    !followsNumber($0, query)
                        && (role($0, query) == .closes || role($0, query) == .spaced && query[$0] != query[start])
                } == true
            if role(mark, query) == .opens { depth += 1 } else if !isInch || depth > 0 { depth -= 1 }
            if depth < 0 { return mark }
        }
        return marks.count == 1 ? next : nil
    }

    private static func followsNumber(_ index: Int, _ query: [Unicode.Scalar]) -> Bool {
        query[..<index].last?.properties.numericType != nil
    }

    private static func role(_ index: Int, _ query: [Unicode.Scalar]) -> Role {
        func hasWord(_ side: some Sequence<Unicode.Scalar>) -> Bool {
            side.prefix { $0 != " " && $0 != "~" }.contains {
                $0.properties.isAlphabetic || $0.properties.numericType != nil
            }
        }
        switch (hasWord(query[..<index].reversed()), hasWord(query[(index + 1)...])) {
        case (false, true): return .opens
        case (true, false): return .closes
        case (false, false): return .spaced
        case (true, true): return query[index].properties.generalCategory == .openPunctuation ? .opens : .embedded
        }
    }

    private static func kind(of scalar: Unicode.Scalar) -> Kind? {
        guard !scalar.isASCII || scalar == "`", !scalar.properties.isAlphabetic, let name = scalar.properties.name
        else { return nil }
        let words: [Substring] = name.split { $0 == " " || $0 == "-" }
        let isBracket: Bool = words.contains("ANGLE") && words.last == "BRACKET"
        // Keyboards without quotes offer these instead.
        let isSubstitute: Bool =
            words.last == "PRIME" || name.hasPrefix("HEBREW PUNCTUATION GER")
            || words.last == "ACCENT" && scalar.properties.generalCategory == .modifierSymbol
        guard scalar.properties.isQuotationMark || words.contains("QUOTATION") || isBracket || isSubstitute else {
            return nil
        }
        if !Set(words).isDisjoint(with: ["ANGLE", "BRACKET", "DOUBLE", "GERSHAYIM"]) { return .double }
        return isSubstitute || words.contains("SINGLE") || words.contains("APOSTROPHE") ? .single : .double
    }
}
