// The node's log. Lines go through a bounded queue to a thread of their own, so a pipe that nobody reads or a disk that hangs
// holds up nothing else. What does not fit, or cannot be written, is counted, and the log says so where the gap is.

import ClusterModel
import Logging
import Synchronization
import SystemSupport

/// Writes the log of this process.
///
/// `@unchecked Sendable`: everything mutable is touched only between `lock` and `unlock` of `condition`.
package final class NodeLog: @unchecked Sendable {

    /// Lines that this process has not logged.
    package static let droppedLines = Tally()
    /// How long an exiting process waits for its last lines.
    private static let flushTimeout = Duration.seconds(2)
    private static let label = "node"

    package let format: LogFormat
    private let condition = MonotonicCondition()
    private var buffer = LogBuffer()
    private var isWriting = false

    /// Starts the thread, which runs until the process exits.
    package init(_ output: LogOutput, format: LogFormat = .text) {
        self.format = format
        OSThread.start("log") { [self] in run(output) }
    }

    /// A logger that never waits for the log's destination.
    package var logger: Logger { logger { [self] in append($0, isLast: false) } }

    /// A logger for the lines that say why the process exits: they are never dropped.
    package var lastLogger: Logger { logger { [self] in append($0, isLast: true) } }

    /// Waits, within a limit, until all lines are written.
    ///
    /// - Parameter lastWords: why the process exits.
    package func flush(lastWords: String? = nil) {
        if let lastWords { append(lastWords + "\n", isLast: true) }
        let deadline = ContinuousClock.now + Self.flushTimeout
        condition.withLock { while isWriting || !buffer.isEmpty, condition.wait(until: deadline) {} }
    }

    private func logger(_ take: @escaping @Sendable (String) -> Void) -> Logger {
        Logger(label: Self.label) { [format] in LineLogHandler(label: $0, format: format, take: take) }
    }

    private func append(_ line: String, isLast: Bool) {
        condition.lock()
        let isKept = buffer.append(line, isLast: isLast)
        condition.broadcast()
        condition.unlock()
        if !isKept { Self.droppedLines.add(1) }
    }

    // MARK: On the thread

    private func run(_ output: LogOutput) {
        var missing = 0
        var isReopenFailing = false
        while true {
            let entries = next()
            do throws(OperationError) {
                try output.followRotation()
                isReopenFailing = false
            } catch {
                if !isReopenFailing { _ = output.write(warning("\(error.message); continuing in the old file")) }
                isReopenFailing = true
            }
            for entry in entries {
                missing += entry.droppedBefore
                if missing > 0,
                    output.write(warning("\(missing) log lines were dropped: the log was blocked or full"))
                {
                    missing = 0
                }
                guard !output.write(entry.text) else { continue }
                missing += 1
                Self.droppedLines.add(1)
            }
        }
    }

    private func next() -> [LogBuffer.Entry] {
        condition.lock()
        defer { condition.unlock() }
        isWriting = false
        condition.broadcast()
        while buffer.isEmpty { condition.wait() }
        isWriting = true
        return buffer.takeAll()
    }

    /// A line about the log itself, in the format of all others.
    private func warning(_ message: String) -> String {
        let line = Mutex("")
        logger { text in line.withLock { $0 = text } }.warning("\(message)")
        return line.withLock { $0 }
    }
}
