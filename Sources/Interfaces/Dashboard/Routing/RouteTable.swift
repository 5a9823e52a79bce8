// The one dispatcher for `/api`, `/metrics` and the routes for programs.

import ClusterModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore

/// Who a path is for, which decides how its arguments are read and how its errors look.
enum Audience {
    /// `/api` and `/metrics`: unknown, empty and repeated parameters are ignored, and an error is `{error, hint}`.
    case dashboard
    /// `/v1` and `openPaths`: those parameters are refused, and an error is a problem document.
    case programs

    /// For load balancers, supervisors and client generators. They need no token, and reveal nothing of the cluster's work.
    static let openPaths: Set<String> = ["/healthz", "/readyz", "/openapi.json"]

    /// Nil for the pages and their assets.
    init?(of path: String) {
        switch path.split(separator: "/").first {
        case "api", "metrics": self = .dashboard
        default:
            guard path == "/v1" || path.hasPrefix("/v1/") || Self.openPaths.contains(path) else { return nil }
            self = .programs
        }
    }

    func response(to error: OperationError) -> Response { self == .dashboard ? error.complaint() : error.problem }
}

/// Finds a request's route, checks the caller and the arguments, and turns errors into responses.
struct RouteTable: Sendable {
    private typealias Match = (route: Route, path: [(String, [UInt8])])

    let routes: [Route]
    let spell: Spelling
    /// See `Answers.explain`.
    let explain: @Sendable (any Error) -> OperationError

    /// The routes of a path, whatever their methods.
    private func matches(of path: String) -> [Match] {
        var segments: [Substring] = path.split(separator: "/", omittingEmptySubsequences: false)
        if Audience(of: path) == .dashboard { segments = [""] + segments.filter { !$0.isEmpty } }
        return routes.compactMap { route in route.match(segments).map { (route, $0) } }
    }

    /// The route that answers a request, if any.
    func route(of request: HTTPRequest) -> Route? {
        matches(of: URI(request.path ?? "").path).first { $0.route.methods.contains(request.method) }?.route
    }

    func respond(to request: Request, for audience: Audience, as role: Role, over connection: any Channel) async
        -> Response
    {
        let matches: [Match] = matches(of: request.uri.path)
        guard let (route, path) = matches.first(where: { $0.route.methods.contains(request.method) }) else {
            let allowed: String = matches.flatMap(\.route.methods).map(\.rawValue).joined(separator: ", ")
            var response: Response = audience.response(
                to: matches.isEmpty || audience == .dashboard
                    ? .notFound("there is no such route", hint: "see /openapi.json")
                    : .refused("method-not-allowed", "this route takes \(allowed)"))
            if !matches.isEmpty { response.headers[.allow] = allowed }
            return response
        }
        do {
            if route.role == .operating { try role.requireOperator() }
            let call = try await Call(request, route, path: path, role: role, connection: connection, spell: spell)
            var response: Response = try await route.handle(call).warning(
                call.ignored.map { "an unknown or repeated parameter was ignored: \($0)" })
            if let name = Response.warningName {
                response.headers[values: name] = response.headers[values: name].map(spell)
            }
            if case .media(let types) = route.reply, !types.isEmpty, request.headers[.accept] == Route.Reply.bytes {
                response.headers[.contentType] = Route.Reply.bytes
            }
            return response
        } catch {
            return audience.response(to: explain(error).spelled(by: spell))
        }
    }
}

extension Role {
    /// Throws for a caller who may only read.
    package func requireOperator() throws(OperationError) {
        guard self == .operating else {
            throw .refused("forbidden", "your token is read-only", hint: "`node http-token` prints the operator token")
        }
    }
}
