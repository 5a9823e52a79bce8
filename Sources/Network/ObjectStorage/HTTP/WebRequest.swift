// A file on a web server.

import AsyncHTTPClient
package import ClusterModel
internal import NIOCore
internal import NIOHTTP1
import Synchronization

extension StoreClient {
    /// The file at an http(s) URL, to be opened and read. Throws when the URL is none.
    ///
    /// - Parameter isConfined: redirects to other hosts must be among `callerRedirects`.
    package func file(
        _ source: SourceReference, expected: SourceFingerprint?, isConfined: Bool = false
    ) throws(StoreError) -> ObjectTransfer {
        ObjectTransfer(self, try request(for: source, isConfined: isConfined), expected: expected)
    }

    func request(for source: SourceReference, isConfined: Bool) throws(StoreError) -> WebRequest {
        let name: String = source.withoutSecrets.text
        let (plain, account) = WebURL.splittingAccount(source)
        guard let url = WebURL(plain) else {
            throw StoreError(.unusable, "\(name) is not the URL of a web server (http://host/path)")
        }
        return WebRequest(
            url, name: name, gates: webGates, maximumRedirects: options.maximumRedirects,
            allowed: isConfined ? options.callerRedirects : nil
        ) { [credentials = options.credentials] server in
            let listed: [HostCredentials.Header] = credentials.headers(for: server)
            guard let account, server.origin == url.base.origin else { return listed }
            return listed.filter { $0.name.lowercased() != "authorization" } + [HostCredentials.basic(account)]
        }
    }

    /// Sends one POST, without retries or redirects. Throws unless the status is 2xx: `missing` for 410 Gone.
    package func post(
        _ body: [UInt8], to target: SourceReference, headers: [(name: String, value: String)], timeout: Duration
    ) async throws(StoreError) {
        guard let url = WebURL(target) else { throw StoreError(.unusable, "the URL is not that of a web server") }
        let status: UInt
        do {
            let request = PreparedRequest(
                base: url.base, target: url.target, headers: headers, method: "POST", body: body)
            status = try await send(request, limit: .nanoseconds(timeout.nanoseconds)).status.code
        } catch {
            throw StoreError(.unavailable, "\(url.base.origin) does not answer: \(StoreFault(error).reason)")
        }
        guard (200..<300).contains(status) else {
            throw StoreError(
                status == 410 ? .missing : .unavailable, "\(url.base.origin) responded with status \(status)")
        }
    }
}

final class WebRequest: RequestOrigin {
    private struct State {
        var url: WebURL
        var redirectCount = 0
    }

    private static let fullImage: String = "/full/full/0/default.jpg"
    private static let largestImage: String = "/full/max/0/default.jpg"
    private static let sizeRefusals: Set<UInt> = [400, 403, 404, 413, 501]

    let name: String
    let gates: EndpointGates
    private let state: Mutex<State>
    private let maximumRedirects: Int
    /// Nil follows redirects to any host.
    private let allowed: LocationAllowlist?
    /// The secret headers for a server.
    private let credentials: @Sendable (StoreURL) -> [HostCredentials.Header]

    init(
        _ url: WebURL, name: String, gates: EndpointGates, maximumRedirects: Int, allowed: LocationAllowlist?,
        credentials: @escaping @Sendable (StoreURL) -> [HostCredentials.Header]
    ) {
        self.credentials = credentials
        self.allowed = allowed
        self.name = name
        self.gates = gates
        self.maximumRedirects = maximumRedirects
        state = Mutex(State(url: url))
    }

    func request(from offset: Int64, validator: String?) async throws(StoreError) -> PreparedRequest {
        let url = state.withLock { $0.url }
        var headers = [(name: "Accept", value: "*/*"), (name: "Accept-Encoding", value: "identity")]
        if offset > 0 {
            headers.append((name: "Range", value: "bytes=\(offset)-"))
            if let validator { headers.append((name: "If-Range", value: validator)) }
        }
        return PreparedRequest(base: url.base, target: url.target, headers: headers + credentials(url.base))
    }

    /// A weak ETag says nothing about bytes.
    func canResume(validator: String?, headers: HTTPHeaders) -> Bool {
        guard let validator, !validator.hasPrefix("W/") else { return false }
        return headers.first(name: "Accept-Ranges")?.lowercased() == "bytes"
    }

    func accepts(status: UInt, headers: HTTPHeaders, validator: String?) -> Bool { status == 200 || status == 206 }

    func verdict(status: UInt, headers: HTTPHeaders, body: [UInt8]) -> AnswerVerdict {
        if Self.sizeRefusals.contains(status), takesLargestSize() { return .elsewhere }
        let reason: String? =
            switch status {
            case 301, 302, 303, 307, 308:
                if let location = headers.first(name: "Location") {
                    redirect(to: location)
                } else {
                    "a redirect (\(status)) without a location"
                }
            case 404, 410: "there is no such file (status \(status))"
            case 401, 403, 407:
                "access is denied (status \(status)): submit it with a valid signature, or check [http] credentials_file"
            case 412, 416: "the file changed while it was read (status \(status))"
            default: "status \(status)"
            }
        guard let reason else { return .elsewhere }
        return AnswerVerdict(StoreReply(.download, status: status), of: name, reason, headers: headers)
    }

    /// An IIIF Image API 2 server with a size limit refuses the full size, and has the largest that it allows under another name.
    private func takesLargestSize() -> Bool {
        state.withLock { state in
            let url: String = state.url.text
            guard url.hasSuffix(Self.fullImage),
                let next = WebURL(url.dropLast(Self.fullImage.count) + Self.largestImage)
            else { return false }
            state.redirectCount += 1
            guard state.redirectCount <= maximumRedirects else { return false }
            state.url = next
            return true
        }
    }

    /// Follows a redirect, or returns why not.
    private func redirect(to location: String) -> String? {
        // Its query may be a signature.
        let shown = StoreText.plain(SourceReference(path: String(location.prefix { $0 != "?" })).withoutSecrets.bytes)
        return state.withLock { state in
            guard state.redirectCount < maximumRedirects else {
                return "more than \(maximumRedirects) redirects (max_redirects), the last to \(shown)"
            }
            guard let next = state.url.resolving(location) else {
                return "a redirect to \(shown), which is not the URL of a web server"
            }
            if state.url.base.scheme == .https, next.base.scheme == .http {
                return "a redirect from https to \(shown), which is not encrypted, is not followed"
            }
            if let allowed, next.base.origin != state.url.base.origin, !allowed.allows(next) {
                return "a redirect to \(next.base.origin), which is not in [api] sources, is not followed"
            }
            state.redirectCount += 1
            state.url = next
            return nil
        }
    }
}
