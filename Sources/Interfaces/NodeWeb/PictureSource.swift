// Images of pages for a browser, made by workers beside those of the queue.

import ClusterModel
import Dashboard
import ImageSources
import NodeEngine
import NodeServices
import SystemSupport
import Wire
import WorkerPool

/// Reads images as slots do, from wherever they are. Its workers are there only while somebody looks at pages.
struct PictureSource: Sendable {
    private let workers: VerifyWorkers
    /// The present batch of a name.
    let batch: @Sendable (String) async throws -> Batch

    init(
        beside workers: WorkerPoolConfiguration, node: NodeID, resolver: SourceResolver,
        batch: @escaping @Sendable (String) async throws -> Batch
    ) {
        self.batch = batch
        self.workers = VerifyWorkers(beside: workers, node: node, resolver: resolver, product: .pictures)
    }

    /// Ends what is being made.
    func stop() async { await BlockingQueue("stop-pictures").run { [workers] in workers.stop() } }

    /// - Parameter page: as in the whole file, from 1; nil: the first of the job.
    /// - Throws: `OperationError` where the file is gone or cannot be shown, `OperationError` where nobody makes pictures now.
    func picture(of job: Ocr_V1_JobDetail, page: Int?) async throws -> Picture {
        var specification = JobSpecification(job, batch: try await batch(job.line.batch).id)
        if let page { specification.pages = .pages(first: page, last: page) }
        // Other nodes give files of jobs, and of parts of them, by this key.
        let key = JobKeys.key(
            batch: specification.batch, source: specification.source, pages: specification.pages)
        switch try await workers.work(on: specification, as: key, profile: .standard) {
        case .recognised(let result), .recognisedInPart(let result, _):
            guard let format = Picture.Format(firstBytes: result.body) else {
                throw OperationError("the worker produced no image", kind: .unavailable)
            }
            return Picture(format: format, bytes: result.body)
        case .failed(let failure): throw OperationError("the image cannot be shown: \(failure.text)", kind: .notFound)
        case .returned: throw OperationError("the node is stopping", kind: .unavailable)
        }
    }
}
