// What the window of pending jobs knows about their needs, so that a step does not check every job.

import ClusterModel
import TestHarness
import Testing

@testable import Coordination

@Suite(.computes) struct WorkQueueTests {
    private var queue = WorkQueue()

    private mutating func add(_ numbers: Range<Int>, language: (Int) -> String) {
        let entries = numbers.map {
            QueueEntry(
                key: JobKey(Bits128(high: 1, low: UInt64($0))),
                position: QueuePosition(priority: 0, sequence: .init($0)),
                language: language($0), models: .fast, origin: nil, source: SourceReference(path: "/scans/\($0).png"))
        }
        queue.refill(entries, lastPosition: entries.last?.position, reachedEnd: false)
    }

    @Test mutating func `a full window has one kind for each need`() {
        add(0..<Limits.queueWindowCount) { $0.isMultiple(of: 2) ? "eng" : "deu" }
        #expect(queue.kinds.map(\.language).sorted() == ["deu", "eng"])
        queue.remove(Set(queue.entries.filter { $0.language == "deu" }.map(\.key)))
        queue.forgetFormerKinds()
        #expect(queue.kinds.map(\.language) == ["eng"])
    }

    @Test mutating func `kinds that have left do not pile up, and present ones are never forgotten`() {
        add(0..<1) { _ in "eng" }
        for number in 1..<3 * Limits.queueWindowCount {
            add(number..<number + 1) { "model\($0)" }
            #expect(queue.kinds.isSuperset(of: queue.entries.map(\.kind)))
            queue.remove(queue.entries[1].key)
        }
        #expect(queue.kinds.count <= Limits.queueWindowCount + 2)
    }
}
