// What node and worker say to each other.

import ClusterModel

/// The node's first message: everything that stays the same for the life of the worker.
package struct WorkerHello: Codable, Hashable, Sendable {
    /// Of node and worker; both come from one binary, so that a difference means that it was replaced in between.
    package static let protocolVersion: UInt16 = 15

    package var protocolVersion: UInt16 = WorkerHello.protocolVersion
    package var parentPID: Int32
    /// Directory of the models.
    package var tessdata: String
    /// Directory of the better ones; nil where there are none.
    package var bestTessdata: String?
    /// See `WorkerPoolConfiguration.adaptedModels`.
    package var adaptedModels: String?
    /// Directory of the line model; nil unless the first job needs it.
    package var lineModel: String?
    package var niceness: Int
    /// 0 is unlimited.
    package var memoryLimitBytes: UInt64
    /// Per page; the recogniser's own, 0 is none.
    package var softDeadlineMs: UInt32
    /// Processor time per page; 0 is unlimited.
    package var cpuLimitSeconds: UInt32
    package var limits: RecognitionLimits
    package var sandbox: SandboxPolicy
    /// Why the fast functions are not to be tried; nil if they are.
    package var fastEngineOff: String?
    /// The language of the job that will come first; nil if it is not known.
    package var language: String?
    /// Records of the self-tests of the fast functions that need not run again.
    package var cachedSelfTests: String = ""
    /// Whether to load the libraries for JPEG XL, HEIF and DjVu, which cannot be done inside the sandbox.
    package var loadsOptionalCodecs: Bool = true
}

/// The worker's first message: it may be given jobs.
package struct WorkerReady: Codable, Hashable, Sendable {
    package var protocolVersion: UInt16 = WorkerHello.protocolVersion
    package var sandbox: SandboxReport
    package var engine: EngineReport
    /// The record of a self-test that it has run and passed.
    package var passedSelfTest: String?
}

/// A page at which a worker died, or which it had to be stopped at.
package struct LostPage: Codable, Hashable, Sendable {
    /// In the file, from 1.
    package let number: Int
    package let failure: Failure
}

/// One job for a worker; the image's descriptor travels beside it, its name does not.
package struct WorkerRequest: Codable, Hashable, Sendable {
    private enum CodingKeys: CodingKey {
        case language, profile, pages, limits, engine, isRepeated, lostPages, pictureSidePixels, step, existingOCR,
            terms
    }

    package var language: String
    package var profile: Profile
    package var pages: PageRange
    package var limits: RecognitionLimits
    package var engine: EngineUse = .fast
    /// Whether the job has failed before for a reason that may pass: a page that fails so again now costs only itself.
    package var isRepeated: Bool = false
    /// Pages that are not to be tried again.
    package var lostPages: [LostPage] = []
    /// Longer side of the pictures for the profile's reader; 0 keeps their size and loses nothing.
    package var pictureSidePixels: Int = 0
    /// To be told when recognition of a page begins. Set by the worker process; not part of the message.
    package var progress = PageProgress.none
    /// Tells a large file from all others; nil for a small one. Set by the worker process, too.
    package var fileVersion: [Int64]?
    /// Set where the worker puts a PDF together.
    package var step: AssemblyStep?
    /// The job's encoded result after a fallback engine, whose self-contained PDF is to get the new words. Empty for a
    /// job that is to be recognised.
    package var revisedResult: [UInt8] = []
    /// Not together with `revisedResult`.
    package var existingOCR: ExistingOCR?
    /// For `StoredPage.terms`.
    package var terms: String = ""
}

/// What a worker that puts a PDF together does with the file of a request.
package enum AssemblyStep: Codable, Hashable, Sendable {
    /// Keeps it as the text layers of the next original.
    case layers
    /// Adds its pages, or an empty page for each of its lines. The last step ends the document.
    case original, lastOriginal, emptyPages, lastEmptyPages
}

/// What passes over the socket.
package enum Frame: Hashable, Sendable {
    case hello(WorkerHello)
    case job(WorkerRequest)
    case ready(WorkerReady)
    /// The number of the page whose recognition begins, counted from 1. Restarts the deadlines.
    case page(UInt32)
    /// The file's pages, when it has more than one job is to cover; the answer is then that of its first part.
    case pageCount(UInt32)
    /// Languages that the worker has loaded now; sent before an answer when they changed.
    case languages([String])
    /// The fast functions and the library's own have read the job differently, as the text says; sent before its answer, which
    /// is the library's.
    case engineDiffers(String)
    case result(StoredResult)
    case failure(Failure)
    /// A page of the file, counted from 1, as PNG for a fallback engine. Sent only if the profile names one.
    case picture(UInt32, [UInt8])
    /// The next bytes of the PDF that is put together.
    case document([UInt8])
}
