// What keeps the full-text index up to date beside the work.

import ClusterModel
import Foundation
import Logging
@testable import NodeEngine
import ServiceLifecycle
import Synchronization
import SystemSupport
import TestHarness
import Testing

@Suite(.waits) struct SearchIndexerTests {
    private struct Ledger {
        var missingCount = 250
        var isDraining = true
        var questionCount = 0
    }

    @Test func `results that are there and that come are taken in, and none while the node has better things to do`()
        async throws
    {
        let ledger = Mutex(Ledger())
        let indexer = SearchIndexer(
            update: { limit in
                ledger.withLock { ledger in
                    let count = min(limit, ledger.missingCount)
                    ledger.missingCount -= count
                    return count
                }
            },
            mayWork: {
                ledger.withLock { ledger in
                    ledger.questionCount += 1
                    return !ledger.isDraining
                }
            }, warn: { _ in })
        let group = ServiceGroup(services: [indexer], logger: Logger(label: "test"))
        async let running: Void = group.run()
        try await BlockingQueue("wait").run {
            func wait(until condition: (Ledger) -> Bool) throws {
                let end = Date(timeIntervalSinceNow: 300)
                while !condition(ledger.withLock { $0 }) {
                    try #require(Date() < end)
                    poll(nil, 0, 5)
                }
            }
            try wait { $0.questionCount > 1 }
            #expect(ledger.withLock { $0.missingCount } == 250)
            ledger.withLock { $0.isDraining = false }
            try wait { $0.missingCount == 0 }
            ledger.withLock { $0.missingCount = 10 }
            try wait { $0.missingCount == 0 }
        }
        await group.triggerGracefulShutdown()
        try await running
    }
}
