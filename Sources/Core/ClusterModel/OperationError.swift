// The one error type that reaches users, whether through a command, the admin socket or HTTP.

/// Why an operation, or a node, did not do what it was asked to.
public struct OperationError: Error, Hashable, Sendable, Codable, CustomStringConvertible {
    /// What a front end decides by.
    public enum Kind: String, Hashable, CaseIterable, Sendable, Codable {
        /// Some or all of the work failed.
        case failed
        /// What was asked for does not exist.
        case notFound
        /// Work remains, or a deadline has passed.
        case incomplete
        /// A check refused it before anything was changed.
        case refused
        /// The request makes no sense.
        case badUsage
        /// Whoever has to answer does not, for now.
        case unavailable
        /// The configuration or the machine must be corrected.
        case configuration
        /// Worth reporting, but everything is safe.
        case harmless
    }

    public let kind: Kind
    /// A stable word for programs, such as "language-not-installed".
    public let code: String
    /// What is wrong, and where. One sentence without a full stop.
    public let message: String
    /// What to do next; empty if there is nothing to say.
    public let hint: String

    package init(_ message: String, hint: String = "", kind: Kind = .failed, code: String? = nil) {
        self.kind = kind
        self.code = code ?? (kind == .notFound ? "not-found" : kind == .badUsage ? "bad-usage" : kind.rawValue)
        self.message = URLPasswords.removed(from: message)
        self.hint = URLPasswords.removed(from: hint)
    }

    /// An error of the ledger, which refuses a second process.
    package init(ledger error: LedgerError) {
        self.init(error.message, hint: error.hint, kind: error.kind == .locked ? .refused : .failed)
    }

    public var description: String { hint.isEmpty ? message : "\(message); \(hint)" }

    /// Refused by a check before anything was changed.
    package static func refused(_ code: String, _ message: String, hint: String = "") -> OperationError {
        OperationError(message, hint: hint, kind: .refused, code: code)
    }

    /// What was asked for does not exist.
    package static func notFound(_ message: String, hint: String = "") -> OperationError {
        OperationError(message, hint: hint, kind: .notFound)
    }

    /// The request itself makes no sense.
    package static func badUsage(_ message: String, hint: String = "") -> OperationError {
        OperationError(message, hint: hint, kind: .badUsage)
    }
}

extension OperationError.Kind {
    /// The exit status of a command (docs/reference/cli.md#exit-codes). The admin protocol carries it, too.
    package var exitStatus: Int32 {
        switch self {
        case .harmless: 0
        case .failed, .notFound: 1
        case .incomplete: 2
        case .refused: 3
        case .badUsage: 64
        case .unavailable: 69
        case .configuration: 78
        }
    }

    /// The kind that another process has reported as a failure with this status.
    package init(exitStatus: Int32) {
        self = Self.allCases.first { $0 != .harmless && $0.exitStatus == exitStatus } ?? .failed
    }
}
