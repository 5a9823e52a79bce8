// A server that runs beside the admin socket and answers through it. The node does not know which.

/// A running front end.
package protocol FrontEnd: Sendable {
    /// Closes its port and stops its own work. Open requests continue: one may be following this node's drain.
    func closePort() async
    /// Ends the open requests, and returns when nothing asks any more.
    func stop() async
}

/// Starts a front end; returns when its port is open.
package typealias FrontEndFactory = @Sendable (HostNode) async throws -> any FrontEnd
