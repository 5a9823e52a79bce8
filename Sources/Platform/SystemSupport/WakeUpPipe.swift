// Lets any thread end the wait of one that polls a descriptor.

import Glibc
import SystemPackage

/// A socket pair of which neither end blocks: if the buffer is full, a wake-up is pending already.
package final class WakeUpPipe: Sendable {
    private let ends: [CInt]

    package init() throws(Errno) {
        var ends: [CInt] = [-1, -1]
        let kind = CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        guard socketpair(AF_UNIX, kind, 0, &ends) == 0 else { throw .latest }
        self.ends = ends
    }

    deinit { for end in ends { close(end) } }

    /// Ends the current or the next `wait`.
    package func signal() { _ = write(ends[1], [1] as [UInt8], 1) }

    /// Blocks until `descriptor` can be read, `signal` was called or the time is over. May return early.
    ///
    /// - Parameter timeout: nil waits without end.
    /// - Returns: whether `signal` was called.
    package func wait(for descriptor: CInt?, timeout: Duration?) -> Bool {
        // Rounded up: a wait that ends too early would be repeated at once.
        let milliseconds: Double = timeout.map { (max(.zero, $0) / .milliseconds(1)).rounded(.up) } ?? -1
        var watched: [pollfd] = [ends[0], descriptor ?? -1].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        _ = poll(&watched, nfds_t(watched.count), CInt(min(milliseconds, Double(CInt.max))))
        guard watched[0].revents != 0 else { return false }
        var bytes = [UInt8](repeating: 0, count: 64)
        while read(ends[0], &bytes, bytes.count) == bytes.count {}
        return true
    }
}
