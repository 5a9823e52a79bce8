// A file on a web server.

import ClusterModel
import NIOHTTP1
import Synchronization
import TestHarness
import Testing

@testable import ObjectStorage

@Suite("A file on a web server", .waits)
struct WebTests {
    private let bytes = pattern(100_000)

    private func failure(
        _ source: String, options: StoreClientOptions = Store.options()
    ) async throws -> Failure? {
        await Store.failure(stores(options), source)
    }

    private func stores(_ options: StoreClientOptions = Store.options()) -> RemoteStores {
        RemoteStores(StoreClient(options), addressing: S3Addressing(), credentials: StaticCredentials(nil))
    }

    @Test("is read as it is, with and without a length")
    func plain() async throws {
        let server = try ScriptedServer { [bytes] request, _ in
            var reply = ScriptedServer.Reply(body: bytes)
            if request.path == "/unknown" { reply.length = nil }
            return reply
        }
        #expect(try await Store.read(stores(), server.address + "/a b%20ü.png?x=1&y=\"#part") == bytes)
        #expect(try await Store.read(stores(), server.address + "/unknown") == bytes)
        #expect(try await Store.read(stores(), server.address) == bytes)
        #expect(server.requests.map(\.target) == ["/a%20b%20%C3%BC.png?x=1&y=%22", "/unknown", "/"])
        #expect(server.requests.first?.headers["authorization"] == nil)
    }

    @Test("is asked for byte for byte, whatever its escapes mean")
    func escapes() async throws {
        let server = try ScriptedServer { [bytes] _, _ in .init(body: bytes) }
        #expect(try await Store.read(stores(), server.address + "/B%FCcher/1.png?%FF=[1]|") == bytes)
        // A name in Latin-1, as a manifest may have it.
        let name = SourceReference(bytes: Array("\(server.address)/B".utf8) + [0xFC] + Array("cher/a%2fb.png".utf8))
        let transfer = try stores().transfer(name, expected: nil)
        _ = try await transfer.open()
        #expect(server.requests.map(\.target) == ["/B%FCcher/1.png?%FF=[1]%7C", "/B%FCcher/a%2fb.png"])
        #expect(server.requests.allSatisfy { $0.headers["host"] == "127.0.0.1:\(server.port)" && $0.headers.count < 7 })
    }

    @Test(
        "is found where a browser finds it",
        arguments: [
            ("/bilder/Straße 1.png", "/bilder/Stra%C3%9Fe%201.png"), ("../img/x.png", "/a/img/x.png"),
            ("./x/../y.png?z=../q", "/a/b/y.png?z=../q"), ("../../../x.png", "/x.png"), ("..", "/a/"),
            ("%2E%2e/x.png", "/a/x.png"), ("/a//b/...png", "/a//b/...png"), ("ü.png#part", "/a/b/%C3%BC.png"),
        ])
    func references(location: String, target: String) async throws {
        let server = try ScriptedServer { [bytes] _, number in
            number == 1 ? .init(302, [("Location", location)]) : .init(body: bytes)
        }
        #expect(try await Store.read(stores(), server.address + "/a/b/c.png") == bytes)
        #expect(server.requests.map(\.target) == ["/a/b/c.png", target])
        let url = try #require(WebURL("http://host/a/b/c.png"))
        #expect(url.resolving(location)?.text == "http://host" + target)
        #expect(url.resolving("HTTP://other/Straße/../x.png")?.text == "http://other/x.png")
    }

    @Test("is found over redirects, as many as are allowed")
    func redirects() async throws {
        let server = try ScriptedServer { [bytes] request, _ in
            let step = Int(request.path.split(separator: "/").last ?? "") ?? 0
            let locations = ["/x/1", "2", "//\(request.headers["host"] ?? "")/y/3?q=1", "?q=2"]
            if request.query["q"] == "2" { return .init(body: bytes) }
            return .init([301, 302, 307, 308][step % 4], [("Location", locations[step % 4])])
        }
        #expect(try await Store.read(stores(), server.address + "/0") == bytes)
        #expect(server.requests.map(\.target) == ["/0", "/x/1", "/x/2", "/y/3?q=1", "/y/3?q=2"])
        var options = Store.options()
        options.maximumRedirects = 2
        #expect(
            try await failure(server.address + "/0", options: options)
                == Failure(
                    .sourceUnreadable,
                    "\(server.address)/0: more than 2 redirects (max_redirects), the last to "
                        + "//127.0.0.1:\(server.port)/y/3"))
    }

    @Test("is not followed to where it must not be")
    func badRedirects() async throws {
        let server = try ScriptedServer { request, _ in
            switch request.path {
            case "/ftp": .init(302, [("Location", "ftp://h/a")])
            case "/file": .init(302, [("Location", "file:///etc/passwd")])
            default: .init(302)
            }
        }
        #expect(
            try await failure(server.address + "/ftp")?.detail
                == "\(server.address)/ftp: a redirect to ftp://h/a, which is not the URL of a web server")
        #expect(
            try await failure(server.address + "/file")?.detail
                == "\(server.address)/file: a redirect to file:///etc/passwd, which is not the URL of a web server")
        #expect(
            try await failure(server.address + "/none")?.detail
                == "\(server.address)/none: a redirect (302) without a location")
    }

    @Test("is never fetched in the clear after https")
    func downgrade() throws {
        let url = try #require(WebURL("https://host/a/b"))
        #expect(url.resolving("http://host/c")?.text == "http://host/c")
        let request = WebRequest(
            url, name: "https://host/a/b", gates: EndpointGates(limit: 1), maximumRedirects: 5, allowed: nil
        ) { _ in [] }
        guard case .fail(let error) = request.verdict(status: 302, headers: ["Location": "http://host/c"], body: [])
        else {
            Issue.record("the redirect was followed")
            return
        }
        #expect(
            error.text
                == "https://host/a/b: a redirect from https to http://host/c, which is not encrypted, is not followed")
        guard case .elsewhere = request.verdict(status: 302, headers: ["Location": "HTTPS://other/c"], body: []) else {
            Issue.record("a redirect to another host is followed")
            return
        }
    }

    @Test(
        "that is not given says why",
        arguments: [
            (404, Failure.Code.objectMissing, "there is no such file (status 404)"),
            (410, .objectMissing, "there is no such file (status 410)"),
            (
                403, .sourceUnreadable,
                "access is denied (status 403): submit it with a valid signature, or check [http] credentials_file"
            ),
            (418, .sourceUnreachable, "status 418"),
        ])
    func refusals(status: Int, code: Failure.Code, text: String) async throws {
        let server = try ScriptedServer { _, _ in .init(status) }
        #expect(try await failure(server.address + "/a") == Failure(code, "\(server.address)/a: \(text)"))
        #expect(server.requests.count == 1)
    }

    @Test("whose transfer breaks off is resumed where its server can, else costs no attempt")
    func resumes() async throws {
        let server = try ScriptedServer { [bytes] request, number in
            Store.part(request, of: bytes, ending: number == 1 ? .stall(after: 30_000) : .whole)
        }
        let options = Store.options(stall: .seconds(6))
        #expect(try await Store.read(stores(options), server.address + "/a") == bytes)
        #expect(server.requests.count == 2 && (1...30_000).contains(server.requests[1].offset))
        #expect(server.requests.last?.headers["if-range"] == "\"1\"")
        // Together, because each waits for a stall.
        try await withThrowingDiscardingTaskGroup { group in
            for headers in [[], [("ETag", "W/\"1\""), ("Accept-Ranges", "bytes")], [("ETag", "\"1\"")]] {
                group.addTask {
                    let other = try ScriptedServer { [bytes] _, _ in
                        .init(200, headers, body: bytes, ending: .stall(after: 500))
                    }
                    #expect(
                        try await failure(other.address + "/a", options: options)
                            == Failure(
                                .sourceUnreachable,
                                "\(other.address)/a: read timed out after 500 bytes, and its server does not support "
                                    + "resuming"))
                }
            }
        }
    }

    @Test("that comes whole again after a break is taken up at the right byte")
    func ignoresRange() async throws {
        let server = try ScriptedServer { [bytes] _, number in
            .init(
                200, [("ETag", "\"1\""), ("Accept-Ranges", "bytes")], body: bytes,
                ending: number == 1 ? .stall(after: 30_000) : .whole)
        }
        let options = Store.options(stall: .seconds(6))
        #expect(try await Store.read(stores(options), server.address + "/a") == bytes)
        #expect(server.requests.count == 2)
    }

    /// Time that passes only while something sleeps.
    private final class Clock: Sendable {
        let start = ContinuousClock.now
        let passed = Mutex(Duration.zero)

        func options(attempts: Int) -> StoreClientOptions {
            var options = Store.options()
            options.retry = RetryPolicy(
                attemptCount: attempts, chance: { 0.5 }, sleep: { [self] wait in passed.withLock { $0 += wait } })
            options.retry.now = { [self] in start + passed.withLock { $0 } }
            return options
        }
    }

    @Test(
        "is asked for politely: a server that wants a pause gets it, from every request",
        arguments: ["15", "Sun, 20 Dec 2026 12:00:15 GMT"])
    func pause(wanted: String) async throws {
        let clock = Clock()
        let server = try ScriptedServer { [bytes] _, number in
            guard number == 1 else { return .init(body: bytes) }
            return .init(429, [("Date", "Sun, 20 Dec 2026 12:00:00 GMT"), ("Retry-After", wanted)])
        }
        let stores = stores(clock.options(attempts: 1))
        #expect(await Store.failure(stores, server.address + "/1")?.code == .sourceUnreachable)
        #expect(clock.passed.withLock { $0 } == .zero)
        #expect(try await Store.read(stores, server.address + "/2") == bytes)
        #expect(clock.passed.withLock { $0 } == .seconds(15) && server.requests.count == 2)
        // Once it is over nobody waits any more.
        #expect(try await Store.read(stores, server.address + "/1") == bytes)
        #expect(clock.passed.withLock { $0 } == .seconds(15))
    }

    @Test("whose server wants a long pause is put off without a request")
    func longPause() async throws {
        let clock = Clock()
        let server = try ScriptedServer { _, _ in .init(503, [("Retry-After", "600")]) }
        let stores = stores(clock.options(attempts: 5))
        for name in ["/1", "/2"] {
            let failure = try #require(await Store.failure(stores, server.address + name))
            #expect(failure.code == .sourceUnreachable && failure.detail.contains("is throttling requests for another"))
        }
        #expect(server.requests.count == 1)
    }

    @Test("is asked for politely: no more than so many requests to one host at once")
    func perHost() async throws {
        let server = try ScriptedServer { [bytes] _, _ in .init(body: bytes) }
        var options = Store.options()
        options.perHostCount = 3
        let shared = stores(options)
        await withTaskGroup(of: Bool.self) { group in
            for number in 0..<20 {
                group.addTask { [bytes] in (try? await Store.read(shared, "\(server.address)/\(number)")) == bytes }
            }
            for await isRight in group { #expect(isRight) }
        }
        #expect(server.requests.count == 20 && server.mostRunning <= 3)
    }

    @Test(
        "without a host, or of no known scheme, is refused",
        arguments: ["http://", "http:///a", "https://h:0/a", "ftp://h/a"])
    func noURL(text: String) async throws {
        #expect(try await failure(text)?.code == .sourceUnreadable)
    }
}
