// Recognisers that tests use one after the other, because loading a model takes longer than reading most of their pages.

import OCR
import Synchronization
import Testing

/// A recogniser with the installed models, which belongs to one test until this is released.
final class PooledRecogniser {
    // Unchecked, because a recogniser is either in the pool or with one test.
    private struct Idle: @unchecked Sendable { let recogniser: Recogniser }

    private static let pool: Mutex<[Idle]> = Mutex([])

    let recogniser: Recogniser

    init() throws {
        let tessdata: String = try #require(Samples.tessdata, "no Tesseract models installed")
        recogniser = Self.pool.withLock { $0.popLast() }?.recogniser ?? Recogniser(tessdata: tessdata)
    }

    deinit {
        let idle = Idle(recogniser: recogniser)
        Self.pool.withLock { $0.append(idle) }
    }
}
