// The proxies that the environment names, as AWS's programs and curl read them: HTTPS_PROXY, HTTP_PROXY, NO_PROXY, in small
// letters first.
//
// The machine itself is always asked directly, and so is every metadata service, which goes through none of this.

import AsyncHTTPClient
internal import ClusterModel
import FoundationEssentials

package struct ProxySettings: Hashable, Sendable {
    /// An HTTP proxy. Neither its description nor a dump has the password.
    package struct Server: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
        package let host: String
        package let port: UInt16
        /// "user:password", decoded.
        let account: String?

        /// "http://[USER:PASSWORD@]HOST[:PORT]"; the scheme may be left out. Nil for anything else.
        init?(_ text: String) {
            var rest = text[...]
            if let colon = text.firstRange(of: "://") {
                guard text[..<colon.lowerBound].lowercased() == "http" else { return nil }
                rest = text[colon.upperBound...]
            }
            rest = rest.prefix { $0 != "/" }
            if let at = rest.lastIndex(of: "@") {
                guard let decoded = String(validating: PercentEncoding.decode(Array(rest[..<at].utf8)), as: UTF8.self)
                else { return nil }
                account = decoded
                rest = rest[rest.index(after: at)...]
            } else {
                account = nil
            }
            guard let url = StoreURL("http://\(rest)"), url.path.isEmpty else { return nil }
            host = url.host
            port = url.port ?? 80
        }

        package var description: String { StoreURL(scheme: .http, host: host, port: port, path: "").origin }
        package var customMirror: Mirror { Mirror(self, children: []) }

        /// For requests that are tunnelled.
        package var tunnel: HTTPClient.Configuration.Proxy {
            .server(host: host, port: Int(port), authorization: account.map { .basic(credentials: Self.encoded($0)) })
        }

        /// The value of `Proxy-Authorization` for requests that are not.
        var authorization: String? { account.map { "Basic \(Self.encoded($0))" } }

        private static func encoded(_ account: String) -> String { Data(account.utf8).base64EncodedString() }
    }

    /// For http:// and for https://.
    private var servers: [StoreURL.Scheme: Server] = [:]
    /// "*", "name", ".name", "1.2.3.4", "10.0.0.0/8", each perhaps with a port.
    private var exceptions: [String] = []
    /// Variables whose text is no HTTP proxy: what they are for is asked directly.
    package private(set) var unusable: [String] = []

    /// No proxy.
    package init() {}

    package init(environment: [String: String]) {
        func variable(_ name: String) -> (name: String, text: String)? {
            for name in [name.lowercased(), name] {
                if let text = environment[name], !text.isEmpty { return (name, text) }
            }
            return nil
        }
        for (name, scheme) in [("HTTP_PROXY", StoreURL.Scheme.http), ("HTTPS_PROXY", .https)] {
            guard let found = variable(name) else { continue }
            if let server = Server(found.text) { servers[scheme] = server } else { unusable.append(found.name) }
        }
        exceptions = (variable("NO_PROXY")?.text ?? "").split(whereSeparator: { $0 == "," || $0.isWhitespace }).map {
            $0.lowercased()
        }
    }

    /// Those that are named, for people; nil for none.
    package var text: String? {
        let named = [StoreURL.Scheme.http, .https].compactMap { scheme in
            servers[scheme].map { "\(scheme.rawValue):// by \($0)" }
        }
        return named.isEmpty ? nil : named.joined(separator: ", ")
    }

    /// The proxy for https; there is one client for all that goes through it.
    var tunnel: Server? { servers[.https] }

    /// The proxy to use for a URL, or nil for a direct connection.
    package func server(for url: StoreURL) -> Server? {
        guard let server = servers[url.scheme], !url.isLoopback else { return nil }
        return exceptions.contains { Self.covers($0, url) } ? nil : server
    }

    private static func covers(_ exception: String, _ url: StoreURL) -> Bool {
        if exception == "*" { return true }
        if let slash = exception.firstIndex(of: "/") {
            guard let bits = Int(exception[exception.index(after: slash)...]),
                let net = StoreURL.addressBytes(String(exception[..<slash])), let own = StoreURL.addressBytes(url.host),
                net.count == own.count,
                (0...net.count * 8).contains(bits)
            else { return false }
            // As one expression, this takes the type checker seven seconds.
            return (0..<bits).allSatisfy { (bit: Int) -> Bool in
                let mask: UInt8 = 0x80 >> UInt8(bit % 8)
                let differences: UInt8 = net[bit / 8] ^ own[bit / 8]
                return differences & mask == 0
            }
        }
        guard let (host, port) = StoreURL.authority(exception[...]) ?? StoreURL.authority("[\(exception)]") else {
            return false
        }
        if let port, port != url.port ?? (url.scheme == .https ? 443 : 80) { return false }
        var name = host[...]
        if name.hasPrefix("*") { name = name.dropFirst() }
        if name.hasPrefix(".") { name = name.dropFirst() }
        return !name.isEmpty && (url.host == name || url.host.hasSuffix(".\(name)"))
    }
}

extension StoreURL {
    /// Whether it is of this machine.
    fileprivate var isLoopback: Bool {
        host == "localhost" || host == "::1" || (host.hasPrefix("127.") && isAddress)
    }
}
