// Reads the words that touch a picture together with that picture, which may continue them.

import ClusterModel
import PageLayout
import SystemSupport

extension ExistingText {
    /// Lengths are in sizes of a word's font.
    private enum CompletionRules {
        /// Where a letter beside a word has ink, and the next word has none.
        static let letterGap: ClosedRange<Double> = 0.04...0.24
        /// A longer line is a rule.
        static let dashLength: Double = 0.7
        /// Of the line that is read, on either side of the word.
        static let reach: Double = 14
        /// Above and below a word whose picture is certainly text, the pictures of other words are text too.
        static let edgeLength: Double = 10
        /// Grey levels by which a letter differs from its ground.
        static let contrast: Int = 64
        /// After so many readings that complete nothing, the other words of a page are not checked.
        static let readingLimit: Int = 40
    }

    /// Gives each word that a picture or outlines continue its `completion`, and removes its other typeset parts.
    ///
    /// - Parameter page: as the document renders it.
    /// - Throws: as `Engine.read`.
    mutating func completeWords(on page: borrowing DecodedPage, with engine: Engine, _ job: PageJob) throws(Failure) {
        guard let ink, rest.imageShare > 0 || rest.marks?.isEmpty != true else { return }
        var found: [(index: Int, whole: PositionedWord, parts: [Int])] = []
        var (taken, proven): (Set<Int>, [PageBox]) = ([], [])
        var (suspectCount, fruitlessCount) = (0, 0)
        for (index, word) in words.enumerated()
        where !taken.contains(index) && Self.mayBePart(word) && touchesLetter(word, ink) {
            guard fruitlessCount < CompletionRules.readingLimit else {
                remarks.append("too many words touch its pictures to check whether those continue them")
                break
            }
            let line: [Int] = words.indices.filter {
                $0 == index || Self.mayBePart(words[$0]) && !taken.contains($0) && word.gap(to: words[$0]) != nil
            }.sorted { words[$0].levelBox.left < words[$1].levelBox.left }
            let own: [PositionedWord] = line.map {
                PositionedWord(
                    text: words[$0].text, box: words[$0].levelBox, confidence: 100)
            }
            let completion = WordCompletion(
                of: line.prefix { $0 != index }.count, among: own, readings: try readLine(of: word, page, engine, job),
                isInDictionary: engine.hasWord
            ) { Self.longestStroke(through: $0, beside: word, ink) }
            if case .suspect = completion { suspectCount += 1 }
            guard case .completed(var whole, let parts, let isProven) = completion else {
                fruitlessCount += 1
                continue
            }
            if isProven {
                proven.append(whole.box.grown(0, CompletionRules.edgeLength * word.size).mapped(word.levelToPage))
            }
            whole.box = whole.box.mapped(word.levelToPage)
            found.append((index, whole, parts.map { line[$0] }))
            taken.formUnion(parts.map { line[$0] })
        }
        // The edge of a picture that cuts one word cuts those above and below it too.
        let completions = found.filter { own in proven.contains { $0.intersection(own.whole.box).area > 0 } }
        suspectCount += found.count - completions.count
        if suspectCount > 0 { remarks.append("words that a picture may continue: \(suspectCount)") }
        guard !completions.isEmpty else { return }
        rest.continuesText = true
        for (index, whole, _) in completions { words[index].completion = whole }
        // Recognition must see each word whole, or it would read the picture's part of a letter as another word.
        for index in words.indices where !isScan || words[index].completion != nil { words[index].isOverInk = false }
        let parts: Set<Int> = Set(completions.flatMap(\.parts))
        words = words.indices.filter { !parts.contains($0) || words[$0].completion != nil }.map { words[$0] }
        remarks.append("words that were completed from a picture: \(completions.count)")
    }

    private static func mayBePart(_ word: TypesetWord) -> Bool {
        word.trust == .sound && word.slant == nil && !word.isVertical && !word.isCurved
    }

    /// Whether ink that is no straight rule or edge lies closer to an end of a word than a space would leave it.
    private func touchesLetter(_ word: TypesetWord, _ ink: TextInk) -> Bool {
        func sides(reach: Double) -> [PageBox] {
            let (box, near, far) = (word.levelBox, CompletionRules.letterGap.lowerBound * word.size, reach * word.size)
            return [(box.left - far, box.left - near), (box.right + near, box.right + far)].map {
                PageBox(left: $0, top: box.top, right: $1, bottom: box.bottom).mapped(word.levelToPage)
            }
        }
        func varies(_ levels: [Int]) -> Bool { levels.contains { abs($0 - levels[0]) >= CompletionRules.contrast } }
        return zip(sides(reach: CompletionRules.letterGap.upperBound), sides(reach: CompletionRules.dashLength))
            .contains { gap, wide in
                // Dots and dashes are no marks. In a drawing, they are not signs either.
                guard rest.imageShare > 0 || rest.marks?.contains(where: { $0.intersection(gap).area > 0 }) != false,
                    varies(ink.greysWithoutText(in: gap).joined().map(Int.init))
                else { return false }
                // Along a rule or an edge, two columns differ by the same amount in all rows.
                let columns: [[UInt8]] = ink.greysWithoutText(in: wide)
                return columns.contains { varies(zip($0, columns[0]).map { Int($0) - Int($1) }) }
            }
    }

    /// The longest run of ink across the line of a word that passes through a level box.
    private static func longestStroke(through box: PageBox, beside word: TypesetWord, _ ink: TextInk) -> Double {
        let columns: [[UInt8]] = ink.greysWithoutText(in: box.grown(0, box.height).mapped(word.levelToPage))
        guard let rows = columns.first?.indices else { return 0 }
        let ground = Int(columns.joined().map(Double.init).quantile(0.5))
        let across: [[UInt8]] = word.quarterTurns % 2 == 0 ? columns : rows.map { y in columns.map { $0[y] } }
        let strokes: [Range<Int>] = across.flatMap { levels in
            levels.indices.split { abs(Int(levels[$0]) - ground) < CompletionRules.contrast }
                .filter { $0.contains(levels.count / 2) }
        }
        return Double(strokes.map(\.count).max() ?? 0)
    }

    /// The words that the page shows around a typeset one, in the coordinates of its `levelBox`.
    private func readLine(of word: TypesetWord, _ page: borrowing DecodedPage, _ engine: Engine, _ job: PageJob)
        throws(Failure) -> [PositionedWord]
    {
        var area: PageBox = word.levelBox.grown(CompletionRules.reach * word.size, word.size / 8)
            .mapped(word.levelToPage).intersection(rendering.sheet)
        var part: DecodedPage = try page.part(in: &area)
        try part.turn(quarterTurns: -word.quarterTurns & 3)
        var own: PageJob = job
        own.profile.pageSegmentationMode = Self.lineMode
        let level: PageBox = area.levelled(quarterTurns: word.quarterTurns)
        return try Self.read(part, to: .shift(level.left, level.top), with: engine, own).flatMap(\.words)
    }
}
