// Cuts the lines of pages for `node adapt`, in a worker process: no command decodes a user's file.

import Adaptation
import ClusterModel
import OCR
import PageFormats
import Wire
import WorkerPool

/// Answers a job of one page with its encoded `PageLines`.
package struct LineWorker: WorkerRecogniser {
    /// What follows the node's ID on the command line of such a worker.
    package static let argument: String = "lines"

    private var worker: RecognitionWorker

    package init(_ worker: RecognitionWorker) { self.worker = worker }

    package var engine: EngineReport { worker.engine }
    package var loadedLanguages: [String] { worker.loadedLanguages }
    package var passedSelfTest: String? { worker.passedSelfTest }

    package mutating func recognise(image: UnsafeRawBufferPointer, request: WorkerRequest) throws(Failure)
        -> StoredResult
    {
        var request: WorkerRequest = request
        // The boxes must be those of recognised words, in the decoded page.
        (request.profile.outputs, request.profile.existingText) = ([.text], .ignore)
        (request.profile.coordinates, request.profile.deskews) = (.upright, false)
        let stored: StoredResult = try worker.recognise(image: image, request: request)
        guard let result = try? ResultCodec.decode(stored.body), let page = result.pages.first,
            let words = page.stored
        else { throw Failure(.engineError, "the page has no stored layout") }
        guard !page.notes.isUnread else { throw Failure(.engineError, page.notes.damage ?? "the page was not read") }
        let samples: [UInt8] = try PagePicture.greySamples(
            of: image, pages: request.pages, as: page, resolution: request.profile.dpi,
            limits: request.limits)
        do {
            var lines = PageLines(
                words, image: GreyImage(width: page.width, height: page.height, samples: samples),
                isSingleLine: request.profile.pageSegmentationMode == PageLines.singleLineMode)
            (lines.filePageCount, lines.hasUnreadInk) = (result.filePageCount ?? 1, page.notes.hasUnreadInk)
            return StoredResult(digest: stored.digest, body: try lines.encoded())
        } catch {
            throw Failure(.engineError, "the lines of the page cannot be cut: \(error)")
        }
    }
}
