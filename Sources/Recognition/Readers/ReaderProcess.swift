// A reader's program while it runs: its process, what it says, and how it ends.

import CWorkerSandbox
internal import ClusterModel
import FoundationEssentials
import Glibc
import SystemPackage
internal import SystemSupport
import WorkerPool

/// How a reader's program is started.
package struct ReaderStart: Sendable {
    fileprivate var executable: String
    fileprivate var arguments: [String]
    /// Of the process alone.
    fileprivate var memoryByteCount: Int
    fileprivate var environment: [String: String] = ReaderStart.confinedEnvironment
    /// After so long without a page its process ends.
    package var idleTime = Duration.seconds(60)

    /// ONNX Runtime collects telemetry unless it is told not to.
    static let noTelemetry: [String: String] = ["ORT_DISABLE_TELEMETRY": "1"]
    /// For every program. The protocol is UTF-8.
    private static let fixedEnvironment: [String: String] = noTelemetry.merging(["LC_ALL": "C.UTF-8"]) { $1 }
    private static let defaultEnvironment: [String: String] = [
        "PATH": "/usr/local/bin:/usr/bin:/bin", "OMP_NUM_THREADS": "1",
    ]
    private static let confinedEnvironment: [String: String] = environment([
        "HOME": "/nonexistent", "PYTHONDONTWRITEBYTECODE": "1", "PYTHONNOUSERSITE": "1",
    ])

    private static func environment(_ variables: [String: String]) -> [String: String] {
        defaultEnvironment.merging(variables) { $1 }.merging(fixedEnvironment) { $1 }
    }

    /// By way of the node's own binary, which confines itself first.
    init(_ command: ReaderCommand) {
        let launch = ReaderLaunch(
            parent: getpid(), niceness: Int32(clamping: command.niceness), arguments: command.arguments,
            isConfined: command.isConfined, readable: command.readable)
        let text = (try? JSONEncoder().encode(launch)).map { String(decoding: $0, as: UTF8.self) } ?? ""
        self.init(
            executable: WorkerPoolConfiguration.ownExecutable, arguments: ["node", ReaderLauncher.command, text],
            memoryByteCount: command.memoryByteCount)
        if !command.isConfined { environment = Self.environment(ProcessInfo.processInfo.environment) }
    }

    /// Any program that speaks the protocol at descriptor 3.
    package init(executable: String, arguments: [String], memoryByteCount: Int) {
        self.executable = executable
        self.arguments = arguments
        self.memoryByteCount = memoryByteCount
    }
}

/// Owned by one thread, which has started it: the process ends with that thread. `bury` must be called exactly once.
final class ReaderProcess {
    enum Answer {
        case line([UInt8])
        /// The process ended by itself.
        case ended
        case timeout
        case tooMuchMemory(Int)
        case tooLong
        case cancelled
    }

    /// How often the memory use of the process is checked while it reads a page.
    private static let pollInterval = Duration.milliseconds(500)

    private let pid: pid_t
    private let socket: CInt
    private let errors: CInt
    private let memoryByteCount: Int
    private var errorTail = ErrorTail()
    private var errorsAreOpen = true
    private var received: [UInt8] = []
    private(set) var requestCount = 0
    /// Whether it has answered anything: then it can be started here.
    var hasAnswered = false

    init(_ start: ReaderStart) throws(ReaderFailure) {
        var sockets: [CInt] = [-1, -1]
        guard worker_socket_pair(&sockets) == 0 else { throw Self.noDescriptors }
        defer { close(sockets[1]) }
        var pipe: [CInt] = [-1, -1]
        guard worker_pipe(&pipe) == 0 else {
            close(sockets[0])
            throw Self.noDescriptors
        }
        defer { close(pipe[1]) }
        var started: pid_t = 0
        var arguments = start.arguments.map { strdup($0) } + [nil]
        var environment = start.environment.map { strdup("\($0)=\($1)") } + [nil]
        defer { for text in arguments + environment { free(text) } }
        let status = worker_spawn(&started, start.executable, &arguments, &environment, sockets[1], pipe[1])
        guard status == 0 else {
            close(sockets[0])
            close(pipe[0])
            throw ReaderFailure(
                .unusable, "cannot run \(start.executable): \(Errno(rawValue: -status))", isOfReader: true)
        }
        pid = started
        socket = sockets[0]
        errors = pipe[0]
        memoryByteCount = start.memoryByteCount
    }

    deinit {
        close(socket)
        close(errors)
    }

    private static var noDescriptors: ReaderFailure {
        ReaderFailure(.unusable, "no descriptors are left for a fallback engine", isOfReader: true)
    }

    /// Asks for a page and waits for the answer.
    ///
    /// - Parameters:
    ///   - deadline: in nanoseconds of the monotonic clock.
    ///   - wake: a descriptor that becomes readable when `isCancelled` may have changed.
    func ask(_ page: ReaderPage, by deadline: Int64, wake: CInt, isCancelled: () -> Bool) throws(ReaderFailure)
        -> Answer
    {
        requestCount += 1
        errorTail = ErrorTail()
        let request = try ReaderProtocol.request(page, number: requestCount)
        // A line fits into the socket's buffer: nothing else is in it.
        let sent = request.withUnsafeBytes { worker_send(socket, $0.baseAddress, $0.count, -1) }
        guard sent == request.count else { return .ended }
        while true {
            if let end = received.firstIndex(of: UInt8(ascii: "\n")) {
                let line = Array(received[..<end])
                received.removeSubrange(...end)
                return .line(line)
            }
            guard received.count <= ReaderLimits.answerByteCount else { return .tooLong }
            if isCancelled() { return .cancelled }
            let now = MonotonicClock.now.nanoseconds
            guard now < deadline else { return .timeout }
            let memory = ProcessMetrics.rssBytes(of: pid)
            guard memory <= memoryByteCount else { return .tooMuchMemory(memory) }
            var waits = [
                pollfd(fd: socket, events: Int16(POLLIN), revents: 0),
                pollfd(fd: errorsAreOpen ? errors : -1, events: Int16(POLLIN), revents: 0),
                pollfd(fd: wake, events: Int16(POLLIN), revents: 0),
            ]
            let timeout = min(deadline - now, Self.pollInterval.nanoseconds)
            guard poll(&waits, 3, CInt(clamping: timeout / 1_000_000 + 1)) > 0 else { continue }
            if waits[1].revents != 0 { readErrors() }
            if waits[2].revents != 0 {
                var count: UInt64 = 0
                _ = read(wake, &count, 8)
            }
            if waits[0].revents != 0, !receive() { return .ended }
        }
    }

    /// Reads what has come; false at the end.
    private func receive() -> Bool {
        withUnsafeTemporaryAllocation(byteCount: 65_536, alignment: 16) { buffer in
            let count = recv(socket, buffer.baseAddress, buffer.count, CInt(MSG_DONTWAIT))
            if count > 0 {
                received.append(contentsOf: buffer[..<count])
                return true
            }
            return count < 0 && (errno == EAGAIN || errno == EINTR)
        }
    }

    private func readErrors() {
        withUnsafeTemporaryAllocation(byteCount: ErrorTail.byteCount, alignment: 1) { buffer in
            let count = read(errors, buffer.baseAddress, buffer.count)
            if count > 0 { errorTail.append(UnsafeRawBufferPointer(rebasing: buffer[..<count])) }
            if count == 0 { errorsAreOpen = false }
        }
    }

    /// Ends the process, and those that it has started, if they still live. Gives what was last heard of it: "exit status 1:
    /// ModuleNotFoundError: …".
    func bury(timeout: Duration = .zero) -> String {
        var (signalled, code): (CInt, CInt) = (0, 0)
        var seconds = 0.0
        let end = MonotonicClock.now.nanoseconds + timeout.nanoseconds
        var found = worker_wait(pid, WNOHANG, &signalled, &code, &seconds)
        while found == 0, MonotonicClock.now.nanoseconds < end {
            // It has closed its end and is about to go: its status tells why.
            poll(nil, 0, 10)
            found = worker_wait(pid, WNOHANG, &signalled, &code, &seconds)
        }
        kill(-pid, SIGKILL)
        if found == 0 { _ = worker_wait(pid, 0, &signalled, &code, &seconds) }
        for _ in 0..<64 {
            var wait = pollfd(fd: errors, events: Int16(POLLIN), revents: 0)
            guard errorsAreOpen, poll(&wait, 1, 0) > 0 else { break }
            readErrors()
        }
        let how = signalled == 1 ? "signal \(code)" : "exit status \(code)"
        return errorTail.lastWords.isEmpty ? how : "\(how): \(errorTail.lastWords)"
    }
}
