// Decodes the frames of a line into words with boxes, confidences and alternatives.

import Glibc
import PageModel

/// A line that the recogniser has seen.
struct WrittenLine {
    private enum Limits {
        /// Below this confidence a line is noise, and below the second one of up to so many characters.
        static let leastConfidence: Float = 0.55
        static let leastShortConfidence: Float = 0.8
        static let shortLength: Int = 3
        /// The readings of a line that the search keeps.
        static let beamWidth: Int = 64
        /// The readings of a word that are compared, and the least chance of one that is kept.
        static let readingCount: Int = 16
        static let leastAlternative: Float = 0.02
    }

    let path: TextPath
    let frames: [Frame]

    var isNoise: Bool {
        let isShort: Bool = frames.greedyText.unicodeScalars.count <= Limits.shortLength
        return frames.confidence < (isShort ? Limits.leastShortConfidence : Limits.leastConfidence)
    }

    /// Whether it is noise of the length of some words, and so probably text.
    var isIllegible: Bool { isNoise && frames.greedyText.unicodeScalars.count > 2 * Limits.shortLength }

    /// Its words, from its start.
    func words(_ model: LanguageModel) -> [Word] {
        let frames: [Frame] = frames.withFixedNumbers
        let text: [BeamSearch.Step] =
            BeamSearch(frames[...], model, after: model.start, width: Limits.beamWidth).results(limit: 1).first?.steps
            ?? []
        let runs: [ArraySlice<BeamSearch.Step>] = text.split { $0.shown == " " }
        var state: LanguageModel.State = model.start
        return runs.map { run in
            let first: Int = run.startIndex > 0 ? text[run.startIndex - 1].frame : 0
            let last: Int = run.endIndex < text.count ? text[run.endIndex].frame : frames.count
            var word: Word = word(run, in: frames[first..<last], model, after: state)
            let (left, right) = (Double(run[run.startIndex].frame) - 1, Double(run[run.endIndex - 1].frame) + 2)
            word.box = path.box(
                from: path.distance(atShare: max(left, Double(first) + 0.5) / Double(frames.count)),
                to: path.distance(atShare: min(right, Double(last) + 0.5) / Double(frames.count)))
            state = (run.compactMap { Symbol.of($0.shown) } + [.space]).reduce(state) { model.state(after: $1, $0) }
            return word
        }
    }

    /// A second search over the frames of one word finds its rivals, which that over the line has long dropped.
    private func word(
        _ run: ArraySlice<BeamSearch.Step>, in frames: ArraySlice<Frame>, _ model: LanguageModel,
        after state: LanguageModel.State
    ) -> Word {
        let text: String = Self.text(of: run)
        let results: [BeamSearch.Result] = BeamSearch(frames, model, after: state, width: Limits.readingCount).results()
        var chances: [(text: String, key: String, chance: Float)] = []
        for result in results {
            let rival: String = Self.text(of: result.steps.split { $0.shown == " " }.joined(separator: []))
            let (key, chance) = (Self.key(of: rival), expf(result.score - results[0].score))
            if let index = chances.firstIndex(where: { $0.key == key }) {
                chances[index].chance += chance
            } else {
                chances.append((rival, key, chance))
            }
        }
        let total: Float = chances.reduce(.leastNormalMagnitude) { $0 + $1.chance }
        let (key, greedy) = (Self.key(of: text), frames.greedyText.filter { $0 != " " })
        let evidence = WordEvidence(
            share: (chances.first { $0.key == key }?.chance ?? 0) / total, peak: frames.confidence,
            isKnown: model.knows(text))
        var word = Word(text: text, box: PageBox(around: []), confidence: 100 * evidence.chance, source: .handwriting)
        var rivals = chances.filter { $0.key != key && !$0.key.isEmpty }.sorted { $0.chance > $1.chance }
        // The language model prefers common words to names and numbers, so what the network saw is always kept.
        if Self.key(of: greedy) != key, !rivals.contains(where: { $0.key == Self.key(of: greedy) }),
            !Self.key(of: greedy).isEmpty
        {
            rivals.insert((greedy, "", 0), at: min(rivals.count, Word.Alternative.limit - 1))
        }
        word.alternatives = rivals.prefix(Word.Alternative.limit).compactMap { rival in
            let chance: Float = min(WordEvidence.chance(ofRival: rival.chance / total), 1 - evidence.chance)
            guard chance >= Limits.leastAlternative || rival.text.lowercased() == greedy.lowercased() else {
                return nil
            }
            return Word.Alternative(text: rival.text, confidence: 100 * max(chance, Limits.leastAlternative))
        }
        return word
    }

    /// What makes two readings the same word.
    private static func key(of text: String) -> String { text.lowercased().filter { $0.isLetter || $0.isNumber } }

    /// The case of a letter within a word is often a guess, so it follows that of the others.
    private static func text(of steps: some Sequence<BeamSearch.Step>) -> String {
        let text = String(String.UnicodeScalarView(steps.map(\.shown)))
        let inner: String = String(text.filter(\.isLetter).dropFirst())
        guard inner.count < 2 || 2 * inner.count(where: \.isUppercase) <= inner.count else { return text.uppercased() }
        var result: String = ""
        for character in text {
            let continuesWord: Bool =
                result.last?.isLetter == true && inner.count > 1 && !["Mc", "Mac"].contains(result)
            result += continuesWord ? character.lowercased() : String(character)
        }
        return result
    }
}
