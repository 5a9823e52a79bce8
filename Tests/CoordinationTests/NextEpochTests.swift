// Two sides of a cut change one job: which change stays.

import Coordination
import TestHarness
import Testing

@Suite("The later epoch", .computes) struct NextEpochTests {
    private func better(_ quality: Int, _ language: String = "eng", after epoch: UInt32 = 0) -> UInt32 {
        NextEpoch.betterResult(quality: quality, in: language, after: epoch)
    }

    @Test func `is that of the best result, whatever there was in between`() {
        let onOneSide = better(720, after: better(610, after: better(550)))
        #expect(onOneSide < better(730))
        #expect(onOneSide > better(710))
    }

    @Test func `is later than the one before, also for a result that is hardly better`() {
        #expect(better(600, "deu", after: better(600, "eng")) > better(600, "eng"))
        #expect(better(0, after: 9_000) == 9_001)
    }

    @Test func `is that of a changed file, and above it that of another language`() {
        let changed = NextEpoch.changedFile(after: 3)
        #expect(changed > better(1_000, after: better(999, "frk")))
        #expect(NextEpoch.relabel(to: "deu", after: 3) > changed)
        #expect(better(0, after: NextEpoch.relabel(to: "deu", after: 3)) > NextEpoch.relabel(to: "deu", after: 3))
        #expect(NextEpoch.relabel(to: "deu", after: 3) != NextEpoch.relabel(to: "fra", after: 3))
    }

    @Test func `has restarted with another file or language only`() {
        #expect(!NextEpoch.hasRestarted(better(1_000, after: NextEpoch.retry(after: 0))))
        #expect(NextEpoch.hasRestarted(NextEpoch.changedFile(after: 0)))
    }

    @Test(arguments: [1, 62, 63, 500])
    func `tells which redo a file has arrived after, also after a retry`(number: Int) {
        for start in [0, NextEpoch.changedFile(after: 0)] {
            let arrival = NextEpoch.retry(after: NextEpoch.arrival(afterOrder: number, in: start))
            #expect(NextEpoch.isArrival(arrival, afterOrders: (number - 1)...number))
            #expect(!NextEpoch.isArrival(arrival, afterOrders: (number + 1)...(number + 9)))
            #expect(!NextEpoch.isImproved(arrival) && !NextEpoch.isRelabel(arrival, to: "deu"))
            #expect(NextEpoch.changedFile(after: arrival) == NextEpoch.changedFile(after: start))
            for other in [start, NextEpoch.relabel(to: "deu", after: start), better(0, after: start)] {
                #expect(!NextEpoch.isArrival(other, afterOrders: 0...number))
            }
        }
    }

    @Test func `ends at the last one`() {
        #expect(NextEpoch.retry(after: .max) == .max && NextEpoch.changedFile(after: .max) == .max)
        #expect(better(1_000, after: .max) == .max && NextEpoch.relabel(to: "eng", after: .max) == .max)
    }
}
