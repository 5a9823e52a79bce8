// Isolation between tests in one process.
//
// Swift Testing starts all tests at once on the cooperative pool, where one that computes or blocks would starve the servers
// and timers of the others. Every suite therefore names a lane, which limits concurrency and provides threads.

import Foundation
import Synchronization
import Testing

/// How a test shares the machine. A test's own lane overrides that of its suite.
package enum Lane: CaseIterable, SuiteTrait, TestTrait, TestScoping {
    case computing, waiting, exclusive

    /// More concurrent nodes than this allows would need too much memory.
    private static let maximumCoreCount: Int = 8
    private static let coreCount: Int = min(ProcessInfo.processInfo.activeProcessorCount, maximumCoreCount)
    private static let waitingCount: Int = 3 * coreCount
    /// Swift Testing's own durations include the time in the queue, so tests from this duration on print their real one.
    private static let notableDuration: Duration = .seconds(1)

    private static let admission: Mutex<Admission<CheckedContinuation<Void, Never>>> = Mutex(
        Admission(computing: coreCount, waiting: waitingCount))
    /// One for each running test, and as many for their child tasks.
    private static let threads: TestThreads = TestThreads(count: 2 * (coreCount + waitingCount))
    private static let isAdmitted: TaskLocal<Bool> = TaskLocal(wrappedValue: false)

    package var isRecursive: Bool { true }

    /// Every test has a lane, so this is also where tests without a tier are selected.
    package func prepare(for test: Test) async throws { try await Tier.select(test) }

    /// The scope is a whole test function, because the time limit of a test case would include the time in the queue.
    package func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? {
        test.isSuite || testCase != nil ? nil : test.traits.compactMap { $0 as? Self }.last
    }

    package func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        guard !Self.isAdmitted.get() else { return try await function() }
        ThrowBacktraces.disable()
        let name = String(describing: test.id)
        await withCheckedContinuation { ticket in
            for next in Self.admission.withLock({ $0.enter(self, name: name, ticket: ticket) }) { next.resume() }
        }
        let start = ContinuousClock.now
        defer {
            let duration = ContinuousClock.now - start
            if duration >= Self.notableDuration { TestLog.write("took \(duration.components.seconds) s: \(name)") }
            for next in Self.admission.withLock({ $0.leave(self) }) { next.resume() }
        }
        try await Self.isAdmitted.withValue(true) {
            try await withTaskExecutorPreference(Self.threads) {
                // The cases of a parameterised test share its one place in the lane.
                try await ParallelizationTrait.serialized.provideScope(for: test, testCase: nil, performing: function)
            }
        }
    }
}

extension Trait where Self == Lane {
    /// For tests that keep a core busy.
    package static var computes: Self { .computing }
    /// For tests that mostly wait for processes or sockets.
    package static var waits: Self { .waiting }
    /// For tests that load the whole machine, or need it idle.
    package static var runsAlone: Self { .exclusive }
}

/// The output of the test run.
package enum TestLog {
    /// Writes lines in one piece, so that those of concurrent tests do not mix.
    package static func write(_ text: String) {
        print(text + "\n", terminator: "")
        fflush(nil)
    }
}
