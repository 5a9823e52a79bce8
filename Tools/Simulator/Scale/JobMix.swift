// How long jobs take: what `tesseract` needed for each image of a corpus of real pages, scaled to a given mean.

internal import ClusterModel

/// Durations and languages of jobs, as a draw from measured ones.
package struct JobMix: Sendable {
    /// Tenths of CPU seconds by language: the column `cpu_seconds` of the manifest of a corpus of 78 scanned pages (books,
    /// newspapers, typescript, forms; Tesseract 5.3, one core of a virtual machine). The slowest is a newspaper page.
    private static let measured: [(language: String, tenths: [Int64])] = [
        ("ara", [32]),
        ("deu", [1, 10, 38, 125]),
        (
            "eng",
            [
                1, 1, 1, 1, 2, 2, 3, 3, 3, 3, 3, 3, 4, 4, 4, 5, 7, 8, 10,
                11, 13, 14, 14, 21, 21, 25, 28, 29, 36, 36, 39, 40, 40, 200,
            ]
        ),
        ("eng+deu+fra+ita+spa+por", [12]),
        ("fra", [3, 3, 9, 16, 16, 18, 21, 23]),
        ("frk", [5, 8, 8, 10, 10, 11, 11, 13, 14, 14, 14, 14, 20, 23, 38, 46, 62]),
        ("heb", [2, 10]),
        ("hin", [6]),
        ("ita", [20]),
        ("lat", [3, 18]),
        ("nld", [11]),
        ("spa", [2, 8, 9, 19, 24, 31]),
    ]

    /// Mean size of a result of that corpus: its text, and what is stored beside it.
    static let resultByteCount = 1_363 + 250

    private let pages: [(language: String, nanoseconds: Int64)]
    private let seed: UInt64
    private let hasLongFiles: Bool

    /// Of 1,000 files, so many are books and so many newspaper pages, if there are any.
    private static let booksPerThousand: Int = 1
    private static let newspapersPerThousand: Int = 10
    private static let bookPageCounts: ClosedRange<Int> = 50...550
    private static let newspaper: Duration = .seconds(10)

    /// A typical CPU time per page with the fast engine. It stays fixed, so that results of different versions compare.
    package static let standardMean: Duration = .milliseconds(390)

    /// - Parameter hasLongFiles: whether books and newspaper pages are mixed in. `mean` is that of the other pages.
    package init(seed: UInt64, mean: Duration, hasLongFiles: Bool = false) {
        self.seed = seed
        self.hasLongFiles = hasLongFiles
        let all = Self.measured.flatMap(\.tenths)
        let unit = mean.nanoseconds * Int64(all.count) / all.reduce(0, +)
        pages = Self.measured.flatMap { language, tenths in tenths.map { (language, $0 * unit) } }
    }

    private func draw(_ job: Int) -> (language: String, nanoseconds: Int64) {
        var generator = SeededGenerator(seed: seed ^ UInt64(job) &* 0x9E6C_63D0_876A_68EE)
        return pages[Int(generator.next() % UInt64(pages.count))]
    }

    /// A job's number holds that of its file, and from this bit on the first page of a book's further part.
    private static let pageShift: Int = 32

    /// A number below 1,000 that decides the kind of a file, and its number of pages if it is a book.
    private func kind(of file: Int) -> (lot: Int, pageCount: Int) {
        guard hasLongFiles else { return (.max, 1) }
        var generator = SeededGenerator(seed: ~seed &+ UInt64(file) &* 0xD6E8_FEB8_6659_FD93)
        let lot = Int(generator.next() % 1_000)
        return (lot, lot < Self.booksPerThousand ? Int.random(in: Self.bookPageCounts, using: &generator) : 1)
    }

    /// The number of pages that a slot finds in the file of a job; nil unless that job splits it.
    func splitPageCount(_ job: Int) -> Int? {
        guard job >> Self.pageShift == 0 else { return nil }
        let count = kind(of: job).pageCount
        return PageSplit.isSplit(pageCount: count) ? count : nil
    }

    /// The jobs that the product makes of so many files: one for each, then the further parts of the books.
    func jobs(ofFiles count: Int) -> [Int] {
        Array(0..<count)
            + (0..<count).flatMap { file in
                PageSplit.furtherParts(pageCount: kind(of: file).pageCount).map { Self.job(file, $0) }
            }
    }

    /// The number of a further part of a file.
    static func job(_ file: Int, _ pages: PageRange) -> Int { file | pages.firstPage << pageShift }

    /// What a job takes in a slot of speed 1: the same in every run of it.
    func nanoseconds(_ job: Int) -> Int64 {
        let (file, first) = (job & (1 << Self.pageShift - 1), max(1, job >> Self.pageShift))
        let (lot, pageCount) = kind(of: file)
        guard pageCount > 1 else {
            let isNewspaper = lot < Self.booksPerThousand + Self.newspapersPerThousand
            return isNewspaper ? Self.newspaper.nanoseconds : draw(job).nanoseconds
        }
        let last = min(pageCount, first + Limits.partPageCount - 1)
        return (first...last).reduce(0) { $0 + draw(file | $1 << Self.pageShift).nanoseconds }
    }

    /// The key of a job; its number is in the low half.
    func key(_ job: Int) -> JobKey {
        var generator = SeededGenerator(seed: seed &+ UInt64(job))
        return JobKey(Bits128(high: generator.next(), low: UInt64(job)))
    }

    /// The key of a further part of the file that `submission` has named.
    func key(of source: SourceReference, _ pages: PageRange) -> JobKey {
        let file = source.bytes.dropFirst().reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
        return key(Self.job(file, pages))
    }

    static func job(_ key: JobKey) -> Int { Int(key.bits.low) }

    /// A job as a client submits it. The source is short, so that millions of them fit the memory of one machine.
    func submission(_ job: Int, batch: BatchID, origin: NodeID) -> Submission {
        Submission(
            key: key(job),
            specification: JobSpecification(
                batch: batch, source: SourceReference(path: "/\(job)"), language: draw(job).language, origin: origin))
    }
}
