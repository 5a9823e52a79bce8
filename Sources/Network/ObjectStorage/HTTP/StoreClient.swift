// The connections to object stores and web servers, and the rules by which they are asked again.
//
// One client for a process: endpoints share its connections, and each has its own budget for retries and its own number of
// requests at the same time.

import AsyncHTTPClient
internal import ClusterModel
internal import Glibc
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
import SystemPackage
import SystemSupport

package struct StoreClientOptions: Sendable {
    /// Requests to one web server at the same time.
    package var perHostCount = 8
    /// Requests to one endpoint of a store at the same time.
    package var storeConnectionCount = 64
    package var connectTimeout = Duration.seconds(10)
    /// Silence after which a transfer is broken off, and resumed.
    package var stallTimeout = Duration.seconds(30)
    package var maximumRedirects = 5
    /// Where the URLs of API callers may redirect to, besides their own host.
    package var callerRedirects = LocationAllowlist()
    /// Passwords and headers for web servers.
    package var credentials = HostCredentials()
    package var retry = RetryPolicy()
    package var userAgent = "ocr-cluster"
    /// A file with certificates of authorities (PEM) that are trusted besides those of the system: a store of one's own.
    package var authorities: String?
    package var proxies = ProxySettings()

    package init() {}
}

/// A request that is ready to be sent.
struct PreparedRequest: Sendable {
    /// Where it goes; its path is part of the target.
    var base: StoreURL
    /// Path and query as they stand in the request line, encoded; begins with "/".
    var target: String
    var headers: [(name: String, value: String)]
    var method = "GET"
    var body: [UInt8] = []

    /// Whose budget and turns it takes: "https://host:port".
    var endpoint: String { base.origin }
}

/// What an answer that is not the object means.
enum AnswerVerdict: Sendable {
    /// Ask again in a while.
    case retry(StoreFault)
    /// Ask again at once: somewhere else, or in another way.
    case elsewhere
    case fail(StoreError)

    /// The verdict on a reply to the request `name`, whose meaning is `reason`.
    init(_ reply: StoreReply, of name: String, _ reason: String, headers: HTTPHeaders = [:]) {
        self =
            reply.isRetried
            ? .retry(StoreFault(reason: reason, atLeast: RetryAfter.wait(headers), reply: reply))
            : .fail(StoreError(reply, "\(name): \(reason)"))
    }
}

extension HTTPHeaders {
    var isHTML: Bool { first(name: "Content-Type")?.lowercased().hasPrefix("text/html") == true }
}

/// One thing that can be asked for: an object, a page of a listing.
protocol RequestOrigin: Sendable {
    /// For messages: "s3://bucket/key".
    var name: String { get }
    /// Whose turns and budgets it takes.
    var gates: EndpointGates { get }
    /// - Parameters:
    ///   - offset: where the bytes that are wanted begin.
    ///   - validator: the ETag that the object must still have, nil where it is not known yet.
    func request(from offset: Int64, validator: String?) async throws(StoreError) -> PreparedRequest
    /// Whether an answer begins as the one that was asked for.
    func accepts(status: UInt, headers: HTTPHeaders, validator: String?) -> Bool
    /// What any other answer means; `body` is its beginning.
    func verdict(status: UInt, headers: HTTPHeaders, body: [UInt8]) -> AnswerVerdict
    /// What the body of an answer with the status of a success means; nil for a success.
    func verdict(ofWhole body: [UInt8]) -> AnswerVerdict?
    /// Whether the object can be asked for from an offset on, given its ETag.
    func canResume(validator: String?, headers: HTTPHeaders) -> Bool
}

extension RequestOrigin {
    func verdict(ofWhole body: [UInt8]) -> AnswerVerdict? { nil }
}

package final class StoreClient: Sendable {
    package let options: StoreClientOptions
    private let http: HTTPClient
    /// For https through a proxy.
    private let tunnelled: HTTPClient?
    let webGates: EndpointGates
    let storeGates: EndpointGates

    /// A request may take no longer in all: what trickles for ever ends.
    static let requestLimit = TimeAmount.hours(1)

    package init(_ options: StoreClientOptions = StoreClientOptions()) {
        self.options = options
        webGates = EndpointGates(limit: options.perHostCount, keepsPauses: true)
        storeGates = EndpointGates(limit: options.storeConnectionCount)
        var configuration = HTTPClient.Configuration(
            redirectConfiguration: .disallow,
            timeout: HTTPClient.Configuration.Timeout(
                connect: .nanoseconds(options.connectTimeout.nanoseconds),
                read: .nanoseconds(options.stallTimeout.nanoseconds)))
        configuration.httpVersion = .http1Only
        configuration.trustAuthorities(and: options.authorities)
        // The turns bound them; a request that has its turn must find a connection.
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit =
            max(options.storeConnectionCount, options.perHostCount)
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.http1_1ConnectionDebugInitializer = RequestTarget.join
        http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
        configuration.proxy = options.proxies.tunnel?.tunnel
        tunnelled = configuration.proxy.map { _ in
            HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
        }
    }

    /// Closes all connections. Requests under way end as failed.
    deinit {
        http.shutdown { _ in }
        tunnelled?.shutdown { _ in }
    }

    /// The status with which an endpoint answers one plain request, whatever it is. Throws when nothing answers.
    package func status(at endpoint: StoreURL) async throws(StoreError) -> UInt {
        do {
            let response = try await send(PreparedRequest(base: endpoint, target: "/", headers: []))
            return response.status.code
        } catch {
            throw StoreError(.unavailable, "\(endpoint.origin) does not answer: \(StoreFault(error).reason)")
        }
    }

    /// Why a request failed, in words.
    package static func reason(for error: any Error) -> String { StoreFault(error).reason }

    // MARK: Asking

    /// Sends one request; throws what broke off before an answer came.
    ///
    /// - Parameter limit: longest time until the end of the answer.
    func send(_ prepared: PreparedRequest, limit: TimeAmount = requestLimit) async throws -> HTTPClientResponse {
        let proxy = options.proxies.server(for: prepared.base)
        var request: HTTPClientRequest
        if let proxy, prepared.base.scheme == .http {
            // Many proxies tunnel to no port but that of https: they want the whole URL.
            request = HTTPClientRequest(url: "\(proxy)/")
            request.headers.add(name: RequestTarget.header, value: prepared.endpoint + prepared.target)
            request.headers.add(name: "Host", value: prepared.base.authority)
            if let account = proxy.authorization { request.headers.add(name: "Proxy-Authorization", value: account) }
        } else {
            request = HTTPClientRequest(url: prepared.endpoint + "/")
            request.headers.add(name: RequestTarget.header, value: prepared.target)
        }
        for header in prepared.headers where header.name.lowercased() != "host" {
            request.headers.add(name: header.name, value: header.value)
        }
        request.headers.add(name: "User-Agent", value: options.userAgent)
        request.method = HTTPMethod(rawValue: prepared.method)
        // One that changes something says its length even where that is none.
        if prepared.method == "PUT" || prepared.method == "POST" { request.body = .bytes(prepared.body) }
        let client = proxy != nil && prepared.base.scheme == .https ? tunnelled ?? http : http
        return try await client.execute(request, deadline: .now() + limit)
    }

    /// The first bytes of a body, at most `limit`; less where it broke off.
    static func beginning(of body: HTTPClientResponse.Body, limit: Int) async -> [UInt8] {
        var bytes: [UInt8] = []
        do {
            for try await piece in body {
                bytes += piece.readableBytesView.prefix(limit - bytes.count)
                if bytes.count >= limit { break }
            }
        } catch {
            // An error answer that breaks off says what it said.
            return bytes
        }
        return bytes
    }

    /// A whole body. Throws what broke it off, and a `StoreError` about the request `name` if it is longer than `limit`.
    static func whole(_ body: HTTPClientResponse.Body, limit: Int, of name: String) async throws -> [UInt8] {
        do { return Array(try await body.collect(upTo: limit).readableBytesView) } catch is NIOTooManyBytesError {
            throw StoreError(.unavailable, "\(name): the answer has more than \(limit) bytes")
        }
    }

    /// An answer with its headers; asked for again when it breaks off.
    func exchange(
        _ origin: some RequestOrigin, limit: Int
    ) async throws(StoreError) -> (headers: HTTPHeaders, body: [UInt8]) {
        var run = RetryRun(origin, options.retry)
        while true {
            let opened = try await open(&run)
            let fault: StoreFault?
            do {
                let bytes: [UInt8] = try await Self.whole(opened.response.body, limit: limit, of: origin.name)
                if let said = opened.contentLength, said != bytes.count {
                    throw TruncatedBody(received: Int64(bytes.count), said: said)
                }
                guard let verdict = origin.verdict(ofWhole: bytes) else {
                    run.succeed(at: opened.endpoint)
                    return (opened.response.headers, bytes)
                }
                fault = try run.fault(verdict)
            } catch let error as StoreError {
                throw error
            } catch {
                fault = StoreFault(error)
            }
            guard let fault else { continue }
            try await run.wait(after: fault, at: opened.endpoint)
        }
    }

    struct Opened {
        let response: HTTPClientResponse
        let endpoint: String
        /// Held until the body has ended.
        let turn: EndpointPermit

        var contentLength: Int64? { response.headers.first(name: "Content-Length").flatMap { Int64($0) } }
    }

    /// Asks until there is an answer that the origin accepts, or no use in asking on.
    func open(_ run: inout RetryRun, from offset: Int64 = 0, validator: String? = nil) async throws(StoreError)
        -> Opened
    {
        let (origin, gates): (any RequestOrigin, EndpointGates) = (run.origin, run.origin.gates)
        while true {
            let prepared = try await origin.request(from: offset, validator: validator)
            guard let turn = await gates.enter(prepared.endpoint) else { throw run.cancelled }
            if let end = gates.pauseEnd(of: prepared.endpoint, at: options.retry.now()), run.isNew(pauseEnd: end) {
                _ = consume turn
                try await run.sitOut(until: end, at: prepared.endpoint)
                continue
            }
            let fault: StoreFault?
            do {
                let response = try await send(prepared)
                let status = response.status.code
                if origin.accepts(status: status, headers: response.headers, validator: validator) {
                    return Opened(response: response, endpoint: prepared.endpoint, turn: turn)
                }
                let body = await Self.beginning(of: response.body, limit: S3ErrorBody.byteLimit)
                fault = try run.fault(origin.verdict(status: status, headers: response.headers, body: body))
            } catch let error as StoreError {
                throw error
            } catch {
                fault = StoreFault(error)
            }
            // Others have their turn while this one waits.
            _ = consume turn
            guard var fault else { continue }
            if fault.reply?.status == 429 {
                // With jitter, so that requests which collided do not collide again.
                fault.atLeast = max(fault.atLeast ?? .zero, RetryPolicy.throttlePause * (1 + options.retry.chance()))
            }
            if let wait = fault.atLeast, gates.pause(prepared.endpoint, until: options.retry.now() + wait) {
                fault.atLeast = nil
            }
            try await run.wait(after: fault, at: prepared.endpoint)
        }
    }
}

/// The error for a response body that ended before its announced length.
struct TruncatedBody: Error {
    let received: Int64
    let said: Int64
}

/// What went wrong with one request.
struct StoreFault: Sendable {
    let reason: String
    var isTimeout: Bool = false
    var atLeast: Duration?
    var isCancelled: Bool = false
    var reply: StoreReply?
}

extension StoreFault {
    init(_ error: any Error) {
        (reason, isTimeout) = Self.text(error)
        isCancelled = error is CancellationError || (error as? HTTPClientError) == .cancelled
    }

    private static func text(_ error: any Error) -> (String, isTimeout: Bool) {
        switch error {
        case let error as TruncatedBody:
            return ("the transfer ended after \(error.received) of \(error.said) bytes", false)
        case let error as HTTPClientError:
            switch error {
            case .connectTimeout, .getConnectionFromPoolTimeout, .tlsHandshakeTimeout:
                return ("connection timed out", true)
            case .readTimeout: return ("read timed out", true)
            case .deadlineExceeded: return ("the transfer took too long", true)
            case .remoteConnectionClosed: return ("the connection was closed", false)
            case .proxyAuthenticationRequired:
                return ("the proxy requires a user name and password (HTTPS_PROXY)", false)
            case .invalidProxyResponse: return ("the proxy (HTTPS_PROXY) rejected the request", false)
            default: return (error.shortDescription, false)
            }
        case let error as NIOConnectionError:
            if let first = error.connectionErrors.first { return text(first.error) }
            return error.dnsAError != nil || error.dnsAAAAError != nil
                ? ("its name cannot be resolved", false) : ("no connection", false)
        case let error as ChannelError:
            if case .connectTimeout = error { return ("connection timed out", true) }
            return ("\(error)", false)
        case let error as IOError: return (Errno(rawValue: error.errnoCode).reason, false)
        case let error as NIOSSLError:
            guard case .handshakeFailed(let cause) = error else { return ("TLS failed on the server", false) }
            return "\(cause)".contains("CERTIFICATE_VERIFY_FAILED")
                ? (
                    "its certificate is not signed by a trusted CA; set AWS_CA_BUNDLE for custom CA certificates",
                    false
                )
                : ("its TLS handshake is not valid", false)
        case let error as NIOSSLExtraError where error == .failedToValidateHostname:
            return ("its certificate is for a different host name", false)
        case is BoringSSLError:
            return ("TLS fails on this machine: is ca-certificates installed, or AWS_CA_BUNDLE set?", false)
        case is HTTPParserError: return ("the response is truncated or is not HTTP", false)
        default: return (StoreText.plain("\(error)".utf8), false)
        }
    }
}

/// The attempts of one request, or of one transfer.
struct RetryRun: Sendable {
    let origin: any RequestOrigin
    private let policy: RetryPolicy
    private var failures = 0
    private var turnCount = 0
    private var lastCost: Int?
    /// The end of the last pause that was waited for.
    private var pauseEnd: ContinuousClock.Instant?

    private static let turnLimit = 16

    init(_ origin: any RequestOrigin, _ policy: RetryPolicy) { (self.origin, self.policy) = (origin, policy) }

    var cancelled: StoreError { StoreError(.cancelled, "\(origin.name): cancelled") }

    /// Something arrived: what failed before does not count any more.
    mutating func progress() { failures = 0 }

    mutating func succeed(at endpoint: String) { origin.gates.succeed(at: endpoint, returning: lastCost.take()) }

    /// What there is to wait after; nil when something else is to be asked at once. Throws what is no use to ask again.
    mutating func fault(_ verdict: AnswerVerdict) throws(StoreError) -> StoreFault? {
        switch verdict {
        case .fail(let error): throw error
        case .elsewhere:
            // Sent elsewhere; not for ever.
            turnCount += 1
            guard turnCount > Self.turnLimit else { return nil }
            throw StoreError(.unavailable, "\(origin.name): redirected \(Self.turnLimit) times")
        case .retry(let fault): return fault
        }
    }

    /// Whether a server's pause ends later than the last one that this request has waited out.
    func isNew(pauseEnd end: ContinuousClock.Instant) -> Bool { pauseEnd.map { $0 < end } ?? true }

    /// Waits until a server wants to be asked again, or throws when that is too far off.
    mutating func sitOut(until end: ContinuousClock.Instant, at endpoint: String) async throws(StoreError) {
        pauseEnd = end
        let left = end - policy.now()
        guard left <= RetryPolicy.pauseTimeout else {
            throw StoreError(
                .unavailable,
                "\(origin.name): \(endpoint) is throttling requests for another \(Int(left.inSeconds.rounded(.up))) s"
            )
        }
        do { try await policy.sleep(left) } catch { throw cancelled }
    }

    /// Waits for the next attempt, or throws when there is none.
    mutating func wait(after fault: StoreFault, at endpoint: String) async throws(StoreError) {
        if fault.isCancelled || Task.isCancelled { throw cancelled }
        failures += 1
        let why = "\(origin.name): \(endpoint) did not return it: \(fault.reason)"
        guard failures < policy.attemptCount else {
            throw StoreError(.unavailable, "\(why) (\(failures) attempts)", reply: fault.reply)
        }
        guard let cost = origin.gates.takeRetry(at: endpoint, afterTimeout: fault.isTimeout) else {
            throw StoreError(
                .unavailable, "\(why) (not retried immediately: too many requests to it are failing)",
                reply: fault.reply)
        }
        lastCost = cost
        do { try await policy.sleep(policy.wait(failures: failures, atLeast: fault.atLeast)) } catch { throw cancelled }
    }
}
