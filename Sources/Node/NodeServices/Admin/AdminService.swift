// The admin interface of a node: gRPC over the Unix socket in its data directory (Protos/admin.proto).
//
// Questions go to `ClusterQuestions`. Changes are here: they go through the step loop and are answered after their commit.

import ClusterModel
import Coordination
import GRPCCore
import ImageSources
import Ledger
import NodeCluster
import NodeEngine
import NodeSupport
import ObjectStorage
import Wire

/// Serves the commands of this machine.
package struct AdminService: Ocr_V1_Admin.SimpleServiceProtocol {
    let questions: ClusterQuestions
    package let drainControl: DrainControl
    package let stores: RemoteStores
    let sinkIndexes: SinkIndexes
    let resolver: SourceResolver
    package let sinkKeeper = SinkKeeper()
    /// Whether a fallback engine takes pages of a language.
    package let mayRead: @Sendable (_ language: String, _ reader: String) -> Bool
    let foreignLanguages = ForeignLanguages()

    package init(
        questions: ClusterQuestions, drainControl: DrainControl, stores: RemoteStores, sinkIndexes: SinkIndexes,
        resolver: SourceResolver, mayRead: @escaping @Sendable (_ language: String, _ reader: String) -> Bool
    ) {
        self.questions = questions
        self.drainControl = drainControl
        self.stores = stores
        self.sinkIndexes = sinkIndexes
        self.resolver = resolver
        self.mayRead = mayRead
    }

    /// What this node itself answers.
    package var own: NodeAnswers { questions.own }
    package var facts: NodeFacts { own.facts }
    package var loop: StepLoop { own.loop }
    package var departure: Departure { own.departure }
    package var cluster: ClusterReference { own.cluster }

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
            throw OperationError(error.message, hint: error.hint, code: "ledger")
        }
    }
}
