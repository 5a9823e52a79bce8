// Asks whether a node answers at a data directory.

import GRPCCore
import GRPCNIOTransportHTTP2
import Glibc
import Wire

package enum AdminProbe {
    /// The process id of the node that answers there; nil when none does within two seconds.
    package static func processID(dataDirectory: String) async -> UInt32? {
        let socket = dataDirectory + "/node.sock"
        // Much cheaper than a client that fails to connect.
        guard access(socket, F_OK) == 0 else { return nil }
        do {
            let transport = try HTTP2ClientTransport.Posix(
                target: .unixDomainSocket(path: socket), transportSecurity: .plaintext)
            return try await GRPCClient(transport: transport).use { client in
                var options = CallOptions.defaults
                options.timeout = .seconds(2)
                options.waitForReady = false
                return try await Ocr_V1_Admin.Client(wrapping: client).ping(.init(), options: options).pid
            }
        } catch {
            return nil
        }
    }
}
