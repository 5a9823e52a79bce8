// Addresses that only this machine can reach.

import ClusterModel
import Glibc

extension AddressText {
    /// Whether "ADDRESS:PORT" is of this machine alone: 127.0.0.0/8, [::1] or localhost.
    package static func isLoopback(_ text: String) -> Bool {
        guard let colon = text.lastIndex(of: ":") else { return false }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        if host == "localhost" { return true }
        return Endpoint(numericHost: String(host), port: 1)?.isLoopback ?? false
    }
}

extension Endpoint {
    /// A numeric IPv4 or IPv6 address. Returns nil for a name.
    package init?(numericHost: String, port: UInt16) {
        var bytes = [UInt8](repeating: 0, count: 16)
        if inet_pton(AF_INET, numericHost, &bytes) == 1 {
            self.init(bytes: Array(bytes.prefix(4)), port: port)
        } else if inet_pton(AF_INET6, numericHost, &bytes) == 1 {
            self.init(bytes: bytes, port: port)
        } else {
            return nil
        }
    }
}
