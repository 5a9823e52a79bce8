// Small operations on descriptors that the standard library lacks.

import CWorkerSandbox
import ClusterModel
import Glibc
import SystemPackage
import SystemSupport

/// A file opened for reading: kept open as long as this value.
package final class OpenedSource: Sendable {
    package let descriptor: CInt
    /// Who closes the descriptor; nil: this value.
    private let owner: (any AnyObject & Sendable)?
    /// The job's result, where it is known without recognition: then nothing is handed to the worker.
    package let answer: StoredResult?
    /// Whether the file is not the one that was submitted. Then it must not give a part of a split file.
    let hasChanged: Bool
    let existingOCR: ExistingOCR?

    /// - Parameters:
    ///   - descriptor: a regular file or memory file opened for reading. Its offset is neither used nor moved.
    ///   - owner: keeps the descriptor open as long as it lives; nil takes it over.
    package init(
        descriptor: CInt, of owner: (any AnyObject & Sendable)? = nil, hasChanged: Bool = false,
        existingOCR: ExistingOCR? = nil
    ) {
        (self.hasChanged, self.existingOCR) = (hasChanged, existingOCR)
        self.descriptor = descriptor
        self.owner = owner
        answer = nil
    }

    /// No image: the job's result is known.
    package init(answer: StoredResult) {
        descriptor = -1
        (hasChanged, existingOCR) = (false, nil)
        owner = nil
        self.answer = answer
    }

    deinit { if owner == nil, descriptor >= 0 { close(descriptor) } }
}

enum Descriptor {
    /// Writes all bytes, blocking. False when the other end is gone.
    static func writeAll(_ bytes: [UInt8], to socket: CInt) -> Bool {
        (try? FileDescriptor(rawValue: socket).write(all: bytes)) != nil
    }

    /// Waits until some descriptors are readable, and returns those; none after the time, or a signal. Negative ones
    /// are ignored.
    ///
    /// - Parameter nanoseconds: nil waits for ever.
    static func readable(_ descriptors: [CInt], within nanoseconds: Int64?) -> [CInt] {
        var waits: [pollfd] = descriptors.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        poll(&waits, nfds_t(waits.count), nanoseconds.map { $0 > 0 ? CInt(clamping: $0 / 1_000_000 + 1) : 0 } ?? -1)
        return waits.filter { $0.revents != 0 }.map(\.fd)
    }

    /// The text of an errno.
    static func message(_ number: CInt) -> String { Errno(rawValue: number).description }
}

/// Ends the wait of a thread that polls `descriptor`.
package final class WakeSignal: Sendable {
    /// Readable from `raise` until `clear`; negative if none was left.
    package let descriptor: CInt = worker_wake_descriptor()

    package init() {}

    deinit { if descriptor >= 0 { close(descriptor) } }

    package func raise() {
        var one: UInt64 = 1
        _ = write(descriptor, &one, 8)
    }

    package func clear() {
        var count: UInt64 = 0
        _ = read(descriptor, &count, 8)
    }
}

/// Monotonic time in nanoseconds; never set back, counts while the process is stopped.
package enum MonotonicClock {
    /// The clock of `SlotStatistics.jobStarted`.
    package static var now: Instant { Instant(nanoseconds: nanoseconds()) }

    static func nanoseconds() -> Int64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }

    /// The nanosecond that comes `duration` from now; the last there is for one that never ends.
    static func deadline(after duration: Duration) -> Int64 {
        let (end, overflow) = nanoseconds().addingReportingOverflow(max(.zero, duration).nanoseconds)
        return overflow ? .max : end
    }
}
