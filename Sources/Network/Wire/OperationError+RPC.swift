// How a refusal travels from the node to a command: code, message and hint, and the exit code
// (docs/reference/cli.md#exit-codes).

import ClusterModel
public import GRPCCore

// A handler throws the error as it is: it becomes a gRPC status with metadata.
extension OperationError: RPCErrorConvertible {
    public var rpcErrorCode: RPCError.Code {
        switch kind {
        case .refused: .failedPrecondition
        case .badUsage: .invalidArgument
        case .unavailable: .unavailable
        case .failed, .notFound, .incomplete, .configuration, .harmless:
            switch code {
            case "not-found", Failure.Code.sourceMissing.name: .notFound
            case Failure.Code.sourceUnreadable.name: .permissionDenied
            default: .unknown
            }
        }
    }

    public var rpcErrorMessage: String { message }

    public var rpcErrorMetadata: Metadata {
        var metadata: Metadata = [:]
        metadata.addString(code, forKey: "error-code")
        metadata.addString(String(kind.exitStatus), forKey: "error-exit")
        metadata.addBinary(Array(hint.utf8), forKey: "error-hint-bin")
        return metadata
    }

    public var rpcErrorCause: (any Error)? { nil }

    /// Reads what a node sent; nil when the error did not come from a handler (the connection failed, …).
    package init?(sent error: RPCError) {
        guard let code = error.metadata[stringValues: "error-code"].first(where: { _ in true }) else { return nil }
        let exitCode = error.metadata[stringValues: "error-exit"].first(where: { _ in true }).flatMap(Int32.init)
        let hint = error.metadata[binaryValues: "error-hint-bin"].first(where: { _ in true }) ?? []
        let kind: Kind = code == "not-found" ? .notFound : Kind(exitStatus: exitCode ?? 1)
        self.init(error.message, hint: String(decoding: hint, as: UTF8.self), kind: kind, code: code)
    }
}
