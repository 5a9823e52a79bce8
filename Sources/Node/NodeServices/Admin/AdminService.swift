// The admin interface of a node: gRPC over the Unix socket in its data directory (Protos/admin.proto).
//
// Questions go to `ClusterQuestions`. Changes go through `ClusterChanges`, `Admissions` and `BatchSinks`.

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
    package let questions: ClusterQuestions
    package let drainControl: DrainControl
    package let admissions: Admissions
    let resolver: SourceResolver

    package init(admissions: Admissions, drainControl: DrainControl, resolver: SourceResolver) {
        questions = admissions.questions
        self.admissions = admissions
        self.drainControl = drainControl
        self.resolver = resolver
        drainControl.connect(sinks)
    }

    package var stores: RemoteStores { admissions.stores }
    package var sinks: BatchSinks { admissions.sinks }
    package var webhooks: Webhooks { Webhooks(changes: changes) }
    var changes: ClusterChanges { own.changes }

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
}
