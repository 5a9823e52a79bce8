// Parses what users type into a query that FTS5 always accepts (docs/guides/search.md).
//
//     any     = all { "OR" all }
//     all     = [ "NOT" ] run { ( "AND" | "NOT" | "AND" "NOT" ) run }
//     run     = [ "-" ] operand { [ "-" ] operand }
//     operand = term | "(" any ")" | "NEAR(" term { term } [ "," number ] ")"
//
// The precedence is that of FTS5. Every term is written in quotes, with each `~` inside them, so its punctuation cannot affect
// an operator. Parsing the output again gives the same output: that is what peers are sent.

/// A typed query in the syntax of FTS5.
struct QueryParser {
    private typealias Token = QueryLexer.Token

    /// Levels of parentheses. The parser of FTS5 has a small stack.
    private static let depthLimit: Int = 16

    /// Empty if the query has no word, or is refused.
    private(set) var text: String = ""
    /// A sentence for each part that is not applied as written.
    private(set) var warnings: [String]
    /// Why the query cannot be answered.
    private(set) var refusal: String?
    private var rest: ArraySlice<Token>

    private struct Expression {
        let text: String
        var isCompound: Bool = false

        var operand: String { isCompound ? "(\(text))" : text }
    }

    init(_ query: String) {
        let lexer = QueryLexer(query)
        (rest, warnings) = (lexer.tokens[...], lexer.warnings)
        demoteLoneOperators()
        let whole: Expression? = rest.isEmpty ? nil : any(depth: 0)
        if refusal == nil { text = whole?.text ?? "" }
        if lexer.isAmbiguous, !text.isEmpty {
            warnings.append("the query was read as \(text); within its quotes, only words count")
        }
    }

    /// Makes a word of each operator that lacks an operand, as in `Portland OR`.
    private mutating func demoteLoneOperators() {
        for index in rest.indices {
            guard case .operation(let name) = rest[index] else { continue }
            let hasLeft: Bool = rest[..<index].last?.endsOperand == true
            let next: Token = rest[(index + 1)...].first ?? .close
            let hasRight: Bool = ![.close, .operation("AND"), .operation("OR")].contains(next)
            guard !hasRight || !hasLeft && name != "NOT" else { continue }
            rest[index] = .term("\"\(name)\"")
            warnings.append("\(name) was searched for as a word, because it lacks a term on one side")
        }
    }

    private mutating func take(_ token: Token) -> Bool { rest.first == token && rest.popFirst() != nil }

    private mutating func refuse(_ reason: String) { (refusal, rest) = (refusal ?? reason, []) }

    private mutating func any(depth: Int) -> Expression {
        var options: [Expression] = [all(depth: depth)]
        while take(.operation("OR")) { options.append(all(depth: depth)) }
        return joined(options, by: " OR ")
    }

    private mutating func all(depth: Int) -> Expression {
        var (required, excluded): ([Expression], [Expression]) = ([], [])
        repeat {
            let isNegated: Bool = take(.operation("NOT"))
            var run: [Expression] = []
            while case let hasMinus = take(.minus), let next = operand(depth: depth) {
                if hasMinus { excluded.append(next) } else { run.append(next) }
            }
            if isNegated { excluded.append(joined(run, by: " AND ")) } else { required += run }
        } while take(.operation("AND")) || rest.first == .operation("NOT")
        let wanted: Expression = joined(required, by: " AND ")
        guard !excluded.isEmpty else { return wanted }
        let start: String = required.count == 1 ? wanted.operand : wanted.text
        return Expression(text: start + excluded.map { " NOT " + $0.operand }.joined(), isCompound: true)
    }

    private mutating func joined(_ parts: [Expression], by operation: String) -> Expression {
        if parts.isEmpty { refuse("NOT and - need a word to search for beside them, as in: tyger -burning") }
        guard parts.count != 1 else { return parts[0] }
        return Expression(text: parts.map(\.operand).joined(separator: operation), isCompound: true)
    }

    private mutating func term() -> String? {
        guard case .term(let text) = rest.first else { return nil }
        rest.removeFirst()
        return text
    }

    private mutating func operand(depth: Int) -> Expression? {
        if take(.open) {
            if depth == Self.depthLimit { refuse("a query has at most \(Self.depthLimit) levels of parentheses") }
            defer { _ = take(.close) }
            return any(depth: depth + 1)
        }
        guard take(.near) else { return term().map { Expression(text: $0) } }
        var terms: [String] = []
        while let next = term() { terms.append(String(next.trimmingPrefix("^"))) }
        var text: String = terms.joined(separator: " ")
        if case .distance(let count) = rest.first, take(.distance(count)) { text += ", \(count)" }
        if terms.isEmpty || !take(.close) { refuse("NEAR takes words and phrases, as in: NEAR(tyger bright, 5)") }
        return Expression(text: "NEAR(\(text))")
    }
}

/// Splits a query into tokens. Their parentheses are balanced and never empty, and every term has a word.
private struct QueryLexer {
    enum Token: Hashable {
        /// In the syntax of FTS5.
        case term(String)
        case operation(String)
        case distance(Int32)
        case open, near, close, minus

        var endsOperand: Bool { if case .term = self { true } else { self == .close } }
    }

    private static let curlyQuote: UInt8 = UInt8(ascii: QueryQuotes.paired)
    /// The first byte of every Hebrew letter. Hebrew abbreviations contain a quote.
    private static let hebrewLead: UInt8 = 0xD7
    /// What keyboards and word processors make of a `-`. An em dash stands for `--`, which is punctuation.
    private static let minusSigns: [String] = "-‐‑‒–−﹣－".map(String.init)
    /// ASCII as East Asian keyboards type it.
    private static let fullWidth: ClosedRange<UInt32> = 0xFF01...0xFF5E
    private static let operators: [String] = ["AND", "OR", "NOT"]

    private(set) var tokens: [Token] = []
    private(set) var warnings: [String] = []
    private let bytes: [UInt8]
    private var rest: ArraySlice<UInt8>
    /// The tokens of the parentheses that are open.
    private var groups: [Token] = []
    /// Whether the next term continues a phrase, after a `+`.
    private var continuesPhrase: Bool = false
    /// Whether something that resembles syntax was taken for text.
    private(set) var isAmbiguous: Bool

    init(_ query: String) {
        let (scalars, hasLoneMark) = QueryQuotes.normalised(
            query.unicodeScalars.filter { !$0.properties.isBidiControl }.map {
                if Self.fullWidth.contains($0.value) { return Unicode.Scalar(UInt8($0.value - 0xFEE0)) }
                if !$0.isASCII, $0.properties.isTerminalPunctuation { return "," }
                return $0.value < 0x20 || $0.properties.isWhitespace ? " " : $0
            })
        isAmbiguous = hasLoneMark
        bytes = scalars.flatMap(\.utf8)
        rest = bytes[...]
        while !rest.isEmpty { readToken() }
        if !groups.isEmpty { isAmbiguous = true }
        while !groups.isEmpty { closeGroup() }
    }

    private mutating func take(_ text: String) -> Bool {
        guard rest.starts(with: text.utf8) else { return false }
        rest = rest.dropFirst(text.utf8.count)
        return true
    }

    private mutating func readToken() {
        // `text` is the only column of the index.
        if take(" ") || take("text:") { return }
        if take(")") { return closeGroup() }
        let startsWord: Bool = bytes[..<rest.startIndex].last.map(" (,;".utf8.contains) ?? true
        // `+word` is the counterpart of `-word`, and words are required anyway.
        if take("+") { return continuesPhrase = !startsWord || rest.first == .space }
        if let (count, end) = distance(at: rest.startIndex) {
            rest = rest[end...]
            return tokens.append(.distance(count))
        }
        if isListComma(rest.startIndex) {
            if groups.last == .near { isAmbiguous = true }
            return rest = rest.dropFirst()
        }
        if let mark = NearMark(at: rest.startIndex, in: bytes) {
            rest = rest[mark.range.upperBound...]
            return warnings.append("a ~ was ignored, because it does not directly follow a word or a phrase")
        }
        let excludes: Bool = startsWord && Self.minusSigns.contains { !rest.starts(with: ($0 + $0).utf8) && take($0) }
        let minus: [Token] = excludes ? [.minus] : []
        _ = take("text:")
        if let group: Token = take("(") ? .open : take("NEAR(") || take("NEAR (") ? .near : nil {
            groups.append(group)
            tokens += minus + [group]
        } else {
            readTerm(after: minus)
        }
    }

    private mutating func closeGroup() {
        guard let group = groups.popLast() else { return isAmbiguous = true }
        guard tokens.last == group else { return tokens.append(.close) }
        tokens.removeLast(tokens.dropLast().last == .minus ? 2 : 1)
    }

    /// The `, 5` before the closing parenthesis of a NEAR.
    private func distance(at index: Int) -> (count: Int32, end: Int)? {
        guard groups.last == .near, ",;".utf8.contains(bytes[index]) else { return nil }
        let digits: ArraySlice<UInt8> = bytes[(index + 1)...].drop { $0 == .space }.prefix(while: \.isDigit)
        guard bytes[digits.endIndex...].first(where: { $0 != .space }).map(")".utf8.contains) ?? true else {
            return nil
        }
        return Int32(String(decoding: digits, as: UTF8.self)).map { ($0, digits.endIndex) }
    }

    /// Where the phrase ends that starts at an index. A quote without a partner, or as in `5"`, is punctuation.
    private func closingQuote(from index: Int) -> Int? {
        if bytes[index...].first == Self.curlyQuote { return bytes[(index + 1)...].firstIndex(of: Self.curlyQuote) }
        guard bytes[index...].first == .quote else { return nil }
        let before: ArraySlice<UInt8> = bytes[rest.startIndex..<index]
        // Only the `x` of `5"x7"` directly follows inches.
        let beginsWord: Bool = bytes[(index + 1)...].prefix(2).count { QueryText.isBare($0) && !$0.isDigit } == 2
        guard String(decoding: before.suffix(4), as: UTF8.self).last?.isNumber != true || beginsWord,
            before.dropLast().last != Self.hebrewLead
        else { return nil }
        var after: ArraySlice<UInt8> = bytes[(index + 1)...]
        while let end = after.firstIndex(of: .quote) {
            guard after[end...].starts(with: [.quote, .quote]) else { return end }
            after = after[(end + 2)...]
        }
        return bytes[(index + 1)...].firstIndex(of: .quote)
    }

    /// The phrase in single quotes that is next, if any. They are also apostrophes, so they must enclose whole words.
    private mutating func singleQuotes() -> (body: Range<Int>, end: Int)? {
        let (quote, start): (UInt8, Int) = (UInt8(ascii: "'"), rest.startIndex + 1)
        guard rest.first == quote, bytes[start...].first != .space else { return nil }
        // Two of them, as in TeX, are one mark.
        for index in rest.drop(while: { $0 == quote }).indices where bytes[index] == quote && bytes[index - 1] != .space
        {
            let end: Int = bytes[index...].prefix { $0 == quote }.endIndex
            let next = String(decoding: bytes[end...].prefix(4), as: UTF8.self).first
            guard next?.isLetter != true, next?.isNumber != true else { continue }
            // Nothing tells `'tis OR Jones'` from `'DO NOT COPY'`.
            let operators = [" OR ", " AND ", " NOT ", "(", ")", "*", "\""] + Self.minusSigns.map { " " + $0 }
            guard operators.contains(where: { bytes[start..<index].contains(Array($0.utf8)) })
            else {
                return (start..<index, end)
            }
            warnings.append("single quotes around an operator were read as apostrophes; use double quotes for a phrase")
            break
        }
        return nil
    }

    private func endsWord(_ index: Int) -> Bool {
        index == bytes.count || " ()*".utf8.contains(bytes[index]) || distance(at: index) != nil
            || closingQuote(from: index) != nil || isListComma(index)
    }

    /// Whether a comma or a semicolon separates terms, as in `tyger,OR fox` but not in `1,000`.
    private func isListComma(_ index: Int) -> Bool {
        ",;".utf8.contains(bytes[index])
            && !(bytes[..<index].last?.isDigit == true && bytes[(index + 1)...].first?.isDigit == true)
    }

    /// Whether an unquoted term has only the signs of ordinary spelling. Any other may have been meant as syntax.
    private static func isOrdinary(_ term: String) -> Bool {
        let parts: [Substring] = term.split(omittingEmptySubsequences: false, whereSeparator: ".'-&/+@_".contains)
        return term == "." || !parts.dropLast().contains("") && parts.joined().allSatisfy { $0.isLetter || $0.isNumber }
    }

    private mutating func readTerm(after minus: [Token]) {
        let anchor: String = take("^") ? "^" : ""
        let single = singleQuotes()
        let closing: Int? = single?.body.upperBound ?? closingQuote(from: rest.startIndex)
        let isExact: Bool = closing != nil && rest.first == .quote
        let quoteByteCount: Int = single.map { $0.body.lowerBound - rest.startIndex } ?? (closing != nil ? 1 : 0)
        let end: Int? =
            closing
            ?? rest.indices.first { endsWord($0) || endsWord(NearMark(at: $0, in: bytes)?.range.upperBound ?? $0) }
        var body: [UInt8] = rest[..<(end ?? bytes.count)].dropFirst(quoteByteCount).map {
            $0 == .quote || $0 == Self.curlyQuote ? .space : $0
        }
        rest = single.map { rest[$0.end...] } ?? rest.dropFirst(body.count + 2 * quoteByteCount)
        var isPrefix: Bool = take("*")
        let mark: NearMark? = rest.isEmpty ? nil : NearMark(at: rest.startIndex, in: bytes)
        rest = rest.dropFirst(mark?.range.count ?? 0)
        let typed = String(decoding: body, as: UTF8.self)
        if closing == nil, minus.isEmpty, !isPrefix, mark == nil, Self.operators.contains(typed) {
            return tokens.append(.operation(typed))
        }
        if take("*") || rest.starts(with: " *".utf8) && endsWord(rest.startIndex + 2) && take(" *") { isPrefix = true }
        let words: [QueryWord] = QueryWord.all(in: body)
        if body.contains(.star) || isPrefix && words.isEmpty {
            warnings.append("a * was ignored, because it applies only at the end of a word or after a closing quote")
        }
        let hasOperator: Bool = typed.split { !$0.isLetter }.contains {
            (Self.operators + ["NEAR"]).contains(closing == nil ? $0.uppercased() : String($0))
        }
        if hasOperator && !isExact || closing == nil && !Self.isOrdinary(typed)
            || words.isEmpty && typed != "." && !isPrefix
        {
            isAmbiguous = true
        }
        guard !words.isEmpty else { return }
        // The rest of `-Smith,John` is not excluded.
        let isCut: Bool = rest.prefix { $0 != .space }.contains(where: QueryText.isBare)
        if isCut && !minus.isEmpty || !anchor.isEmpty && groups.last == .near { isAmbiguous = true }
        if isPrefix, closing == nil, rest.first.map(QueryText.isBare) == true {
            warnings.append("a * inside a word splits it, because it applies only at the end of one")
        }
        if let mark { insert(bytes[mark.range], after: words, in: &body, isPhrase: closing != nil) }
        let term: String = "\"\(String(decoding: body, as: UTF8.self))\"" + (isPrefix ? "*" : "")
        if continuesPhrase, minus.isEmpty, case .term(let start) = tokens.last {
            tokens[tokens.count - 1] = .term(start + " + " + term)
        } else {
            tokens += minus + [.term(anchor + term)]
        }
        continuesPhrase = false
    }

    /// Gives the `~` of a term to each of its words, but not to the O of `O'Brien~`.
    private func insert(_ mark: ArraySlice<UInt8>, after words: [QueryWord], in body: inout [UInt8], isPhrase: Bool) {
        let shortest: Int = isPhrase ? 1 : NearQuery.shortestLoosenedWord
        let chosen: [QueryWord] = words.filter { $0.letterCount >= shortest }
        for word in (chosen.isEmpty ? words.suffix(1) : chosen).reversed() where word.mark == nil {
            let end: Int = word.range.upperBound
            // Between digits, or directly before more text, a ~ would be punctuation.
            let space: [UInt8] = body[end...].first.map(QueryText.isBare) == true ? [.space] : []
            body.insert(contentsOf: Array(mark.prefix(body[end - 1].isDigit ? 1 : mark.count)) + space, at: end)
        }
    }
}
