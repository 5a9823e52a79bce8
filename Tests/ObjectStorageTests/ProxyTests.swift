// Proxies of the environment. What must not be reached directly is at 0.0.0.0, which leads no further than this machine.

import ClusterModel
import TestHarness
import Testing

@testable import ObjectStorage

@Suite("Proxies", .waits)
struct ProxyTests {
    private func stores(_ environment: [String: String]) -> RemoteStores {
        var options = Store.options(attempts: 1)
        options.proxies = ProxySettings(environment: environment)
        return RemoteStores(StoreClient(options), addressing: S3Addressing(), credentials: StaticCredentials(nil))
    }

    @Test("are asked for whole URLs of http, and for a tunnel to https")
    func ways() async throws {
        let bytes = pattern(1_000)
        let proxy = try ScriptedServer { request, _ in
            request.method == "CONNECT" ? .init(403) : .init(body: bytes)
        }
        let address = "http://me:p%40ss@127.0.0.1:\(proxy.port)"
        let stores = stores(["http_proxy": address, "HTTPS_PROXY": address])
        #expect(try await Store.read(stores, "http://0.0.0.0:9/a%FC.png?x") == bytes)
        let failure = await Store.failure(stores, "https://0.0.0.0:9/b.png")
        #expect(
            failure?.detail.contains("the proxy (HTTPS_PROXY) rejected the request") == true,
            "\(failure?.detail ?? "")")
        #expect(
            proxy.requests.map { "\($0.method) \($0.target)" } == [
                "GET http://0.0.0.0:9/a%FC.png?x", "CONNECT 0.0.0.0:9",
            ])
        #expect(proxy.requests.first?.headers["host"] == "0.0.0.0:9")
        // "me:p@ss".
        #expect(proxy.requests.allSatisfy { $0.headers["proxy-authorization"] == "Basic bWU6cEBzcw==" })
    }

    @Test("are not asked for what is on this machine, nor for exceptions")
    func loopback() async throws {
        let server = try ScriptedServer { _, _ in .init(body: [1]) }
        let stores = stores(["HTTP_PROXY": "http://0.0.0.0:9", "NO_PROXY": "example.org"])
        #expect(try await Store.read(stores, server.address + "/a.png") == [1])
        #expect(server.requests.map(\.target) == ["/a.png"])
    }

    @Test(
        "leave out what NO_PROXY names",
        arguments: [
            ("*", "http://h/", true), ("h", "http://h/", true), ("h", "http://other/", false),
            ("example.org", "https://a.example.org", true), (".example.org", "https://a.example.org", true),
            ("example.org", "https://notexample.org", false), ("a, b  c,D", "http://d", true),
            ("h:81", "http://h", false), ("h:80", "http://h", true), ("h:443", "https://h", true),
            ("10.0.0.0/8", "http://10.1.2.3:9000", true), ("10.0.0.0/8", "http://11.1.2.3", false),
            ("10.0.0.0/99", "http://10.1.2.3", false), ("fd00::/8", "http://[fd00::1]", true),
            ("::1", "http://[::2]", false),
            ("169.254.169.254", "http://169.254.169.254", true), (",,/,:,[", "http://h", false),
            ("", "http://h", false),
        ])
    func exceptions(list: String, url: String, isDirect: Bool) throws {
        let settings = ProxySettings(
            environment: ["HTTP_PROXY": "proxy:3128", "HTTPS_PROXY": "http://proxy:3128/", "no_proxy": list])
        let server = settings.server(for: try #require(StoreURL(url)))
        #expect((server == nil) == isDirect)
        #expect(server.map { "\($0)" } ?? "http://proxy:3128" == "http://proxy:3128")
    }

    @Test("that are none are named, and nothing is sent to them")
    func unusable() throws {
        let settings = ProxySettings(environment: [
            "HTTPS_PROXY": "socks5://h:1", "http_proxy": "http://", "NO_PROXY": "x",
        ])
        #expect(settings.unusable == ["http_proxy", "HTTPS_PROXY"] && settings.text == nil)
        #expect(settings.server(for: try #require(StoreURL("https://h"))) == nil)
        let secret = ProxySettings(environment: ["HTTPS_PROXY": "http://me:hidden@h:1"])
        var dumped = ""
        dump(secret, to: &dumped)
        #expect(
            !"\(secret) \(secret.text ?? "") \(dumped)".contains("hidden") && secret.text == "https:// by http://h:1")
    }
}
