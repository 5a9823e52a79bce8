// The web page of a running node: its server, and the connection over which it asks.

import ClusterModel
import Dashboard
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import NodeEngine
import NodeServices
import NodeSupport
import Wire

/// The dashboard of a running node.
package struct WebSite: FrontEnd {
    private let dashboard: DashboardServer
    private let connection: Task<Void, Never>
    private let pictures: PictureSource

    /// Above the largest result with all that surrounds it.
    private static let messageByteLimit = Limits.resultByteCount + (4 << 20)

    /// Returns when the port is open; what is asked there waits until the admin socket is.
    ///
    /// - Parameter configurationFile: the absolute path that `--config` named, for downloads.
    package static func start(_ settings: DashboardSettings, configurationFile: String?, _ node: FrontEndParts)
        async throws -> WebSite
    {
        let (socketPath, engine, logger) = (node.socketPath, node.engine, node.logger)
        let pictures = PictureSource(
            beside: node.options.workers, node: engine.facts.id, resolver: engine.sources.resolver,
            batch: { try await node.answers.batch(named: $0).id })
        let service = MethodConfig(
            names: [MethodConfig.Name(service: Ocr_V1_Admin.descriptor.fullyQualifiedService)], waitForReady: true,
            maxResponseMessageBytes: messageByteLimit)
        let client = GRPCClient(
            transport: try HTTP2ClientTransport.Posix(
                target: .unixDomainSocket(path: socketPath), transportSecurity: .plaintext,
                config: .defaults {
                    $0.http2.targetWindowSize = 1 << 20
                    // The admin socket comes later than the page.
                    $0.backoff.max = .seconds(2)
                },
                serviceConfig: ServiceConfig(methodConfig: [service])))
        let connection = Task { _ = try? await client.runConnections() }
        let answers = AdminAnswers(
            client: .init(wrapping: client), machine: engine.gauges, pictures: pictures,
            configurationFile: configurationFile, own: { try await node.answers.ownStatus() })
        do {
            let dashboard = try await DashboardServer.start(settings, answers, logger: logger)
            logger.info("the dashboard is at \(dashboard.address)")
            return WebSite(dashboard: dashboard, connection: connection, pictures: pictures)
        } catch {
            connection.cancel()
            throw OperationError(error.message, hint: error.hint, kind: .configuration)
        }
    }

    package func stop() async {
        await pictures.stop()
        await dashboard.stop()
        // Not gracefully: see `GRPCClient.use`.
        connection.cancel()
    }
}
