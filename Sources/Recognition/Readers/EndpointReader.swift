// Asks a model behind an OpenAI-compatible server for the text of a page.
//
// The key is read for each page and stands in one header, nowhere else: some servers quote it, and what they say reaches logs and
// other nodes (`Reply`).

import AsyncHTTPClient
internal import CloudMetadata
internal import ClusterModel
import FoundationEssentials
import NIOCore
import NIOHTTP1
package import ObjectStorage
internal import SystemSupport

/// What an endpoint is reached with; tests substitute their own clock.
package struct EndpointConditions: Sendable {
    package var proxies = ProxySettings()
    /// Waits between two requests for one page; a longer one that the server asks for is kept.
    package var retry = RetryPolicy(attemptCount: 5, base: .seconds(2), ceiling: .seconds(30))

    package init() {}
}

final class EndpointReader: Sendable {
    private let endpoint: ReaderEndpoint
    private let url: StoreURL
    private let price: ReaderPrice
    private let pageTimeout: Duration
    private let retry: RetryPolicy
    private let http: HTTPClient

    /// Nil for a URL that is none.
    init?(_ definition: ReaderDefinition, _ endpoint: ReaderEndpoint, _ conditions: EndpointConditions) {
        guard let url = StoreURL(endpoint.url) else { return nil }
        self.endpoint = endpoint
        self.url = url
        price = definition.price
        pageTimeout = definition.pageTimeout
        retry = conditions.retry
        var configuration = HTTPClient.Configuration(
            // A key must not follow to wherever a server points.
            redirectConfiguration: .disallow,
            timeout: HTTPClient.Configuration.Timeout(
                connect: .seconds(10), read: .nanoseconds(definition.pageTimeout.nanoseconds)))
        configuration.httpVersion = .http1Only
        configuration.trustAuthorities()
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = definition.parallelCount
        configuration.connectionPool.retryConnectionEstablishment = false
        if url.scheme == .https { configuration.proxy = conditions.proxies.server(for: url)?.tunnel }
        http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    deinit { http.shutdown { _ in } }

    /// The text of a page.
    ///
    /// - Parameter paid: told what an answer cost, as soon as it is there: also one that is no text costs.
    func read(_ page: ReaderPage, paid: (Int) -> Void) async throws(ReaderFailure) -> PageReading {
        let end = retry.now() + pageTimeout
        let image = try await Self.dataURL(page.path)
        var dialect: ChatDialect = endpoint.dialect
        var retried: Set<ReaderFailure.Kind> = []
        while true {
            do throws(ReaderFailure) {
                return PageReading(text: try await text(of: image, page.language, dialect, until: end, paid: paid))
            } catch {
                guard retried.insert(error.kind).inserted, let next = dialect.retrying(after: error.kind) else {
                    throw error
                }
                dialect = next
            }
        }
    }

    /// Sends an empty page, and throws if the server or its model cannot read any page.
    ///
    /// - Parameters:
    ///   - isExact: sends the fields of a real request, which a server may reject. Otherwise the answer is kept short,
    ///     because some models write about an empty page for longer than a gateway waits.
    ///   - limit: nil is the time of a page.
    func probe(isExact: Bool, within limit: Duration? = nil, paid: (Int) -> Void) async throws(ReaderFailure) {
        var dialect: ChatDialect = endpoint.dialect
        if !isExact { dialect.fields[dialect.answerTokenField] = String(Self.probeTokenCount) }
        do throws(ReaderFailure) {
            _ = try await text(
                of: EmptyPage.dataURL, "", dialect, until: retry.now() + (limit ?? pageTimeout), paid: paid)
        } catch {
            if error.kind == .rejected { throw rejection(ofAllPages: error.message) }
            if error.isOfReader || error.kind == .cancelled { throw error }
        }
    }

    private static let probeTokenCount: Int = 256
    /// How long `check` waits for a model, which the server may have to load first.
    private static let checkTimeout: Duration = .seconds(60)

    private func text(
        of image: String, _ language: String, _ dialect: ChatDialect, until end: ContinuousClock.Instant,
        paid: (Int) -> Void
    ) async throws(ReaderFailure) -> String {
        let prompt = dialect.prompt.replacing("{language}", with: language.isEmpty ? "not known" : language)
        let request = ChatRequest(model: endpoint.model, dialect: dialect, prompt: prompt, image: image)
        let completion: ChatCompletion
        let reply: Reply
        do throws(ReaderFailure) { (completion, reply) = try await self.completion(request, until: end) } catch {
            // A service also bills an answer that nobody waits for.
            if error.kind == .timeout { paid(price.micros(inputTokens: Self.pictureTokenCount)) }
            throw error
        }
        paid(cost(of: completion, prompt: prompt))
        do throws(ReaderFailure) {
            return reply.hiddenInPage(try ChatAnswer.text(of: completion, prompt: prompt, format: dialect.answerFormat))
        } catch {
            throw ReaderFailure(error.kind, reply.hidden(error.message), isOfReader: error.isOfReader)
        }
    }

    /// Names the setting to change if the server complains about a field of the request.
    private func rejection(ofAllPages message: String) -> ReaderFailure {
        let named: [String] = endpoint.dialect.requestFields.keys.filter { message.contains($0) }.sorted()
        let advice = named.isEmpty ? "" : " (set preset, or omit = \(named))"
        return .unusable("it rejects every page, an empty one too\(advice): \(message)")
    }

    /// Gemini lists "models/NAME" and Ollama "NAME:latest"; both accept "NAME".
    private static func shortName(_ model: String) -> Substring {
        let name: Substring = model.lowercased().trimmingPrefix("models/")
        return name.hasSuffix(":latest") ? name.dropLast(":latest".count) : name
    }

    /// Whether the server has the model, and a free model takes images; throws why not.
    func check() async throws(ReaderFailure) {
        struct Models: Decodable {
            struct Model: Decodable { let id: String }
            let data: [Model]
        }
        let reply = try await send("GET", "/models", body: nil, limit: .seconds(10))
        guard reply.status == 200 else { throw failure(reply) }
        guard let models = try? JSONDecoder().decode(Models.self, from: Data(reply.body)) else {
            throw .unusable("\(url.origin) does not list its models as OpenAI's API does")
        }
        guard models.data.contains(where: { Self.shortName($0.id) == Self.shortName(endpoint.model) }) else {
            let names = reply.hidden(models.data.prefix(10).map(\.id).joined(separator: ", "))
            throw .unusable("\(url.origin) has no model '\(endpoint.model)'; it has \(names)")
        }
        // A paid service would bill the probe outside its spending limit.
        guard price == ReaderPrice(), endpoint.keyFile == nil else { return }
        try await probe(isExact: false, within: min(pageTimeout, Self.checkTimeout)) { _ in }
    }

    /// What an answer has cost, in millionths of a dollar. Where the server does not count the tokens they are taken to be more
    /// than they can have been, so that the limit of spending holds.
    private func cost(of completion: ChatCompletion, prompt: String) -> Int {
        func known(_ count: Int?) -> Int? { count.flatMap { $0 > 0 ? $0 : nil } }
        // No token is shorter than a byte.
        let answered = completion.choices.reduce(0) { $0 + $1.message.byteCount }
        let limit = endpoint.dialect.requestFields[endpoint.dialect.answerTokenField].flatMap { Int($0) } ?? .max
        return price.micros(
            inputTokens: known(completion.usage?.promptTokens) ?? Self.pictureTokenCount + prompt.utf8.count,
            outputTokens: known(completion.usage?.outputTokens) ?? min(answered, limit))
    }

    /// The most that models of the Qwen-VL family make of one picture; others make less of it.
    private static let pictureTokenCount = 16_384

    // MARK: Requests

    /// Asks until there is an answer, or no use in asking on.
    private func completion(
        _ request: ChatRequest, until end: ContinuousClock.Instant
    ) async throws(ReaderFailure) -> (ChatCompletion, Reply) {
        guard let body = try? request.body else {
            throw ReaderFailure(.unreadable, "the page cannot be written as JSON")
        }
        var failures = 0
        while true {
            let left = end - retry.now()
            guard left > .zero else {
                throw ReaderFailure(.timeout, "no answer within \(Int(pageTimeout.inSeconds)) s", isOfReader: true)
            }
            let failure: ReaderFailure
            do throws(ReaderFailure) {
                let reply = try await send("POST", "/chat/completions", body: body, limit: left)
                if reply.status == 200 {
                    if var completion = try? JSONDecoder().decode(ChatCompletion.self, from: Data(reply.body)) {
                        completion.change(reply.hiddenInPage)
                        return (completion, reply)
                    }
                    // Of a gateway, or of something that is no such server: no page can be read there.
                    failure = ReaderFailure(
                        .fault, "\(url.origin) gave no chat completion: \(reply.problem)", isOfReader: true)
                } else {
                    failure = self.failure(reply)
                }
            } catch {
                failure = error
            }
            failures += 1
            guard [.busy, .unreachable, .fault].contains(failure.kind), failures < retry.attemptCount else {
                throw failure
            }
            let wait = max(retry.wait(failures: failures, atLeast: nil), failure.wait ?? .zero)
            // A server that wants to be left alone for longer than the page has time is left alone by all pages.
            guard retry.now() + wait < end else { throw failure }
            guard (try? await retry.sleep(wait)) != nil else { throw .givenUp }
        }
    }

    /// What an answer with another status than 200 means.
    private func failure(_ reply: Reply) -> ReaderFailure {
        let said = "HTTP \(reply.status) of \(url.origin)"
        switch reply.status {
        case 300...399:
            let location = reply.hidden(reply.headers.first(name: "Location") ?? "another location")
            return .unusable("\(said): it points to \(location); set url to that")
        case 401, 403:
            return .unusable(
                "\(said): \(endpoint.keyFile == nil ? "it requires an API key; set key_file" : "it rejects the key in key_file")"
            )
        case 402, 404, 405:
            return .unusable("\(said): \(reply.problem)")
        case 500 where reply.problem.contains("token repeat limit"):
            // Ollama has stopped a model that repeats itself.
            return ReaderFailure(.loop, "\(said): \(reply.problem)")
        case 408, 429, 500...599:
            return ReaderFailure(
                reply.status == 500 ? .fault : .busy, "\(said): \(reply.problem)", isOfReader: true,
                wait: RetryAfter.wait(reply.headers))
        default: return ReaderFailure(.rejected, "\(said): \(reply.problem)")
        }
    }

    /// What a server has answered.
    private struct Reply: Sendable {
        let status: UInt
        let headers: HTTPHeaders
        let body: [UInt8]
        /// The key that it was sent; perhaps empty.
        let key: String

        /// What is wrong, in its words.
        var problem: String { hidden(ChatProblem.text(body)) }

        /// A text of the server without the key.
        func hidden(_ text: String) -> String { key.isEmpty ? text : text.replacing(key, with: "…") }

        /// Leaves a short key, which is a placeholder such as "none" or "EMPTY" and may well be a word of the page.
        func hiddenInPage(_ text: String) -> String { key.count < Self.shortestSecretCount ? text : hidden(text) }

        private static let shortestSecretCount = 12
    }

    private func send(
        _ method: String, _ path: String, body: [UInt8]?, limit: Duration
    ) async throws(ReaderFailure) -> Reply {
        var request = HTTPClientRequest(url: url.origin + url.path + path)
        request.method = HTTPMethod(rawValue: method)
        request.headers.add(name: "User-Agent", value: "ocr-cluster")
        var key = ""
        if let file = endpoint.keyFile {
            key = try await Self.key(file)
            request.headers.add(name: "Authorization", value: "Bearer \(key)")
        }
        if let body {
            request.headers.add(name: "Content-Type", value: "application/json")
            request.body = .bytes(ByteBuffer(bytes: body))
        }
        do {
            let answer = try await BufferedExchange.answer(
                to: request, by: http, within: limit, byteLimit: ReaderLimits.answerByteCount)
            return Reply(status: answer.head.status.code, headers: answer.head.headers, body: answer.body, key: key)
        } catch is CancellationError {
            throw .givenUp
        } catch let error as HTTPClientError where error == .cancelled {
            throw .givenUp
        } catch let error as HTTPClientError where error == .readTimeout || error == .deadlineExceeded {
            throw ReaderFailure(.timeout, "no answer from \(url.origin) in time", isOfReader: true)
        } catch let error as HTTPClientError {
            throw ReaderFailure(.unreachable, "\(url.origin): \(error.shortDescription)", isOfReader: true)
        } catch is NIOTooManyBytesError {
            throw .answerTooLong
        } catch {
            throw ReaderFailure(.unreachable, "\(url.origin): no connection", isOfReader: true)
        }
    }

    // MARK: Files

    /// Nil for a file that cannot be read, or has more bytes.
    private static func bytes(of path: String, limit: Int) async -> Data? {
        await BlockingQueue.readerFiles.run {
            (try? Files.read(path, upTo: limit + 1)).flatMap { $0.count > limit ? nil : Data($0) }
        }
    }

    private static func dataURL(_ path: String) async throws(ReaderFailure) -> String {
        guard let bytes = await bytes(of: path, limit: Limits.pagePictureByteCount), !bytes.isEmpty else {
            throw ReaderFailure(
                .unreadable, "the image cannot be read, or has more than \(Limits.pagePictureByteCount >> 20) MiB")
        }
        let kind: String
        switch (bytes.first, bytes.dropFirst().first) {
        case (0x89, 0x50): kind = "png"
        case (0xFF, 0xD8): kind = "jpeg"
        default: throw ReaderFailure(.unreadable, "the image is neither PNG nor JPEG")
        }
        return "data:image/\(kind);base64,\(bytes.base64EncodedString())"
    }

    private static func key(_ file: String) async throws(ReaderFailure) -> String {
        let bytes = await bytes(of: file, limit: ReaderLimits.keyByteCount)
        let key =
            bytes.map { String(decoding: $0, as: UTF8.self).trimmed } ?? ""
        guard !key.isEmpty, key.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw .unusable("key_file \(file) cannot be read, or does not contain a key on a single line")
        }
        return key
    }
}
