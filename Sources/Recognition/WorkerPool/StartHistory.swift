// Decides whether failed starts of a slot's workers are the fault of the fast engine.
//
// A crash is evidence: if the next worker starts without the fast engine, the pool turns it off permanently. A timeout or a
// kill from outside is not, because an overloaded machine causes them too. If they repeat, one worker runs without the fast
// engine in case that is what hangs, and its successor tries again.

import ClusterModel

/// The failed starts of one slot since a worker was last ready.
struct StartHistory {
    /// Timeouts or kills after which one worker starts without the fast engine.
    private static let slowStartCount: Int = 3

    /// Describes the crash of the previous worker, if it was trying the fast engine.
    private(set) var crash: String?
    private var slowStarts: Int = 0
    /// A worker that was to load the line model did not become ready.
    var lineModelFailed: Bool = false

    /// Why the next worker starts without the fast engine; nil if it tries it.
    var reasonToSkipFastEngine: String? {
        crash ?? (slowStarts >= Self.slowStartCount ? "workers were slow to start; the next one tries again" : nil)
    }

    /// Records a worker that did not become ready.
    mutating func note(_ failure: Failure, triedFastEngine: Bool) {
        if !triedFastEngine {
            // It fails without the fast engine as well, so that is not the cause.
            self = StartHistory()
        } else if failure.code == .timeout || failure.code == .workerKilled {
            slowStarts += 1
        } else {
            crash = "a worker exited while testing the fast engine: \(failure.detail)"
        }
    }
}
