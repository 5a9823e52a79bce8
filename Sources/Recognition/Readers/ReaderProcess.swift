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

/// Owned by one thread, which has started it: the process ends with that thread. `bury` must be called.
final class ReaderProcess {
    /// How often the memory use of the process is checked while it reads a page.
    private static let pollInterval = Duration.milliseconds(500)
    /// Loading models takes longer than any page.
    private static let startTime = Duration.seconds(120)

    private let child: SocketChild
    private let memoryByteCount: Int
    private var received: [UInt8] = []
    private(set) var requestCount = 0
    /// Whether it has answered anything: then it can be started here.
    private var hasAnswered = false

    init(_ start: ReaderStart) throws(ReaderFailure) {
        do {
            child = try SocketChild(
                start.executable, arguments: start.arguments, environment: start.environment.map { "\($0)=\($1)" })
        } catch {
            guard case .process(let code) = error else {
                throw .unusable("no descriptors are left for a fallback engine")
            }
            throw .unusable("cannot run \(start.executable): \(code)")
        }
        memoryByteCount = start.memoryByteCount
    }

    /// Asks for a page and waits for the line that answers it. After a failure it cannot be asked again.
    ///
    /// - Parameter wake: raised when `isCancelled` may have changed.
    func ask(_ page: ReaderPage, within pageTimeout: Duration, wake: WakeSignal, isCancelled: () -> Bool)
        throws(ReaderFailure) -> [UInt8]
    {
        let deadline: Int64 = (MonotonicClock.now + (hasAnswered ? pageTimeout : pageTimeout + Self.startTime))
            .nanoseconds
        requestCount += 1
        child.forgetErrors()
        let request = try ReaderProtocol.request(page, number: requestCount)
        // A line fits into the socket's buffer: nothing else is in it.
        let sent = request.withUnsafeBytes { worker_send(child.socket, $0.baseAddress, $0.count, -1) }
        guard sent == request.count else { throw exitFailure() }
        while true {
            if let end = received.firstIndex(of: UInt8(ascii: "\n")) {
                let line = Array(received[..<end])
                received.removeSubrange(...end)
                hasAnswered = true
                return line
            }
            guard received.count <= ReaderLimits.answerByteCount else { throw .answerTooLong }
            if isCancelled() { throw .givenUp }
            let now = MonotonicClock.now.nanoseconds
            guard now < deadline else {
                throw ReaderFailure(.timeout, "the page was not read within \(Int(pageTimeout.inSeconds)) s")
            }
            let memory = ProcessMetrics.rssBytes(of: child.pid)
            guard memory <= memoryByteCount else {
                throw ReaderFailure(.crashed, "the fallback engine used \(memory >> 20) MiB of memory for the page")
            }
            let timeout = min(deadline - now, Self.pollInterval.nanoseconds)
            let ready: [CInt] = child.readable([child.socket, wake.descriptor], within: timeout)
            if ready.contains(wake.descriptor) { wake.clear() }
            if ready.contains(child.socket), child.receive({ received += $0 }) == .end { throw exitFailure() }
        }
    }

    /// Ends the process, and those that it has started, if they still live.
    func bury() { child.bury(withGroup: true) }

    /// Reaps a process that has ended by itself, and tells what was last heard of it: "exit status 1: ModuleNotFoundError: …".
    private func exitFailure() -> ReaderFailure {
        let death: WorkerDeath = child.bury(timeout: .seconds(2), withGroup: true)
        let how = death.wasSignalled ? "signal \(death.code)" : "exit status \(death.code)"
        let words = death.lastWords.isEmpty ? how : "\(how): \(death.lastWords)"
        return ReaderFailure(.crashed, "the fallback engine exited while processing the page (\(words))")
    }
}
