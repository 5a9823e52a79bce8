// Finds the user who has opened a TCP connection on this machine, by asking the kernel (sock_diag(7)).
//
// The kernel looks the socket up in a hash table and answers during `send`, so nothing blocks. Reading /proc/net/tcp would
// take time in proportion to all connections of the machine, and can skip one.

import Glibc
import NIOCore

enum SocketOwner {
    /// `NETLINK_SOCK_DIAG`, `SOCK_DIAG_BY_FAMILY` and `NLM_F_REQUEST`.
    private static let family: CInt = 4
    private static let messageType: UInt16 = 20
    private static let requestFlag: UInt16 = 1
    /// The index of the loopback interface in every network namespace.
    private static let loopback: UInt32 = 1
    /// `nlmsghdr` with `inet_diag_req_v2`, and with `inet_diag_msg`.
    private static let requestByteCount: UInt32 = 72
    private static let answerByteCount: Int = 88
    /// Where an answer has its type, the socket's two ports, its user and its inode.
    private static let offsets: (type: Int, ports: Int, user: Int, inode: Int) = (4, 20, 80, 84)

    /// The owner of the socket at `client` that is connected to `server`; nil if the kernel does not vouch for one.
    static func user(of client: SocketAddress, connectedTo server: SocketAddress) -> UInt32? {
        guard let from = parts(of: client), let to = parts(of: server) else { return nil }
        var request: [UInt8] = bytes(requestByteCount) + bytes(messageType) + bytes(requestFlag) + bytes(UInt64(0))
        request += [from.family, UInt8(IPPROTO_TCP), 0, 0] + bytes(UInt32.max)
        request += from.port + to.port + from.host + to.host
        request += bytes(loopback) + bytes(UInt64.max)
        let kernel: CInt = socket(AF_NETLINK, CInt(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), family)
        guard kernel >= 0 else { return nil }
        defer { close(kernel) }
        var answer = [UInt8](repeating: 0, count: answerByteCount)
        guard send(kernel, request, request.count, 0) == request.count,
            recv(kernel, &answer, answerByteCount, CInt(MSG_DONTWAIT)) == answerByteCount
        else { return nil }
        // For a connection that is gone, the kernel may describe a listener on its port, or a remnant that has no inode
        // and seems to be root's.
        guard answer[offsets.type...].starts(with: bytes(messageType)),
            answer[offsets.ports...].starts(with: from.port + to.port),
            !answer[offsets.inode...].starts(with: bytes(UInt32(0)))
        else { return nil }
        return answer.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offsets.user, as: UInt32.self) }
    }

    /// The fields of `inet_diag_sockid` for one end, from its `sockaddr_in` or `sockaddr_in6`.
    private static func parts(of address: SocketAddress) -> (family: UInt8, port: [UInt8], host: [UInt8])? {
        let raw: [UInt8] = address.withSockAddr { Array(UnsafeRawBufferPointer(start: $0, count: $1)) }
        switch address {
        case .v4: return (UInt8(AF_INET), Array(raw[2..<4]), Array(raw[4..<8]) + [UInt8](repeating: 0, count: 12))
        case .v6: return (UInt8(AF_INET6), Array(raw[2..<4]), Array(raw[8..<24]))
        case .unixDomainSocket: return nil
        }
    }

    private static func bytes<Value>(_ value: Value) -> [UInt8] { withUnsafeBytes(of: value) { Array($0) } }
}
