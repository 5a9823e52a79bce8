// Files per second over the last hours: the curve of the overview.

/// Counts of done jobs at rising times, thinned out to a bounded number.
struct RateHistory: Sendable {
    struct Point: Encodable, Hashable, Sendable {
        /// Seconds since 1970.
        var at: Int64
        /// To the nearest hundredth.
        var perSecond: Double
    }

    private struct Sample {
        /// Seconds since 1970.
        var at: Int64
        var done: UInt64
    }

    /// Seconds.
    private static let span: Int64 = 24 * 3_600
    private static let interval: Int64 = 60
    /// Points of a curve; more than a screen shows.
    private static let pointCount = 120
    /// What makes sense: sums of it stay far from the ends of their types.
    private static let times: Range<Int64> = 0..<(1 << 40)
    private static let counts: Range<UInt64> = 0..<(1 << 48)

    private var samples: [Sample] = []
    /// The curve, the oldest point first; empty before two minutes have passed. Changes once a minute at most.
    private(set) var points: [Point] = []

    init() {}

    /// Reads what `text` has given. Lines that make no sense are left out.
    init(text: String) {
        for line in text.split(separator: "\n").suffix(Int(Self.span / Self.interval) + 1) {
            let fields = line.split(separator: " ")
            guard fields.count == 2, let at = Int64(fields[0]), let done = UInt64(fields[1]), Self.times.contains(at),
                Self.counts.contains(done), at >= (samples.last?.at ?? 0) + Self.interval
            else { continue }
            samples.append(Sample(at: at, done: done))
        }
        points = curve()
    }

    /// A line for each minute: its time, and how many jobs were done then.
    var text: String { samples.map { "\($0.at) \($0.done)\n" }.joined() }

    /// Takes how many jobs are done. More often than once a minute does no harm.
    mutating func note(done: UInt64, at seconds: Int64) {
        // The clock was put back.
        while let last = samples.last, last.at > seconds { samples.removeLast() }
        if let last = samples.last, seconds - last.at < Self.interval { return }
        samples.append(Sample(at: seconds, done: min(done, Self.counts.upperBound - 1)))
        let old = samples.prefix { seconds - $0.at > Self.span }.count
        samples.removeFirst(old)
        points = curve()
    }

    private func curve() -> [Point] {
        guard samples.count > 2 else { return [] }
        let step = (samples.count - 2) / Self.pointCount + 1
        return stride(from: step, to: samples.count, by: step).map { index in
            let part = samples[(index - step)...index]
            // Jobs that were removed, or are to be done again, take nothing away from what was done.
            let done = zip(part, part.dropFirst()).reduce(UInt64(0)) { $0 + ($1.1.done - min($1.0.done, $1.1.done)) }
            let rate = Double(done) / Double(samples[index].at - samples[index - step].at)
            return Point(at: samples[index].at, perSecond: (rate * 100).rounded() / 100)
        }
    }
}
