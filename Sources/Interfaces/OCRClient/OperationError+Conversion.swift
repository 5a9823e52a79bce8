// From the errors of libraries and connections to the one that users see.

import ClusterConfiguration
import ClusterModel
import GRPCCore
import Results
import Submission
internal import Wire

extension OperationError {
    /// What a user is told of any error that an operation meets.
    package init(from error: any Error) {
        switch error {
        case let error as OperationError: self = error
        case let error as RPCError: self = OperationError(sent: error) ?? Self.connection(error)
        case let error as SubmissionError: self.init(error.message, hint: error.hint, kind: .refused)
        case let error as ExportError: self.init(error.message, hint: error.hint)
        case let error as ConfigurationError: self.init(error.message, hint: error.hint, kind: .configuration)
        default: self.init("\(error)")
        }
    }

    /// Whether an error comes from a broken connection, and not from the node.
    package static func isLostConnection(_ error: any Error) -> Bool {
        (error as? RPCError).map { $0.code == .unavailable && OperationError(sent: $0) == nil } ?? false
    }

    private static func connection(_ error: RPCError) -> OperationError {
        switch error.code {
        case .unavailable:
            OperationError(
                "the connection to the node was lost", hint: "check that it is still running: node status",
                kind: .unavailable)
        case .deadlineExceeded: OperationError("the node did not respond in time", kind: .incomplete)
        case .unimplemented: OperationError("the node runs a version that does not support this command")
        default: OperationError("the node returned an error: \(error.message)")
        }
    }
}
