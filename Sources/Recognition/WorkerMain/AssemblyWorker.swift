// Puts searchable PDFs together, one after the other, in a worker process: neither a node nor a command parses a user's file.

import ClusterModel
import OCR
import WorkerPool

/// Answers each `AssemblyStep` with the bytes that it adds to the document, and with the warnings so far, one per line.
package struct AssemblyWorker: WorkerRecogniser {
    /// The PDF writer gives a few bytes at a time, and each message costs a system call.
    private final class Pieces {
        private static let byteLimit: Int = 64 << 10
        private let progress: PageProgress
        private var waiting: [UInt8] = []

        init(_ progress: PageProgress) { self.progress = progress }

        func take(_ bytes: UnsafeRawBufferPointer) {
            if waiting.count + bytes.count > Self.byteLimit { flush() }
            if bytes.count > Self.byteLimit { progress.document(bytes) } else { waiting += bytes }
        }

        func flush() {
            waiting.withUnsafeBytes(progress.document)
            waiting = []
        }
    }

    package let engine = EngineReport.library(because: "it puts a PDF together")
    package let loadedLanguages: [String] = []
    private var begun: (document: SearchablePDF, pieces: Pieces)?
    private var layers: [UInt8] = []

    package init() { Recogniser.keepFreedMemory() }

    package mutating func recognise(image: UnsafeRawBufferPointer, request: WorkerRequest) throws(Failure)
        -> StoredResult
    {
        if begun == nil {
            let pieces = Pieces(request.progress)
            begun = (SearchablePDF(limits: request.limits, take: pieces.take), pieces)
        }
        guard let step = request.step, let (document, pieces) = begun else {
            throw Failure(.workerProtocol, "a job for a worker that puts a PDF together")
        }
        switch step {
        case .layers: layers = Array(image)
        case .original, .lastOriginal:
            try document.add(image, layers: layers, isLast: step == .lastOriginal)
            layers = []
        case .emptyPages, .lastEmptyPages: try document.add(nil, layers: Array(image), isLast: step == .lastEmptyPages)
        }
        pieces.flush()
        if step == .lastOriginal || step == .lastEmptyPages { begun = nil }
        return StoredResult(
            digest: Bits128(high: 0, low: 0), body: Array(document.warnings.joined(separator: "\n").utf8))
    }
}
