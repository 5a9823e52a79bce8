// A worker as its slot's thread holds it: a child process that sends and receives frames.

import ClusterModel
import CWorkerSandbox
import Glibc
import SystemPackage
import SystemSupport

/// Owned by one slot's thread. `child.bury` must be called.
final class WorkerChild {
    /// Why `wait` returned.
    enum Arrival {
        case frame(Frame)
        case broken(FrameError)
        /// The process ended, or closed its socket.
        case ended
        /// Something happened at the wake descriptor.
        case woken
        case timeout
    }

    let child: SocketChild
    var jobs = 0
    /// The optional models that it was started with. Its sandbox admits no others.
    var bestTessdata: String?
    var lineModel: LineModelLocation?
    /// It was started without `lineModel`, which killed its predecessor, only to answer one job.
    var isStandIn = false
    private var reader = FrameReader()
    private var hasEnded = false

    var pid: pid_t { child.pid }
    var isInsideFrame: Bool { reader.isInsideFrame }

    /// Spawns a worker and sends it `hello`. The text of the failure says what could not be done.
    init(_ configuration: WorkerPoolConfiguration, hello: WorkerHello) throws(Failure) {
        let executable: String = configuration.executable
        // What `ps` shows as the program, where `/proc/self/exe` would say nothing.
        let name = executable == WorkerPoolConfiguration.ownExecutable ? Installation.current.program : executable
        var environment: [String] = ["OMP_THREAD_LIMIT=1", "SWIFT_BACKTRACE=enable=no", "LC_ALL=C"]
        environment += ["TESSDATA_PREFIX=\(configuration.tessdata)"] + Installation.current.libraryEnvironment
        do {
            child = try SocketChild(executable, arguments: [name] + configuration.arguments, environment: environment)
        } catch {
            switch error {
            case .socket(let code): throw Failure(.workerCrashed, "cannot create a socket for a worker: \(code)")
            case .pipe(let code): throw Failure(.workerCrashed, "cannot create a pipe for a worker: \(code)")
            case .process(let code): throw Failure(.workerCrashed, "cannot run \(executable): \(code)")
            }
        }
        // A hello that cannot be sent shows as an early end, which names the reason better.
        _ = send(.hello(hello), descriptor: -1, by: MonotonicClock.deadline(after: .seconds(1)))
    }

    /// Sends a frame; false when the worker is gone or does not take it in time.
    func send(_ frame: Frame, descriptor: CInt, by deadline: Int64) -> Bool {
        let (bytes, socket) = (frame.encoded, child.socket)
        var sent = 0
        while sent < bytes.count {
            let count = bytes.withUnsafeBytes { buffer in
                worker_send(
                    socket, buffer.baseAddress.map { $0 + sent }, buffer.count - sent, sent == 0 ? descriptor : -1)
            }
            if count > 0 {
                sent += count
            } else if count == -Int(EAGAIN) {
                let left = deadline - MonotonicClock.nanoseconds()
                guard left > 0 else { return false }
                var wait = pollfd(fd: socket, events: Int16(POLLOUT), revents: 0)
                poll(&wait, 1, CInt(clamping: left / 1_000_000 + 1))
            } else {
                return false
            }
        }
        return true
    }

    /// Waits for a frame, an end, a wake, or the deadline (nil waits for ever).
    func wait(until deadline: Int64?, wake: CInt) -> Arrival {
        while true {
            do throws(FrameError) {
                if let frame = try reader.next() { return .frame(frame) }
            } catch {
                return .broken(error)
            }
            if hasEnded { return .ended }
            let left: Int64? = deadline.map { $0 - MonotonicClock.nanoseconds() }
            if let left, left <= 0 { return .timeout }
            let ready: [CInt] = child.readable([child.socket, child.process, wake], within: left)
            if ready.contains(child.socket) { receive() }
            // What it wrote before its end counts: everything is read first.
            if ready.contains(child.process) { while !hasEnded && receive() {}; hasEnded = true }
            if ready.contains(wake) {
                if let frame = (try? reader.next()) ?? nil { return .frame(frame) }
                return .woken
            }
        }
    }

    /// Reads what is there; false when there is nothing now.
    @discardableResult
    private func receive() -> Bool {
        let reception: SocketChild.Reception = child.receive { reader.append($0) }
        if reception == .end { hasEnded = true }
        return reception == .bytes
    }
}

/// Reads the memory and CPU use of a running process from /proc.
package enum ProcessMetrics {
    package static func rssBytes(of pid: pid_t) -> Int {
        let fields = fields(of: "/proc/\(pid)/statm")
        return fields.count > 1 ? (Int(fields[1]) ?? 0) * Int(getpagesize()) : 0
    }

    /// Processor time of a child that is not reaped yet.
    static func cpuNanoseconds(of pid: pid_t) -> Int64 {
        var clock = clockid_t()
        var time = timespec()
        guard clock_getcpuclockid(pid, &clock) == 0, clock_gettime(clock, &time) == 0 else {
            return Int64(cpuSeconds(of: pid) * 1e9)
        }
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }

    private static func cpuSeconds(of pid: pid_t) -> Double {
        // The fields after the command's name, which may hold anything, are counted from its closing parenthesis.
        let fields = fields(of: "/proc/\(pid)/stat", after: UInt8(ascii: ")"))
        guard fields.count > 12, let user = Double(fields[11]), let system = Double(fields[12]) else { return 0 }
        return (user + system) / Double(sysconf(CInt(_SC_CLK_TCK)))
    }

    private static func fields(of path: String, after mark: UInt8? = nil) -> [Substring] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return [] }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: 1_024)
        let count = max(0, read(descriptor, &bytes, bytes.count))
        var text = bytes[..<count]
        if let mark, let position = text.lastIndex(of: mark) { text = text[(position + 1)...] }
        return String(decoding: text, as: UTF8.self).split(separator: " ")
    }
}
