// The fixture for tests of a fallback engine that calls a chat API on loopback (`ChatServer`).

import Foundation
import ObjectStorage
import Readers
import Synchronization

/// Makes fallback engines for a chat API that record their delays instead of sleeping, and provides a test page and a
/// temporary directory for them.
final class ChatFixture: Sendable {
    private static let bytes = Data([0x89, 0x50, 0x4E, 0x47, 1, 2, 3])
    /// The page as it stands in a request.
    static let base64 = bytes.base64EncodedString()
    let directory: URL
    let page: ReaderPage
    let waits = Mutex<[Duration]>([])
    /// What the readers' clocks are ahead of the real one.
    let ahead = Mutex(Duration.zero)

    init() throws {
        directory = FileManager.default.temporaryDirectory.appending(path: "readers-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        let image = directory.appending(path: "page.png")
        try Self.bytes.write(to: image)
        page = ReaderPage(path: image.path, language: "eng", dpi: 300)
    }

    deinit { try? FileManager.default.removeItem(at: directory) }

    func reader(
        at url: String, dialect: ChatDialect = .standard, keepsAnswers: Bool = false,
        _ change: (inout ReaderDefinition) -> Void = { _ in }
    ) -> FallbackEngine {
        var endpoint = ReaderEndpoint(url: url + "/v1", model: "reader-7b")
        endpoint.dialect = dialect
        var definition = ReaderDefinition(name: "chat", access: .endpoint(endpoint))
        change(&definition)
        var conditions = EndpointConditions()
        conditions.retry.sleep = { [self] time in waits.withLock { $0.append(time) } }
        conditions.retry.chance = { 0 }
        conditions.retry.now = { [self] in ContinuousClock.now + ahead.withLock { $0 } }
        return FallbackEngine(definition, directory: keepsAnswers ? directory.path : nil, conditions: conditions)
    }

    /// A reader that has a key.
    func reader(at url: String, key: String) throws -> FallbackEngine {
        let file = directory.appending(path: "key")
        try Data("\(key)\n".utf8).write(to: file)
        return reader(at: url) { definition in
            guard case .endpoint(var endpoint) = definition.access else { return }
            endpoint.keyFile = file.path
            definition.access = .endpoint(endpoint)
        }
    }

    /// Why a page is not read; nil when it is.
    func failure(at url: String) async -> ReaderFailure? {
        do throws(ReaderFailure) {
            _ = try await reader(at: url).read(page)
            return nil
        } catch {
            return error
        }
    }
}
