// The words of one job that stand for the near words of a query, and what a hit says about the matches that FTS5 marks.

/// Examines a job that an index has proposed.
package struct TextMatches {
    /// What is known about a matching page.
    package struct Summary {
        /// That the page has the words of the query, 0...1.
        package var probability: Double = 1
        package var location: WordLocation?
        /// The different matches that are not the query's own words, each on one line.
        package var nearWords: [String] = []
        /// The page with only its best match marked, if the snippet shows a worse one.
        package var remarked: String?
    }

    private struct Guess {
        let range: Range<Int>
        let target: Int
        let probability: Double
        let isExact: Bool
    }

    /// Of one page.
    private static let nearWordLimit: Int = 8
    /// Bytes of a snippet that tell which match it shows.
    private static let contextByteCount: Int = 40

    private let text: PagedText
    private let targets: [NearTarget]
    /// The words of the page that is being read.
    private var words: [FoundWord] = []
    private var guesses: [Guess] = []

    package init(_ text: PagedText, targets: [NearTarget]) {
        (self.text, self.targets) = (text, targets)
        guard !targets.isEmpty else { return }
        for (start, page) in zip(text.starts, text.pages) {
            words = WordReader.words(in: Array(page.utf8)).filter { !$0.isCharacter }
            for word in words where !word.folded.isEmpty {
                examine(word, at: start + word.range.lowerBound..<start + word.range.upperBound)
            }
        }
    }

    private mutating func examine(_ word: FoundWord, at range: Range<Int>) {
        let reading: PagedText.Reading = text.reading(of: range)
        let forms: [[UInt8]] = word.forms(withParts: true)
        let tokens: [[UInt8]] = reading.uncertainTokens(of: word)
        func isRepeated() -> Bool { words.contains { $0.folded == word.folded && $0.range != word.range } }
        for (index, target) in targets.enumerated() {
            let isExact: Bool = forms.contains(where: target.word.forms.contains)
            let probability: Double? =
                isExact
                ? reading.confidence ?? 1
                : target.probability(of: forms, tokens: tokens, reading, isRepeated: isRepeated)
            guard let probability else { continue }
            guesses.append(Guess(range: range, target: index, probability: probability, isExact: isExact))
        }
    }

    /// Makes a tokenizer add `ExtraTokens.accepted` to the words of the part of the text that begins at an offset.
    package func addTokens(to extra: ExtraTokens, from start: Int) {
        let byOffset: [Int: [Guess]] = Dictionary(grouping: guesses) { $0.range.lowerBound - start }
        extra.source = { byOffset[$0.range.lowerBound]?.map { ExtraTokens.accepted($0.target) } ?? [] }
    }

    /// Describes a matching page.
    ///
    /// - Parameters:
    ///   - marked: the part of the text from `start` on, with U+0002 and U+0003 around each match.
    ///   - snippet: what is shown of the page, marked likewise.
    package func summary(ofPage page: Int, marked: String, from start: Int, snippet: String) -> Summary {
        let spans: [Range<Int>] = spans(in: marked, from: start)
        let own: [Range<Int>] = spans.filter { text.page(at: $0.lowerBound) == page }
        guard let shown = span(among: own, shownBy: snippet) else { return Summary() }
        let matched: [Guess] = guesses.filter { guess in spans.contains { $0.overlaps(guess.range) } }
        // The first of the most probable, and an exact one if there is any.
        let best: Guess? = matched.filter { text.page(at: $0.range.lowerBound) == page }.min {
            ($1.isExact ? 1 : 0, $1.probability) < ($0.isExact ? 1 : 0, $0.probability)
        }
        let chosen: Range<Int> = own.first { best?.range.overlaps($0) == true } ?? shown
        var summary = Summary(location: text.location(of: chosen))
        let byTarget: [Int: Double] = Dictionary(matched.map { ($0.target, $0.probability) }, uniquingKeysWith: max)
        summary.probability =
            byTarget.isEmpty ? text.reading(of: chosen).confidence ?? 1 : byTarget.values.sorted().reduce(1, *)
        var seen: Set<String> = []
        for span in spans where summary.nearWords.count < Self.nearWordLimit {
            guard matched.contains(where: { !$0.isExact && $0.range.overlaps(span) }) else { continue }
            let written: String = line(of: span)
            if seen.insert(written.lowercased()).inserted { summary.nearWords.append(written) }
        }
        if chosen != shown, byTarget.count == 1 {
            var bytes: [UInt8] = Array(text.pages[page].utf8)
            bytes.insert(3, at: min(bytes.count, chosen.upperBound - text.starts[page]))
            bytes.insert(2, at: chosen.lowerBound - text.starts[page])
            summary.remarked = String(decoding: bytes, as: UTF8.self)
        }
        return summary
    }

    private func spans(in marked: String, from start: Int) -> [Range<Int>] {
        var (spans, offset, opening): ([Range<Int>], Int, Int) = ([], start, start)
        for byte in marked.utf8 {
            // The text itself may have these control characters.
            if offset < text.bytes.count, text.bytes[offset] == byte {
                offset += 1
            } else if byte == 2 {
                opening = offset
            } else if byte == 3, opening < offset {
                spans.append(opening..<offset)
            }
        }
        return spans
    }

    /// The first match of a snippet, known by the text behind it.
    private func span(among spans: [Range<Int>], shownBy snippet: String) -> Range<Int>? {
        let context: [UInt8] = snippet.utf8.drop { $0 != 2 }.prefix(Self.contextByteCount).filter { $0 > .space }
        func agreement(_ span: Range<Int>) -> Int {
            zip(text.bytes[span.lowerBound...].lazy.filter { $0 > .space }, context).prefix { $0 == $1 }.count
        }
        return spans.min { agreement($0) > agreement($1) }
    }

    /// A word that a line end parts is given whole, so that it can be searched for.
    private func line(of span: Range<Int>) -> String {
        var whole: [UInt8] = Array(text.bytes[span])
        for word in QueryWord.all(in: whole).reversed() where whole[word.range].contains(UInt8(ascii: "\n")) {
            whole.replaceSubrange(word.range, with: word.forms.first ?? [])
        }
        return whole.split { $0 <= .space }.map { String(decoding: $0, as: UTF8.self) }.joined(separator: " ")
    }
}
