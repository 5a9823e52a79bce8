import ClusterModel
import NodeCore
import TestHarness
import Testing

@Suite(.computes) struct DutiesTests {
    private static let policy = DutyPolicy(
        takeover: .seconds(10), takeoverStep: .seconds(5), backoff: .seconds(1) ... .seconds(4))

    private static func time(_ seconds: Int) -> Instant { .origin + .seconds(seconds) }

    @Test func `the owner acts at once, and each further node later`() {
        let turns = (0..<3).map { rank in
            var duties = Duties<Int>(Self.policy)
            return (0...30).first { duties.isTurn(1, rank: rank, at: Self.time($0)) }
        }
        #expect(turns == [0, 10, 15])
    }

    @Test func `a failing duty backs off up to the limit, and resets after a success`() {
        var duties = Duties<Int>(Self.policy)
        let attempts = (0...16).filter { second in
            guard duties.begin(1, at: Self.time(second)) else { return false }
            duties.fail(1, at: Self.time(second))
            return true
        }
        #expect(attempts == [0, 1, 3, 7, 11, 15])
        duties.succeed(1)
        let (first, second) = (duties.begin(1, at: Self.time(16)), duties.begin(1, at: Self.time(99)))
        #expect(first && !second)
    }

    private static let stamp = Record(
        key: JobKey(Bits128(high: 1, low: 2)),
        specification: JobSpecification(batch: BatchID(name: "b"), source: SourceReference(path: "/a"), language: "eng")
    ).stamp

    @Test func `text does not wait for its PDF, and is delivered only with it`() {
        var tracker = PDFDeliveryTracker()
        #expect(tracker.step(for: Self.stamp) == .write(isOwed: true))
        tracker.noteWritten([Self.stamp])
        #expect(tracker.step(for: Self.stamp) == .wait)
        tracker.markPDFDelivered(Self.stamp)
        #expect(tracker.step(for: Self.stamp) == .confirm)
        tracker.forget([Self.stamp])
        tracker.markPDFDelivered(Self.stamp)
        #expect(tracker.step(for: Self.stamp) == .write(isOwed: false))
    }

    @Test func `a part leaves its PDF only to a part that is pending, never to one that is missing`() {
        let ranges = [PageRange.all] + PageSplit.furtherParts(pageCount: 10)
        // Each part is missing, pending or done.
        for code in 0..<27 {
            let states = [code % 3, code / 3 % 3, code / 9]
            let parts = zip(ranges, states).filter { $1 > 0 }.map { pages, state in
                var part = FilePart(pages: pages, outcome: state == 1 ? .pending : .done)
                part.filePageCount = state == 2 ? 10 : nil
                return part
            }
            let expected: PDFDeliveryTracker.Turn = states.contains(1) ? .laterPart : states.contains(0) ? .retry : .now
            #expect(ranges.count == 3 && PDFDeliveryTracker.turn(for: FileResult(parts)) == expected, "\(states)")
        }
    }

    @Test func `a PDF is given up at once, after three attempts or after an hour, by the kind of its failure`() {
        let ends = [Failure.Code.undecodable, .workerKilled, .sourceUnreachable].map { code in
            var tracker = PDFDeliveryTracker()
            return (0...100).first { tracker.noteFailure(Failure(code, ""), of: Self.stamp, at: Self.time(60 * $0)) }
        }
        #expect(ends == [0, 2, 60])
    }
}
