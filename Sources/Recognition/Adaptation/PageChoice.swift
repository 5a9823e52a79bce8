// Which pages a user should transcribe, and which are held out of training.

/// Choices among pages, as sorted indices. The same pages give the same choice.
package enum PageChoice {
    /// One page in so many is held out.
    private static let heldOutInterval: Int = 7
    /// More pages are held out until they have so many characters, or their share of all.
    private static let heldOutCharacters: Int = 300
    /// Below this mean confidence a page is not print that the model can read.
    package static let legibleConfidence: Double = 45

    /// Pages to hold out, evenly spread over those with enough text to show a change. Always leaves one to train on.
    ///
    /// - Parameter sizes: the usable characters of each page.
    package static func heldOut(sizes: [Int]) -> [Int] {
        guard sizes.count > 1 else { return [] }
        let ranked: [Int] = sizes.indices.sorted { (sizes[$0], $0) < (sizes[$1], $1) }.dropLast()
        let candidates: [Int] = ranked.filter { 3 * sizes[$0] >= 2 * sizes[ranked[ranked.count / 2]] }.sorted()
        let count: Int = max(1, (sizes.count + heldOutInterval / 2) / heldOutInterval)
        var chosen: [Int] = (0..<count).map { candidates[(2 * $0 + 1) * candidates.count / (2 * count)] }
        var missing: Int =
            min(heldOutCharacters, sizes.reduce(0, +) / heldOutInterval) - chosen.reduce(0) { $0 + sizes[$1] }
        for index in ranked.reversed() where missing > 0 && !chosen.contains(index) {
            chosen.append(index)
            missing -= sizes[index]
        }
        return chosen.sorted()
    }

    /// Legible pages with plenty of text that differ in type, paper and confidence: the most typical one, and then always
    /// the one that is least like those before it.
    package static func varied(_ pages: [PageLines], count: Int) -> [Int] {
        let sizes: [Int] = pages.map(\.words.characterCount)
        let legible: [Int] = pages.indices.filter { pages[$0].words.confidence >= legibleConfidence }
        let candidates = Array(
            legible.sorted { (sizes[$1], $0) < (sizes[$0], $1) }.prefix(max(count, legible.count * 2 / 3)))
        let features: [[Double]] = candidates.map { self.features(of: pages[$0]) }
        // Ranks give all features the same scale, and keep one odd page from dominating.
        let points: [[Int]] = features.map { own in own.indices.map { axis in features.count { $0[axis] < own[axis] } }
        }
        func distances(_ index: Int, to others: some Sequence<Int>) -> [Int] {
            others.map { zip(points[index], points[$0]).reduce(0) { $0 + abs($1.0 - $1.1) } }
        }
        var chosen: [Int] = []
        while chosen.count < count {
            let scores: [(index: Int, score: Int)] = points.indices.filter { !chosen.contains($0) }.map {
                ($0, distances($0, to: chosen).min() ?? -distances($0, to: points.indices).reduce(0, +))
            }
            guard let best = scores.max(by: { $0.score < $1.score }) else { break }
            chosen.append(best.index)
        }
        return chosen.map { candidates[$0] }.sorted()
    }

    /// The confidence, and the medians of the lines' height, width of a character and brightness.
    private static func features(of page: PageLines) -> [Double] {
        let lines: [[Double]] = page.lines.compactMap { line in
            line.image.map { image in
                let width: Double = Double(image.width) / Double(max(1, line.text.count))
                return [Double(image.height), width / Double(image.height), Double(image.meanSample)]
            }
        }
        return [page.words.confidence]
            + (0..<3).map { axis in lines.isEmpty ? 0 : lines.map { $0[axis] }.sorted()[lines.count / 2] }
    }
}
