// The routes for programs, which share the dashboard's port and access rules.

import Hummingbird
import NIOCore

/// Answers everything under `/v1`, and the three paths that need no token.
package protocol ProgramInterface: Sendable {
    /// - Parameter role: what the caller may do; the implementation checks it.
    func respond(to request: Request, as role: Role, over connection: any Channel) async -> Response
}

enum ProgramPaths {
    /// For load balancers, supervisors and client generators. They reveal nothing of the cluster's work.
    static let open: Set<String> = ["/healthz", "/readyz", "/openapi.json"]

    static func contains(_ path: String) -> Bool { path == "/v1" || path.hasPrefix("/v1/") || open.contains(path) }
}
