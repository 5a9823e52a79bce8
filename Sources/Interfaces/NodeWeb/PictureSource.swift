// Page images for a browser, and the positions of their words, made by workers separate from those of the queue.

import ClusterModel
import Dashboard
import NodeEngine
import NodeServices
import NodeSupport
import OCRClient
import Reports
import Results
import Wire
import WorkerPool

/// Reads images as slots do, from wherever they are. Its workers run only while somebody is viewing pages.
struct PictureSource: Sendable {
    /// The longer side of a thumbnail: twice its size on a page, for dense screens.
    private static let thumbnailSidePixels: Int = 240
    /// Workers scale a picture to the size that is configured for the reader in its profile. This one only has a size.
    private static let thumbnailReader: String = "thumbnail"
    /// The same for the image of a IIIF canvas, on which small print can be read.
    private static let canvasReader: (name: String, sidePixels: Int) = ("canvas", 3_600)
    private static let memoryAge: Duration = .seconds(600)

    let workers: VerifyWorkers
    /// Their own, so that no picture waits for a recognition.
    let recognisers: VerifyWorkers
    /// About 15 kB each: the longest list of hits.
    private let thumbnails = AnswerCache<Picture>(lasting: memoryAge, capacity: 500)
    /// Up to a megabyte each.
    private let readings = AnswerCache<PageWords>(lasting: memoryAge, capacity: 20)
    /// A few megabytes each. A viewer asks for the size of an image, and then for the image.
    private let canvases = AnswerCache<Picture>(lasting: memoryAge, capacity: 8)
    private let host: HostNode

    init(_ host: HostNode) {
        self.host = host
        recognisers = host.makeWorkers(host.options.workers, for: .texts)
        var scaling: WorkerPoolConfiguration = host.options.workers
        scaling.pictureSidePixels = [
            Self.thumbnailReader: Self.thumbnailSidePixels, Self.canvasReader.name: Self.canvasReader.sidePixels,
        ]
        workers = host.makeWorkers(scaling, for: .pictures)
    }

    /// - Parameter page: as in the whole file, from 1; nil: the first of the job.
    /// - Throws: `OperationError` where the file is gone or cannot be shown, `OperationError` where nobody makes pictures now.
    func picture(of job: JobDetail, page: Int?, profile: Profile = .standard) async throws -> Picture {
        let specification = job.specification(in: try await host.batch(named: job.line.batch).id)
        let bytes: [UInt8] = try await Self.body(
            of: specification, page: page, profile, by: workers, otherwise: "the image cannot be shown")
        guard let format = Picture.Format(firstBytes: bytes) else {
            throw OperationError("the worker produced no image", kind: .unavailable)
        }
        return Picture(format: format, bytes: bytes)
    }

    /// The same, rotated as its file asks for, and without the file's metadata.
    func canvas(of job: JobDetail, page: Int) async throws -> Picture {
        try await Self.remembered(in: canvases, job, page: page) {
            try await picture(of: job, page: page, profile: Profile(reader: Self.canvasReader.name))
        }
    }

    /// The same, small.
    func thumbnail(of job: JobDetail, page: Int?) async throws -> Picture {
        try await Self.remembered(in: thumbnails, job, page: page) {
            try await picture(of: job, page: page, profile: Profile(reader: Self.thumbnailReader))
        }
    }

    /// Recognises a page again with the options of its batch, and with word boxes.
    ///
    /// - Parameter job: with its result.
    func words(of job: JobDetail, page: Int?) async throws -> PageWords {
        let stored = try PageAnswer(job.line, job.record, page: page)
        guard stored.outcome == Outcome.done.name else {
            throw OperationError("the page has not been recognised", kind: .notFound)
        }
        return try await Self.remembered(in: readings, job, page: stored.page) {
            let named: Batch = try await host.batch(named: job.line.batch)
            var profile: Profile = named.profile
            (profile.outputs, profile.reader, profile.coordinates) = ([.text], nil, .upright)
            // A second pass may have had a higher quality level, or have rotated the page.
            let engine: String = try job.record.get().result?.engine ?? ""
            if profile.quality == .plain, engine.contains(" rules-") { profile.quality = .better }
            if profile.quality == .plain {
                profile.rotatesPages = profile.rotatesPages || stored.rotation != 0
                profile.deskews = profile.deskews || stored.skew != 0
            }
            let body: [UInt8] = try await Self.body(
                of: job.specification(in: named.id), page: stored.page, profile, by: recognisers,
                otherwise: "the words cannot be located")
            let reading = try PageAnswer(job.line, try ResultCodec.decode(body), firstPage: stored.page, page: nil)
            return PageWords(reading, storedText: stored.text)
        }
    }

    private static func remembered<Value>(
        in memory: AnswerCache<Value>, _ job: JobDetail, page: Int?, make: () async throws -> Value
    ) async rethrows -> Value {
        // A changed file or a better result has a higher epoch.
        try await memory.value(of: "\(job.line.job) \(job.line.part.epoch) \(page ?? 0)", with: 0, make: make)
    }

    /// What a worker makes of one page.
    ///
    /// - Parameter consequence: begins the message if it fails.
    private static func body(
        of job: JobSpecification, page: Int?, _ profile: Profile, by workers: VerifyWorkers,
        otherwise consequence: String
    ) async throws -> [UInt8] {
        var specification: JobSpecification = job
        if let page { specification.pages = .pages(first: page, last: page) }
        // Other nodes give files of jobs, and of parts of them, by this key.
        let key = JobKeys.key(
            batch: specification.batch, source: specification.source, pages: specification.pages)
        switch try await workers.work(on: specification, as: key, profile: profile) {
        case .recognised(let result), .recognisedFirstPart(let result, _): return result.body
        case .failed(let failure): throw OperationError("\(consequence): \(failure.text)", kind: .notFound)
        case .returned: throw OperationError("the node is stopping", kind: .unavailable)
        }
    }
}
