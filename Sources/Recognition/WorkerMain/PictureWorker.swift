// Makes pictures for browsers and `node readers test`, in a worker process: no decoder runs in the node itself.

import ClusterModel
import OCR
import WorkerPool

/// Answers a job with a picture of its first page, where a recogniser answers with its text.
package struct PictureWorker: WorkerRecogniser {
    /// What stands behind the node's id on the command line of such a worker.
    package static let argument = "pictures"

    package let engine = EngineReport.library(because: "it makes pictures")
    package let loadedLanguages: [String] = []

    package init() {}

    /// Call it in the worker process, before the sandbox closes.
    package static func prepare() { Recogniser.loadLibraries() }

    package mutating func recognise(
        image: UnsafeRawBufferPointer, request: WorkerRequest
    ) throws(Failure) -> StoredResult {
        if let lost = request.lostPages.first { throw lost.failure }
        let limits: RecognitionLimits = request.limits
        let pageBegins: (Int) -> Void = request.progress.pageStarted
        let bytes: [UInt8]
        if request.profile.reader != nil {
            bytes = try PagePicture.bytesForReader(
                of: image, pages: request.pages, sidePixels: request.pictureSidePixels, limits: limits,
                pageBegins: pageBegins)
        } else {
            bytes = try PagePicture.bytes(of: image, pages: request.pages, limits: limits, pageBegins: pageBegins)
        }
        return StoredResult(digest: Bits128(high: 0, low: 0), body: bytes)
    }

    /// Whether a worker has answered with a picture.
    package static func isPicture(_ result: StoredResult) -> Bool {
        result.body.withUnsafeBytes(ImageFormat.sniff) != nil
    }
}
