// Which of many images are recognised to learn about all of them.

import ClusterModel

/// A uniform sample of a stream whose length nobody knows beforehand (reservoir sampling, Vitter 1985, algorithm R). The
/// same stream gives the same sample.
struct PlanSample<Element>: Sendable where Element: Sendable {
    /// Of the whole stream.
    private(set) var count = 0
    /// The sampled elements, each with its position in the stream, in no particular order.
    private var kept: [(position: Int, element: Element)] = []
    private let limit: Int
    private var generator: SeededGenerator

    /// - Parameter limit: elements that are kept, 1 or more.
    init(limit: Int, seed: UInt64 = 1) {
        self.limit = max(1, limit)
        generator = SeededGenerator(seed: seed)
    }

    mutating func add(_ element: Element) {
        if kept.count < limit {
            kept.append((count, element))
        } else {
            let position = Int.random(in: 0...count, using: &generator)
            if position < limit { kept[position] = (count, element) }
        }
        count += 1
    }

    /// The sample in the order of the stream.
    var elements: [Element] { kept.sorted { $0.position < $1.position }.map(\.element) }
}
