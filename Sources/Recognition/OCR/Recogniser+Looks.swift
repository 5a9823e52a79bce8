// Pages that are read with care: large letters at a smaller size, and a doubtful page again, prepared better. The best reading is
// kept (docs/guides/accuracy.md).
//
// Invariants:
// - A page that was read with certainty keeps the engine's own text.
// - What is kept depends on the page, the options and the models only, unless the page's time runs out.
// - A look that fails costs the page nothing: the best reading before it stays.

import CTesseract
import ClusterModel

/// One page, and how it is to be looked at.
struct PageLooks {
    /// In its file, from 1.
    let number: Int
    /// Of the models, never automatic.
    let language: String
    let directory: String
    let profile: Profile
    let limits: RecognitionLimits
    /// Until when the page may be read.
    let deadline: ProcessorClock.Instant

    /// Whether the model is read that takes `ch` for `<`.
    var hasFrakturModel: Bool { names.contains("frk") }
    /// Fraktur loses what tells its letters apart when it becomes smaller.
    var mayShrink: Bool { profile.shrinks && !names.contains { Self.frakturModels.contains($0) } }

    private var names: [String] { LanguageSpecification.names(in: language) ?? [] }
    private static let frakturModels: Set<String> = [
        "frk", "deu_latf", "deu_frak", "dan_frak", "slk_frak", "Fraktur", "script/Fraktur",
    ]
}

/// One way to look at a page.
private struct Look: Hashable {
    /// Size of the copy in grey that is read, as a share of the page's; nil: the page itself is read.
    var scale: Float?
    /// Pixels per inch that are told; nil: those of the page.
    var resolution: Int?
    var hasLocalThresholds = false
}

/// The best reading so far, and how it came about.
private struct BestReading {
    var reading: PageReading
    var look: Look

    var score: Double { reading.page.score }
    /// Mean of the characters, 0...100.
    var confidence: Double { reading.page.character_confidence }
}

extension Recogniser {
    /// Chosen on 108 pages of 10 collections, and tried on others.
    private enum Rules {
        /// From this mean confidence of its characters on a page is read with certainty.
        static let certain = 85.0
        /// Pages that are turned have less, upright ones more.
        static let turned = 50.0
        /// Pixels of small letters: up to that they are enlarged, from that on they are reduced, to that.
        static let smallLetters = 12
        static let largeLetters = 32
        static let reducedLetters: Float = 25
        static let enlargement: Float = 2
        /// Type of 10 points at 300 dpi has small letters of 20 pixels.
        static let resolutionOfLetter = 15
        static let usualLetters = 20
        static let resolutions = 100...600
        /// By how much a reading with local thresholds must be surer.
        static let margin = 1.1
    }

    /// Recognises a page as `Profile.quality` and `Profile.shrinks` ask for it.
    ///
    /// - Throws: as `Engine.read`, where not even the first reading succeeds.
    func recognise(_ page: inout DecodedPage, _ looks: PageLooks) throws(Failure) -> (PageReading, PageCare) {
        var first = Look()
        if looks.mayShrink {
            let shrunk = preparedLook(page, letterHeight(page), looks)
            if let scale = shrunk.scale, scale < 1 { first = shrunk }
        }
        var best = BestReading(reading: try read(page, first, looks), look: first)
        let readingCount: Int = 1 + (best.reading.page.is_doubtful ? lookAgain(&page, looks, best: &best) : 0)
        let care = PageCare(
            scale: best.look.scale ?? 1, readings: readingCount, droppedLines: Int(best.reading.page.dropped_line_count)
        )
        return (best.reading, care)
    }

    /// Looks at a doubtful page in other ways: prepared, then upright, then with local thresholds. Returns how often it was read.
    private func lookAgain(_ page: inout DecodedPage, _ looks: PageLooks, best: inout BestReading) -> Int {
        var count = 0
        do throws(Failure) {
            var letters = letterHeight(page)
            var look = preparedLook(page, letters, looks)
            // In the same greys and of the same size it would be the same reading.
            let isPlain = page.image.map { ocr_image_is_plain($0) } ?? true
            let wasPrepared = best.look.scale == look.scale || (best.look.scale == nil && look.scale == 1 && isPlain)
            if !wasPrepared {
                count += 1
                try tryLook(page, look, looks, above: best.score, best: &best)
            }
            if best.confidence < Rules.turned, !looks.profile.rotatesPages {
                let turns = try turnUpright(
                    &page, reader: looks.language, in: looks.directory, deadline: looks.deadline)
                if turns != 0 {
                    count += 1
                    if try tryTurned(&page, by: turns, looks, best: &best) {
                        // On its side the widths of the letters were measured.
                        letters = letterHeight(page)
                        look = best.look
                    }
                }
            }
            let isTwoValued = page.image.map { ocr_image_is_two_valued($0) } ?? false
            guard best.confidence < Rules.certain, look.scale != 1 || !isTwoValued else { return count }
            look.hasLocalThresholds = true
            look.resolution = resolution(look, letters, looks.profile)
            count += 1
            try tryLook(page, look, looks, above: Rules.margin * max(best.score, 0), best: &best)
        } catch {
            // The reading that is there counts.
        }
        return count
    }

    /// Reads a page that was turned, and turns it back where that is no better. Returns whether it stays as it is.
    private func tryTurned(
        _ page: inout DecodedPage, by quarterTurns: Int, _ looks: PageLooks, best: inout BestReading
    ) throws(Failure) -> Bool {
        do throws(Failure) {
            let look = preparedLook(page, letterHeight(page), looks)
            if try tryLook(page, look, looks, above: best.score, best: &best) { return true }
        } catch {
            try page.turn(quarterTurns: 4 - quarterTurns)
            throw error
        }
        try page.turn(quarterTurns: 4 - quarterTurns)
        return false
    }

    /// Reads a page in another way, and keeps that where its score is above a bound. Returns whether it was kept.
    @discardableResult
    private func tryLook(
        _ page: borrowing DecodedPage, _ look: Look, _ looks: PageLooks, above score: Double, best: inout BestReading
    ) throws(Failure) -> Bool {
        let reading = try read(page, look, looks)
        guard reading.page.score > score else { return false }
        best = BestReading(reading: reading, look: look)
        return true
    }

    private func read(
        _ page: borrowing DecodedPage, _ look: Look, _ looks: PageLooks
    ) throws(Failure) -> PageReading {
        let remaining = ProcessorClock.now.duration(to: looks.deadline)
        guard remaining > .zero else { throw Failure(.timeout, "no time is left to read the page again") }
        let isCareful = looks.profile.quality == .better
        var wish = ocr_look()
        wish.has_local_thresholds = look.hasLocalThresholds
        wish.is_fraktur = isCareful && looks.hasFrakturModel
        wish.certain_confidence = isCareful ? Float(Rules.certain) : 0
        let engine = try self.engine(for: looks.language, in: looks.directory)
        let image: OpaquePointer?
        if let scale = look.scale, let original = page.image {
            image = ocr_image_prepared(original, scale)
            wish.page = original
        } else {
            image = page.shared()
        }
        guard let image else { throw Failure(.outOfMemory, "no memory for a copy of the page") }
        do throws(Failure) {
            return try engine.read(
                image, of: page, number: looks.number, profile: looks.profile, remaining: remaining,
                look: wish,
                resolution: look.resolution)
        } catch {
            // A handle that was interrupted is not trusted again.
            forget(engine)
            throw error
        }
    }

    /// In grey, with letters of a size that the engine likes.
    private func preparedLook(_ page: borrowing DecodedPage, _ letters: Int, _ looks: PageLooks) -> Look {
        var look = Look(scale: 1)
        if (1...Rules.smallLetters).contains(letters), canEnlarge(page, looks.limits) {
            look.scale = Rules.enlargement
        } else if looks.mayShrink, letters >= Rules.largeLetters {
            look.scale = Rules.reducedLetters / Float(letters)
        }
        if look.scale != 1 { look.resolution = resolution(look, letters, looks.profile) }
        return look
    }

    /// What a copy of the page is said to have, from the size of its letters; the job's own resolution comes first.
    private func resolution(_ look: Look, _ letters: Int, _ profile: Profile) -> Int {
        let scale = look.scale ?? 1
        if let dpi = profile.dpi {
            let credible = ImageDecoder.credibleResolutions
            return min(max(Int((Float(dpi) * scale).rounded()), credible.lowerBound), credible.upperBound)
        }
        let copied = letters > 0 ? Int((Float(letters) * scale).rounded()) : Rules.usualLetters
        return min(max(Rules.resolutionOfLetter * copied, Rules.resolutions.lowerBound), Rules.resolutions.upperBound)
    }

    /// Pixels of most small letters; 0 where they are too few to tell.
    private func letterHeight(_ page: borrowing DecodedPage) -> Int {
        page.image.map { Int(ocr_image_letter_height($0)) } ?? 0
    }

    private func canEnlarge(_ page: borrowing DecodedPage, _ limits: RecognitionLimits) -> Bool {
        let (width, height) = (page.width * Int(Rules.enlargement), page.height * Int(Rules.enlargement))
        do throws(Failure) {
            try ImageHeader.checkSize(width: width, height: height, limits: limits)
            return true
        } catch {
            return false
        }
    }
}
