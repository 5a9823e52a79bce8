// The status table cannot import the coordinator, so it has its own copy of this setting.

import Coordination
@testable import Terminal
import TestHarness
import Testing

@Suite(.computes) struct ReplacementTimeTests {
    @Test func `the status table and the coordinator agree on when a dead node is replaced`() {
        #expect(Duration.seconds(MemberTable.replacementSeconds) == CoordinatorTiming().replaceAfter)
    }
}
