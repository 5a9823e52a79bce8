// Blocking calls that end when a source is no longer wanted.

import ImageSources
import SystemSupport

extension BlockingCall {
    /// Runs a call and blocks until it has ended; a cancellation ends it early.
    package static func wait(_ cancellation: SourceCancellation, _ call: @escaping @Sendable () async -> Value) -> Value
    {
        let running = BlockingCall(call)
        return cancellation.withHandler({ running.cancel() }) { running.wait() }
    }
}
