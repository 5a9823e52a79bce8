// The admin interface of a node: gRPC over the Unix socket in its data directory (Protos/admin.proto).
//
// Questions go to `ClusterQuestions`. Changes go through `ClusterChanges`, `Admissions` and `BatchSinks`.

import ClusterModel
import GRPCCore
import NodeCluster
import NodeEngine
import NodeSupport
import Wire

/// Serves the commands of this machine.
package struct AdminService: Ocr_V1_Admin.SimpleServiceProtocol, ClusterUser {
    package let drainControl: DrainControl
    package let admissions: Admissions

    /// Makes the services of a node around its engine.
    package init(_ engine: NodeEngine) throws(OperationError) {
        do throws(LedgerError) {
            admissions = Admissions(sinks: BatchSinks(try NodeAnswers(engine)))
        } catch {
            throw OperationError(ledger: error)
        }
        drainControl = DrainControl(admissions.sinks)
    }

    var questions: ClusterQuestions { sinks.questions }
    package var sinks: BatchSinks { admissions.sinks }

    /// What this node itself answers.
    package var own: NodeAnswers { questions.own }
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
}
