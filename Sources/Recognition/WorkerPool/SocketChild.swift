// A child process that talks over a socket: a worker, or the program of a fallback engine.

import CWorkerSandbox
import ClusterModel
import Glibc
import SystemPackage

/// The process, its socket and the tail of its standard error. It ends with the thread that has started it and owns it.
///
/// `bury` must be called: until then the pid cannot name another process.
package final class SocketChild {
    /// What could not be made.
    package enum StartError: Error {
        case socket(Errno), pipe(Errno), process(Errno)
    }

    /// What `receive` has found.
    package enum Reception { case bytes, nothing, end }

    package let pid: pid_t
    package let socket: CInt
    /// Readable when the process has ended; negative before Linux 5.3.
    let process: CInt
    private let errors: CInt
    private var errorTail = ErrorTail()
    private var errorsAreOpen = true
    private var death: WorkerDeath?

    private static let chunkByteCount = 65_536
    /// How often `bury` checks for the end of the process, if it is not told.
    private static let pollNanoseconds: Int64 = 10_000_000

    /// Starts a program with the other end of the socket at descriptor 3.
    package init(_ executable: String, arguments: [String], environment: [String]) throws(StartError) {
        var sockets: [CInt] = [-1, -1]
        var status = worker_socket_pair(&sockets)
        guard status == 0 else { throw .socket(Errno(rawValue: -status)) }
        defer { close(sockets[1]) }
        var pipe: [CInt] = [-1, -1]
        status = worker_pipe(&pipe)
        guard status == 0 else {
            close(sockets[0])
            throw .pipe(Errno(rawValue: -status))
        }
        defer { close(pipe[1]) }
        let (words, variables) = (arguments.map { strdup($0) } + [nil], environment.map { strdup($0) } + [nil])
        defer { for text in words + variables { free(text) } }
        var pid: pid_t = 0
        status = worker_spawn(&pid, executable, words, variables, sockets[1], pipe[1])
        guard status == 0 else {
            close(sockets[0])
            close(pipe[0])
            throw .process(Errno(rawValue: -status))
        }
        (self.pid, socket, errors, process) = (pid, sockets[0], pipe[0], worker_pid_descriptor(pid))
    }

    deinit {
        close(socket)
        close(errors)
        if process >= 0 { close(process) }
    }

    /// What is written to standard error from here on belongs to a new job.
    package func forgetErrors() { errorTail = ErrorTail() }

    /// As `Descriptor.readable`. It also returns after it has read from the child's standard error.
    package func readable(_ descriptors: [CInt], within nanoseconds: Int64?) -> [CInt] {
        let ready: [CInt] = Descriptor.readable(descriptors + [errorsAreOpen ? errors : -1], within: nanoseconds)
        if ready.contains(errors) { readErrors() }
        return ready
    }

    /// Passes what the socket has now to `take`.
    package func receive(_ take: (UnsafeRawBufferPointer) -> Void) -> Reception {
        withUnsafeTemporaryAllocation(byteCount: Self.chunkByteCount, alignment: 16) { buffer in
            let count = recv(socket, buffer.baseAddress, buffer.count, CInt(MSG_DONTWAIT))
            guard count > 0 else { return count < 0 && (errno == EAGAIN || errno == EINTR) ? .nothing : .end }
            take(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            return .bytes
        }
    }

    private func readErrors() {
        withUnsafeTemporaryAllocation(byteCount: ErrorTail.byteCount, alignment: 1) { buffer in
            // One piece at a time: a child that writes without end must not keep this thread.
            let count = read(errors, buffer.baseAddress, buffer.count)
            if count > 0 { errorTail.append(UnsafeRawBufferPointer(rebasing: buffer[..<count])) }
            if count == 0 { errorsAreOpen = false }
        }
    }

    /// Ends the process if it still lives, and reaps it. Later calls give the same answer.
    ///
    /// - Parameters:
    ///   - timeout: time to end by itself before SIGKILL: the status of one that is dying anyway tells why.
    ///   - withGroup: whether the processes that it has started are ended too.
    @discardableResult
    package func bury(timeout: Duration = .zero, withGroup: Bool = false) -> WorkerDeath {
        if let death { return death }
        var (signalled, code, cpuSeconds): (CInt, CInt, Double) = (0, 0, 0)
        func reap(_ options: CInt) -> Bool { worker_wait(pid, options, &signalled, &code, &cpuSeconds) != 0 }
        let end: Int64 = MonotonicClock.deadline(after: timeout)
        var isReaped: Bool = reap(WNOHANG)
        while !isReaped, MonotonicClock.nanoseconds() < end {
            _ = Descriptor.readable([process], within: Self.pollNanoseconds)
            isReaped = reap(WNOHANG)
        }
        if withGroup || !isReaped { kill(withGroup ? -pid : pid, SIGKILL) }
        if !isReaped { _ = reap(0) }
        // Bounded: the pipe holds a few pieces, and a stranger may hold its other end.
        for _ in 0..<64 where errorsAreOpen { _ = readable([], within: 0) }
        let death = WorkerDeath(
            wasSignalled: signalled == 1, code: code, cpuSeconds: cpuSeconds, lastWords: errorTail.lastWords)
        self.death = death
        return death
    }
}
