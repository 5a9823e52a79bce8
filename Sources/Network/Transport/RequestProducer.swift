// Ends the writing of a streaming request before gRPC closes its stream.
//
// When the response arrives early, grpc-swift closes the stream without awaiting the producer. A write that is under way then
// reaches a closed stream, which is a failed assertion in debug builds.

internal import Synchronization

/// The producer of one request.
final class RequestProducer: Sendable {
    private let state: Mutex<(task: Task<Void, any Error>?, isStopped: Bool)> = Mutex((nil, false))

    /// Runs the code that writes the messages, unless `stop` has been called.
    func run(_ body: @escaping @Sendable () async throws -> Void) async throws {
        let task: Task<Void, any Error>? = state.withLock { state in
            if !state.isStopped { state.task = Task(operation: body) }
            return state.task
        }
        guard let task else { throw CancellationError() }
        try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
    }

    /// Cancels the writing and awaits its end. The response handler must call this before it returns.
    func stop() async {
        let task: Task<Void, any Error>? = state.withLock { state in
            state.isStopped = true
            return state.task
        }
        task?.cancel()
        _ = await task?.result
    }
}
