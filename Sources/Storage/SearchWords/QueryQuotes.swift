// Recognises the quotation marks of any language by their Unicode properties, and reduces them to those of the query lexer.

enum QueryQuotes {
    /// Stands for any typographic double quote: languages disagree on which of them opens.
    static let double: Unicode.Scalar = "\u{1}"

    private enum Kind: Hashable {
        /// Also an apostrophe.
        case single
        case double
        /// One of two mirrored marks, such as « and », with the name that they share.
        case mirrored(String)
    }

    /// The query with `double` for the marks that may enclose a phrase, `'` for single quotes, and a space for the others.
    static func normalised(_ query: [Unicode.Scalar]) -> [Unicode.Scalar] {
        let kinds: [Kind?] = query.map(kind)
        var result: [Unicode.Scalar] = query
        var closing: Int = -1
        func isSpaced(_ index: Int) -> Bool {
            query[..<index].last ?? " " == " " && query[(index + 1)...].first ?? " " == " "
        }
        for (index, kind) in kinds.enumerated() {
            guard let kind else { continue }
            let partner: Int? = kinds[(index + 1)...].firstIndex(of: kind)
            if kind == .single {
                result[index] = "'"
            } else if index <= closing {
                result[index] = index == closing ? double : " "
            } else if kind != .double, isSpaced(index),
                partner.map({ query[$0] == query[index] || !isSpaced($0) }) ?? true
            {
                // A separator, as in `Home » Letters » 1914`.
                result[index] = " "
            } else {
                result[index] = double
                if query[..<index].last?.properties.numericType == nil { closing = partner ?? closing }
            }
        }
        return result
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
        if words.contains("ANGLE") || words.contains("BRACKET") {
            return .mirrored(words.filter { $0 != "LEFT" && $0 != "RIGHT" }.joined(separator: " "))
        }
        if words.contains("DOUBLE") || words.last == "GERSHAYIM" { return .double }
        return isSubstitute || words.contains("SINGLE") || words.contains("APOSTROPHE") ? .single : .double
    }
}
