// Stands before every address: whom it lets in is decided by `AccessRules`, what browsers may do with the answer by headers.

import ClusterModel
import Glibc
import HTTPTypes
import Hummingbird
import NIOCore

/// A request on its way.
struct VisitContext: RequestContext {
    var coreContext: CoreRequestContextStorage
    /// Over which the answer goes.
    let connection: any Channel

    init(source: Source) {
        coreContext = CoreRequestContextStorage(source: source)
        connection = source.channel
    }
}

struct Gate: RouterMiddleware {
    let settings: DashboardSettings
    let table: RouteTable
    let meter: APIMeter

    private var rules: AccessRules { settings.rules }

    private static let cookieSeconds = 90 * 86_400
    private static let formByteCount = 1_024
    /// IIIF viewers are pages of other sites.
    private static let viewerPaths: String = "/v1/iiif/"
    private static let stylePath = "/assets/style.css"
    /// Ends the address of a page to which the node itself has sent a browser (`form`). The page takes it away (main.js).
    private static let secondVisit = "visit=2"

    /// Scripts, styles, images and questions of this node only; nobody may frame its pages.
    private static let policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

    func handle(
        _ request: Request, context: VisitContext, next: (Request, VisitContext) async throws -> Response
    ) async throws -> Response {
        var response = try await answer(request, context, next)
        response.headers[.contentSecurityPolicy] = Self.policy
        response.headers[.xContentTypeOptions] = "nosniff"
        response.headers[.cacheControl] = "no-store"
        for (name, value) in [
            // With "no-referrer" browsers do not say either from where the form with the token comes.
            ("Referrer-Policy", "same-origin"), ("Cross-Origin-Resource-Policy", "same-origin"),
            ("Cross-Origin-Opener-Policy", "same-origin"),
        ] {
            Self.set(name, value, in: &response)
        }
        if Self.isFromViewer(request) {
            // Without `Access-Control-Allow-Credentials`, because only a bearer token counts.
            response.headers[.accessControlAllowOrigin] = "*"
            response.headers[.accessControlAllowHeaders] = "Authorization, Content-Type, Accept"
            Self.set("Cross-Origin-Resource-Policy", "cross-origin", in: &response)
        }
        return request.method == .head ? response.createHeadResponse() : response
    }

    /// Whether a page of another origin asks for a IIIF resource. Browsers send no `Origin` with a page's own GET.
    private static func isFromViewer(_ request: Request) -> Bool {
        request.uri.path.hasPrefix(viewerPaths) && [.get, .options].contains(request.method)
            && (request.headers[.origin] != nil || isFromElsewhere(request))
    }

    private static func set(_ name: String, _ value: String, in response: inout Response) {
        if let name = HTTPField.Name(name) { response.headers[name] = value }
    }

    private static func header(_ name: String, of request: Request) -> String? {
        HTTPField.Name(name).flatMap { request.headers[$0] }
    }

    private func answer(
        _ request: Request, _ context: VisitContext, _ next: (Request, VisitContext) async throws -> Response
    ) async throws -> Response {
        let isChange = request.method != .get && request.method != .head
        let audience = Audience(of: request.uri.path)
        if audience == .programs {
            let response: Response = await answerProgram(request, isChange: isChange, over: context.connection)
            if let route = table.route(of: request.head), route.role != nil, let operation = route.name {
                meter.note(operation, status: Task.isCancelled ? APIMeter.abandoned : response.status.code)
            }
            return response
        }
        // The form is sent to the page that somebody wanted to see.
        if isChange, request.uri.path != Routes.changePath { return await logIn(request) }
        let visit = visit(request, isChange: isChange, over: context.connection)
        let verdict = rules.judge(visit)
        if case .refused(let message, let hint) = verdict {
            return OperationError(message, hint: table.spell(hint), kind: .refused).complaint(status: .forbidden)
        }
        // The link that `node http-token` prints. It counts for those, too, who have come with another token before.
        let linked = isChange ? nil : request.uri.queryParameters.get("token")
        if let linked, rules.tokens?.role(of: linked) != nil {
            return welcome(linked, request)
        }
        if case .allowed(let role) = verdict {
            guard let audience else { return try await next(request, context) }
            return await table.respond(to: request, for: audience, as: role, over: context.connection)
        }
        if rules.admitsOwner, request.uri.path == Routes.metricsPath {
            return await table.respond(to: request, for: .dashboard, as: .reading, over: context.connection)
        }
        // What the page looks like that asks for a token.
        if request.uri.path == Self.stylePath, !isChange { return try await next(request, context) }
        guard !isChange, request.headers[.accept]?.contains("text/html") == true else {
            let failure = OperationError("a token is required", hint: "`node http-token` prints it", kind: .refused)
            return failure.spelled(by: table.spell).complaint(status: .unauthorized)
        }
        return form(for: request, isWrong: (linked ?? visit.token) != nil)
    }

    private func answerProgram(_ given: Request, isChange: Bool, over connection: any Channel) async -> Response {
        var head: HTTPRequest = given.head
        head.scheme =
            settings.certificate != nil || Self.header("X-Forwarded-Proto", of: given) == "https" ? "https" : "http"
        let request = Request(head: head, body: given.body)
        var visit = visit(request, isChange: isChange, over: connection)
        if Self.isFromViewer(request) {
            if request.method == .options { return Response(status: .noContent) }
            // Any site may ask, so neither a cookie nor the owner of the browser admits it.
            (visit.token, visit.isFromOwner, visit.isFromElsewhere) = (Self.bearerToken(of: request), false, false)
        }
        // Browsers send one of these with every change, and pages cannot remove them.
        visit.isFromProgram =
            visit.origin == nil && Self.header("Sec-Fetch-Site", of: request) == nil
            && request.cookies[Self.cookieName(for: request)] == nil
        switch rules.judge(visit) {
        case .allowed(let role): return await table.respond(to: request, for: .programs, as: role, over: connection)
        case .refused(let message, let hint):
            return OperationError.refused("forbidden", message, hint: table.spell(hint)).problem
        case .needsToken where Audience.openPaths.contains(request.uri.path):
            return await table.respond(to: request, for: .programs, as: .reading, over: connection)
        case .needsToken:
            return OperationError.refused(
                "unauthorized", visit.token == nil ? "a token is required" : "the token is invalid",
                hint: "send Authorization: Bearer TOKEN; `node http-token` prints the tokens"
            ).spelled(by: table.spell).problem
        }
    }

    private func visit(_ request: Request, isChange: Bool, over connection: any Channel) -> AccessRules.Visit {
        AccessRules.Visit(
            isChange: isChange, host: request.head.authority, origin: request.headers[.origin],
            token: Self.token(of: request), pageToken: Self.header("X-Page-Token", of: request),
            isFromElsewhere: Self.isFromElsewhere(request),
            isFromOwner: rules.admitsOwner && Self.isFromOwner(request, over: connection))
    }

    /// A proxy may run as root, but does not ask for itself.
    private static func isFromOwner(_ request: Request, over connection: any Channel) -> Bool {
        guard ["Forwarded", "X-Forwarded-For", "X-Real-IP"].allSatisfy({ header($0, of: request) == nil }),
            let client = connection.remoteAddress, let server = connection.localAddress,
            let user = SocketOwner.user(of: client, connectedTo: server)
        else { return false }
        return user == 0 || user == geteuid()
    }

    /// Whether a page of another site asks, and not somebody who has followed a link. To browsers the other ports of a machine
    /// are the same site.
    private static func isFromElsewhere(_ request: Request) -> Bool {
        guard let site = header("Sec-Fetch-Site", of: request), site == "cross-site" || site == "same-site" else {
            return false
        }
        return header("Sec-Fetch-Mode", of: request) != "navigate"
            || header("Sec-Fetch-Dest", of: request) != "document"
    }

    private static func token(of request: Request) -> String? {
        bearerToken(of: request) ?? request.cookies[cookieName(for: request)]?.value
    }

    private static func bearerToken(of request: Request) -> String? {
        request.headers[.authorization].flatMap {
            $0.hasPrefix("Bearer ") ? String($0.dropFirst("Bearer ".count)) : nil
        }
    }

    /// Browsers give the cookies of a host to all of its ports: the nodes there would take each other's for their own.
    private static func cookieName(for request: Request) -> String {
        let port = request.head.authority?.split(separator: ":").last.flatMap { UInt16($0) }
        return port.map { "ocr_token_\($0)" } ?? "ocr_token"
    }

    /// Asks for a token.
    ///
    /// - Parameter isWrong: the visitor has one that opens nothing.
    private func form(for request: Request, isWrong: Bool) -> Response {
        var response = StaticFile.login(program: settings.program, isWrong: isWrong)
        let isSecond = request.uri.query?.split(separator: "&").contains { $0 == Self.secondVisit } ?? false
        if !isWrong, !isSecond {
            // Browsers keep the cookie back where a link of another site leads here. Sent on by this node they bring it.
            let address = Self.destination(of: request)
            let mark = address.contains("?") ? "&" : "?"
            Self.set("Refresh", "0; url=\(address)\(mark)\(Self.secondVisit)", in: &response)
        }
        return response
    }

    /// Takes the token of the form.
    private func logIn(_ request: Request) async -> Response {
        guard rules.isOwnForm(host: request.head.authority, origin: request.headers[.origin]),
            let body = try? await request.body.collect(upTo: Self.formByteCount)
        else {
            return OperationError("the token comes from another page", kind: .refused).complaint(status: .forbidden)
        }
        // A token has no letter that forms write differently. Some paste the whole link, or a space behind it.
        let form = String(buffer: body).replacing("+", with: "")
        guard form.hasPrefix("token="),
            let token = form.dropFirst("token=".count).split(separator: "token%3D").last.map({ String($0) }),
            rules.tokens?.role(of: token) != nil
        else { return StaticFile.login(program: settings.program, isWrong: true) }
        return welcome(token, request)
    }

    /// The folders between the pages and the path of a request.
    private static func depth(of request: Request) -> Int { max(0, request.uri.path.count { $0 == "/" } - 1) }

    /// The page that was asked for, without what is meant for this gate; the overview where it was none. Relative, because a
    /// proxy may serve the pages under a path.
    private static func destination(of request: Request) -> String {
        guard Routes.pages.contains(request.uri.path) else {
            return "./" + String(repeating: "../", count: depth(of: request))
        }
        let path: String = "." + request.uri.path
        let questions = (request.uri.query ?? "").split(separator: "&").filter {
            !$0.hasPrefix("token=") && $0 != secondVisit
        }
        return questions.isEmpty ? path : path + "?" + questions.joined(separator: "&")
    }

    /// Keeps the token in the browser and leads to the page that was asked for. Not by a redirect: a browser that comes from
    /// another site would follow it without the cookie.
    private func welcome(_ token: String, _ request: Request) -> Response {
        var response = Response(status: .ok, headers: [.contentType: "text/html; charset=utf-8"])
        // Without a path, browsers take the folder of the page, and so keep the token from what else a proxy serves.
        let path: String? = Self.depth(of: request) == 0 ? nil : "/"
        response.setCookie(
            Cookie(
                name: Self.cookieName(for: request), value: token, maxAge: Self.cookieSeconds, path: path,
                secure: settings.certificate != nil, httpOnly: true, sameSite: .strict))
        Self.set("Refresh", "0; url=\(Self.destination(of: request))", in: &response)
        return response
    }
}
