import ClusterModel
import Foundation
import HTTPTypes
import Hummingbird
import HummingbirdTesting
import NIOCore
import Reports
import Results
import TestHarness
import Testing

@testable import Dashboard

/// Knows one batch.
struct FixedAnswers: Answers {
    static let hostile = "<script>alert(1)</script>\u{202E}\n\"&"

    /// Called at every poll of the cluster.
    var onOverview: @Sendable () -> Void = {}

    private var detail: BatchDetail {
        var detail = BatchDetail()
        detail.counts.name = Self.hostile
        return detail
    }

    func overview() async throws(OperationError) -> Overview {
        onOverview()
        var status = StatusReport()
        (status.cluster.name, status.batches) = ("archive", [detail.counts])
        return Overview(status, failures: FailureSummary())
    }
    func metrics() async throws(OperationError) -> NodeMetrics {
        NodeMetrics(Overview(StatusReport(), failures: FailureSummary()))
    }
    func batch(_ name: String) async throws(OperationError) -> JSONValue {
        guard name == Self.hostile else {
            throw OperationError("there is no batch \(name)", hint: "see", kind: .notFound)
        }
        return .object([("batch", detail.counts.row)])
    }
    func download(_ batch: String, as format: ExportFormat, isPartial: Bool, style: DocumentStyle)
        async throws(OperationError) -> Download
    {
        let (pieces, maker) = AsyncThrowingStream.makeStream(of: [UInt8].self)
        for piece in ["a\n", "b\n"] { maker.yield(Array(piece.utf8)) }
        maker.finish()
        return Download(pieces: pieces)
    }
    func files(_ query: JobQuery, after: [UInt8], containing text: String) async throws(OperationError) -> JSONValue {
        .null
    }
    func review(_ batch: String?, below: PageThreshold, offset: Int, limit: Int) async throws(OperationError)
        -> JSONValue
    { .null }
    func page(_ question: PageQuestion) async throws(OperationError) -> PageAnswer {
        throw OperationError("there is no job \(question.job)", kind: .notFound)
    }
    func picture(_ question: PageQuestion) async throws(OperationError) -> Picture {
        Picture(format: .png, bytes: [1, 2, 3])
    }
    func thumbnail(_ question: PageQuestion) async throws(OperationError) -> Picture { try await picture(question) }
    func words(_ question: PageQuestion) async throws(OperationError) -> PageWords {
        PageWords(try await page(question), storedText: "")
    }
    func uploadOptions() async throws(OperationError) -> JSONValue { .null }
    func search(_ query: String, in batch: String?, limit: Int, isName: Bool, isPartial: Bool)
        async throws(OperationError) -> JSONValue
    { .null }
    func explain(_ error: any Error) -> OperationError { error as? OperationError ?? OperationError("\(error)") }
    func node(_ name: String) async throws(OperationError) -> NodeStatus { NodeStatus() }
    func change(_ change: Change) async throws(OperationError) -> ChangeAnswer { ChangeAnswer("done", count: 1) }
}

/// All requests go to a server of the test itself, on loopback.
@Suite(.computes) struct RouteTests {
    private static func with(
        _ rules: AccessRules = AccessRules(tokens: nil, isLoopback: true, names: []),
        _ test: @escaping @Sendable (any TestClientProtocol) async throws -> Void
    ) async throws {
        let answers = FixedAnswers()
        let feed = OverviewFeed(answers, interval: .seconds(60))
        let routes = Routes(
            answers: answers, feed: feed, settings: DashboardSettings(host: "localhost", port: 0, rules: rules))
        try await Application(router: routes.router()).test(.live) { try await test($0) }
    }

    @Test func `pages, their files and answers are served, with a strict policy for browsers`() async throws {
        try await Self.with { client in
            for path in ["/", "/batch?name=x", "/assets/main.js", "/assets/style.css", "/api/overview", "/metrics"] {
                let response = try await client.execute(uri: path, method: .get)
                #expect(response.status == .ok, "\(path)")
                let policy = response.headers[.contentSecurityPolicy] ?? ""
                #expect(policy.hasPrefix("default-src 'none'") && !policy.contains("unsafe"), "\(path)")
            }
            #expect(try await client.execute(uri: "/assets/passwd", method: .get).status == .notFound)
        }
    }

    @Test func `names of any letters come back as they are, as JSON`() async throws {
        try await Self.with { client in
            let name = "%3Cscript%3Ealert(1)%3C%2Fscript%3E%E2%80%AE%0A%22%26"
            let response = try await client.execute(uri: "/api/batch?name=\(name)", method: .get)
            #expect(response.status == .ok && response.headers[.contentType] == "application/json")
            #expect(response.headers[.xContentTypeOptions] == "nosniff")
            let json = try JSONSerialization.jsonObject(with: Data(response.body.readableBytesView))
            let batch = (json as? [String: Any])?["batch"] as? [String: Any]
            #expect(batch?["name"] as? String == FixedAnswers.hostile)
        }
    }

    @Test func `a batch is saved under its name, in pieces`() async throws {
        try await Self.with { client in
            let response = try await client.execute(uri: "/api/export?batch=a%2Fb%0D&format=csv", method: .get)
            #expect(String(buffer: response.body) == "a\nb\n")
            #expect(response.headers[.contentDisposition] == "attachment; filename*=UTF-8''a%2Fb%0D.csv")
            let partial = try await client.execute(uri: "/api/export?batch=b&format=csv&partial=true", method: .get)
            #expect(partial.headers[.contentDisposition] == "attachment; filename*=UTF-8''b.partial.csv")
            #expect(try await client.execute(uri: "/api/export?batch=b&format=exe", method: .get).status == .badRequest)
        }
    }

    @Test func `a wrong question is answered with what is wrong`() async throws {
        try await Self.with { client in
            for (path, status) in [
                ("/api/batch", HTTPResponse.Status.badRequest), ("/api/batch?name=b", .notFound),
                ("/api/page?job=x", .badRequest), ("/api/page?job=\(String(repeating: "a", count: 32))", .notFound),
                ("/api/page?job=\(String(repeating: "a", count: 32))&page=0", .badRequest),
                ("/api/review?below=nan", .badRequest), ("/api/review?limit=501", .badRequest),
                ("/api/files?state=lost", .badRequest), ("/api/files?after=%21", .badRequest),
            ] {
                let response = try await client.execute(uri: path, method: .get)
                #expect(response.status == status, "\(path)")
                #expect(String(buffer: response.body).hasPrefix("{\"error\":"), "\(path)")
            }
        }
    }

    @Test func `a change without the page's token and origin changes nothing`() async throws {
        let rules = AccessRules(tokens: nil, isLoopback: true, names: [])
        try await Self.with(rules) { client in
            let body = ByteBuffer(string: #"{"kind":"pause","node":"a"}"#)
            let name = try #require(HTTPField.Name("X-Page-Token"))
            let own: HTTPFields = [.origin: "http://localhost", name: rules.pageToken]
            let foreign: HTTPFields = [.origin: "http://evil.example", name: rules.pageToken]
            for (headers, status) in [
                (HTTPFields(), HTTPResponse.Status.forbidden), (foreign, .forbidden),
                ([.origin: "http://localhost"], .forbidden), (own, .ok),
            ] {
                let response = try await client.execute(
                    uri: "/api/change", method: .post, headers: headers, body: body)
                #expect(response.status == status)
            }
        }
    }

    @Test func `the link with the token leaves a cookie that scripts cannot read, and others get a form`() async throws
    {
        let tokens = AccessTokens()
        try await Self.with(AccessRules(tokens: tokens, isLoopback: false, names: [])) { client in
            let html: HTTPFields = [.accept: "text/html"]
            #expect(try await client.execute(uri: "/api/overview", method: .get).status == .unauthorized)
            let form = try await client.execute(uri: "/?token=wrong", method: .get, headers: html)
            #expect(form.status == .unauthorized && String(buffer: form.body).contains("<form"))
            #expect(try await client.execute(uri: "/assets/style.css", method: .get).status == .ok)
            #expect(try await client.execute(uri: "/assets/main.js", method: .get).status == .unauthorized)
            let welcome = try await client.execute(uri: "/?token=\(tokens.read)", method: .get, headers: html)
            let cookie = try #require(welcome.headers[.setCookie])
            #expect(cookie.contains("HttpOnly") && cookie.contains("SameSite=Strict"))
            let kept = String(cookie.prefix { $0 != ";" })
            #expect(try await client.execute(uri: "/", method: .get, headers: [.cookie: kept]).status == .ok)
            let bearer: HTTPFields = [.authorization: "Bearer \(tokens.read)"]
            #expect(try await client.execute(uri: "/metrics", method: .get, headers: bearer).status == .ok)
        }
    }

    @Test func `the form leads to the page that somebody wanted to see, and says when a token is wrong`() async throws {
        let tokens = AccessTokens()
        try await Self.with(AccessRules(tokens: tokens, isLoopback: false, names: [])) {
            (client: any TestClientProtocol) async throws in
            let refresh = try #require(HTTPField.Name("Refresh"))
            let html: HTTPFields = [.accept: "text/html"]
            // Browsers keep the cookie back when they come by a link of another site: once they are sent on.
            let first = try await client.execute(uri: "/page?job=a&page=2", method: .get, headers: html)
            #expect(first.status == .unauthorized)
            #expect(first.headers[refresh] == "0; url=./page?job=a&page=2&visit=2")
            let second = try await client.execute(uri: "/page?job=a&page=2&visit=2", method: .get, headers: html)
            #expect(second.headers[refresh] == nil)

            func send(_ form: String, to page: String, from origin: String = "http://localhost") async throws
                -> TestResponse
            {
                try await client.execute(
                    uri: page, method: .post, headers: [.origin: origin], body: ByteBuffer(string: form))
            }
            let wrong = try await send("token=x", to: "/page?job=a")
            #expect(wrong.status == .unauthorized && !String(buffer: wrong.body).contains("hidden"))
            for form in ["token=\(tokens.read)", "token=http%3A%2F%2Fa%2F%3Ftoken%3D\(tokens.read)+"] {
                let right = try await send(form, to: "/page?job=a&visit=2")
                #expect(right.headers[refresh] == "0; url=./page?job=a" && right.headers[.setCookie] != nil)
            }
            // Nowhere else, whatever the address looks like.
            let elsewhere = try await send("token=\(tokens.read)", to: "//evil.example/")
            #expect(elsewhere.headers[refresh] == "0; url=./../../")
            let foreign = try await send("token=\(tokens.read)", to: "/", from: "http://evil.example")
            #expect(foreign.status == .forbidden && foreign.headers[.setCookie] == nil)
        }
    }

    @Test func `who may read becomes an operator by the other link`() async throws {
        let tokens = AccessTokens()
        try await Self.with(AccessRules(tokens: tokens, isLoopback: false, names: [])) {
            (client: any TestClientProtocol) async throws in
            let reader: HTTPFields = [.cookie: "ocr_token=\(tokens.read)"]
            let answer = try await client.execute(uri: "/?token=\(tokens.operating)", method: .get, headers: reader)
            #expect(answer.headers[.setCookie]?.contains(tokens.operating) == true)
        }
    }

    @Test func `nodes at different ports of a host do not take each other's tokens away`() async throws {
        let tokens = AccessTokens()
        try await Self.with(AccessRules(tokens: tokens, isLoopback: false, names: [])) {
            (client: any TestClientProtocol) async throws in
            let port = try #require(client.port)
            // As through `ssh -L`: a browser knows a node by the port at its own end.
            func ask(_ path: String, at authority: String, cookies: String = "") async throws -> TestClient.Response {
                try await TestClient.withClient(host: "localhost", port: port) {
                    try await $0.execute(
                        TestClient.Request(path, method: .get, authority: authority, headers: [.cookie: cookies]))
                }
            }
            var cookies = "ocr_token_7481=\(String(repeating: "0", count: 64))"
            #expect(try await ask("/api/session", at: "localhost:7480", cookies: cookies).status == .unauthorized)
            let welcome = try await ask("/?token=\(tokens.read)", at: "localhost:7480", cookies: cookies)
            let cookie = try #require(welcome.headers[.setCookie])
            #expect(cookie.hasPrefix("ocr_token_7480="))
            cookies += "; " + cookie.prefix { $0 != ";" }
            #expect(try await ask("/api/session", at: "localhost:7480", cookies: cookies).status == .ok)
            #expect(try await ask("/api/session", at: "localhost:7481", cookies: cookies).status == .unauthorized)
        }
    }

    @Test func `a page of another site cannot make a node work, a link there leads here`() async throws {
        try await Self.with { (client: any TestClientProtocol) async throws in
            func ask(_ site: String, _ mode: String, _ target: String) async throws -> HTTPResponse.Status {
                var headers = HTTPFields()
                for (name, value) in [
                    ("Sec-Fetch-Site", site), ("Sec-Fetch-Mode", mode), ("Sec-Fetch-Dest", target),
                ] {
                    headers[try #require(HTTPField.Name(name))] = value
                }
                return try await client.execute(uri: "/api/overview", method: .get, headers: headers).status
            }
            #expect(try await ask("cross-site", "no-cors", "image") == .forbidden)
            #expect(try await ask("same-site", "cors", "empty") == .forbidden)
            #expect(try await ask("cross-site", "navigate", "iframe") == .forbidden)
            #expect(try await ask("cross-site", "navigate", "document") == .ok)
            #expect(try await ask("same-origin", "cors", "empty") == .ok)
        }
    }
}
