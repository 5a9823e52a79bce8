// The admin interface of a node: gRPC over the Unix socket in its data directory (Protos/admin.proto).
//
// Questions go to `ClusterQuestions`. Changes are here: they go through the step loop and are answered after their commit.

internal import ClusterModel
internal import Coordination
package import GRPCCore
internal import Ledger
internal import ObjectStorage
package import Wire

/// Serves the commands of this machine.
package struct AdminService: Ocr_V1_Admin.SimpleServiceProtocol {
    let questions: ClusterQuestions
    let drainControl: DrainControl
    let stores: RemoteStores
    let sinkIndexes: SinkIndexes
    let sinkKeeper = SinkKeeper()
    /// Whether a fallback engine takes pages of a language.
    let mayRead: @Sendable (_ language: String, _ reader: String) -> Bool
    let foreignLanguages = ForeignLanguages()

    /// What this node itself answers.
    var own: NodeAnswers { questions.own }
    var facts: NodeFacts { own.facts }
    var loop: StepLoop { own.loop }
    var departure: Departure { own.departure }
    var cluster: ClusterReference { own.cluster }

    package func ping(
        request: Ocr_V1_PingRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_PingResponse {
        var response = Ocr_V1_PingResponse()
        response.nodeID = facts.id.description
        response.nodeName = facts.name
        response.version = NodeFacts.version
        response.pid = UInt32(bitPattern: facts.processID)
        return response
    }

    // MARK: Changes

    /// Has the core change something; answered after the commit.
    func reply(_ make: @Sendable (RequestID) -> CoordinatorInput) async throws -> CoordinatorReply {
        try await Self.answer(of: loop.order(make))
    }

    static func answer(of reply: StepLoop.Reply) async throws -> CoordinatorReply {
        do {
            return try await reply.value()
        } catch let error as LedgerError {
            throw AdminError(code: "ledger", message: error.message, hint: error.hint, exitCode: 1)
        }
    }
}
