// Who may ask a node over HTTP (docs/guides/dashboard.md#access-control).
//
// A browser sends requests to this machine for any page that it shows. So a request has to name this node as its host,
// which no name of another page does, and a change has to come from one of the node's own pages. Whatever browsers say to come
// from a page of another site is refused, too: it could not read the answer, but would cost work.

/// Decides about requests without knowing the server.
package struct AccessRules: Sendable {
    /// What of a request counts here.
    struct Visit: Hashable, Sendable {
        var isChange = false
        /// "HOST[:PORT]", as the request says it.
        var host: String?
        var origin: String?
        /// From the cookie, or from `Authorization: Bearer`.
        var token: String?
        /// What the node's own pages send with a change.
        var pageToken: String?
        /// A page of another site asks, as its browser says.
        var isFromElsewhere = false
        /// A request to the API that no browser has sent.
        var isFromProgram = false
        /// The connection was opened on this machine, by the node's own user or by root.
        var isFromOwner: Bool = false
    }

    enum Verdict: Hashable, Sendable {
        case allowed(Role)
        case needsToken
        /// The reason, for who asked.
        case refused(String, hint: String)
    }

    /// Known to the node's own pages only; another after each start.
    let pageToken = AccessTokens.random()
    /// Nil admits nobody by a token.
    package var tokens: AccessTokens?
    /// Whether the node's own user and root need no token, and nobody needs one for the metrics.
    package let admitsOwner: Bool
    private let names: Set<String>
    private let isLoopback: Bool

    /// - Parameters:
    ///   - tokens: those that every visitor needs. Nil sets `admitsOwner`, and is only for a port of this machine alone.
    ///   - isLoopback: the port is of this machine alone.
    ///   - names: host names that lead here, without ports; those of this machine itself are always known.
    package init(tokens: AccessTokens?, isLoopback: Bool, names: [String]) {
        precondition(tokens != nil || isLoopback, "a port that others reach needs tokens")
        self.tokens = tokens
        admitsOwner = tokens == nil
        self.isLoopback = isLoopback
        self.names = Set(names.map { $0.lowercased() })
    }

    func judge(_ visit: Visit) -> Verdict {
        guard let host = visit.host, isOwn(Self.name(of: host)) else {
            return .refused(
                "this node is not known as \(visit.host.map { "'\($0)'" } ?? "nothing")",
                hint: "open it by its address, or add the name to [http] names")
        }
        guard !visit.isFromElsewhere else {
            return .refused("the request comes from another site", hint: "open the dashboard's address directly")
        }
        let granted: Role? = visit.token.flatMap { tokens?.role(of: $0) }
        guard let role = admitsOwner && visit.isFromOwner ? .operating : granted else { return .needsToken }
        guard visit.isChange, !visit.isFromProgram else { return .allowed(role) }
        guard let origin = visit.origin, Self.authority(of: origin) == host.lowercased() else {
            return .refused(
                "changes are accepted only from this node's dashboard", hint: "programs use the routes under /v1")
        }
        guard let sent = visit.pageToken, AccessTokens.isEqual(sent, pageToken) else {
            return .refused("the node has restarted since this page was loaded", hint: "reload the page")
        }
        guard role == .operating else {
            return .refused("your token is read-only", hint: "`node http-token` prints the operator token")
        }
        return .allowed(role)
    }

    /// Whether the cookie or form of a login comes from this node's own page.
    func isOwnForm(host: String?, origin: String?) -> Bool {
        guard let host, isOwn(Self.name(of: host)), let origin else { return false }
        return Self.authority(of: origin) == host.lowercased()
    }

    /// An address cannot be made to lead elsewhere, a name can: of names only those that are known.
    private func isOwn(_ name: String) -> Bool {
        if name == "localhost" || names.contains(name) { return true }
        if name.hasPrefix("[") { return name == "[::1]" || (!isLoopback && name.hasSuffix("]")) }
        let parts = name.split(separator: ".", omittingEmptySubsequences: false)
        let isAddress = parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
        return isAddress && (!isLoopback || parts[0] == "127")
    }

    /// "host" of "Host:7480"; empty for what is no host.
    private static func name(of host: String) -> String {
        let host = host.lowercased()
        let end = host.hasPrefix("[") ? host.firstIndex(of: "]").map(host.index(after:)) : host.firstIndex(of: ":")
        guard let end else { return host }
        let port = host[end...]
        let isPort = port.isEmpty || (port.first == ":" && port.dropFirst().allSatisfy { $0.isASCII && $0.isNumber })
        return isPort ? String(host[..<end]) : ""
    }

    /// Returns "host:7480" for "https://host:7480", and nil for "null" and anything else that is not a web origin.
    private static func authority(of origin: String) -> String? {
        let origin = origin.lowercased()
        guard let scheme = ["http://", "https://"].first(where: origin.hasPrefix) else { return nil }
        return String(origin.dropFirst(scheme.count))
    }
}
