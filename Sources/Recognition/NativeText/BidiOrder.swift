// From the order in which the characters of a line stand to the order in which they are read, by FriBidi.

import CFriBidi

enum BidiOrder {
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
    static func logical(_ visual: [Unicode.Scalar], isRightToLeft: Bool) -> [Int] {
        func shown(_ order: [Int]) -> [Int] { Self.shown(order.map { visual[$0] }, isRightToLeft).map { order[$0] } }
        let indices: [Int] = Array(visual.indices)
        let candidates: [[Int]] = [shown(indices), shown(indices.reversed()).reversed()]
        return candidates.first { shown($0) == indices } ?? candidates[0]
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
