// The coordinator's timers. Each is only a deadline, which `Coordinator.nextDeadline` reports to the shell.

import ClusterModel

/// What has a time of its own. What belongs to one job, request or peer keeps its time beside it.
enum Timer: Int, CaseIterable, Hashable, Sendable {
    /// A node that has just started claims none of its own jobs before, unless it is synced earlier.
    case claiming
    /// The next dead member has been away for long enough to be replaced.
    case replacement
    /// The debts of an earlier process are given up whose targets have not been found.
    case retargeting
    /// Checks whether a missing language or option has become available; set only while jobs are set aside.
    case languages
    /// Expiries are looked for; not set without leases.
    case leases
    /// The primaries of the jobs that are held here are told so; not set without such jobs.
    case renewal
    /// Somebody is asked for work; not set while there is nobody to ask, or no need.
    case stealing
    /// Jobs that failed on one node are referred to others; not set without such jobs.
    case referrals
    /// The node takes jobs again (`MachineCircuitBreaker`); set only while it rests.
    case rest
    /// Batched records are sent, and batched receipts committed; not set while there are none.
    case batching
    /// Replicas are offered digests.
    case comparison
    /// Shards that are not this node's any more are looked for and offered.
    case handOver
    /// A random member is told the digest of the catalogue.
    case catalogue
    /// Holdings are compared with their marks; not set while no batch needs that.
    case audit
    /// Asks peers which records they have delivered to sinks; set only while this node has undelivered records.
    case sinks
    /// The next poll of a drain's progress.
    case drain
    /// During a drain: somebody who stays is asked whether it has the same catalogue.
    case drainCatalogue
    /// During a drain: what is left is counted.
    case drainCount
}

/// The time of each timer that is set.
struct Timers: Sendable {
    private var times = [Instant?](repeating: nil, count: Timer.allCases.count)

    subscript(timer: Timer) -> Instant? {
        get { times[timer.rawValue] }
        set { times[timer.rawValue] = newValue }
    }

    /// Whether a timer is set and its time has come.
    func isDue(_ timer: Timer, at now: Instant) -> Bool { self[timer].map { $0 <= now } ?? false }

    /// Whether a timer is set and its time is still to come.
    func isAhead(_ timer: Timer, at now: Instant) -> Bool { self[timer].map { now < $0 } ?? false }

    /// Sets a timer unless it is set.
    mutating func start(_ timer: Timer, at time: Instant) { self[timer] = self[timer] ?? time }

    /// Sets a timer unless it is set to an earlier time.
    mutating func bringForward(_ timer: Timer, to time: Instant) { self[timer] = min(self[timer] ?? time, time) }

    /// The earliest time of the timers that count.
    func earliest(where counts: (Timer) -> Bool) -> Instant? {
        Timer.allCases.lazy.filter(counts).compactMap { self[$0] }.min()
    }
}
