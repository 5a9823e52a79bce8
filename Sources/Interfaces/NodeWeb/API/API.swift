// The HTTP API of a node (docs/guides/api.md).

import ClusterModel
import Dashboard
import HTTPTypes
import Hummingbird
import NIOCore
import NodeCluster
import NodeEngine
import NodeServices
import NodeSupport
import OCRClient
import Operations
import Results
import SystemSupport
import WorkerPool

/// What the handlers of all routes share.
struct API: Sendable {
    let service: AdminService
    let context: OperationContext
    let rules: CallerRules
    let admin: AdminClient
    let answers: AdminAnswers
    let uploads: Uploads
    let incoming: IncomingFiles
    let workers: VerifyWorkers
    let meter: APIMeter
    /// How the workers are started that put PDFs together.
    let assemblers: WorkerPoolConfiguration

    // Together they leave some of the server's 256 connections to the dashboard and the probes.
    /// Requests with files, and submissions.
    let transfers = Permits(96, of: "uploads and recognitions")
    /// Long polls, lists and remote commands.
    let queries = Permits(112, of: "queries")
    /// Each is a child process.
    let documents = Permits(16, of: "document downloads")

    private static let readinessTimeout: Duration = .seconds(1)

    init(
        _ node: FrontEndParts, rules: CallerRules, context: OperationContext, admin: AdminClient,
        answers: AdminAnswers
    ) async throws {
        (service, self.rules, self.context, self.admin, self.answers) = (node.service, rules, context, admin, answers)
        uploads = node.engine.sources.uploads
        incoming = try await IncomingFiles(in: node.options.dataDirectory, byteLimit: node.options.workers.limits.bytes)
        workers = VerifyWorkers(
            aheadOf: node.options.workers, node: node.engine.facts.id, resolver: node.engine.sources.resolver)
        meter = APIMeter(slots: node.options.workers.slots)
        assemblers = node.options.workers
    }

    /// Ends the recognitions in progress, and refuses later ones.
    func stopWorkers() async { await BlockingQueue("stop-api").run { [workers] in workers.stop() } }

    var healthy: Response { JSONValue.object([("status", .text("ok"))]).response() }

    func readiness() async throws -> Response {
        if service.departure.isUnderWay { throw Self.leaving }
        guard service.loop.failing == nil else { throw Self.notReady("its ledger cannot be written") }
        guard service.cluster.value?.joinProblem == nil else { throw Self.notReady("it has not joined its cluster") }
        guard (try? await admin.within(Self.readinessTimeout).ping()) != nil else {
            throw Self.notReady("it is starting")
        }
        return healthy
    }

    /// Answers a request that brings files. A drain waits until its response is sent, and a leaving node takes none.
    func serving(_ respond: () async throws -> Response) async throws -> Response {
        guard let running = service.departure.beginRequest() else { throw Self.leaving }
        var response: Response = try await respond()
        response.body = ResponseBody(contentLength: response.body.contentLength) { [body = response.body] writer in
            defer { withExtendedLifetime(running) {} }
            try await body.write(writer)
        }
        return response
    }

    private static let leaving: OperationError = notReady("it is draining or stopping")

    private static func notReady(_ reason: String) -> OperationError {
        OperationError(
            "the node is not ready: \(reason)", hint: "use another node", kind: .unavailable, code: "not-ready")
    }
}
