// A server that runs beside the admin socket and answers through it. The node does not know which.

import Logging
import NodeEngine
import NodeSupport

/// A running front end.
package protocol FrontEnd: Sendable {
    /// Closes its port and stops its own work. Open requests continue: one may be following this node's drain.
    func closePort() async
    /// Ends the open requests, and returns when nothing asks any more.
    func stop() async
}

/// Starts a front end; returns when its port is open.
package typealias FrontEndFactory = @Sendable (FrontEndParts) async throws -> any FrontEnd

/// What a front end may use of its node besides the admin socket.
package struct FrontEndParts: Sendable {
    package let options: NodeOptions
    /// The admin socket, which opens later than the front end.
    package let socketPath: String
    package let engine: NodeEngine
    package let service: AdminService
    package let logger: Logger

    package init(options: NodeOptions, socketPath: String, engine: NodeEngine, service: AdminService, logger: Logger) {
        self.options = options
        self.socketPath = socketPath
        self.engine = engine
        self.service = service
        self.logger = logger
    }
}
