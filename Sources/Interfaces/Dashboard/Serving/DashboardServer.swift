// The web page of a node and its `/metrics`: an HTTP server that shows answers (docs/guides/dashboard.md).

import ClusterModel
import Glibc
import Hummingbird
import HummingbirdCore
import HummingbirdTLS
package import Logging
import NIOCore
import NIOSSL
import ServiceLifecycle

/// Writes the commands in a text with the program's name.
package typealias Spelling = @Sendable (String) -> String

/// Where to serve, and whom.
package struct DashboardSettings: Sendable {
    package var host: String
    /// What others write for `host` where that means all addresses of the machine; nil: the same.
    package var shownHost: String?
    /// 0 lets the system choose.
    package var port: Int
    package var rules: AccessRules
    /// PEM files; plain HTTP when nil.
    package var certificate: (chain: String, key: String)?
    /// What this program is called on its machine, in the commands that pages show.
    package var program = "node"
    /// Puts that name into errors and warnings.
    package var spell: Spelling = { $0 }
    /// Where the curve of the overview is kept for the next start; nil keeps nothing.
    package var curveFile: String?
    /// The interval between polls of the cluster while the dashboard is open. The load that open dashboards cause grows
    /// with the number of polls (docs/guides/dashboard.md#pages).
    package var interval = Duration.seconds(4)

    package init(host: String, port: Int, rules: AccessRules) {
        self.host = host
        self.port = port
        self.rules = rules
    }

    /// "http://127.0.0.1:7480".
    package var address: String { address(port: port) }

    func address(port: Int) -> String {
        let host = shownHost ?? host
        return "\(certificate == nil ? "http" : "https")://\(host.contains(":") ? "[\(host)]" : host):\(port)"
    }
}

/// The running server.
package final class DashboardServer: Sendable {
    /// "http://127.0.0.1:7480".
    package let address: String
    private let services: ServiceGroup
    private let serving: Task<Void, any Error>

    /// Connections at once; others wait.
    private static let connectionCount = 256
    private static let idleSeconds: Int64 = 120
    /// How long open dashboards and downloads have to end when the server shuts down.
    private static let shutdownTimeout = Duration.seconds(2)

    /// Returns when the port is open.
    ///
    /// - Parameters:
    ///   - api: the routes for programs.
    ///   - meter: counts their requests.
    package static func start(
        _ settings: DashboardSettings, _ answers: any Answers, api: [Route], meter: APIMeter, logger: Logger
    ) async throws(OperationError) -> DashboardServer {
        // What the server says of itself is for its authors.
        var logger = logger
        logger.logLevel = max(logger.logLevel, .warning)
        let file = settings.curveFile.map { RateFile(path: $0) }
        let feed = OverviewFeed(
            answers, interval: settings.interval, file: file, history: await file?.read() ?? RateHistory())
        let (ports, opened) = AsyncThrowingStream.makeStream(of: Int.self)
        let routes = Routes(answers: answers, feed: feed, settings: settings, api: api, meter: meter)
        let application = Application(
            router: routes.router(), server: try server(settings, routes.table),
            configuration: ApplicationConfiguration(
                address: .hostname(settings.host, port: settings.port),
                availableConnectionsDelegate: .maximum(connectionCount, logger: logger)),
            services: [feed], onServerRunning: { opened.yield($0.localAddress?.port ?? settings.port) }, logger: logger)
        let services = ServiceGroup(services: [application], logger: logger)
        let serving = Task {
            do {
                try await services.run()
                opened.finish()
            } catch {
                opened.finish(throwing: error)
                throw error
            }
        }
        do {
            for try await port in ports {
                return DashboardServer(address: settings.address(port: port), services, serving)
            }
        } catch {
            let reason: String = (error as? IOError).map { String(cString: strerror($0.errnoCode)) } ?? "\(error)"
            throw OperationError(
                "the dashboard cannot be served at \(settings.host):\(settings.port): \(reason)",
                hint: "choose another address or port with --http", kind: .configuration)
        }
        throw OperationError("the dashboard stopped during startup", kind: .configuration)
    }

    private init(address: String, _ services: ServiceGroup, _ serving: Task<Void, any Error>) {
        self.address = address
        self.services = services
        self.serving = serving
    }

    /// Closes the port. Requests that are open continue.
    package func closePort() async { await services.triggerGracefulShutdown() }

    /// Closes the port and ends what is open. Returns when nothing asks any more.
    package func stop() async {
        await closePort()
        let deadline = Task { [serving] in
            try await Task.sleep(for: Self.shutdownTimeout)
            serving.cancel()
        }
        defer { deadline.cancel() }
        _ = await serving.result
    }

    private static func server(_ settings: DashboardSettings, _ table: RouteTable) throws(OperationError)
        -> HTTPServerBuilder
    {
        let plain = HTTPServerBuilder { responder in
            WatchedConnection(
                base: HTTP1Channel(responder: responder, configuration: .init(idleTimeout: .seconds(idleSeconds))),
                outlivesCaller: { table.route(of: $0)?.outlivesCaller == true })
        }
        guard let certificate = settings.certificate else { return plain }
        do {
            let chain = try NIOSSLCertificate.fromPEMFile(certificate.chain).map(NIOSSLCertificateSource.certificate)
            let key = try NIOSSLPrivateKey(file: certificate.key, format: .pem)
            return try .tls(
                plain, tlsConfiguration: .makeServerConfiguration(certificateChain: chain, privateKey: .privateKey(key))
            )
        } catch {
            throw OperationError(
                "the dashboard's certificate cannot be used: \(error)",
                hint: "[http] certificate and key must be PEM files: \(certificate.chain), \(certificate.key)",
                kind: .configuration)
        }
    }
}
