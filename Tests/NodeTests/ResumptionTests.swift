// Which run finishes an interrupted submission, without a node.

import ClusterModel
@testable import NodeServices
import TestHarness
import Testing

@Suite(.computes) struct ResumptionTests {
    @Test(arguments: [(nil, 1), (0, 1), (3, 3)] as [(UInt64?, UInt64)])
    func `a run needs as many inputs as the interrupted one, and at least one`(stored: UInt64?, needed: UInt64) {
        let owner = NodeID(Bits128(high: 1, low: 1))
        let required = Resumption(after: stored.map { SubmissionRecord(id: 9, owner: owner, boot: Boot(1), count: $0) })
        #expect(required.problem(received: needed - 1) != nil && required.problem(received: needed) == nil)
    }
}
