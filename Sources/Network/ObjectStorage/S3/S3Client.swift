// Amazon S3 and what speaks its API: objects and listings.

import AsyncHTTPClient
package import ClusterModel
internal import Crypto
import FoundationEssentials
internal import Glibc
internal import NIOHTTP1
import Synchronization
import SystemSupport

package final class S3Client: Sendable {
    package let addressing: S3Addressing
    let client: StoreClient
    fileprivate let provider: any CredentialProvider
    private let ownRegion: OwnRegion?
    fileprivate let google: GoogleStorage
    /// Seconds since 1970 by the wall clock.
    fileprivate let clock: @Sendable () -> Int64
    /// Regions of buckets, as the store's answers told.
    private let regions = Mutex<[String: String]>([:])
    private static let regionCount = 4_096
    /// Empty pages in a row that a listing may have, as it does where a versioned bucket has many delete markers.
    private static let emptyPageCount: Int = 10_000

    /// - Parameter ownRegion: where buckets are asked for first, in place of `addressing.region`.
    package init(
        _ client: StoreClient, addressing: S3Addressing, credentials: any CredentialProvider,
        ownRegion: OwnRegion? = nil, google: GoogleStorage = GoogleStorage(),
        clock: @escaping @Sendable () -> Int64 = { Int64(time(nil)) }
    ) {
        self.client = client
        self.addressing = addressing
        provider = credentials
        self.ownRegion = ownRegion
        self.google = google
        self.clock = clock
    }

    /// The object, to be opened and read.
    package func object(_ location: S3Location, expected: SourceFingerprint?) -> ObjectTransfer {
        ObjectTransfer(client, S3Request(self, location), expected: expected)
    }

    /// One page of the keys that begin with a prefix, in the order of their bytes. Only the last page can be empty.
    ///
    /// - Parameters:
    ///   - token: where the page before ended; nil for the first.
    ///   - startAfter: keys up to this one are left out; of no meaning with a token.
    ///   - limit: keys of a page, 1...1,000.
    package func page(
        _ prefix: S3Location, token: String? = nil, startAfter: [UInt8]? = nil, limit: Int = 1_000
    ) async throws(StoreError) -> ListedPage {
        var token: String? = token
        for _ in 0..<Self.emptyPageCount {
            let page: ListedPage = try await onePage(prefix, token: token, startAfter: startAfter, limit: limit)
            if !page.objects.isEmpty, token != nil, page.continuationToken == token {
                throw StoreError(.unusable, "the listing of \(prefix.source.text) repeats itself")
            }
            guard page.objects.isEmpty, let next = page.continuationToken else { return page }
            guard next != token else { break }
            token = next
        }
        throw StoreError(.unavailable, "the listing of \(prefix.source.text) has only empty pages, and does not end")
    }

    private func onePage(
        _ prefix: S3Location, token: String?, startAfter: [UInt8]?, limit: Int
    ) async throws(StoreError) -> ListedPage {
        var query = [("list-type", "2"), ("encoding-type", "url"), ("max-keys", "\(limit)")]
        if !prefix.key.isEmpty { query.append(("prefix", String(decoding: prefix.key, as: UTF8.self))) }
        if let token { query.append(("continuation-token", token)) }
        if let startAfter, token == nil {
            query.append(("start-after", String(decoding: startAfter, as: UTF8.self)))
        }
        let bucket = prefix.with(key: [])
        let request = S3Request(
            self, bucket, query: query, name: "the listing of \(prefix.source.text)")
        let body = try await client.exchange(request, limit: ListedPage.byteLimit).body
        do throws(XMLReader.Malformed) {
            return try ListedPage(xml: body)
        } catch {
            throw StoreError(.unavailable, "\(request.name) is malformed: \(error.text)")
        }
    }

    /// Those with which requests are signed; nil when they are not.
    package func credentials() async throws(CredentialError) -> Credentials? { try await provider.credentials() }

    // MARK: For requests

    func region(of bucket: String) async -> String {
        if let learnt = regions.withLock({ $0[bucket] }) { return learnt }
        return await firstRegion()
    }

    /// Where buckets are asked for of which nothing is known yet.
    package func firstRegion() async -> String { await ownRegion?.name() ?? addressing.region }

    /// Returns false when nothing new was learnt.
    fileprivate func learn(_ region: String, of bucket: String, asked: String) -> Bool {
        guard region != asked, AmazonRegion.isName(region, byteLimit: 63) else { return false }
        note(region, of: bucket)
        return true
    }

    /// Whether the bucket has answered in the region in which it is asked.
    func isKnown(_ bucket: String) -> Bool { regions.withLock { $0[bucket] != nil } }

    func settle(_ bucket: String) async { note(await region(of: bucket), of: bucket) }

    private func note(_ region: String, of bucket: String) {
        regions.withLock { regions in
            if regions.count >= Self.regionCount { regions = [:] }
            regions[bucket] = region
        }
    }
}

/// One question to S3.
final class S3Request: RequestOrigin {
    private let s3: S3Client
    private let location: S3Location
    private let query: [(name: String, value: String)]
    let name: String
    private let method: String
    private let body: [UInt8]
    /// How many of an object's first bytes are wanted; nil for all.
    private let byteLimit: Int?
    /// With what it was asked last.
    private let asked: Mutex<(region: String, signer: Credentials?)>

    var gates: EndpointGates { s3.client.storeGates }

    init(
        _ s3: S3Client, _ location: S3Location, query: [(name: String, value: String)] = [], name: String? = nil,
        method: String = "GET", body: [UInt8] = [], byteLimit: Int? = nil
    ) {
        self.s3 = s3
        self.location = location
        self.query = query
        self.name = name ?? location.source.text
        self.method = method
        self.body = body
        self.byteLimit = byteLimit
        asked = Mutex((s3.addressing.region, nil))
    }

    func request(from offset: Int64, validator: String?) async throws(StoreError) -> PreparedRequest {
        var headers: [(name: String, value: String)] = []
        if let validator {
            headers.append((name: "If-Match", value: validator.hasSuffix("\"") ? validator : "\"\(validator)\""))
        }
        if offset > 0 || byteLimit != nil {
            headers.append((name: "Range", value: "bytes=\(offset)-\(byteLimit.map { "\($0 - 1)" } ?? "")"))
        }
        let beginsObject: Bool = method == "PUT" ? query.isEmpty : method == "POST" && query.first?.name == "uploads"
        if beginsObject, location.key.suffix(4).elementsEqual(".pdf".utf8) {
            headers.append((name: "Content-Type", value: "application/pdf"))
        }
        let region = await s3.region(of: location.bucket)
        // AWS's credentials are never sent to Google.
        let (addressing, provider, signedRegion) =
            location.scheme == .gs
            ? (s3.google.addressing, s3.google.credentials, s3.google.addressing.region)
            : (s3.addressing, s3.provider, region)
        let (base, path) = addressing.address(location, region: signedRegion)
        var request = SignatureV4.Request(
            method: method, path: path, query: query, headers: [(name: "Host", value: base.authority)] + headers)
        if !body.isEmpty { request.payloadHash = HexText.text(SHA256.hash(data: body)) }
        if method == "PUT" {
            // Buckets with Object Lock take nothing without a checksum; every store knows this one.
            let sum = Data(Insecure.MD5.hash(data: body)).base64EncodedString()
            request.headers.append((name: "Content-MD5", value: sum))
        }
        if addressing.isRequesterPays { request.headers.append((name: "x-amz-request-payer", value: "requester")) }
        var (signed, signer) = try await provider.sign(
            request, region: signedRegion, service: "s3", clock: s3.clock, name: name)
        // Google would otherwise decompress an object that is stored with gzip, and its size would not be the listed one. Its
        // front end changes the header, so it must not be signed.
        if location.scheme == .gs, method == "GET", query.isEmpty {
            signed.append((name: "Accept-Encoding", value: "gzip"))
        }
        asked.withLock { $0 = (region, signer) }
        let target: String = query.isEmpty ? path : "\(path)?\(SignatureV4.canonicalQuery(query))"
        return PreparedRequest(base: base, target: target, headers: signed, method: method, body: body)
    }

    func canResume(validator: String?, headers: HTTPHeaders) -> Bool { validator != nil }

    private var operation: StoreReply.Operation {
        switch method {
        case "GET": location.key.isEmpty ? .list : .read
        case "DELETE": .delete
        default: .write
        }
    }

    /// A gateway may answer anything with status 200. An object, read or written, must show that it is the store's; the
    /// other answers are XML, which their callers check.
    func accepts(status: UInt, headers: HTTPHeaders, validator: String?) -> Bool {
        guard operation != .delete else { return status == 204 || status == 200 && !headers.isHTML }
        guard status == 200 || status == (operation == .read ? 206 : 204) else { return false }
        guard operation == .read || method == "PUT" else { return true }
        let hasRequestID: Bool = headers.contains(name: "x-amz-request-id")
        guard let tag = headers.first(name: "ETag") else { return hasRequestID && !headers.isHTML }
        // Web frameworks give an empty body the type of a page.
        if method == "PUT", headers.first(name: "Content-Length") == "0" { return true }
        return !headers.isHTML || hasRequestID || validator.map(ObjectTransfer.bare) == ObjectTransfer.bare(tag)
    }

    /// What takes long is answered with the status of a success before it is done, and may still end in an error.
    func verdict(ofWhole body: [UInt8]) -> AnswerVerdict? {
        guard method != "GET", !S3ErrorBody(xml: body).code.isEmpty else { return nil }
        return verdict(status: 200, headers: [:], body: body)
    }

    func verdict(status: UInt, headers: HTTPHeaders, body: [UInt8]) -> AnswerVerdict {
        let error = S3ErrorBody(xml: body)
        if let other = headers.first(name: "x-amz-bucket-region") ?? error.region,
            status == 301 || status == 307 || status == 400 || status == 403,
            s3.learn(other, of: location.bucket, asked: asked.withLock { $0.region })
        {
            return .elsewhere
        }
        if error.refusesCredentials, let signer = asked.withLock({ $0.signer }) { s3.provider.refuse(signer) }
        let reply = StoreReply(operation, status: status, code: error.code)
        let said: String = error.code.isEmpty ? "status \(status)" : error.code
        guard reply.objectFault(control: .passed) != .changed else {
            return .fail(StoreError(reply, "\(name) was overwritten since it was submitted (\(said)); submit it again"))
        }
        return AnswerVerdict(reply, of: name, reason(for: reply, said: said, message: error.message), headers: headers)
    }

    /// What a reply means, and what to do about it.
    private func reason(for reply: StoreReply, said: String, message: String) -> String {
        let detail: String = message.isEmpty || message == reply.code ? "" : ": \(message)"
        return switch (reply.status, reply.code) {
        case (404, "NoSuchBucket"): "there is no bucket \(location.bucket)"
        case (404, "NoSuchKey") where operation == .read:
            "there is no such object (\(said)): it was deleted or never existed"
        case (_, "ExpiredToken"), (_, "TokenRefreshRequired"): "the credentials have expired (\(said))"
        case (_, "InvalidAccessKeyId"), (_, "SignatureDoesNotMatch"), (_, "InvalidToken"), (_, "AuthFailure"):
            "the object store does not accept the credentials (\(said)): check key and secret"
        case (_, "RequestTimeTooSkewed"):
            "the clock of this machine is wrong (\(said)): enable time synchronisation (NTP)"
        case (403, "InvalidObjectState"): "the object is archived (\(said)): restore it first"
        case (403, "AccessDenied"), (403, ""), (401, _):
            "access is denied (\(said)\(detail)): the credentials need \(permissions(isKMS: message.contains("kms:")))"
        case (300..<400, _): "the bucket is in another region, and the object store does not say which (\(said))"
        case (_, ""): "\(said), which is not an S3 reply: check the endpoint and any gateway in front of it"
        case (_, "SlowDown"): "\(said), status \(reply.status)"
        default: "\(said), status \(reply.status)\(detail)"
        }
    }

    private func permissions(isKMS: Bool) -> String {
        if isKMS { return "kms:Decrypt for its KMS key, and kms:GenerateDataKey to write" }
        if operation == .delete, query.isEmpty { return "s3:DeleteObject" }
        if method != "GET" { return "s3:PutObject, and s3:AbortMultipartUpload to abort uploads" }
        return "s3:GetObject, and s3:ListBucket to list; a Requester Pays bucket needs requester_pays"
            + (operation == .list ? "" : "; or it does not exist, which S3 reveals only with s3:ListBucket")
    }
}
