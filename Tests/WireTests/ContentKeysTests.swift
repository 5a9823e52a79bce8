// Which results may stand for a new job's.

import ClusterModel
import TestHarness
import Testing
import Wire

@Suite(.computes) struct ContentKeysTests {
    private let libraries: String = "tesseract 5.3.0 leptonica-1.82.0"

    private func key(ofResultBy engine: String) -> ContentKey {
        let result = JobResult(
            pages: [], sourceSHA256: [1], engine: engine, models: "eng:1", profileDigest: "p",
            node: NodeID(Bits128(high: 1, low: 1)), milliseconds: 0)
        return ContentKeys.key(of: result, pages: .all, language: "eng")
    }

    private func key(ofJobAt quality: Profile.Quality) -> ContentKey {
        ContentKeys.key(
            sourceSHA256: [1], pages: .all, language: "eng", profileDigest: "p",
            engine: EngineName(libraries: libraries, quality: quality).recogniser, models: "eng:1")
    }

    @Test func `a result of an earlier release stands for a plain job, and not for a better one`() {
        #expect(key(ofResultBy: libraries) == key(ofJobAt: .plain))
        #expect(key(ofResultBy: libraries) != key(ofJobAt: .better))
        #expect(key(ofResultBy: EngineName(libraries: libraries, quality: .better).text) == key(ofJobAt: .better))
    }

    @Test func `a node finds a best result without loading the runtime`() {
        let engine = EngineName(libraries: libraries, quality: .best, runtime: "1.32.0")
        #expect(EngineName(engine.text) == engine)
        #expect(key(ofResultBy: engine.text) == key(ofJobAt: .best))
    }
}
