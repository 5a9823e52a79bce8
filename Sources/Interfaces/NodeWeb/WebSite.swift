// What a running node does over HTTP: it delivers webhooks and, with `--http`, serves the dashboard and the API.

import Dashboard
import Logging
import NodeServices
import NodeSupport
import OCRClient
import Operations
import SystemSupport

/// The front end of a running node.
package struct WebSite: FrontEnd {
    private struct Served {
        let server: DashboardServer
        let connection: Task<Void, Never>
        let api: API
    }

    private let webhooks: Task<Void, Never>
    private let served: Served?

    /// Returns when the port is open; what is asked there waits until the admin socket is.
    ///
    /// - Parameters:
    ///   - settings: nil opens no port.
    ///   - configuration: the bytes of the configuration file.
    package static func start(
        _ settings: DashboardSettings?, _ rules: CallerRules, configuration: [UInt8], environment: [String: String],
        _ node: HostNode
    ) async throws -> WebSite {
        var context = OperationContext(
            dataDirectory: .success(Array(node.options.dataDirectory.utf8)), configurationFile: nil,
            environment: environment, program: settings?.program ?? "node", report: { _ in })
        context.pinnedConfiguration = configuration
        var served: Served?
        if let settings { served = try await serve(settings, rules, context, node) }
        let sender = WebhookSender(
            webhooks: node.webhooks, client: node.storeClient, context: context, logger: node.logger)
        return WebSite(webhooks: Task { await sender.run() }, served: served)
    }

    private static func serve(
        _ settings: DashboardSettings, _ rules: CallerRules, _ context: OperationContext, _ node: HostNode
    ) async throws -> Served {
        var settings: DashboardSettings = settings
        if settings.rules.admitsOwner {
            let directory: String = node.options.dataDirectory
            do {
                settings.rules.tokens = try await BlockingQueue("tokens").run { try WebAccess.tokens(in: directory) }
            } catch {
                node.logger.warning("only this user and root can open the dashboard: \(error)")
            }
        }
        let (admin, connection) = try NodeClient.attach(toSocket: node.socketPath)
        var isServing: Bool = false
        defer { if !isServing { connection.cancel() } }
        let api = try await API(node, rules: rules, context: context, admin: admin)
        let server = try await DashboardServer.start(
            settings, api.answers, api: api.routes, meter: api.meter, logger: node.logger)
        node.logger.info("the dashboard is at \(server.address)")
        isServing = true
        return Served(server: server, connection: connection, api: api)
    }

    package func closePort() async {
        webhooks.cancel()
        await served?.server.closePort()
        await served?.api.stopWorkers()
    }

    package func stop() async {
        await closePort()
        await served?.server.stop()
        // Not gracefully: see `GRPCClient.use`.
        served?.connection.cancel()
    }
}
