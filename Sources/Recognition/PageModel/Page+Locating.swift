// Gives the words of a reading without boxes the positions of another reading of the same page.
//
// Invariant: no word is lost, added or moved in the reading order. Only boxes and the ends of lines change.

extension Page {
    /// A line that the other reading lacks is at most this share of the page high.
    private static let guessedLineHeight: Double = 1.0 / 40

    /// Takes the size of `found`, and puts each word where that has it. Words that differ are spread over those that
    /// lie between the same two equal words. Lines that it lacks are put below the line before them.
    ///
    /// - Parameter leastRoom: the boxes of a reading with a smaller share of the characters are noise in unread text, and
    ///   cannot hold it.
    package mutating func locate(on found: Page, leastRoom: Double = 0.5) {
        (number, width, height, resolution) = (found.number, found.width, found.height, found.resolution)
        func length(_ page: Page) -> Double { Double(page.words.reduce(0) { $0 + $1.text.count }) }
        let foundLines: [Line] = length(found) >= leastRoom * length(self) ? found.lines : []
        var targets: [Target] = foundLines.enumerated().flatMap { line, own in own.words.map { ($0, line) } }
        var homes: ArraySlice<Int?> = Self.homes(of: words, among: &targets)[...]
        let guessedHeight: Double = Double(height) * min(Self.guessedLineHeight, 1 / Double(max(lines.count, 1)))
        var bottom: Double = 0
        func located(_ line: Line) -> [Line] {
            let own: [Int?] = Array(homes.prefix(line.words.count))
            homes = homes.dropFirst(own.count)
            guard var home = own.compactMap(\.self).first else {
                bottom = min(bottom + guessedHeight, Double(found.height))
                let box = PageBox(left: 0, top: bottom - guessedHeight, right: Double(found.width), bottom: bottom)
                return [Line(words: line.words.spread(over: box), level: box)]
            }
            var groups: [(home: Int, words: [Word])] = []
            for (word, next) in zip(line.words, own) {
                home = next ?? home
                if groups.last?.home != home { groups.append((home, [])) }
                groups[groups.count - 1].words.append(word)
            }
            var parts: [Line] = []
            for (index, group) in groups.enumerated() {
                let target: Target = targets[group.home]
                var part: Line = foundLines[target.line]
                var words: [Word] = group.words.spread(
                    over: target.word.box, quarterTurns: part.isVerticalScript ? 1 : part.quarterTurns)
                if words.count == 1, words[0].source == target.word.source {
                    words[0].confidence = target.word.confidence
                }
                if index > 0, targets[groups[index - 1].home].line == target.line {
                    parts[parts.count - 1].words += words
                } else {
                    (part.words, part.indent, bottom) = (words, 0, part.box.bottom)
                    parts.append(part)
                }
            }
            return parts
        }
        regions = regions.map { given in
            var region: Region = given
            for index in region.paragraphs.indices {
                region.paragraphs[index].lines = region.paragraphs[index].lines.flatMap(located)
            }
            return region
        }
        tidy()
    }

    /// A word of the other reading, and the index of its line.
    private typealias Target = (word: Word, line: Int)

    /// For each word, the target in whose box it lies. That box takes in its neighbours that no word lies in.
    private static func homes(of words: [Word], among targets: inout [Target]) -> [Int?] {
        var numbers: [String: Int] = [:]
        func number(_ word: Word) -> Int {
            let letters: String = word.text.lowercased().filter { $0.isLetter || $0.isNumber }
            let key: String = letters.isEmpty ? word.text : letters
            if numbers[key] == nil { numbers[key] = numbers.count }
            return numbers[key] ?? 0
        }
        let (own, theirs): ([Int], [Int]) = (words.map(number), targets.map { number($0.word) })
        var homes: [Int?] = Alignment.partners(own.count, theirs.count) { own[$0] == theirs[$1] ? 0 : 3 }
        var start: (word: Int, target: Int) = (0, 0)
        for end in 0...words.count {
            guard let partner = end < words.count ? homes[end] : targets.count else { continue }
            let (gap, free): (Range<Int>, Range<Int>) = (start.word..<end, start.target..<partner)
            start = (end + 1, partner + 1)
            guard !gap.isEmpty, !free.isEmpty else { continue }
            let (shares, room) = (Array(words[gap]).shares, targets[free].map(\.word).shares)
            var position: Int = 0
            for (index, share) in zip(gap, shares) {
                while position + 1 < room.count, room[position].end < (share.start + share.end) / 2 { position += 1 }
                homes[index] = free.lowerBound + (gap.count == free.count ? index - gap.lowerBound : position)
            }
            let taken: [Int] = homes[gap].compactMap(\.self)
            for index in free {
                let nearest: Int = taken.min { abs($0 - index) < abs($1 - index) } ?? index
                guard targets[nearest].line == targets[index].line else { continue }
                targets[nearest].word.box = targets[nearest].word.box.union(targets[index].word.box)
            }
        }
        return homes
    }
}

extension [Word] {
    /// Where each begins and ends in a line of them all, from 0 to 1, if all characters and spaces are equally wide.
    fileprivate var shares: [(start: Double, end: Double)] {
        let total = Double(Swift.max(reduce(-1) { $0 + $1.text.count + 1 }, 1))
        var position: Int = 0
        return map { word in
            defer { position += word.text.count + 1 }
            return (Double(position) / total, Double(position + word.text.count) / total)
        }
    }

    /// These words side by side in a box, along a line that is rotated clockwise by `quarterTurns`.
    package func spread(over box: PageBox, quarterTurns: Int = 0) -> [Word] {
        let level: PageBox = box.levelled(quarterTurns: quarterTurns)
        let isRightToLeft: Bool = 2 * count(where: \.isRightToLeft) > count
        return zip(self, shares).map { given, share in
            let (start, end): (Double, Double) = isRightToLeft ? (1 - share.end, 1 - share.start) : share
            var (word, part): (Word, PageBox) = (given, level)
            (part.left, part.right) = (level.left + start * level.width, level.left + end * level.width)
            word.box = part.levelled(quarterTurns: -quarterTurns)
            return word
        }
    }
}
