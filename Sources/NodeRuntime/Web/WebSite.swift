// The web page of a running node: its server, and the connection over which it asks.

internal import ClusterModel
internal import Dashboard
internal import GRPCCore
internal import GRPCNIOTransportHTTP2
internal import Logging
internal import Wire

struct WebSite: Sendable {
    private let dashboard: DashboardServer
    private let connection: Task<Void, Never>
    private let pictures: PictureSource

    /// Above the largest result with all that surrounds it.
    private static let messageByteLimit = Limits.resultByteCount + (4 << 20)

    /// Returns when the port is open; what is asked there waits until the admin socket is.
    ///
    /// - Parameter own: see `AdminAnswers`.
    /// - Returns: nil where no page is wanted.
    /// - Throws: `NodeFailure`.
    static func start(
        _ options: NodeOptions, socketPath: String, machine: MachineGauges, pictures: PictureSource,
        own: @escaping @Sendable () async throws -> Ocr_V1_NodeStatus, logger: Logger
    ) async throws -> WebSite? {
        guard let settings = options.web else { return nil }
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
            client: .init(wrapping: client), machine: machine, pictures: pictures,
            configurationFile: options.configurationFile, own: own)
        do {
            let dashboard = try await DashboardServer.start(settings, answers, logger: logger)
            logger.info("the dashboard is at \(dashboard.address)")
            return WebSite(dashboard: dashboard, connection: connection, pictures: pictures)
        } catch {
            connection.cancel()
            throw NodeFailure(error.message, hint: error.hint, exitCode: 78)
        }
    }

    func stop() async {
        await pictures.stop()
        await dashboard.stop()
        // Not gracefully: see `GRPCClient.use`.
        connection.cancel()
    }
}
