// The images that `plan` and `adapt` take their samples from.

import ClusterModel
import OCRClient
import Results
import Submission

/// One image of the sample.
struct PlanImage: Hashable, Sendable {
    var source: SourceReference
    var fingerprint: SourceFingerprint?
    var language: String
    var signedURL: SignedURL?
    /// See `BookPages.companions`.
    var companions: [String] = []

    /// - Parameter number: tells it from the other jobs of its workers.
    func assignment(_ number: Int, _ profile: Profile, pages: PageRange = .all) -> Assignment {
        let specification = JobSpecification(
            batch: BatchID(name: "sample", generation: 1), source: source, pages: pages, language: language,
            fingerprint: fingerprint, signedURL: signedURL)
        return Assignment(
            key: JobKey(Bits128(high: 0, low: UInt64(number))), epoch: 0, attempt: 1, specification: specification,
            profile: profile)
    }
}

extension OperationContext {
    /// Passes each item of a feed to `take`, with its image if it is one. Reports the others, and throws if there is no
    /// image. Blocks.
    ///
    /// - Parameter language: gives the models for the language that an entry names.
    func listImages(of feed: SourceFeed, language: (String?) -> String, take: (FeedItem, PlanImage?) -> Void) throws {
        var (count, skipped, shown) = (0, SkippedSources(), ContinuousClock.now)
        let unused: [String] = try feed.read { item in
            var image: PlanImage?
            switch item {
            case .skipped(let source, let reason): if let line = skipped.add(source, reason) { report(.detail(line)) }
            case .failed(let source, let failure):
                if let line = skipped.add(source, failure.detail) { report(.detail(line)) }
            // Priorities do not matter to a sample.
            case .note: break
            case .entry(let entry):
                let source: SourceReference = entry.source.withoutSecrets
                image = PlanImage(
                    source: source, fingerprint: entry.fingerprint, language: language(entry.language),
                    signedURL: source == entry.source ? nil : SignedURL(entry.source),
                    companions: feed.book?.companions[entry.source] ?? [])
                count += 1
            }
            if .now - shown > Self.progressInterval {
                shown = .now
                report(.listing(found: count))
            }
            take(item, image)
            return true
        }
        for text in unused { report(.warning(HumanText.printable(text))) }
        for line in skipped.summary { report(.detail(line)) }
        guard count > 0 else { throw OperationError("no images were found") }
    }
}
