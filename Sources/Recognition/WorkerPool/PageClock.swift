// How long a page may take: so much processor time. By the clock on the wall only what stands still is ended, and what gets next to
// nothing from a busy machine.

import ClusterModel
import Glibc

/// Watches one page on one worker.
struct PageClock {
    /// When to call `verdict(on:)` next, in monotonic nanoseconds. No limit can be exceeded before then.
    private(set) var nextCheck: Int64 = 0

    private let pid: pid_t
    private let limit: Int64
    private let wallLimit: Int64
    private let start: Moment
    /// Where the present stretch began, in which the worker has to move.
    private var stretch: Moment

    private struct Moment {
        let wall: Int64
        let processor: Int64

        init(of pid: pid_t) {
            wall = MonotonicClock.nanoseconds()
            processor = ProcessMetrics.cpuNanoseconds(of: pid)
        }
    }

    /// A worker that gets less than one in so many of its time stands still. One of low priority beside ten others gets more.
    private static let leastShare: Int64 = 500

    /// Begins with a page.
    init(_ configuration: WorkerPoolConfiguration, pid: pid_t) {
        self.pid = pid
        limit = configuration.hardDeadline.nanoseconds
        wallLimit = max(limit, configuration.wallDeadline.nanoseconds)
        start = Moment(of: pid)
        stretch = start
        nextCheck = next(at: start)
    }

    /// Why the page is to be ended; nil while it may go on, until `nextCheck`.
    ///
    /// - Parameter location: "page 3".
    mutating func verdict(on location: String) -> Failure? {
        let now = Moment(of: pid)
        let used = now.processor - start.processor
        if used >= limit {
            return Failure(
                .timeout, "\(location) took longer than \(Self.text(limit)) of processor time ([limits] page_timeout)")
        }
        if now.wall - start.wall >= wallLimit {
            return Failure(
                .workerKilled,
                "\(location) was not read after \(Self.text(wallLimit)), in which the machine gave the worker "
                    + "\(Self.text(used)) of processor time")
        }
        if now.wall - stretch.wall >= limit {
            guard now.processor - stretch.processor > limit / Self.leastShare else {
                return Failure(.workerKilled, "the worker stalled for \(Self.text(limit)) at \(location)")
            }
            stretch = now
        }
        nextCheck = next(at: now)
        return nil
    }

    /// "180 s", "0.3 s".
    private static func text(_ nanoseconds: Int64) -> String {
        let tenths = (nanoseconds + 50_000_000) / 100_000_000
        return tenths % 10 == 0 || tenths > 100 ? "\(tenths / 10) s" : "\(tenths / 10).\(tenths % 10) s"
    }

    private func next(at now: Moment) -> Int64 {
        // One thread uses no more processor time than goes by.
        let left = max(limit - (now.processor - start.processor), 1_000_000)
        return min(now.wall + left, stretch.wall + limit, start.wall + wallLimit)
    }
}
