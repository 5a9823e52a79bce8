// Bounds on what HTTP callers may have in progress.

import ClusterModel
import Synchronization

/// A number of units, such as requests or bytes. Nobody waits for one.
final class Seats: Sendable {
    /// Given back with its last reference.
    final class Seat: Sendable {
        private let seats: Seats
        private let count: Int

        fileprivate init(_ seats: Seats, _ count: Int) {
            self.seats = seats
            self.count = count
        }

        deinit { seats.taken.withLock { $0 -= count } }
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
    func take(_ count: Int = 1) throws(OperationError) -> Seat {
        let isFree: Bool = taken.withLock { taken in
            guard taken + count <= limit else { return false }
            taken += count
            return true
        }
        guard isFree else {
            throw OperationError(
                "too many \(name) in progress", hint: "wait for them to finish", kind: .unavailable, code: "overloaded")
        }
        return Seat(self, count)
    }
}
