// The samples that lstmtraining sees, in their order. Its CPU time grows with their width, and it learns little from words that
// it reads well. So samples are a few words long, and most contain a hard one.

import ClusterModel

/// Some words and their image.
struct TrainingSample {
    let image: GreyImage
    /// From left to right.
    let text: String
}

/// How far a model follows its training pages, at the cost of accuracy on other print.
struct TrainingRecipe {
    /// Less text is repeated so often that the model forgets whatever it lacks, and so gets the cautious recipe.
    static let scarceCharacterCount: Int = 4_000
    static let standard = TrainingRecipe(epochLimit: 6, rehearsalInterval: 4, fading: nil, keptChange: 0.8)
    static let cautious = TrainingRecipe(epochLimit: 4, rehearsalInterval: 2, fading: 1...2.5, keptChange: 0.7)

    let epochLimit: Int
    /// One sample in so many is of ordinary print.
    let rehearsalInterval: Int
    /// The gains of `GreyImage.faded` for those. After heavily inked pages, a faint t or c would be taken for l or e.
    let fading: ClosedRange<Double>?
    /// The share of each weight's change that is kept.
    let keptChange: Double
}

/// Shuffled samples of labelled lines. The same lines give the same samples.
package struct TrainingSet {
    private enum Rules {
        /// Characters that a sample has at least, if its run does.
        static let sampleLength: Int = 14
        /// The probability that an epoch has a sample without a hard word.
        static let easyShare: Double = 0.15
        /// Characters to train on: so many, and a share of those that are labelled.
        static let budget: (base: Int, share: Double, limit: Int) = (10_000, 0.15, 60_000)
        /// Tesseract pads a line by 4 pixels, or by 2 of the scan's if the page was enlarged.
        static let padding: Int = 3
    }

    let recipe: TrainingRecipe
    private(set) var samples: [TrainingSample] = []
    private var generator = SeededGenerator(seed: 1)

    /// - Parameter rehearsal: the lines of a `RehearsalPage`.
    package init(_ runs: [LabelledRun], rehearsal: [LabelledRun]) {
        var ordinary: [LabelledRun] = []
        let labelled: Int = runs.reduce(0) { $0 + $1.characterCount }
        recipe = labelled < TrainingRecipe.scarceCharacterCount ? .cautious : .standard
        var remaining: Int = min(Rules.budget.limit, Rules.budget.base + Int(Rules.budget.share * Double(labelled)))
        for _ in 0..<recipe.epochLimit where remaining > 0 {
            let epoch: [LabelledRun] = runs.flatMap { pieces(of: $0) }.filter {
                $0.segments.contains(where: \.isHard) || Double.random(in: 0..<1, using: &generator) < Rules.easyShare
            }
            for piece in epoch.shuffled(using: &generator) where remaining > 0 {
                samples.append(sample(of: piece))
                remaining -= piece.characterCount
                guard (samples.count + 1).isMultiple(of: recipe.rehearsalInterval) else { continue }
                if ordinary.isEmpty { ordinary = rehearsal.flatMap { pieces(of: $0) }.shuffled(using: &generator) }
                guard let next = ordinary.popLast().map({ sample(of: $0) }) else { continue }
                let gain: Double? = recipe.fading.map { Double.random(in: $0, using: &generator) }
                samples.append(TrainingSample(image: gain.map(next.image.faded) ?? next.image, text: next.text))
            }
        }
    }

    package var count: Int { samples.count }

    /// Divides a run at other points each time.
    private mutating func pieces(of run: LabelledRun) -> [LabelledRun] {
        var (groups, missing, rest): ([[LabelledSegment]], Int, Int) = ([], 0, run.characterCount)
        for segment in run.segments {
            if groups.isEmpty || missing <= 0 && rest >= Rules.sampleLength / 2 {
                groups.append([])
                missing = Int.random(in: Rules.sampleLength / 2...Rules.sampleLength * 3 / 2, using: &generator)
            }
            groups[groups.count - 1].append(segment)
            missing -= segment.text.count
            rest -= segment.text.count
        }
        return groups.map { LabelledRun(image: run.image, segments: $0) }
    }

    private mutating func sample(of piece: LabelledRun) -> TrainingSample {
        let height: Int = piece.image.height - 2 * ScannedLine.margin
        let spread: Int = min(ScannedLine.margin - Rules.padding, max(2, height / 12))
        let vertical: ClosedRange<Int> = max(0, Rules.padding - spread)...Rules.padding + spread
        // No more than the gap to the next word.
        let horizontal: ClosedRange<Int> = 1...max(2, height / 7)
        let pads: [Int] = [horizontal, horizontal, vertical, vertical].map { Int.random(in: $0, using: &generator) }
        let ink: Range<Int> = piece.segments.map(\.columns).hull
        let image: GreyImage = piece.image.cropped(
            columns: ink.lowerBound - pads[0]..<ink.upperBound + pads[1],
            rows: ScannedLine.margin - pads[2]..<ScannedLine.margin + height + pads[3])
        let text = String(piece.segments.map(\.text).joined().drop(while: \.isWhitespace))
        return TrainingSample(image: image, text: Alphabet.visualOrder(of: text))
    }

    /// Samples as an .lstmf file: Tesseract's serialised vector of `ImageData`.
    func file(of range: Range<Int>) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(integer: UInt32(range.count))
        for sample in samples[range] {
            let (isPresent, pageNumber, language, isVertical): (UInt8, Int32, [UInt8], UInt8) = (1, 0, [], 0)
            bytes.append(isPresent)
            bytes.append(counted: Array("line".utf8))
            bytes.append(integer: pageNumber)
            bytes.append(counted: sample.image.file)
            bytes.append(counted: language)
            bytes.append(counted: Array(sample.text.utf8))
            // One box with its text. Without it, lstmtraining would also try each line inverted.
            bytes.append(integer: UInt32(1))
            for side in [0, 0, sample.image.width, sample.image.height] { bytes.append(integer: Int16(clamping: side)) }
            bytes.append(integer: UInt32(1))
            bytes.append(counted: Array(sample.text.utf8))
            bytes.append(isVertical)
        }
        return bytes
    }
}
