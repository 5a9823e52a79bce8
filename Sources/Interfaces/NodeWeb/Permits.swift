// Limits what HTTP callers may have in progress at once, such as requests, downloads and uploaded bytes.

import ClusterModel
import Synchronization

/// A counting semaphore over units such as requests or bytes. It never waits: `take` throws if too few are free.
final class Permits: Sendable {
    /// Units taken from `Permits`. They are returned when the last reference to the permit is released.
    final class Permit: Sendable {
        private let permits: Permits
        private let count: Int

        fileprivate init(_ permits: Permits, _ count: Int) {
            self.permits = permits
            self.count = count
        }

        deinit { permits.taken.withLock { $0 -= count } }
    }

    private let limit: Int
    private let name: String
    private let taken = Mutex(0)

    /// - Parameter name: what is counted, for the error.
    init(_ limit: Int, of name: String) {
        self.limit = limit
        self.name = name
    }

    /// Throws an error with the code "overloaded" if too few are free.
    func take(_ count: Int = 1) throws(OperationError) -> Permit {
        let isFree: Bool = taken.withLock { taken in
            guard taken + count <= limit else { return false }
            taken += count
            return true
        }
        guard isFree else {
            throw OperationError(
                "too many \(name) in progress", hint: "wait for them to finish", kind: .unavailable, code: "overloaded")
        }
        return Permit(self, count)
    }
}
