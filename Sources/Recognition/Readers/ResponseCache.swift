// An on-disk cache of the responses of a fallback engine, so that no page is read and paid for twice.
//
// A job runs again if its node dies after the engine has responded but before the result is stored, if the node cannot
// reach the job's first result, or if the engine becomes unavailable at a later page.
//
// A refusal or a truncated response is cached for the same job only, because the server may have been changed since.

internal import ClusterModel
import Crypto
import FoundationEssentials
internal import SystemSupport

/// Stores a fallback engine's responses as files, named by a digest of the page image and the request settings.
struct ResponseCache: Sendable {
    /// After that time the job has ended, or its page is read once more.
    private static let lifetime = 7 * 86_400.0

    private let directory: String

    /// Makes the directory where there is none.
    init(directory: String) {
        self.directory = directory
        try? FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    }

    /// The name of the answer to a question: of the page's bytes and all that the reader is told. Nil for a page that cannot be
    /// read.
    func name(of page: ReaderPage, askedBy reader: String) async -> String? {
        await BlockingQueue.readerFiles.run {
            guard let image = try? Data(contentsOf: URL(filePath: page.path)) else { return nil }
            var digest = SHA256()
            digest.update(data: Data("\(reader)\n\(page.language)\n\(page.dpi)\n".utf8))
            digest.update(data: image)
            return HexText.text(Array(digest.finalize().prefix(16)))
        }
    }

    /// - Parameter job: `ReaderPage.job`.
    func answer(_ name: String, for job: String) async -> Result<PageReading, ReaderFailure>? {
        await BlockingQueue.readerFiles.run {
            if let reading = stored(PageReading.self, name) { return .success(reading) }
            return job.isEmpty ? nil : stored(ReaderFailure.self, "\(name).\(job)").map { .failure($0) }
        }
    }

    /// Returns when the answer is in its file.
    func keep(_ answer: Result<PageReading, ReaderFailure>, as name: String, for job: String) async {
        await BlockingQueue.readerFiles.run {
            switch answer {
            case .success(let reading): store(reading, name)
            case .failure(let failure): if !job.isEmpty { store(failure, "\(name).\(job)") }
            }
        }
    }

    private func stored<Value: Decodable>(_ type: Value.Type, _ name: String) -> Value? {
        guard let bytes = try? Data(contentsOf: URL(filePath: "\(directory)/\(name)")) else { return nil }
        return try? JSONDecoder().decode(type, from: bytes)
    }

    private func store(_ value: some Encodable, _ name: String) {
        guard let bytes = try? JSONEncoder().encode(value) else { return }
        // Without room it is only not remembered.
        try? AtomicFile.replace("\(directory)/\(name)", with: bytes)
    }

    /// Removes what is old, and the oldest where there are too many.
    func tidy() async {
        await BlockingQueue.readerFiles.run {
            let manager = FileManager.default
            let files = ((try? manager.contentsOfDirectory(atPath: directory)) ?? []).map { "\(directory)/\($0)" }
            let dated = files.map { file in
                let facts = try? manager.attributesOfItem(atPath: file)
                return (file: file, date: facts?[.modificationDate] as? Date ?? .distantPast)
            }
            let limit = Date(timeIntervalSinceNow: -Self.lifetime)
            let newest = dated.sorted { $0.date > $1.date }
            for (rank, entry) in newest.enumerated()
            where entry.date < limit || rank >= ReaderLimits.keptAnswerCount {
                try? manager.removeItem(atPath: entry.file)
            }
        }
    }
}

extension BlockingQueue {
    /// For all files of readers.
    static let readerFiles: BlockingQueue = BlockingQueue("reader-files")
}
