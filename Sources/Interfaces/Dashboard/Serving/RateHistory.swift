// Jobs and pages per second over the last hours: the curve of the overview.

/// Counts of done jobs and pages at rising times, thinned out to a bounded number.
struct RateHistory: Sendable {
    struct Point: Encodable, Hashable, Sendable {
        /// Seconds since 1970.
        var at: Int64
        /// Jobs and pages, to the nearest hundredth.
        var perSecond: Double
        @Known var pagesPerSecond: Double?
    }

    private struct Sample {
        /// Seconds since 1970.
        var at: Int64
        var done: UInt64
        var pages: UInt64?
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

    init() {}

    /// Reads what `text` has given. Lines that make no sense are left out.
    init(text: String) {
        for line in text.split(separator: "\n").suffix(Int(Self.span / Self.interval) + 1) {
            let fields = line.split(separator: " ")
            guard (2...3).contains(fields.count), let at = Int64(fields[0]), let done = UInt64(fields[1]),
                Self.times.contains(at),
                Self.counts.contains(done), at >= (samples.last?.at ?? 0) + Self.interval
            else { continue }
            let pages = fields.dropFirst(2).first.flatMap { UInt64($0) }.flatMap { Self.counts.contains($0) ? $0 : nil }
            samples.append(Sample(at: at, done: done, pages: pages))
        }
    }

    /// A line for each minute: its time, how many jobs were done then and, if known, how many pages.
    var text: String {
        samples.map { sample in "\(sample.at) \(sample.done)\(sample.pages.map { " \($0)" } ?? "")\n" }.joined()
    }

    /// Takes how many jobs and pages are done. More often than once a minute does no harm.
    mutating func note(done: UInt64, pages: UInt64? = nil, at seconds: Int64) {
        // The clock was put back.
        while let last = samples.last, last.at > seconds { samples.removeLast() }
        if let last = samples.last, seconds - last.at < Self.interval { return }
        let most = Self.counts.upperBound - 1
        samples.append(Sample(at: seconds, done: min(done, most), pages: pages.map { min($0, most) }))
        let old = samples.prefix { seconds - $0.at > Self.span }.count
        samples.removeFirst(old)
    }

    /// The curve, the oldest point first; empty before two minutes have passed. Changes once a minute at most.
    var points: [Point] {
        guard samples.count > 2 else { return [] }
        let step = (samples.count - 2) / Self.pointCount + 1
        return stride(from: step, to: samples.count, by: step).map { index in
            let part = samples[(index - step)...index]
            func rate(_ counts: [UInt64]) -> Double {
                // Jobs that were removed, or are to be done again, take nothing away from what was done.
                let done = zip(counts, counts.dropFirst()).reduce(UInt64(0)) { $0 + ($1.1 - min($1.0, $1.1)) }
                return (100 * Double(done) / Double(samples[index].at - samples[index - step].at)).rounded() / 100
            }
            let pages = part.compactMap(\.pages)
            return Point(
                at: samples[index].at, perSecond: rate(part.map(\.done)),
                pagesPerSecond: pages.count == part.count ? rate(pages) : nil)
        }
    }
}
