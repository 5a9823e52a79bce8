// Which inputs a repair submits: the lost ones, and no file that appeared later.

import ClusterModel
import Foundation
@testable import NodeServices
import TestHarness
import Testing
import Wire

@Suite(.computes) struct LostJobsTests {
    private let layout: ShardLayout = ShardLayout(exponent: 0)

    private func candidate(_ number: Int, isLikely: Bool) -> LostJobs.Candidate {
        var entry = Ocr_V1_SubmitEntry()
        entry.source = Data("/scans/\(number)".utf8)
        let key = JobKeys.key(batch: BatchID(name: "b"), source: SourceReference(path: "/scans/\(number)"), pages: .all)
        return LostJobs.Candidate(key: key, entry: entry, time: Int64(number), isLikely: isLikely)
    }

    private func keys(_ numbers: some Sequence<Int>) -> Set<JobKey> {
        Set(numbers.map { candidate($0, isLikely: true).key })
    }

    private func select(
        lost: some Sequence<Int>, likely: some Sequence<Int>, unlikely: some Sequence<Int>
    ) -> (keys: Set<JobKey>, isProven: Bool) {
        let tally = keys(lost).reduce(into: KeyTally()) { $0 += KeyTally($1) }
        var jobs = LostJobs(lacking: [ShardIndex(0): tally], layout: layout)
        let candidates = likely.map { candidate($0, isLikely: true) } + unlikely.map { candidate($0, isLikely: false) }
        let selected = jobs.add(candidates) + jobs.finish()
        #expect(Set(selected.map(\.key)).count == selected.count)
        return (Set(selected.map(\.key)), jobs.restoredShards == [ShardIndex(0)])
    }

    @Test func `files that appeared later are left out`() {
        #expect(select(lost: 0..<100, likely: 0..<100, unlikely: 100..<200) == (keys(0..<100), true))
    }

    @Test func `of an interrupted submission, only the beginning is restored`() {
        #expect(select(lost: 0..<70, likely: 0..<0, unlikely: 0..<200) == (keys(0..<70), true))
    }

    @Test func `the checksum overrules a file's age in both directions`() {
        #expect(select(lost: [1, 3, 8], likely: 0..<5, unlikely: 5..<10) == (keys([1, 3, 8]), true))
        let lost = Array(0..<100) + [103, 107]
        #expect(select(lost: lost, likely: 0..<100, unlikely: 100..<110) == (keys(lost), true))
    }

    @Test func `when some lost jobs cannot be listed, the old files are restored and nothing is proven`() {
        #expect(select(lost: [0, 1, 2, 999], likely: 0..<3, unlikely: 3..<6) == (keys(0..<3), false))
    }

    @Test func `a file that two submissions name is restored once`() {
        #expect(select(lost: 0..<3, likely: [0, 1, 1], unlikely: [1, 2, 2]) == (keys(0..<3), true))
    }

    @Test func `a loss too large to hold back is restored during the listing, and still proven`() {
        let count = LostJobs.likelyLimit
        let all = (0...count).map { candidate($0, isLikely: true) }
        var jobs = LostJobs(
            lacking: [ShardIndex(0): all.reduce(into: KeyTally()) { $0 += KeyTally($1.key) }], layout: layout)
        let selected = [jobs.add(Array(all.prefix(count))), jobs.add([all[count]]), jobs.finish()]
        #expect(selected.map(\.count) == [count, 0, 1])
        #expect(jobs.restoredShards == [ShardIndex(0)])
    }
}
