// What open pages share.

@testable import NodeWeb
import TestHarness
import Testing

@Suite(.computes) struct AnswerCacheTests {
    private let start = ContinuousClock.now

    @Test func `an answer lasts while its count stays, and for a moment when it moves`() {
        let memory = AnswerCache<String>(lasting: .seconds(300))
        memory.keep("old", of: "b", with: 5, at: start)
        #expect(memory.value(of: "b", with: 5, at: start + .seconds(299)) == "old")
        #expect(memory.value(of: "b", with: 5, at: start + .seconds(300)) == nil)
        #expect(memory.value(of: "b", with: 6, at: start + .seconds(14)) == "old")
        #expect(memory.value(of: "b", with: 6, at: start + .seconds(15)) == nil)
        #expect(memory.value(of: nil, with: 5, at: start) == nil)
        memory.forget()
        #expect(memory.value(of: "b", with: 5, at: start) == nil)
    }
}
