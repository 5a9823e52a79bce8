// What the server knows of each route, and the checked arguments of one request.

import ClusterModel
import FoundationEssentials
import HTTPTypes
import Hummingbird
import NIOCore
import NIOHTTPTypes
import Results

/// A row of the `RouteTable`.
package struct Route: Sendable {
    /// What a request carries.
    package enum Body: Sendable {
        case none
        /// A JSON object, whose members are arguments.
        case json([Schema.Field])
        /// One file, or a multipart form with one, whose other fields are parameters.
        case file
        /// The same, but a form may have many files.
        case files
    }

    /// What a successful response carries.
    package enum Reply: Sendable {
        case json(Schema, status: Int = 200)
        case media([String])

        /// The type of any of the media, for a caller who accepts only this.
        package static let bytes: String = "application/octet-stream"
    }

    package let method: HTTPRequest.Method
    /// With "{name}" for a parameter.
    package let path: String
    /// The operation's id in the OpenAPI document; nil leaves the route out of it.
    package let name: String?
    package let summary: String
    /// Who may call it; nil for anyone.
    package let role: Role?
    package let parameters: [Schema.Field]
    package let body: Body
    package let reply: Reply
    /// Whether it is carried out even if its caller disconnects: half a change would be worse than the whole.
    let outlivesCaller: Bool
    /// Throws `OperationError`.
    package var handle: @Sendable (Call) async throws -> Response

    /// - Parameter endsWithCaller: a disconnection cancels it, as it does every GET.
    package init(
        method: HTTPRequest.Method, path: String, name: String? = nil, summary: String = "", role: Role?,
        parameters: [Schema.Field] = [], body: Body = .none, reply: Reply = .media([]), endsWithCaller: Bool = false,
        handle: @escaping @Sendable (Call) async throws -> Response
    ) {
        (self.method, self.path, self.name, self.summary, self.role) = (method, path, name, summary, role)
        (self.parameters, self.body, self.reply, self.handle) = (parameters, body, reply, handle)
        outlivesCaller = method != .get && !endsWithCaller
    }

    /// Load balancers and uptime monitors ask the open routes with HEAD.
    var methods: [HTTPRequest.Method] { method == .get && role == nil ? [.get, .head] : [method] }

    /// The parameters in a request's path; nil if the path is another route's.
    func match(_ segments: [Substring]) -> [(String, [UInt8])]? {
        let pattern: [Substring] = path.split(separator: "/", omittingEmptySubsequences: false)
        guard pattern.count == segments.count else { return nil }
        var found: [(String, [UInt8])] = []
        for (expected, given) in zip(pattern, segments) where expected != given {
            guard expected.hasPrefix("{"), !given.isEmpty else { return nil }
            found.append((String(expected.dropFirst().dropLast()), PercentEncoding.decode(given.utf8)))
        }
        return found
    }
}

/// A request whose arguments have the shapes that its route declares.
package struct Call: Sendable {
    package let request: Request
    package let role: Role
    package let connection: any Channel
    /// See `DashboardSettings.spell`.
    package let spell: Spelling
    /// The unknown and repeated parameters of a dashboard route, which releases have always accepted.
    private(set) var ignored: [String] = []
    package let route: Route
    private var arguments: [(String, JSONValue)] = []

    /// Above 1,000 sources of ordinary length.
    private static let jsonByteLimit: Int = 1 << 20
    private static let emptyBodyByteLimit: Int = 64

    init(
        _ request: Request, _ route: Route, path: [(String, [UInt8])], role: Role, connection: any Channel,
        spell: @escaping Spelling
    ) async throws {
        self.spell = spell
        (self.request, self.route, self.role, self.connection) = (request, route, role, connection)
        let query: [(String, [UInt8])] = (request.uri.query ?? "").split(separator: "&").map { pair in
            let bytes: [UInt8] = Array(pair.utf8)
            let name = bytes.prefix { $0 != UInt8(ascii: "=") }
            return (
                String(decoding: PercentEncoding.decode(form: name), as: UTF8.self),
                PercentEncoding.decode(form: bytes.dropFirst(name.count + 1))
            )
        }
        let used: [(String, [UInt8])] = Audience(of: route.path) == .dashboard ? known(query) : query
        ignored = query.filter { !$0.1.isEmpty }.map(\.0)
        for (name, _) in used { if let index = ignored.firstIndex(of: name) { ignored.remove(at: index) } }
        try add(path + used)
        if case .none = route.body, route.name != nil { try await refuseBody() }
        guard case .json(let fields) = route.body else { return }
        let body: JSONValue = try await json()
        try Schema.object(fields).check(body)
        if case .object(let members) = body { arguments += members }
    }

    /// The first value of each parameter that the route has, unless it is empty.
    private func known(_ query: [(String, [UInt8])]) -> [(String, [UInt8])] {
        route.parameters.compactMap { field in
            guard let given = query.first(where: { $0.0 == field.name }), !given.1.isEmpty else { return nil }
            guard case .hex = field.schema else { return given }
            return (field.name, Array(String(decoding: given.1, as: UTF8.self).lowercased().utf8))
        }
    }

    /// Adds parameters from the URL or from a form. A list may be separated by commas, repeated, or both.
    package mutating func add(_ parameters: [(String, [UInt8])]) throws(OperationError) {
        for (name, bytes) in parameters {
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw .badUsage("a parameter is not UTF-8")
            }
            let value: JSONValue = route.parameters.first { $0.name == name }?.schema.value(of: text) ?? .text(text)
            if case .array(let more) = value, let index = arguments.firstIndex(where: { $0.0 == name }),
                case .array(let items) = arguments[index].1
            {
                arguments[index].1 = .array(items + more)
            } else {
                arguments.append((name, value))
            }
        }
        try Schema.object(route.parameters).check(.object(arguments))
    }

    /// Arguments in a body would be ignored, and `cancel` would then do something else. Some clients always send `{}`.
    private func refuseBody() async throws {
        guard bodyByteCount ?? 0 > 0 || request.headers.contains(.transferEncoding) else { return }
        let body = try? await request.body.collect(upTo: Self.emptyBodyByteLimit)
        if let body, ["", "{}", "null"].contains(String(buffer: body).filter { !$0.isWhitespace }) { return }
        throw OperationError.badUsage("this request takes no body", hint: "put its parameters in the query string")
    }

    private func json() async throws -> JSONValue {
        try admitBody(upTo: Self.jsonByteLimit, hint: "send fewer sources per request")
        let bytes: ByteBuffer
        do {
            bytes = try await request.body.collect(upTo: Self.jsonByteLimit)
        } catch is NIOTooManyBytesError {
            throw Self.tooLarge(Self.jsonByteLimit, hint: "send fewer sources per request")
        } catch {
            throw Self.brokenBody
        }
        guard let body = try? JSONDecoder().decode(JSONValue.self, from: Data(bytes.readableBytesView)) else {
            throw OperationError.badUsage("the body is not JSON", hint: "files are uploaded with POST /v1/jobs")
        }
        guard body.hasEveryMember(of: bytes.readableBytesView) else {
            throw OperationError.badUsage("a key of the body is given twice", hint: "put several values in an array")
        }
        return body
    }

    /// The announced size of the body.
    package var bodyByteCount: Int? { request.headers[.contentLength].map { Int($0) ?? .max } }

    /// Refuses a body that is announced as too large, and otherwise tells a client that waits for it to send the body.
    package func admitBody(upTo limit: Int, hint: String) throws(OperationError) {
        guard bodyByteCount ?? 0 <= limit else { throw Self.tooLarge(limit, hint: hint) }
        guard request.headers[.expect]?.lowercased() == "100-continue" else { return }
        connection.writeAndFlush(HTTPResponsePart.head(HTTPResponse(status: .continue)), promise: nil)
    }

    /// For any failure to read a body, which is no fault of the node.
    package static let brokenBody: OperationError = .badUsage("the body is truncated or malformed")

    package static func tooLarge(_ limit: Int, hint: String) -> OperationError {
        .refused("too-large", "the body is larger than \(limit) bytes", hint: hint)
    }

    /// An argument from the path, the query, a form or the JSON body.
    package subscript(name: String) -> JSONValue? { arguments.first { $0.0 == name }?.1 }

    package func text(_ name: String) -> String? { self[name]?.plainText }

    package func integer(_ name: String) -> Int? { text(name).flatMap { Int($0) } }

    package func flag(_ name: String) -> Bool { text(name) == "true" }

    /// The language. A query turns the + between its codes into a space.
    package var language: String? { text("language")?.replacing(" ", with: "+") }

    /// The recognition options that the caller has set.
    package var options: [String: String] {
        Dictionary(Profile.options.compactMap { option in text(option.name).map { (option.name, $0) } }) { first, _ in
            first
        }
    }
}

extension JSONValue {
    package func response(_ status: HTTPResponse.Status = .ok) -> Response {
        Response(bytes, type: "application/json", status: status)
    }
}

extension Response {
    /// Warnings of one response, and bytes of each: proxies refuse large headers.
    private static let warningLimit: Int = 12
    private static let warningByteLimit: Int = 256
    static let warningName: HTTPField.Name? = HTTPField.Name("OCR-Warning")

    /// This response with an `OCR-Warning` header for each warning.
    package func warning(_ warnings: [String]) -> Response {
        guard let name = Self.warningName, !warnings.isEmpty else { return self }
        var response: Response = self
        let more: [String] =
            warnings.count > Self.warningLimit ? ["and \(warnings.count - Self.warningLimit) more"] : []
        response.headers[values: name] += (warnings.prefix(Self.warningLimit) + more).map { warning in
            let text: String = warning.utf8.map {
                (0x20..<0x7F).contains($0) ? String(Unicode.Scalar($0)) : PercentEncoding.encode([$0], keepsSlash: true)
            }.joined()
            return text.count > Self.warningByteLimit ? text.prefix(Self.warningByteLimit) + "..." : text
        }
        return response
    }

    package init(_ picture: Picture) { self.init(picture.bytes, type: picture.format.rawValue) }

    package init(_ bytes: [UInt8], type: String, status: HTTPResponse.Status = .ok) {
        self.init(
            status: status, headers: [.contentType: type], body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }
}
