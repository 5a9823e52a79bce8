// Brings together the text that a page has and what was read of its pixels.

import PageModel

private enum Rules {
    /// Of a reading's box, how much lies on words of the PDF if it repeats them; and of its letters, how many they have.
    static let repeatedArea: Double = 0.5
    static let repeatedLetters: Double = 0.75
    /// In heights of a line: how far from its end a phrase continues it, and by how much their baselines may differ.
    static let lineReach: Double = 3
    static let baselineSlack: Double = 0.5
    /// The greatest ratio of the heights of two parts of one line.
    static let heightRatio: Double = 1.8
}

extension Page {
    /// Removes what recognition has made of the textures and drawings of a picture.
    ///
    /// - Returns: the words that were removed although they may be real.
    package mutating func removeNoise(model: ModelKnowledge) -> [String] {
        func length(_ word: Word) -> Int { word.text.unicodeScalars.count(where: \.isAlphanumeric) }
        func isProof(_ word: Word) -> Bool {
            word.confidence >= Evidence.confident && (length(word) >= Evidence.wordLength || word.text.isNumeral)
                || word.confidence >= Evidence.plausible && length(word) >= Evidence.wordLength
                    && model.knows(word.text)
        }
        var removed: [String] = []
        changeLines { line in
            let isText = line.words.contains(where: isProof)
            let first = line.words.firstIndex { $0.confidence >= Evidence.plausible && length($0) > 0 }
            let last = line.words.lastIndex { $0.confidence >= Evidence.plausible && length($0) > 0 }
            let kept = if isText, let first, let last { first..<last + 1 } else { 0..<0 }
            let others = line.words[..<kept.lowerBound] + line.words[kept.upperBound...]
            removed += others.filter { length($0) >= Evidence.wordLength }.map(\.text)
            line.words = Array(line.words[kept])
        }
        tidy()
        return removed
    }

    /// Calls `change` with each word that only repeats some of the given words, which lie in the same spot.
    package mutating func changeRepetitions(of own: [Word], _ change: (Word) -> Word?) {
        guard !own.isEmpty else { return }
        let grid = grid(of: own)
        replaceWords { word in
            let (read, reach) = (word.text.foldedLetters, word.box.grown(word.box.height, 0))
            let near = grid.indices(near: reach).map { own[$0] }.filter {
                reach.share(in: $0.box) > 0 && $0.box.height < Rules.lineReach * word.box.height || read.isEmpty
            }
            let under = near.filter { word.box.share(in: $0.box) > 0 }
            let given = under.flatMap(\.text.foldedLetters)
            let common = Alignment.similarity(read, given) * Double(max(read.count, given.count))
            let isCovered = under.reduce(0) { $0 + word.box.share(in: $1.box) } >= Rules.repeatedArea
            let isAlike = common >= Rules.repeatedLetters * Double(read.count) || word.confidence < Evidence.confident
            let isShifted = read.count >= Evidence.wordLength && near.contains { $0.text == word.text }
            let slack = Rules.baselineSlack * word.box.height
            let hasSameEnds = under.contains {
                max(abs($0.box.left - word.box.left), abs($0.box.right - word.box.right)) < slack
            }
            return isCovered && (isAlike || hasSameEnds) || isShifted ? change(word) : word
        }
    }

    /// Finds words by where they lie on this page.
    func grid(of words: [Word]) -> BoxGrid {
        let sheet = PageBox(left: 0, top: 0, right: Double(width), bottom: Double(height))
        return BoxGrid(words.enumerated().map { ($0, $1.box) }, on: sheet)
    }

    /// Puts each phrase into the line that it continues.
    ///
    /// - Returns: the others.
    package mutating func join(_ phrases: [Line]) -> [Line] {
        var rest = phrases
        changeLines { line in
            guard line.isLevel else { return }
            rest.removeAll { phrase in
                guard line.hasRoom(for: phrase) else { return false }
                let runsLeftward = line.words.count(where: \.isRightToLeft).isMost(of: line.words.count)
                for word in phrase.words {
                    let next = line.words.firstIndex { ($0.box.middle.x > word.box.middle.x) != runsLeftward }
                    line.words.insert(word, at: next ?? line.words.count)
                }
                line.box = line.box.union(phrase.box)
                return true
            }
        }
        tidy()
        return rest
    }

    /// Adds a region before the first one that lies below it, or else after the last one that begins above it.
    package mutating func insert(_ region: Region) {
        let box = region.box
        let below = regions.firstIndex {
            $0.hasWords && $0.box.top > box.middle.y && $0.box.left < box.right && $0.box.right > box.left
        }
        regions.insert(region, at: below ?? regions.lastIndex { $0.box.top < box.bottom }.map { $0 + 1 } ?? 0)
    }
}

extension Line {
    fileprivate func hasRoom(for phrase: Line) -> Bool {
        guard phrase.isLevel, max(height, phrase.height) <= Rules.heightRatio * min(height, phrase.height),
            box.grown(Rules.lineReach * height, 0).intersection(phrase.box).area > 0
        else { return false }
        let isOnBaseline = [phrase.start, phrase.end].allSatisfy {
            abs($0.y - baseline(at: $0.x)) <= Rules.baselineSlack * height
        }
        return isOnBaseline
            && !words.contains { word in phrase.words.contains { $0.box.share(in: word.box) > Rules.repeatedArea / 2 } }
    }

    /// The line in another picture of its page.
    package func mapped(_ map: PageMap) -> Line {
        var line = self
        let scale = abs(map.a * map.d - map.b * map.c).squareRoot()
        (line.start, line.end, line.box) = (map.point(start), map.point(end), box.mapped(map))
        (line.height, line.ascent, line.descent) = (scale * height, scale * ascent, scale * descent)
        line.quarterTurns = (quarterTurns + SIMD2(map.a, map.b).quarterTurns) % 4
        for index in words.indices {
            (line.words[index].box, line.words[index].details) = (words[index].box.mapped(map), [])
        }
        return line
    }
}

extension [Line] {
    /// The clockwise quarter turns that make most of their letters upright.
    package var uprightTurns: Int {
        var counts = [0, 0, 0, 0]
        for line in self { counts[line.quarterTurns & 3] += line.words.reduce(0) { $0 + $1.text.utf8.count } }
        return (4 - (counts.indices.max { counts[$0] < counts[$1] } ?? 0)) % 4
    }
}
