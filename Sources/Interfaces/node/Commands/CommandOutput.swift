// What commands write: results to standard output, everything else to standard error.

import ArgumentParser
import ClusterModel
import Glibc
import OCRClient
import Synchronization
import SystemPackage
import SystemSupport

/// Writes to the two streams.
enum Output {
    /// Serialises lines of threads that report at the same time; holds what is drawn as progress.
    private static let progress = Mutex<String>("")

    /// A result. A closed pipe ends the process quietly, as with other tools.
    static func result(_ text: String) { write(Array(text.utf8), to: STDOUT_FILENO) }

    static func resultLine(_ text: String) { result(text + "\n") }

    /// A JSON object on one line.
    static func resultLine(_ members: [(String, JSONValue)]) { resultLine(JSONValue.object(members).line) }

    static func result(_ bytes: [UInt8]) { write(bytes, to: STDOUT_FILENO) }

    /// A message on standard error, above the progress bar if there is one.
    static func message(_ text: String) {
        let text = ProgramName.spelled(text)
        progress.withLock { drawn in
            let clear = drawn.isEmpty ? "" : "\r\u{1B}[K"
            write(Array("\(clear)\(text)\n\(drawn)".utf8), to: STDERR_FILENO)
        }
    }

    /// Redraws the progress line; only for a terminal.
    static func draw(_ text: String) {
        progress.withLock { drawn in
            write(Array("\r\u{1B}[K\(text)".utf8), to: STDERR_FILENO)
            drawn = text
        }
    }

    /// Ends the progress line.
    static func endProgress() {
        progress.withLock { drawn in
            if !drawn.isEmpty { write(Array("\n".utf8), to: STDERR_FILENO) }
            drawn = ""
        }
    }

    static func failure(_ failure: OperationError) { message(text(of: failure)) }

    static func text(of failure: OperationError) -> String {
        let word = Terminal.usesColor(STDERR_FILENO) ? "\u{1B}[31merror:\u{1B}[0m" : "error:"
        return "\(word) \(failure.message)" + (failure.hint.isEmpty ? "" : "\n  hint: \(failure.hint)")
    }

    private static func write(_ bytes: [UInt8], to descriptor: CInt) {
        do throws(Errno) {
            try FileDescriptor(rawValue: descriptor).write(all: bytes)
        } catch {
            if descriptor == STDOUT_FILENO { exit(error == .brokenPipe ? 141 : 1) }
        }
    }
}

/// Runs a command: every error becomes a message and an exit code of docs/reference/cli.md#exit-codes. A command that has
/// said all it has to say throws its `ExitCode` itself.
func runCommand(_ command: inout any AsyncParsableCommand) async throws {
    signal(SIGPIPE, SIG_IGN)
    FileMask.makePrivate()
    do {
        try await command.run()
    } catch let code as ExitCode where code.isSuccess {
        return
    } catch  where !(error is ExitCode || error is CleanExit) {
        Output.endProgress()
        let failure = OperationError(from: error)
        Output.failure(failure)
        throw ExitCode(failure.kind.exitStatus)
    }
}
