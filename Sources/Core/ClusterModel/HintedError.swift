// A generic error for users, with a message that says what is wrong and a hint that says what to do next.

/// Why something was refused or broke off. Callers treat errors of one `Topic` unlike those of another, by exit code for
/// example: each has a name of its own (`SubmissionError`, `ExportError`, `SinkError`), and all are this type.
package struct HintedError<Topic>: Error, Hashable, CustomStringConvertible {
    package let message: String
    /// Empty if there is nothing to say.
    package let hint: String

    package init(_ message: String, hint: String = "") {
        self.message = message
        self.hint = hint
    }

    package var description: String { hint.isEmpty ? message : "\(message); \(hint)" }
}
