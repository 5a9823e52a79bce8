// Finds the words of a sorted vocabulary that OCR may have made of a word (docs/guides/search.md#near-matches).
//
// The distance is Levenshtein's, except that a confusion such as "rn" for "m" costs nothing. The vocabulary is not scanned.
// The rows of the distance matrix are the states of an automaton, which names the next prefix that can still match, and the
// search skips to it (Schulz and Mihov, "Fast string correction with Levenshtein automata", 2002; Lucene's FuzzyQuery).

/// A folded word, and the edits that its matches may differ by.
package struct NearWord {
    /// Letters and digits that OCR mistakes for one another. A long s is folded to "s" and often read as "f".
    private static let alikes: [[UInt32]] = ["il1", "o0", "sf"].map { $0.unicodeScalars.map(\.value) }
    /// Two letters that run together, and the one that they look like. An "ü" is folded to "u".
    private static let merges: [Merge] = [("rn", "m"), ("cl", "d"), ("li", "h"), ("vv", "w"), ("ii", "u")].map {
        let letters: [UInt32] = ($0 + $1).unicodeScalars.map(\.value)
        return Merge(first: letters[0], second: letters[1], whole: letters[2])
    }

    private struct Merge {
        let first: UInt32
        let second: UInt32
        let whole: UInt32
    }

    /// One letter of the word, and what else a candidate may have in its place at no cost.
    private struct Column {
        let alikes: [UInt32]
        /// The two letters that it may be read as.
        let split: Merge?
        /// The letter that it and the one before it may be read as.
        let merged: UInt32?
    }

    private let columns: [Column]
    private let editLimit: Int
    /// The only letters that can follow a prefix which has used all edits, sorted.
    private let alphabet: [UInt32]
    /// The part of a candidate that has been read.
    private var prefix: [UInt32] = []
    /// For each length of `prefix` from 0, its distance from each beginning of the word.
    private var rows: [Int]

    /// - Parameter word: UTF-8, as it stands in an index.
    package init(_ word: [UInt8], editLimit: Int) {
        let letters: [UInt32] = Self.letters(of: word)
        columns = letters.indices.map { index in
            let letter: UInt32 = letters[index]
            return Column(
                alikes: Self.alikes.first { $0.contains(letter) } ?? [letter],
                split: Self.merges.first { $0.whole == letter },
                merged: Self.merges.first { index > 0 && $0.first == letters[index - 1] && $0.second == letter }?.whole)
        }
        alphabet = Set(
            columns.flatMap { $0.alikes + [$0.split?.first, $0.split?.second, $0.merged].compactMap(\.self) }
        ).sorted()
        self.editLimit = editLimit
        rows = Array(0...letters.count)
    }

    /// Whether a folded word is near enough.
    package mutating func matches(_ candidate: [UInt8]) -> Bool { read(Self.letters(of: candidate)) && isMatch }

    /// The first `limit` matches of a vocabulary, in its order.
    ///
    /// - Parameter firstWord: the least word of the vocabulary that is not less than these bytes; nil if there is none.
    package mutating func matches<Failure>(limit: Int, firstWord: ([UInt8]) throws(Failure) -> [UInt8]?)
        throws(Failure) -> [[UInt8]]
    {
        var found: [[UInt8]] = []
        var bound: [UInt8] = []
        while found.count < limit, let word = try firstWord(bound) {
            let letters: [UInt32] = Self.letters(of: word)
            if read(letters) {
                if isMatch { found.append(word) }
                bound = word + [0]
            } else {
                guard skip(past: letters[prefix.count]) else { break }
                bound = prefix.flatMap { Unicode.Scalar($0).map { Array($0.utf8) } ?? [] }
                // Only a damaged word, which is no UTF-8, can sort behind its successor.
                if !word.lexicographicallyPrecedes(bound) { bound = word + [0] }
            }
        }
        return found
    }

    static func letters(of word: [UInt8]) -> [UInt32] {
        String(decoding: word, as: UTF8.self).unicodeScalars.map(\.value)
    }

    private var isMatch: Bool { rows[rows.count - 1] <= editLimit }

    /// Makes `prefix` the longest beginning of a candidate that a match can have. Returns whether that is all of it.
    private mutating func read(_ letters: [UInt32]) -> Bool {
        let shared: Int = zip(prefix, letters).prefix { $0 == $1 }.count
        while prefix.count > shared { _ = pop() }
        return letters[shared...].allSatisfy { push($0) }
    }

    /// Makes `prefix` the least one that a match can have and that sorts behind `prefix + [letter]` and its
    /// continuations. Returns false if there is none.
    private mutating func skip(past letter: UInt32) -> Bool {
        var last: UInt32 = letter
        while true {
            let next: UInt32 = last == 0xD7FF ? 0xE000 : last + 1
            if Unicode.Scalar(next) != nil, push(next) { return true }
            for other in alphabet where other > next && push(other) { return true }
            guard !prefix.isEmpty else { return false }
            last = pop()
        }
    }

    /// Adds a letter to `prefix`, unless no match begins so. Returns whether it did.
    private mutating func push(_ letter: UInt32) -> Bool {
        let width: Int = columns.count + 1
        let above: Int = rows.count - width
        var least: Int = rows[above] + 1
        rows.append(least)
        for index in columns.indices {
            let diagonal: Int = rows[above + index]
            var distance: Int = min(rows[above + index + 1], rows[above + width + index], diagonal) + 1
            if columns[index].alikes.contains(letter) { distance = min(distance, diagonal) }
            if columns[index].merged == letter { distance = min(distance, rows[above + index - 1]) }
            if let split = columns[index].split {
                if split.second == letter, split.first == prefix.last {
                    distance = min(distance, rows[above - width + index])
                }
                // The next letter may complete the pair.
                if split.first == letter { least = min(least, diagonal) }
            }
            least = min(least, distance)
            rows.append(distance)
        }
        if least <= editLimit { prefix.append(letter) } else { rows.removeLast(width) }
        return least <= editLimit
    }

    private mutating func pop() -> UInt32 {
        rows.removeLast(columns.count + 1)
        return prefix.removeLast()
    }
}
