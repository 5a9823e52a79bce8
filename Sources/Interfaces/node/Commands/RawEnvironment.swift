// The environment and the terminal, as the system has them.

import ClusterModel
import Glibc

/// Variables of the environment as bytes.
enum RawEnvironment {
    static func value(_ name: String) -> [UInt8]? {
        guard let value = getenv(name) else { return nil }
        return UnsafeBufferPointer(start: value, count: strlen(value)).map { UInt8(bitPattern: $0) }
    }
}

/// The terminal that a command may have.
enum Terminal {
    /// Whether a stream is a terminal that can redraw lines.
    static func isInteractive(_ descriptor: CInt) -> Bool {
        guard isatty(descriptor) == 1 else { return false }
        return RawEnvironment.value("TERM").map { $0 != Array("dumb".utf8) } ?? false
    }

    /// Whether colours are wanted on a stream (NO_COLOR, https://no-color.org).
    static func usesColor(_ descriptor: CInt) -> Bool {
        isInteractive(descriptor) && (RawEnvironment.value("NO_COLOR")?.isEmpty ?? true)
    }

    /// Asks a question, and throws unless a person answers yes.
    ///
    /// - Parameters:
    ///   - action: what needs the confirmation, for the error where nobody can be asked.
    ///   - refusal: the error for any other answer.
    static func confirm(_ question: String, action: String, refusal: String) throws {
        guard isatty(STDIN_FILENO) == 1 else {
            throw OperationError("\(action) was not confirmed", hint: "add --yes", kind: .refused)
        }
        Output.message("\(question) [y/N]")
        guard ["y", "yes"].contains(readLine()?.lowercased()) else { throw OperationError(refusal, kind: .refused) }
    }

    /// Lines of the terminal at a stream; nil where it is none.
    static func height(_ descriptor: CInt) -> Int? {
        var size = winsize()
        guard ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_row > 0 else { return nil }
        return Int(size.ws_row)
    }

    /// Columns of the terminal at a stream; 100 where it is none.
    static func width(_ descriptor: CInt) -> Int {
        var size = winsize()
        guard ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return 100 }
        return Int(size.ws_col)
    }
}
