// The part of a drain that hands over source files.

import NodeSupport

/// Copies files that only this machine can read to others; the bytes of jobs that are still pending.
package protocol DrainSpooling: Sendable {
    /// Returns when all are placed, or at the deadline.
    ///
    /// Throws what the ledger says when it cannot be read: then nothing is known of the files.
    func spool(
        within deadline: Duration, progress: @escaping @Sendable (SpoolingProgress) -> Void
    ) async throws -> SpoolingProgress

    /// Finds the files that no other node has or can read, as far as the deadline allows. Copies nothing.
    func check(within deadline: Duration) async throws -> SpoolingProgress
}
