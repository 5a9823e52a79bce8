// From the order in which the characters of a line stand to the order in which they are read, by FriBidi.

import CFriBidi
import PageModel

enum BidiOrder {
    private static let thousandDigits: Int = 3
    private static let brackets: [(opening: Unicode.Scalar, closing: Unicode.Scalar)] = [
        ("(", ")"), ("[", "]"), ("{", "}"),
    ]

    static func isRightToLeft(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value >= 0x590 && bidi_is_right_to_left(scalar.value)
    }

    /// The indices of a line's characters in reading order.
    ///
    /// Unicode defines only the opposite direction. It is nearly its own inverse, but numbers depend on what precedes them,
    /// so it is tried from both ends and checked.
    static func logical(_ line: [Unicode.Scalar], isRightToLeft: Bool) -> [Int] {
        let visual: [Unicode.Scalar] = isRightToLeft ? withLeftToRightPartsTied(line) : line
        func shown(_ order: [Int]) -> [Int] { Self.shown(order.map { visual[$0] }, isRightToLeft).map { order[$0] } }
        let indices: [Int] = Array(visual.indices)
        let candidates: [[Int]] = [shown(indices), shown(indices.reversed()).reversed()]
        return candidates.first { shown($0) == indices } ?? candidates[0]
    }

    /// Stand-ins for the characters of a right-to-left line, with which a Latin phrase, a grouped number and a number's
    /// signs stay as they stand. Their authors isolate these with markup, of which a PDF keeps nothing.
    private static func withLeftToRightPartsTied(_ line: [Unicode.Scalar]) -> [Unicode.Scalar] {
        func isDigit(_ index: Int) -> Bool {
            line.indices.contains(index) && line[index].properties.generalCategory == .decimalNumber
        }
        var tied: [Unicode.Scalar] = line
        for number in line.indices.split(whereSeparator: {
            !isDigit($0) && !(line[$0] == " " && isDigit($0 - 1) && isDigit($0 + 1))
        })
        where isGrouped(line[number], hasPlus: line[..<number.lowerBound].last == "+") {
            for index in number where line[index] == " " { tied[index] = "\u{A0}" }
        }
        for word in line.split(separator: " ") {
            guard let first = word.firstIndex(where: \.isAlphanumeric),
                let last = word.lastIndex(where: \.isAlphanumeric)
            else { continue }
            if isDigit(last), word[(last + 1)...].first == "%" { tied[last + 1] = line[last] }
            // A dash also ends the number of a list item or a section.
            if isDigit(first),
                let sign = word[..<first].lastIndex(where: { $0.properties.generalCategory != .currencySymbol }),
                "+\u{2212}".unicodeScalars.contains(line[sign])
                    || line[sign] == "-" && !word[first...].contains("-")
                        && !line.indices[(sign + 1)...].allSatisfy(isDigit)
            {
                tied.replaceSubrange(sign..<first, with: repeatElement(line[first], count: first - sign))
            }
        }
        func isForeign(_ index: Int) -> Bool {
            !isRightToLeft(tied[index]) && !(isDigit(index) && !tied[index].isASCII)
        }
        // Without markup, no number stands on the left of a Latin word.
        var isBeforeLetter: Bool = false
        for index in tied.indices.reversed() {
            isBeforeLetter = isForeign(index) && (isBeforeLetter || line[index].properties.isAlphabetic)
            if isBeforeLetter, tied[index].isASCIIDigit { tied[index] = "a" }
        }
        return tied
    }

    /// Whether digits and spaces, from left to right, are a telephone number or a number in groups of thousands.
    private static func isGrouped(_ number: ArraySlice<Unicode.Scalar>, hasPlus: Bool) -> Bool {
        let groups: [[Double?]] = number.split(separator: " ").map { $0.map(\.properties.numericValue) }
        guard groups[0].first != 0 else { return groups[0].contains { $0 != 0 } }
        return hasPlus
            || groups[0].count <= thousandDigits && groups.dropFirst().allSatisfy { $0.count == thousandDigits }
    }

    /// Returns a word with opening brackets before its letters and digits, and closing brackets after them. Some PDFs
    /// give a mirrored bracket the character of its shape and others the one that was typed, so only its position is
    /// reliable. Inner brackets are mirrored where that balances the word.
    static func withBracketsRepaired(_ word: [Unicode.Scalar]) -> [Unicode.Scalar] {
        guard let first = word.firstIndex(where: \.isAlphanumeric), let last = word.lastIndex(where: \.isAlphanumeric)
        else { return word }
        let versions: [[Unicode.Scalar]] = [false, true].map { mirrorsInner in
            word.enumerated().map { index, scalar in
                guard let pair = brackets.first(where: { $0.opening == scalar || $0.closing == scalar }) else {
                    return scalar
                }
                let opens: Bool = index < first || index < last && (scalar == pair.opening) != mirrorsInner
                return opens ? pair.opening : pair.closing
            }
        }
        return versions.first(where: isBalanced) ?? versions[0]
    }

    private static func isBalanced(_ word: [Unicode.Scalar]) -> Bool {
        var depth: Int = 0
        for scalar in word where depth >= 0 {
            depth += brackets.count { $0.opening == scalar } - brackets.count { $0.closing == scalar }
        }
        return depth == 0
    }

    /// The indices of a text's characters from left to right.
    private static func shown(_ logical: [Unicode.Scalar], _ isRightToLeft: Bool) -> [Int] {
        var direction: FriBidiParType = isRightToLeft ? bidi_right_to_left : bidi_left_to_right
        var order = [FriBidiStrIndex](repeating: 0, count: logical.count)
        let codes: [UInt32] = logical.map(\.value)
        guard fribidi_log2vis(codes, FriBidiStrIndex(codes.count), &direction, nil, nil, &order, nil) > 0 else {
            return Array(logical.indices)
        }
        return order.map(Int.init)
    }
}
