// Timed waits that do not depend on the wall clock.

import Foundation
import SystemSupport
import TestHarness
import Testing

@Suite(.waits) struct MonotonicConditionTests {
    @Test(arguments: [Duration.seconds(-1), .milliseconds(20)])
    func `a wait without a signal ends at its deadline, not before`(duration: Duration) {
        let condition = MonotonicCondition()
        let deadline = ContinuousClock.now + duration
        condition.lock()
        while condition.wait(until: deadline) {}
        condition.unlock()
        #expect(ContinuousClock.now >= deadline)
    }

    @Test func `a signal ends a wait`() {
        let condition = MonotonicCondition()
        condition.lock()
        Thread.detachNewThread {
            condition.lock()
            condition.signal()
            condition.unlock()
        }
        #expect(condition.wait(until: .now + .seconds(300)))
        condition.unlock()
    }
}
