// What a running node says of itself, asked over one connection that stays open. Tests poll a state until it
// has come: to start the command each time would take more of the machine than what they wait for.

import AdminCodec
import ClusterModel
import GRPCCore
import GRPCNIOTransportHTTP2
import Glibc
import Reports
import Results
import Synchronization
import Wire

/// Asks the node of a data directory. Outlives the node: one that is started again is asked over a new connection.
package final class NodeObserver: Sendable {
    private static let timeout = Duration.seconds(10)

    private let socket: String
    private let connection = Mutex<Connection?>(nil)

    package init(dataDirectory: String) { socket = dataDirectory + "/node.sock" }

    /// What `node status --json` prints; nil when no node answers within ten seconds.
    package func status() async -> String? {
        guard let connection = try? current() else { return nil }
        var options = CallOptions.defaults
        options.timeout = Self.timeout
        options.waitForReady = false
        do {
            let admin = Ocr_V1_Admin.Client(wrapping: connection.client)
            return StatusReport(try await admin.status(Ocr_V1_StatusRequest(), options: options)).json.line
        } catch {
            // A broken connection waits before it tries again: the next question makes another.
            self.connection.withLock { if $0 === connection { $0 = nil } }
            return nil
        }
    }

    /// A connection to the process that has the socket now; nil when there is none.
    private func current() throws -> Connection? {
        var facts = stat()
        guard lstat(socket, &facts) == 0 else { return nil }
        let birth = [Int(facts.st_ino), facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec]
        return try connection.withLock { connection in
            if let connection, connection.birth == birth { return connection }
            let new = try Connection(to: socket, birth: birth)
            connection = new
            return new
        }
    }
}

/// Is closed with the last reference to it.
private final class Connection: Sendable {
    let client: GRPCClient<HTTP2ClientTransport.Posix>
    /// What tells its socket from those of other processes at the same path.
    let birth: [Int]
    private let life: Task<Void, Never>

    init(to socket: String, birth: [Int]) throws {
        let client = GRPCClient(
            transport: try HTTP2ClientTransport.Posix(
                target: .unixDomainSocket(path: socket), transportSecurity: .plaintext))
        self.client = client
        self.birth = birth
        life = Task { try? await client.runConnections() }
    }

    deinit { life.cancel() }
}
