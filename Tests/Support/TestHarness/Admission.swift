// Decides which queued tests may start.

/// A queue of tests with a concurrency limit for each lane. Tests start in the order of their names, so the next test of a
/// serialised suite does not queue behind all others.
package struct Admission<Ticket> {
    private let widths: [Lane: Int]
    private var running: [Lane: Int] = [:]
    private var queued: [Lane: [(name: String, ticket: Ticket)]] = [:]

    /// The arguments are how many tests of each lane may run at once.
    package init(computing: Int, waiting: Int) { widths = [.computing: computing, .waiting: waiting, .exclusive: 1] }

    /// Queues a test, and returns the tests that start now.
    package mutating func enter(_ lane: Lane, name: String, ticket: Ticket) -> [Ticket] {
        let position = queued[lane]?.lastIndex { $0.name <= name }.map { $0 + 1 } ?? 0
        queued[lane, default: []].insert((name, ticket), at: position)
        return admit()
    }

    /// Ends a running test, and returns the tests that start now.
    package mutating func leave(_ lane: Lane) -> [Ticket] {
        running[lane, default: 0] -= 1
        return admit()
    }

    private mutating func admit() -> [Ticket] {
        guard running[.exclusive, default: 0] == 0 else { return [] }
        let started = fill(.computing) + fill(.waiting)
        return running.values.allSatisfy { $0 == 0 } ? fill(.exclusive) : started
    }

    private mutating func fill(_ lane: Lane) -> [Ticket] {
        let started = queued[lane, default: []].prefix(widths[lane, default: 0] - running[lane, default: 0]).map(
            \.ticket)
        queued[lane]?.removeFirst(started.count)
        running[lane, default: 0] += started.count
        return started
    }
}
