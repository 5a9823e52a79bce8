// Tells in which order a page of a PDF draws its words. poppler sorts them by their position, and does not tell.

import PageLayout

/// The points at which the text operators of a page begin their baselines.
struct TextOrigins {
    /// The share of a word's height by which an origin may miss its baseline, or lie beyond its left edge.
    private static let slack: Double = 0.3
    /// In pixels.
    private static let bandHeight: Double = 8

    /// By the band of their height.
    private var bands: [Int: [(rank: Int, x: Double, y: Double)]] = [:]

    /// On the page as it lies now.
    init(_ text: ExistingText, on page: borrowing DecodedPage) {
        let moved: (PageBox) -> PageBox = text.mapping(to: page)
        for (rank, origin) in text.origins.enumerated() {
            let (x, y) = moved(origin).middle
            if (0...Double(page.height)).contains(y) { bands[Self.band(at: y), default: []].append((rank, x, y)) }
        }
    }

    /// The index of the operator that draws a level word: the one that begins nearest before it on its baseline.
    func rank(of word: PageBox) -> Int? {
        let (baseline, slack) = (word.typesetBaseline, Self.slack * word.height)
        guard slack > 0 else { return nil }
        let limit: Double = word.left + min(slack, word.width / 2)
        var nearest: (rank: Int?, x: Double) = (nil, -.infinity)
        for band in Self.band(at: baseline - slack)...Self.band(at: baseline + slack) {
            for (rank, x, y) in bands[band] ?? [] where abs(y - baseline) < slack && x < limit && x > nearest.x {
                nearest = (rank, x)
            }
        }
        return nearest.rank
    }

    /// The index of the first operator that begins where a word of any direction does.
    func rank(at start: (x: Double, y: Double), height: Double) -> Int? {
        let slack: Double = Self.slack * height
        guard slack > 0, abs(start.y) + slack < Double(Int32.max) else { return nil }
        let near: ClosedRange<Int> = Self.band(at: start.y - slack)...Self.band(at: start.y + slack)
        let origins: [(rank: Int, x: Double, y: Double)] = near.flatMap { bands[$0] ?? [] }
        return origins.filter { max(abs($0.x - start.x), abs($0.y - start.y)) < slack }.map(\.rank).min()
    }

    private static func band(at y: Double) -> Int { Int(y / bandHeight) }
}
