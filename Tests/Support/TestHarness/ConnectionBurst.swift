// Connections that arrive while a server stops.

import Glibc

/// Connects to one address again and again, and sends nothing.
package enum ConnectionBurst: Sendable {
    /// A port of `host`.
    case tcp(port: UInt16)
    case unix(path: String)

    /// A loopback address of its own, so that a late connection does not reach the server of another test.
    package static let host: String = "127.0.0.78"
    /// So many connections are open at a time.
    private static let openCount: Int = 16
    private static let limit: Int = 2_000

    /// Runs `stop` after the first connections, and makes more beside it until one is refused. Returns how many were made.
    package func interrupt(with stop: () async -> Void) async -> Int {
        let first = (0..<Self.openCount).compactMap { _ in connect() }
        async let count = replace(first)
        await stop()
        return await count
    }

    private func replace(_ first: [CInt]) -> Int {
        var (open, count) = (first, first.count)
        while count < Self.limit, let descriptor = connect() {
            open.append(descriptor)
            close(open.removeFirst())
            count += 1
        }
        for descriptor in open { close(descriptor) }
        return count
    }

    private func connect() -> CInt? {
        switch self {
        case .tcp(let port):
            var address = sockaddr_in()
            (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
            address.sin_addr.s_addr = inet_addr(Self.host)
            return Self.connect(to: address, family: AF_INET)
        case .unix(let path):
            var address = sockaddr_un()
            address.sun_family = sa_family_t(AF_UNIX)
            withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
            return Self.connect(to: address, family: AF_UNIX)
        }
    }

    private static func connect<Address: BitwiseCopyable>(to address: Address, family: CInt) -> CInt? {
        let descriptor = socket(family, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        let status = withUnsafeBytes(of: address) {
            Glibc.connect(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
        guard status != 0 else { return descriptor }
        close(descriptor)
        return nil
    }
}
