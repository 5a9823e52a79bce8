import ClusterModel
import Glibc
import NIOCore
import TestHarness
import Testing

@testable import Dashboard

@Suite(.computes) struct AccessTests {
    private static let tokens = AccessTokens()

    private static func visit(
        _ host: String?, token: String? = nil, origin: String? = nil, pageToken: String? = nil, isChange: Bool = false
    ) -> AccessRules.Visit {
        AccessRules.Visit(isChange: isChange, host: host, origin: origin, token: token, pageToken: pageToken)
    }

    private static func isRefused(_ verdict: AccessRules.Verdict) -> Bool {
        if case .refused = verdict { true } else { false }
    }

    @Test(arguments: [
        "localhost", "localhost:7480", "LOCALHOST:1", "127.0.0.1:7480", "127.1.2.3", "[::1]:7480", "ocr.lan",
    ])
    func `a port of this machine lets in who calls it by one of its own names`(host: String) {
        let rules = AccessRules(tokens: nil, isLoopback: true, names: ["OCR.lan"])
        #expect(rules.judge(AccessRules.Visit(host: host, isFromOwner: true)) == .allowed(.operating))
    }

    @Test func `other users of this machine need a token, and so does the owner where tokens are required`() {
        var rules = AccessRules(tokens: nil, isLoopback: true, names: [])
        #expect(rules.judge(Self.visit("localhost")) == .needsToken)
        rules.tokens = Self.tokens
        #expect(rules.judge(Self.visit("localhost", token: Self.tokens.read)) == .allowed(.reading))
        let owner = AccessRules.Visit(host: "localhost", isFromOwner: true)
        #expect(rules.judge(owner) == .allowed(.operating))
        #expect(AccessRules(tokens: Self.tokens, isLoopback: true, names: []).judge(owner) == .needsToken)
    }

    @Test(arguments: ["127.0.0.1", "::1"])
    func `a connection has an owner only while its socket is open`(host: String) throws {
        func address(of descriptor: CInt) throws -> SocketAddress {
            var (address, size) = ([UInt8](repeating: 0, count: 28), socklen_t(28))
            address.withUnsafeMutableBytes {
                _ = getsockname(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), &size)
            }
            return try SocketAddress(ipAddress: host, port: Int(address[2]) << 8 | Int(address[3]))
        }
        let type = CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        let family: CInt = host == "::1" ? AF_INET6 : AF_INET
        let (listener, caller) = (socket(family, type, 0), socket(family, type, 0))
        defer { close(listener) }
        try #require(SocketAddress(ipAddress: host, port: 0).withSockAddr { bind(listener, $0, socklen_t($1)) } == 0)
        try #require(listen(listener, 1) == 0)
        let server: SocketAddress = try address(of: listener)
        try #require(server.withSockAddr { connect(caller, $0, socklen_t($1)) } == 0)
        let client: SocketAddress = try address(of: caller)
        #expect(SocketOwner.user(of: client, connectedTo: server) == geteuid())
        #expect(SocketOwner.user(of: server, connectedTo: try SocketAddress(ipAddress: host, port: 1)) == nil)
        close(caller)
        #expect(SocketOwner.user(of: client, connectedTo: server) == nil)
    }

    @Test(arguments: [
        nil, "", "evil.example", "evil.example:7480", "127.0.0.1.evil.example", "localhost.evil.example", "10.0.0.1",
        "[fe80::1]", "127.0.0", "[::1].evil.example", "127.0.0.1:80@evil.example",
    ])
    func `a page elsewhere cannot ask this machine by a name of its own`(host: String?) {
        let rules = AccessRules(tokens: nil, isLoopback: true, names: [])
        #expect(Self.isRefused(rules.judge(Self.visit(host))))
    }

    @Test func `a port that others reach asks for a token, and a wrong one opens nothing`() {
        let rules = AccessRules(tokens: Self.tokens, isLoopback: false, names: [])
        #expect(rules.judge(Self.visit("10.0.0.1:7480")) == .needsToken)
        #expect(rules.judge(Self.visit("10.0.0.1", token: "")) == .needsToken)
        #expect(rules.judge(Self.visit("10.0.0.1", token: Self.tokens.read + "0")) == .needsToken)
        #expect(rules.judge(Self.visit("10.0.0.1", token: Self.tokens.read)) == .allowed(.reading))
        #expect(rules.judge(Self.visit("10.0.0.1", token: Self.tokens.operating)) == .allowed(.operating))
        #expect(Self.isRefused(rules.judge(Self.visit("evil.example", token: Self.tokens.operating))))
    }

    @Test func `a change needs the page's token, its origin and an operator`() {
        let rules = AccessRules(tokens: Self.tokens, isLoopback: false, names: ["ocr.example"])
        func change(_ token: String, _ origin: String?, _ pageToken: String?) -> AccessRules.Verdict {
            rules.judge(
                Self.visit("ocr.example:8443", token: token, origin: origin, pageToken: pageToken, isChange: true))
        }
        let own = "https://ocr.example:8443"
        #expect(change(Self.tokens.operating, own, rules.pageToken) == .allowed(.operating))
        #expect(Self.isRefused(change(Self.tokens.read, own, rules.pageToken)))
        #expect(Self.isRefused(change(Self.tokens.operating, own, nil)))
        #expect(Self.isRefused(change(Self.tokens.operating, own, "0")))
        for origin in [nil, "null", "https://ocr.example", "https://evil.example", "ocr.example:8443"] {
            #expect(Self.isRefused(change(Self.tokens.operating, origin, rules.pageToken)), "\(origin ?? "none")")
        }
    }

    @Test func `a file of tokens is read as it was written`() throws {
        #expect(try AccessTokens(text: Self.tokens.text) == Self.tokens)
        #expect(try AccessTokens(text: "# ours\n\n" + Self.tokens.text) == Self.tokens)
        #expect(try AccessTokens(text: "\u{FEFF}" + Self.tokens.text + " \t\r\n  # ours\n ") == Self.tokens)
        #expect(Self.tokens.read.count == 64 && Self.tokens.read != Self.tokens.operating)
    }

    @Test(arguments: [
        "", "read \(String(repeating: "a", count: 40))\n", "read short\noperator short\n", "write \(tokens.read)\n",
        "read \(tokens.read)\noperator \(tokens.read)\n", tokens.text + tokens.text,
        "read \(String(repeating: "ä", count: 40))\noperator \(tokens.read)\n",
    ])
    func `a file with tokens that are missing, short, equal or doubled is refused`(text: String) {
        #expect(throws: OperationError.self) { try AccessTokens(text: text) }
    }
}
