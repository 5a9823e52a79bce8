// Decides which words of a page are trained on, and with what text.
//
// Invariant: every recognised line is either used in full or listed in `omissions`.

import PageModel

/// Words that can be cut out of their line, and their text.
package struct LabelledSegment: Sendable {
    /// With the space before it.
    package let text: String
    let columns: Range<Int>
    /// Whether the model misreads it, or hesitates.
    let isHard: Bool
    /// The characters that the model has read, but the text lacks.
    let misreadAs: [Character]
}

/// Adjacent segments of one line.
package struct LabelledRun: Sendable {
    let image: GreyImage
    package let segments: [LabelledSegment]

    package var characterCount: Int { segments.reduce(0) { $0 + $1.text.count } }
}

/// A line that is not used, or only in part.
package struct LineOmission: Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        case unmatched
        case differentWords = "different_words"
        case unknownCharacters = "unknown_characters"
        case lowConfidence = "low_confidence"
        case tooShort = "too_short"
        case notCut = "not_cut"
    }

    /// Among the recognised lines of its page, from 1.
    package let number: Int
    /// As it was recognised.
    package let text: String
    package let reason: Reason
    package let isPartlyUsed: Bool
}

/// The training material of one page.
package struct LabelledPage: Sendable {
    private enum Label {
        case usable(LabelledSegment)
        case unusable(LineOmission.Reason)
    }

    private enum Rules {
        /// Below this confidence, a word is worth training on even if it was read correctly.
        static let hesitant: Double = 60
        /// From this confidence on, a word is its own label.
        static let confident: Double = 80
        /// From this one on, the model has little to learn from it, and a fallback engine does not overrule it.
        static let certain: Double = 90
        /// A narrower gap between two words, as a share of the line's height, may lie inside one of them.
        static let gap: Double = 0.15
        /// By how many characters a label may be longer or shorter than its reading, inside a line and at its ends.
        static let lengthDifference: (inside: Int, atEnds: Int) = (3, 1)
        /// Aligning takes memory in proportion to the square of this.
        static let longestLine: Int = 1_000
    }

    package private(set) var runs: [LabelledRun] = []
    package private(set) var omissions: [LineOmission] = []
    /// Those of the labels that the model lacks.
    package private(set) var unknownCharacters: Set<Character> = []
    /// The share of the recognised characters whose line is in the reference; without one, of those that are confident.
    package private(set) var matchedShare: Double = 0
    private let alphabet: Alphabet

    package var characterCount: Int { runs.reduce(0) { $0 + $1.characterCount } }

    /// Labels a page with its own confident words.
    package init(_ page: PageLines, alphabet: Alphabet) {
        self.alphabet = alphabet
        for (index, line) in page.lines.enumerated() {
            let cuts: [Int] = [0] + line.words.indices.dropFirst().filter { Self.hasGap(before: $0, in: line) }
            let labels: [Label] = zip(cuts, cuts.dropFirst() + [line.words.count]).map { start, end in
                let words: ArraySlice<Word> = line.words[start..<end]
                let confidence = Double(words.map(\.confidence).min() ?? 0)
                guard confidence >= Rules.confident else { return .unusable(.lowConfidence) }
                let text: String = words.map { ($0.text.first?.isOfUnspacedScript == true ? "" : " ") + $0.text }
                    .joined()
                return label(words, as: text, isHard: confidence < Rules.certain)
            }
            add(labels, of: line, at: index)
        }
        let confident: [Word] = page.words.filter { Double($0.confidence) >= Rules.confident }
        matchedShare = Double(confident.characterCount) / Double(max(1, page.words.characterCount))
    }

    /// Labels a page with a text of it.
    ///
    /// - Parameter isTrusted: false for the answer of a fallback engine.
    package init(_ page: PageLines, text: String, isTrusted: Bool, alphabet: Alphabet) {
        self.alphabet = alphabet
        let reference = ReferenceText(alphabet.spelling(of: text))
        for (index, passage) in reference.passages(of: page.lines).enumerated() {
            let line: ScannedLine = page.lines[index]
            let count: Int = line.words.characterCount
            if passage != nil { matchedShare += Double(count) / Double(page.words.characterCount) }
            if count > Rules.longestLine {
                add([.unusable(.notCut)], of: line, at: index)
            } else if page.isSingleLine, passage != nil, let image = line.image {
                let whole = Word(
                    text: line.text, confidence: 0, columns: ScannedLine.margin..<image.width - ScannedLine.margin)
                let isHard: Bool = ReferenceText.symbols(of: line.text) != reference.symbols
                add(
                    [label([whole], as: reference.text(reference.symbols.indices), isHard: isHard)], of: line, at: index
                )
            } else if let passage {
                add(labels(of: line, passage.range, in: reference, isTrusted: isTrusted), of: line, at: index)
            } else {
                add([.unusable(count < ReferenceText.shortestLine ? .tooShort : .unmatched)], of: line, at: index)
            }
        }
    }

    /// Cuts a line wherever both the image and the reference have a space.
    private mutating func labels(
        of line: ScannedLine, _ passage: Range<Int>, in reference: ReferenceText, isTrusted: Bool
    ) -> [Label] {
        let read: [[UInt32]] = line.words.map { ReferenceText.symbols(of: $0.text) }
        let pairs: [[Int]] = reference.alignment(of: Array(read.joined()), with: passage)
        var cuts: [(word: Int, position: Int)] = [(0, passage.lowerBound)]
        var offset: Int = 0
        for word in read.indices.dropFirst() {
            offset += read[word - 1].count
            let positions: [Int] = pairs[offset].filter(reference.isBoundary)
            if positions.count == 1, Self.hasGap(before: word, in: line) { cuts.append((word, positions[0])) }
        }
        cuts.append((read.count, passage.upperBound))
        return zip(cuts, cuts.dropFirst()).map { start, end in
            let (words, range) = (line.words[start.word..<end.word], start.position..<end.position)
            let symbols = Array(read[start.word..<end.word].joined())
            let text: String = reference.text(range)
            let isAtEnd: Bool = start.word == 0 || end.word == read.count
            let allowed: Int = isAtEnd ? Rules.lengthDifference.atEnds : Rules.lengthDifference.inside
            let isMisread: Bool = !symbols.elementsEqual(reference.symbols[range])
            let isCertain: Bool = words.allSatisfy { Double($0.confidence) >= Rules.certain }
            // The transcription has joined a word that the page hyphenates.
            let isJoined: Bool =
                end.word == read.count && symbols.last == UInt32(UInt8(ascii: "-")) && text.last?.isLetter == true
            guard !range.isEmpty, abs(range.count - symbols.count) <= allowed, !isJoined,
                reference.isBoundary(start.position), reference.isBoundary(end.position),
                isTrusted || !(isMisread && isCertain)
            else { return .unusable(.differentWords) }
            return label(
                words, as: text, isHard: isMisread || words.contains { Double($0.confidence) < Rules.hesitant })
        }
    }

    private static func hasGap(before word: Int, in line: ScannedLine) -> Bool {
        let (before, after) = (line.words[..<word].map(\.columns).hull, line.words[word...].map(\.columns).hull)
        guard let image = line.image else { return false }
        let gap: Int = max(after.lowerBound - before.upperBound, before.lowerBound - after.upperBound)
        return Double(gap) >= Rules.gap * Double(image.height - 2 * ScannedLine.margin)
    }

    private mutating func label(_ words: ArraySlice<Word>, as text: String, isHard: Bool) -> Label {
        guard alphabet.canWrite(text) else {
            unknownCharacters.formUnion(text.filter { [alphabet] in !alphabet.canWrite(String($0)) })
            return .unusable(.unknownCharacters)
        }
        let wrong: [Character] = words.flatMap(\.text).filter { !text.contains($0) }
        return .usable(
            LabelledSegment(text: text, columns: words.map(\.columns).hull, isHard: isHard, misreadAs: wrong))
    }

    private mutating func add(_ labels: [Label], of line: ScannedLine, at index: Int) {
        var groups: [[LabelledSegment]] = [[]]
        var reason: LineOmission.Reason? = line.image == nil ? .notCut : nil
        for label in labels {
            switch label {
            case .usable(let segment): groups[groups.count - 1].append(segment)
            case .unusable(let own):
                reason = reason ?? own
                groups.append([])
            }
        }
        let kept: [LabelledRun] = groups.compactMap { segments in
            line.image.map { LabelledRun(image: $0, segments: segments) }
        }
        .filter { $0.characterCount >= ReferenceText.shortestLine }
        runs += kept
        guard reason != nil || kept.isEmpty else { return }
        omissions.append(
            LineOmission(number: index + 1, text: line.text, reason: reason ?? .tooShort, isPartlyUsed: !kept.isEmpty))
    }
}

extension [Range<Int>] {
    /// The smallest range that contains all.
    var hull: Range<Int> { (map(\.lowerBound).min() ?? 0)..<(map(\.upperBound).max() ?? 0) }
}
