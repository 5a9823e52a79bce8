// CTC prefix beam search with a language model (Hannun and others, 2014), over text in lower case.

import Glibc

/// The likeliest texts of some frames.
struct BeamSearch {
    /// A character of a text, and the frame in which it begins.
    struct Step {
        let shown: Unicode.Scalar
        let frame: Int
        /// The index of the step before it; -1 for none.
        fileprivate let before: Int
    }

    /// A whole text.
    struct Result {
        let steps: [Step]
        /// A logarithm, which only compares it with the others.
        let score: Float
    }

    private struct Hypothesis {
        var hash: UInt64 = 0
        var step: Int = -1
        var last: Symbol = .space
        var state: LanguageModel.State
        /// What the length of its text earns.
        var bonus: Float = 0
        /// The probabilities of its paths that end with a blank, and with its last character.
        var blank: Float = 1
        var letter: Float = 0
        var score: Float = 0
        /// The step that it adds, until it has survived a frame.
        var pending: Unicode.Scalar?

        var prior: Float { Weights.language * state.score + bonus }
    }

    private enum Weights {
        /// Multiplies the language model's logarithms.
        static let language: Float = 0.7
        /// Offsets the language model's preference for less text.
        static let character: Float = 2.2
        static let space: Float = 1
        /// How far a hypothesis may fall behind the best.
        static let range: Float = 12
    }

    private let model: LanguageModel
    private let width: Int
    private var beam: [Hypothesis]
    private var steps: [Step] = []

    /// - Parameters:
    ///   - state: of the text before the frames.
    ///   - width: the hypotheses that are kept.
    init(_ frames: ArraySlice<Frame>, _ model: LanguageModel, after state: LanguageModel.State, width: Int) {
        (self.model, self.width, beam) = (model, width, [Hypothesis(state: state)])
        for index in frames.indices { advance(frames[index], number: index) }
    }

    /// The best first.
    func results(limit: Int = .max) -> [Result] {
        let scored: [(step: Int, score: Float)] = beam.map { given in
            var ended: Hypothesis = given
            ended.state = model.state(after: .space, given.state)
            if given.last == .space { ended.bonus -= Weights.space }
            return (given.step, logf(given.blank + given.letter + .leastNormalMagnitude) + ended.prior)
        }
        return scored.sorted { $0.score > $1.score }.prefix(limit).map { last, score in
            let indices = sequence(first: last) { $0 < 0 ? nil : steps[$0].before }.prefix { $0 >= 0 }
            return Result(steps: indices.reversed().map { steps[$0] }, score: score)
        }
    }

    private mutating func advance(_ frame: Frame, number: Int) {
        let earlier: [Hypothesis] = beam
        // Dividing by it prevents underflow.
        let total: Float = earlier.reduce(.leastNormalMagnitude) { $0 + $1.blank + $1.letter }
        var best: Float = -.infinity
        for (index, given) in earlier.enumerated() {
            let repeated: Float = frame.candidates.first { $0.symbol == given.last }?.probability ?? 0
            // Further spaces add nothing to a text, so they count as blanks.
            let blank: Float = frame.blank + (given.last == .space ? repeated : 0)
            beam[index].blank = (given.blank + given.letter) * blank / total
            beam[index].letter = given.last == .space ? 0 : given.letter * repeated / total
            beam[index].score = logf(beam[index].blank + beam[index].letter) + given.prior
            best = max(best, beam[index].score)
        }
        guard !frame.candidates.isEmpty else { return }
        let weakest: Float = beam.count < width ? -.infinity : beam.reduce(best) { min($0, $1.score) }
        for given in earlier {
            for candidate in frame.candidates where candidate.symbol != .space || given.last != .space {
                let paths: Float =
                    (given.blank + (candidate.symbol == given.last ? 0 : given.letter)) * candidate.probability / total
                let hash: UInt64 = (given.hash &+ UInt64(candidate.symbol)) &* 0x9E37_79B9_7F4A_7C15
                if let known = earlier.indices.first(where: { earlier[$0].hash == hash }) {
                    beam[known].letter += paths
                    beam[known].score = logf(beam[known].blank + beam[known].letter) + beam[known].prior
                    continue
                }
                var longer: Hypothesis = given
                longer.bonus += candidate.symbol == .space ? Weights.space : Weights.character
                // The language model can only lower this score.
                guard logf(paths) + longer.prior > max(weakest, best - Weights.range) else { continue }
                (longer.hash, longer.last, longer.pending) = (hash, candidate.symbol, candidate.shown)
                (longer.blank, longer.letter) = (0, paths)
                longer.state = model.state(after: candidate.symbol, given.state)
                longer.score = logf(paths) + longer.prior
                best = max(best, longer.score)
                if longer.score > max(weakest, best - Weights.range) { beam.append(longer) }
            }
        }
        let order: [Int] = beam.indices.sorted { beam[$0].score > beam[$1].score }
        beam = order.prefix(width).map { beam[$0] }.filter { $0.score >= best - Weights.range }
        for index in beam.indices {
            guard let shown = beam[index].pending.take() else { continue }
            steps.append(Step(shown: shown, frame: number, before: beam[index].step))
            beam[index].step = steps.count - 1
        }
    }
}
