// Another program, started with no input and default signals.

import CShims
import Glibc
import Synchronization
import SystemPackage

/// A child of this process. It outlives this value.
package final class SpawnedProcess: Sendable {
    package let id: pid_t
    /// Nobody may ask the kernel for the status twice, or signal a process after that.
    private let status: Mutex<Int32?> = Mutex(nil)

    private static let pollInterval: Duration = .milliseconds(20)
    /// How long `end(within:)` waits for the process to exit after the second SIGTERM, and again after SIGKILL.
    package static let endTimeout: Duration = .seconds(5)

    /// Starts a program. The caller closes the descriptors.
    ///
    /// - Parameters:
    ///   - arguments: the first is the name by which the program is called.
    ///   - environment: nil passes on that of this process.
    ///   - output, errors: nil discards what the program writes.
    ///   - isDetached: whether it gets a session of its own, where Ctrl-C does not reach it.
    package init(
        _ path: String, arguments: [String], environment: [String: String]? = nil, output: FileDescriptor?,
        errors: FileDescriptor?, isDetached: Bool = true
    ) throws(Errno) {
        var words: [UnsafeMutablePointer<CChar>?] = arguments.map { strdup($0) } + [nil]
        var variables: [UnsafeMutablePointer<CChar>?] = (environment ?? [:]).map { strdup("\($0)=\($1)") } + [nil]
        defer { for text in words + variables { free(text) } }
        var id: pid_t = 0
        let code: CInt = variables.withUnsafeMutableBufferPointer { variables in
            spawn_child(
                &id, path, &words, environment == nil ? environ : variables.baseAddress, output?.rawValue ?? -1,
                errors?.rawValue ?? -1, isDetached)
        }
        guard code == 0 else { throw Errno(rawValue: code) }
        self.id = id
    }

    /// Starts a program whose output the caller reads and closes.
    package static func piping(
        _ path: String, arguments: [String], environment: [String: String]? = nil, errors: FileDescriptor? = nil
    ) throws(Errno) -> (process: SpawnedProcess, output: FileDescriptor) {
        let ends = try pipe()
        defer { ends.write.release() }
        do throws(Errno) {
            return (
                try SpawnedProcess(
                    path, arguments: arguments, environment: environment, output: ends.write, errors: errors), ends.read
            )
        } catch {
            ends.read.release()
            throw error
        }
    }

    /// A pipe that other children do not inherit.
    package static func pipe() throws(Errno) -> (read: FileDescriptor, write: FileDescriptor) {
        var ends: [CInt] = [-1, -1]
        guard private_pipe(&ends) == 0 else { throw .latest }
        return (FileDescriptor(rawValue: ends[0]), FileDescriptor(rawValue: ends[1]))
    }

    /// The exit status, or 128 and the number of the signal that ended it; nil while it runs.
    package var exitStatus: Int32? {
        status.withLock { status in
            var raw: Int32 = 0
            if status == nil, waitpid(id, &raw, WNOHANG) == id {
                status = raw & 0x7F == 0 ? (raw >> 8) & 0xFF : 128 + raw & 0x7F
            }
            return status
        }
    }

    /// Waits for the end; nil if the program still runs after that time.
    package func exitStatus(within timeout: Duration) async throws -> Int32? {
        let end: ContinuousClock.Instant = .now + timeout
        // Polled, because `waitid` has no timeout and cannot be cancelled.
        while exitStatus == nil, .now < end { try await Task.sleep(for: Self.pollInterval) }
        return exitStatus
    }

    /// Blocks until the program has ended, and returns its exit status.
    package func wait() -> Int32 {
        await_child(id)
        return exitStatus ?? 1
    }

    /// Kills a detached program and the processes that it has started.
    package func killAll() { status.withLock { if $0 == nil { kill(-id, SIGKILL) } } }

    /// Asks the program twice to end, and then kills it.
    ///
    /// - Parameter timeout: how long to wait after the first SIGTERM.
    package func end(within timeout: Duration) async {
        for (signal, timeout) in [(SIGTERM, timeout), (SIGTERM, Self.endTimeout), (SIGKILL, Self.endTimeout)] {
            status.withLock { if $0 == nil { kill(id, signal) } }
            if (try? await exitStatus(within: timeout)) != nil { break }
        }
    }
}
