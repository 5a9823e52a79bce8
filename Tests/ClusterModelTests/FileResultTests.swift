import ClusterModel
import TestHarness
import Testing

@Suite(.computes) struct FileResultTests {
    /// A job as a cluster would hold it, with what the oracle knows of it.
    private struct Job {
        var part: FilePart
        let pages: ClosedRange<Int>
    }

    private static func range(_ pages: PageRange, of count: Int) -> ClosedRange<Int> {
        guard case .pages(let first, let last) = pages else {
            return 1...(PageSplit.isSplit(pageCount: count) ? Limits.partPageCount : count)
        }
        return first...last
    }

    private static func job(_ pages: PageRange, version: UInt64, count: Int, _ random: inout SeededGenerator) -> Job {
        let outcome = [Outcome.done, .done, .done, .done, .done, .failed, .cancelled, .pending].randomElement(
            using: &random)!
        var part = FilePart(pages: pages, outcome: outcome)
        part.version = version
        if outcome == .done {
            part.filePageCount = count
            part.damage = [nil, nil, nil, nil, "torn", PageNotes.noPDFMark + "gone", PageNotes.unreadMark + "no"]
                .randomElement(using: &random)!.map(JobDamage.init(stored:))
        }
        return Job(part: part, pages: range(pages, of: count))
    }

    /// The oracle thinks in pages of the newest version, and knows nothing of superseded jobs.
    @Test func `a file that was replaced is judged by the pages that it has now`() {
        var seen: Set<FileVerdict> = []
        for seed in 1...3_000 as ClosedRange<UInt64> {
            var random = SeededGenerator(seed: seed)
            var table: [PageRange: Job] = [:]
            var (version, count) = (UInt64(0), 0)
            for _ in 0...Int.random(in: 0...2, using: &random) {
                (version, count) = (version + 1, .random(in: 1...24, using: &random))
                table[.all] = Self.job(.all, version: version, count: count, &random)
                guard table[.all]?.part.outcome == .done else { continue }
                for pages in PageSplit.furtherParts(pageCount: count) where Int.random(in: 0..<10, using: &random) > 0 {
                    table[pages] = Self.job(pages, version: version, count: count, &random)
                }
            }
            let jobs = table.values.sorted {
                ($0.pages.lowerBound, $0.pages.upperBound) < ($1.pages.lowerBound, $1.pages.upperBound)
            }
            let current = jobs.filter { $0.part.version == version }
            let known = current[0].part.outcome == .done ? 1...count : current[0].pages
            let covering = known.map { page in current.first { $0.pages.contains(page) }?.part }
            let expected: FileVerdict =
                if covering.contains(where: { $0?.outcome ?? .pending == .pending }) {
                    .unfinished
                } else if covering.contains(where: {
                    $0?.outcome != .done || $0?.damage?.text.hasPrefix(PageNotes.unreadMark) == true
                }) {
                    .lacksPages
                } else if covering.contains(where: { $0?.damage?.text.hasPrefix(PageNotes.noPDFMark) == false }) {
                    .damaged
                } else {
                    covering.contains { $0?.damage != nil } ? .lacksOutput : .whole
                }
            let file = FileResult(jobs.map(\.part))
            #expect(file.verdict == expected && file.parts == current.map(\.part), "seed \(seed)")
            #expect(file.hasEnded == (expected != .unfinished), "seed \(seed)")
            seen.insert(expected)
        }
        #expect(seen == Set(FileVerdict.allCases))
    }

    @Test func `a missing PDF does not hide a damaged file, and verdicts keep their stored values`() {
        #expect(FileVerdict.allCases.filter(\.hasAllText) == [.whole, .lacksOutput])
        #expect(!max(FileVerdict.damaged, .lacksOutput).hasAllText)
        #expect(
            [FileVerdict.whole, .damaged, .lacksOutput, .lacksPages, .unfinished].map(\.rawValue) == [0, 1, 2, 3, 4])
    }

    @Test func `without versions, a first part that has restarted and failed supersedes the others`() {
        var first = FilePart(pages: .all, outcome: .failed)
        let further = FilePart(pages: .pages(first: 5, last: 8), outcome: .done)
        #expect(FileResult([first, further]).parts.count == 2)
        first.epoch = Limits.epochBlockSize
        #expect(FileResult([first, further]).parts == [first])
    }
}
