// `node readers test`: gives a reader one page, as the image that a job would send.

import ClusterConfiguration
import ClusterModel
import FoundationEssentials
import NodeEngine
import NodeSupport
import Readers
import SystemSupport
import WorkerPool

extension OperationContext {
    /// Has a reader read the first page of a file. Needs no node. Throws `OperationError`.
    package func read(_ source: String, with reader: ReaderDefinition, language: String) async throws -> PageReading {
        let image: [UInt8] = try await pageImage(source, for: reader.name)
        let folder = URL(filePath: "\(Files.temporaryFolder())/reader-\(UUID().uuidString)")
        let file: URL = folder.appending(path: "page.png")
        let files = BlockingQueue("reader-test")
        defer { try? FileManager.default.removeItem(at: folder) }
        try await files.run {
            do {
                try Files.makeFolder(folder.path, permissions: 0o700)
                try Data(image).write(to: file)
            } catch {
                throw OperationError(
                    "cannot write the page image to \(folder.path)", hint: "check the free disk space, or set TMPDIR")
            }
        }
        let running: FallbackEngine = engine(reader, readable: file.path)
        defer { running.stop() }
        do throws(ReaderFailure) {
            return try await running.read(ReaderPage(path: file.path, language: language))
        } catch {
            throw OperationError(
                "\(reader.name) did not read the page: \(error.text)", hint: "see docs/guides/fallback-engines.md")
        }
    }

    /// Decodes and scales the page in a sandboxed worker.
    private func pageImage(_ source: String, for reader: String) async throws -> [UInt8] {
        let settings: NodeConfiguration = try configuration()
        var profile = Profile.standard
        profile.reader = reader
        let assignment: Assignment = PlanImage(
            source: SourceReference(path: DataDirectories.absolute(source)), language: ""
        )
        .assignment(0, profile, pages: .pages(first: 1, last: 1))
        let pool: WorkerPoolConfiguration = NodeSettings.workers(settings, slotCount: 1, tessdata: "")
        let workers = SampleWorkers(
            alone: pool, stores: try StoreAccess.stores(settings, environment: environment),
            prefetchBytes: settings.worker.prefetchByteCount, product: .pictures)
        // A pool keeps a job waiting for as long as its workers cannot start.
        let timeout: Duration = pool.startDeadline + pool.hardDeadline
        switch await workers.run(assignment, within: timeout) {
        case .recognised(let image), .recognisedFirstPart(let image, _): return image.body
        case .failed(let failure):
            throw OperationError("cannot read \(source): \(failure.detail)", hint: "name one image or PDF file")
        case .returned:
            throw OperationError("no worker decoded \(source) in time", hint: "`node doctor` tests the workers")
        }
    }
}

extension SampleWorkers {
    /// Starts the workers, runs one job and stops them; `returned` if the time has run out.
    fileprivate func run(_ assignment: Assignment, within timeout: Duration) async -> WorkOutcome {
        let queue = BlockingQueue("reader-test")
        let (outcomes, end) = AsyncStream.makeStream(of: WorkOutcome.self)
        await queue.run { self.start() }
        recognise(assignment) { end.yield($1) }
        let outcome: WorkOutcome? = try? await withTimeout(timeout) { await outcomes.first { _ in true } ?? .returned }
        await queue.run { self.stop() }
        return outcome ?? .returned
    }
}
