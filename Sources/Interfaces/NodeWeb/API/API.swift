// The HTTP API of a node (docs/guides/api.md).

import ClusterModel
import Dashboard
import HTTPTypes
import Hummingbird
import NIOCore
import NodeServices
import NodeSupport
import OCRClient
import Operations
import Results
import SystemSupport
import WorkerPool

/// What the handlers of all routes share.
struct API: Sendable {
    let host: HostNode
    let context: OperationContext
    let rules: CallerRules
    let admin: AdminClient
    let answers: AdminAnswers
    let incoming: IncomingFiles
    let workers: VerifyWorkers
    let meter: APIMeter

    // Together they leave some of the server's 256 connections to the dashboard and the probes.
    /// Requests with files, and submissions.
    let transfers = Permits(96, of: "uploads and recognitions")
    /// Long polls, lists and remote commands.
    let queries = Permits(112, of: "queries")
    /// Each is a child process.
    let documents = Permits(16, of: "document downloads")

    private static let readinessTimeout: Duration = .seconds(1)

    init(_ node: HostNode, rules: CallerRules, context: OperationContext, admin: AdminClient) async throws {
        (host, self.rules, self.context, self.admin) = (node, rules, context, admin)
        answers = AdminAnswers(
            client: admin.within(AdminAnswers.timeout), host: node, pictures: PictureSource(node), context: context)
        incoming = try await IncomingFiles(
            in: node.options.dataDirectory, byteLimit: node.options.workers.limits.maximumBytes)
        workers = node.makePriorityWorkers()
        meter = APIMeter(slots: node.options.workers.slots)
    }

    /// Ends the pictures and recognitions in progress, and refuses later ones.
    func stopWorkers() async {
        await BlockingQueue("stop-api").run {
            for pool in [answers.pictures.workers, answers.pictures.recognisers, workers] { pool.stop() }
        }
    }

    var healthy: Response { JSONValue.object([("status", .text("ok"))]).response() }

    func readiness() async throws -> Response {
        if host.departure.isUnderWay { throw Self.leaving }
        if let problem = host.problem { throw Self.notReady(problem) }
        guard (try? await admin.within(Self.readinessTimeout).ping()) != nil else {
            throw Self.notReady("it is starting")
        }
        return healthy
    }

    /// Answers a request that brings files. A drain waits until its response is sent, and a leaving node takes none.
    func serving(_ respond: () async throws -> Response) async throws -> Response {
        guard let running = host.departure.beginRequest() else { throw Self.leaving }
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
