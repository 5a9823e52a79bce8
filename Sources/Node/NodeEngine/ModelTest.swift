// A built-in page that every working model can read: it tells a broken machine from a bad scan.

import ClusterModel
import ImageSources
import NodeSupport
import OCR
import WorkerPool

/// Recognises the test page in a new worker, which has no model cached.
package struct ModelTest: Sendable {
    package enum Verdict: Sendable {
        case passed(StoredResult)
        case failed(Failure)
        /// No worker started, or the test was cancelled.
        case unknown
    }

    package let language: String
    package let profile: Profile
    /// Whether the page is a whole A4 sheet, which needs as much memory as an ordinary scan.
    package var isFullSize: Bool = false

    private static let deadline: Duration = .seconds(30)

    package init(language: String, profile: Profile) {
        self.language = language
        self.profile = profile
    }

    /// Blocks until the test has ended, or until shortly after `isCancelled` has become true.
    package func run(_ workers: WorkerPoolConfiguration, isCancelled: () -> Bool = { false }) -> Verdict {
        guard let file = page.withUnsafeBytes({ try? OpenFile.holding($0) }) else { return .unknown }
        let nobody = Bits128(high: 0, low: 0)
        var configuration = workers
        configuration.slots = 1
        configuration.arguments = ["worker", nobody.hex]
        configuration.fastEngineOff = "this is a test"
        configuration.limits = RecognitionLimits()
        configuration.hardDeadline = Self.deadline
        let verdict = Latch<Verdict>()
        let pool = WorkerPool(
            configuration, openSource: { _ in .success(OpenedSource(descriptor: file.descriptor, of: file)) },
            validate: { _ in true },
            onOutcome: { _, _, outcome, _ in
                switch outcome {
                case .recognised(let result), .recognisedFirstPart(let result, _): verdict.set(.passed(result))
                case .failed(let failure): verdict.set(.failed(failure))
                case .returned: verdict.set(.unknown)
                }
            },
            onEvent: { event in if case .startFailed = event { verdict.set(.unknown) } })
        let specification = JobSpecification(
            batch: BatchID(name: "test"), source: SourceReference(path: "/test-page"), language: language)
        pool.assign(
            Assignment(key: JobKey(nobody), epoch: 0, attempt: 1, specification: specification, profile: profile),
            to: SlotIndex(0))
        pool.start()
        defer { pool.stop(deadline: .zero) }
        while !isCancelled() {
            if let first = verdict.wait(.milliseconds(100)) { return first }
        }
        return .unknown
    }

    /// A line of block letters, as a PGM file.
    package var page: [UInt8] {
        let (width, height): (Int, Int) = isFullSize ? (2_480, 3_508) : (480, 160)
        let pixels: [UInt8] = TestLine.pixels(width: width, height: height, scale: 5, margin: 60)
        return Array("P5\n\(width) \(height)\n255\n".utf8) + pixels
    }
}
