import ClusterModel
import Foundation
import TestHarness
import Testing

@testable import OCR

/// Character error rates of pages that are sideways or upside down. A sample of small pages is rotated once; with
/// OCR_LONG=1, all of them and larger ones are rotated each way.
@Suite("A rotated page of the corpus", .serialized, .computes)
struct RotatedCorpusTests {
    private struct Page {
        let name: String
        let language: String
        let image: Data
        let truth: [Unicode.Scalar]
        /// The manifest's note says that it does not lie upright.
        let isNoted: Bool
    }

    /// Errors of many pages.
    private struct Tally {
        var errors = 0
        var characters = 0

        mutating func add(_ errors: Int, of page: Page) {
            self.errors += errors
            characters += page.truth.count
        }

        var rate: String { String(format: "%.4f", Double(errors) / Double(max(characters, 1))) }
    }

    /// Less text does not tell the way up.
    private static let leastCharacters = 250

    private static func pages(of corpus: URL) throws -> [Page] {
        let installed = ModelDirectory.installed(in: try #require(Samples.tessdata))
        let seconds = Tier.isLong ? 1.1 : 0.3
        return try Samples.manifest(corpus).compactMap { row in
            let (name, language) = (try #require(row["path"]), try #require(row["language"]))
            guard let truth = row["truth"], !truth.isEmpty, installed.contains(language) else { return nil }
            let text = try String(contentsOf: corpus.appendingPathComponent(truth), encoding: .utf8)
            let isNoted = row["note"]?.contains(#/turned \d+ degrees|upside down|EXIF orientation/#) == true
            guard isNoted || text.count >= leastCharacters && Samples.cpuSeconds(row) <= seconds else {
                return nil
            }
            return Page(
                name: name, language: language, image: try Data(contentsOf: corpus.appendingPathComponent(name)),
                truth: CharacterErrorRate.normalised(text), isNoted: isNoted)
        }
    }

    /// Every fourth page of each kind, or all in a long run.
    private static func sample(of pages: [Page]) -> [Page] {
        guard !Tier.isLong else { return pages }
        return [pages.filter(\.isNoted), pages.filter { !$0.isNoted }].flatMap { (kind: [Page]) -> [Page] in
            stride(from: 0, to: kind.count, by: 4).map { kind[$0] }
        }
    }

    private let pooled: PooledRecogniser
    private var recogniser: Recogniser { pooled.recogniser }

    init() throws { pooled = try PooledRecogniser() }

    private func errors(
        in image: Data, of page: Page, language: String? = nil, rotatesPages: Bool = false
    ) throws -> Int {
        let recognition = try recognise(
            recogniser, image, language: language ?? page.language, profile: Profile(rotatesPages: rotatesPages)
        ).get()
        let text = CharacterErrorRate.normalised(recognition.pages.map(\.text).joined(separator: " "))
        var limit = 16
        while true {
            if let errors = CharacterErrorRate.distance(page.truth, text, limit: limit) { return errors }
            limit *= 4
        }
    }

    @Test(
        "has no more errors than the upright one when it is turned back, in its language and with auto", .systemTier,
        arguments: Samples.corpora.suffix(Tier.isLong ? 2 : 1))
    func errorRates(corpus: URL) throws {
        let pages = Self.sample(of: try Self.pages(of: corpus))
        try #require(pages.contains(where: \.isNoted) && pages.contains { !$0.isNoted })
        var (upright, plain, turnedBack, automatic) = (Tally(), Tally(), Tally(), Tally())
        for (index, page) in pages.enumerated() {
            var images = [page.image]
            var expected = 0
            if page.isNoted {
                // Nobody notes which way up it is: the one that has the fewest errors.
                expected = try #require(
                    try (0..<4).map {
                        try errors(in: try RotatedPage.file(of: page.image, quarterTurns: $0), of: page)
                    }.min())
            } else {
                expected = try errors(in: try RotatedPage.file(of: page.image), of: page)
                images = try (Tier.isLong ? [1, 2, 3] : [index % 3 + 1]).map {
                    try RotatedPage.file(of: page.image, quarterTurns: $0)
                }
            }
            for (turn, image) in images.enumerated() {
                let found = try errors(in: image, of: page, rotatesPages: true)
                #expect(found <= expected, "\(page.name): \(found) errors, upright \(expected)")
                upright.add(expected, of: page)
                turnedBack.add(found, of: page)
                plain.add(try errors(in: image, of: page), of: page)
                guard turn == index % images.count else { continue }
                let unaided = try errors(in: image, of: page, language: "auto")
                #expect(unaided <= expected, "\(page.name): \(unaided) errors with auto, upright \(expected)")
                automatic.add(unaided, of: page)
                print("\(page.name): upright \(expected), turned back \(found), auto \(unaided) of \(page.truth.count)")
            }
        }
        print(
            "\(pages.count) pages: upright \(upright.rate), turned \(plain.rate), --rotate-pages \(turnedBack.rate),",
            "--language auto \(automatic.rate)")
    }
}
