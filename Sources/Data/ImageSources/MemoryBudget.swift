// How much memory images may take that came from other machines and wait for their slots.
//
// Grants are given in order: first to those for whom a slot waits, then by age. One that is larger than the whole budget
// is given when nothing else is held, so that every job gets its turn.

internal import SystemSupport

/// Why memory is asked for; shared by whoever fetches and whoever waits.
package final class FetchTicket: Sendable {
    /// The position of the ticket among all tickets. Later assignments have higher numbers.
    let sequence: UInt64
    package let cancellation: SourceCancellation

    init(sequence: UInt64, cancellation: SourceCancellation = SourceCancellation()) {
        self.sequence = sequence
        self.cancellation = cancellation
    }
}

/// Bytes of the budget, given back with the last reference.
package final class MemoryGrant: Sendable {
    private let budget: MemoryBudget
    package let byteCount: Int

    fileprivate init(_ budget: MemoryBudget, byteCount: Int) {
        self.budget = budget
        self.byteCount = byteCount
    }

    deinit { budget.giveBack(byteCount) }
}

/// `@unchecked Sendable`: everything mutable is touched only between `lock` and `unlock` of `condition`.
final class MemoryBudget: @unchecked Sendable {
    private let condition = MonotonicCondition()
    private let limit: Int
    private var held = 0
    private var peak = 0
    private var waiters: [FetchTicket] = []
    /// The sequence numbers of the tickets that a slot is waiting for.
    private var urgent: Set<UInt64> = []

    init(limit: Int) { self.limit = limit }

    /// The number of bytes that are granted now, and the most that were ever granted at once.
    var metrics: (held: Int, peak: Int) { condition.withLock { (held, peak) } }

    /// Waits for memory. Nil when the ticket was cancelled.
    ///
    /// - Parameter makeRoom: called, without locks, when this is next and there is no room: gives back so many bytes of
    ///   what nobody has asked for, and, where a slot waits for this, of what can be fetched again.
    func grant(
        _ byteCount: Int, to ticket: FetchTicket, makeRoom: (_ byteCount: Int, _ isAwaited: Bool) -> Void
    ) -> MemoryGrant? {
        ticket.cancellation.withHandler({ self.wake() }) {
            condition.lock()
            defer { condition.unlock() }
            waiters.append(ticket)
            defer {
                waiters.removeAll { $0 === ticket }
                condition.broadcast()
            }
            var hasMadeRoom = false
            while !ticket.cancellation.isCancelled {
                if byteCount == 0 || (isFirst(ticket) && fits(byteCount)) {
                    held += byteCount
                    peak = max(peak, held)
                    return MemoryGrant(self, byteCount: byteCount)
                }
                if !hasMadeRoom, isFirst(ticket) {
                    hasMadeRoom = true
                    let missing = min(held, held + byteCount - limit)
                    let isAwaited = urgent.contains(ticket.sequence)
                    condition.unlock()
                    makeRoom(missing, isAwaited)
                    condition.lock()
                } else {
                    condition.wait()
                    hasMadeRoom = false
                }
            }
            return nil
        }
    }

    /// A slot waits for what is fetched with this ticket: it goes before all others.
    func hurry(_ ticket: FetchTicket) {
        condition.lock()
        urgent.insert(ticket.sequence)
        condition.broadcast()
        condition.unlock()
    }

    /// Nobody waits for the ticket any more.
    func forget(_ ticket: FetchTicket) { condition.withLock { _ = urgent.remove(ticket.sequence) } }

    /// Wakes all waiters, so that they check the budget and try to make room again: something may be evictable now.
    func wake() { condition.withLock { condition.broadcast() } }

    fileprivate func giveBack(_ byteCount: Int) {
        condition.lock()
        held -= byteCount
        condition.broadcast()
        condition.unlock()
    }

    private func fits(_ byteCount: Int) -> Bool { held == 0 || byteCount <= limit - held }

    private func isFirst(_ ticket: FetchTicket) -> Bool {
        func rank(_ ticket: FetchTicket) -> (Int, UInt64) {
            (urgent.contains(ticket.sequence) ? 0 : 1, ticket.sequence)
        }
        return waiters.allSatisfy { rank($0) >= rank(ticket) }
    }
}
