// Where a node listens for its peers.

import ClusterModel
import Glibc
import NodeSupport
import Transport

/// The configured address, or the default one.
struct ListenAddress {
    let endpoint: Endpoint
    /// A node alone on its machine takes another port when the usual one is taken: nobody has to find it.
    let mayChoosePort: Bool

    /// Ports that are tried when any will do.
    static let attemptLimit: Int = 32

    static func choose(_ options: NodeOptions, seeds: [Endpoint]) async throws -> ListenAddress {
        if let text = options.listen {
            do throws(TransportFailure) {
                // Port 0, "any free one", is no address of a node, only one to listen at.
                let isAnyPort = text.hasSuffix(":0")
                let endpoint: Endpoint = try await AddressWatch.resolve(
                    isAnyPort ? String(text.dropLast(2)) : text, port: Cluster.defaultPort)
                return ListenAddress(
                    endpoint: isAnyPort ? endpoint.with(port: 0) : endpoint, mayChoosePort: false)
            } catch {
                throw OperationError("--listen \(text): \(error.message)", hint: error.hint, kind: .configuration)
            }
        }
        let keyPath = options.keyFile ?? ClusterFiles.defaultKeyPath(in: options.dataDirectory)
        let hasKey = access(keyPath, F_OK) == 0 || ClusterFiles.hasKeyring(directory: options.dataDirectory)
        guard hasKey || !options.seeds.isEmpty else {
            return ListenAddress(endpoint: Endpoint(ipv4: 0x7F00_0001, port: Cluster.defaultPort), mayChoosePort: true)
        }
        return ListenAddress(
            endpoint: HostAddress.everyInterface(port: Cluster.defaultPort, seeds: seeds), mayChoosePort: false)
    }

    /// Opens the same port for TCP and for UDP, and starts the server.
    ///
    /// - Throws: `OperationError` if either cannot be opened.
    func bind(
        makeSocket: (Endpoint) throws(TransportFailure) -> DatagramSocket = DatagramSocket.init(endpoint:),
        makeServer: (Endpoint) throws(TransportFailure) -> PeerServer
    ) async throws -> (server: PeerServer, socket: DatagramSocket, bound: Endpoint) {
        var wanted = endpoint
        var attempt: Int = 1
        while true {
            var server: PeerServer?
            do throws(TransportFailure) {
                let made = try makeServer(wanted)
                let bound = try await made.start()
                server = made
                return (made, try makeSocket(bound), bound)
            } catch {
                await server?.stop()
                // The kernel chooses a port that is free for TCP, whoever has it for UDP.
                let mayRetry = wanted.port == 0 ? error.kind == .addressInUse : mayChoosePort
                guard mayRetry, attempt < Self.attemptLimit else {
                    throw OperationError(error.message, hint: error.hint)
                }
            }
            wanted = endpoint.with(port: 0)
            attempt += 1
        }
    }
}
