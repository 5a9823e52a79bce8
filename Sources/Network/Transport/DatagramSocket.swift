// A UDP socket for one thread of its own: gossip waits for nothing but the kernel, never behind an event loop, a
// database or the cooperative pool.
//
// Nothing here blocks but `wait`. Every method may be called from any thread; `receive` and `wait` are meant for the one
// that owns the socket, `send` and `wake` for all.
//
// Invariants
// - The descriptor is closed when nobody uses it: `close` gives up its reference, wakes the waiting thread, and the last one
//   out closes. So a number is never used after the system gave it to somebody else.
// - An IPv6 socket at "::" takes IPv4 too. IPv4 addresses are IPv4 endpoints on either side, whatever the socket.

package import struct ClusterModel.Endpoint
internal import Glibc
internal import Synchronization
import SystemPackage
import SystemSupport

/// See the file's head.
package final class DatagramSocket: Sendable {
    /// The address that it is bound to, with the port that the system chose.
    package let localEndpoint: Endpoint

    private let family: CInt
    /// Nil when the socket is closed.
    private let open: Mutex<Descriptor?>
    private let bell: WakeUpPipe

    private final class Descriptor: Sendable {
        let number: CInt

        init(_ number: CInt) { self.number = number }

        deinit { Glibc.close(number) }
    }

    /// From linux/udp.h.
    private static let udpReceiveOffload: CInt = 104
    private static let udpLevel: CInt = 17
    private static let sendFlags = CInt(MSG_DONTWAIT) | CInt(MSG_NOSIGNAL)
    private static let receiveFlags = CInt(MSG_DONTWAIT) | CInt(MSG_TRUNC)
    private static let socketLevelIP: CInt = 0
    private static let socketLevelIPv6: CInt = 41

    /// - Parameter endpoint: where to listen; port 0 lets the system choose, "::" takes IPv4 too.
    package init(endpoint: Endpoint) throws(TransportFailure) {
        let family = endpoint.family
        func failure(_ code: CInt) -> TransportFailure { .binding(code, protocolName: "UDP", at: endpoint.description) }
        let kind = CInt(SOCK_DGRAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue) | CInt(SOCK_NONBLOCK.rawValue)
        let descriptor = socket(family, kind, 0)
        guard descriptor >= 0 else { throw failure(errno) }
        open = Mutex(Descriptor(descriptor))
        if family == AF_INET6 {
            Self.set(descriptor, Self.socketLevelIPv6, IPV6_V6ONLY, endpoint.isUnspecified ? 0 : 1)
        }
        // A path with a smaller MTU than the interface fragments a datagram instead of dropping it without a word.
        Self.set(descriptor, Self.socketLevelIP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT)
        // One datagram is one read.
        Self.set(descriptor, Self.udpLevel, Self.udpReceiveOffload, 0)
        Self.raiseBuffers(descriptor)
        guard endpoint.withSocketAddress(family: family, { bind(descriptor, $0, $1) }) == 0,
            let local = Endpoint(localOf: descriptor)
        else { throw failure(errno) }
        do throws(Errno) { bell = try WakeUpPipe() } catch { throw failure(error.rawValue) }
        self.family = family
        localEndpoint = local
    }

    // MARK: Send and receive

    /// Hands a datagram to the kernel. Never blocks.
    /// - Returns: false when the kernel did not take it (buffer full, no route, a firewall).
    @discardableResult
    package func send(_ bytes: [UInt8], to endpoint: Endpoint) -> Bool {
        guard let descriptor = open.withLock({ $0 }) else { return false }
        defer { withExtendedLifetime(descriptor) {} }
        var code: CInt = 0
        repeat {
            let sent = endpoint.withSocketAddress(family: family) { address, length in
                bytes.withUnsafeBytes {
                    sendto(descriptor.number, $0.baseAddress, $0.count, Self.sendFlags, address, length)
                }
            }
            code = sent == nil ? EAFNOSUPPORT : sent == bytes.count ? 0 : errno
        } while code == EINTR
        return code == 0
    }

    /// Takes the next datagram. Never blocks.
    /// - Returns: its size as it was sent, which is more than `buffer` holds for one that is too large (its end is
    ///   lost); nil when there is none.
    package func receive(into buffer: UnsafeMutableRawBufferPointer) -> (count: Int, from: Endpoint)? {
        guard let descriptor = open.withLock({ $0 }) else { return nil }
        defer { withExtendedLifetime(descriptor) {} }
        var code: CInt = 0
        repeat {
            let received = Endpoint.read { address, length in
                recvfrom(descriptor.number, buffer.baseAddress, buffer.count, Self.receiveFlags, address, length)
            }
            if let received { return (received.result, received.endpoint) }
            code = errno
            // An earlier datagram was answered by an ICMP error: it is reported once, in place of a datagram.
        } while code == EINTR || code == ECONNREFUSED || code == EHOSTUNREACH || code == ENETUNREACH
        return nil
    }

    // MARK: Waiting

    /// Blocks the thread until there is a datagram, `wake` was called, the time is over or the socket was closed. May
    /// return early.
    /// - Parameter timeout: nil waits without end.
    package func wait(timeout: Duration?) {
        guard let descriptor = open.withLock({ $0 }) else { return }
        _ = withExtendedLifetime(descriptor) { bell.wait(for: descriptor.number, timeout: timeout) }
    }

    /// Ends the current or the next `wait`. Any thread may call it.
    package func wake() { bell.signal() }

    /// Ends `wait`; from now on nothing is sent or received. The port is free when the waiting thread has left.
    package func close() {
        open.withLock { $0 = nil }
        bell.signal()
    }

    @discardableResult
    private static func set(_ descriptor: CInt, _ level: CInt, _ option: CInt, _ value: CInt) -> Bool {
        var value = value
        return setsockopt(descriptor, level, option, &value, socklen_t(MemoryLayout<CInt>.size)) == 0
    }

    /// Raises both buffers: past the system's limit where the process may, else to the limit.
    private static func raiseBuffers(_ descriptor: CInt) {
        let wanted = CInt(TransportLimits.datagramBufferByteCount)
        for (forced, plain) in [(SO_RCVBUFFORCE, SO_RCVBUF), (SO_SNDBUFFORCE, SO_SNDBUF)]
        where !set(descriptor, SOL_SOCKET, forced, wanted) {
            set(descriptor, SOL_SOCKET, plain, wanted)
        }
    }
}
