// Which of the text that a page of a PDF has already is taken as it is (docs/guides/pdfs.md#existing-text).

import CPoppler
import ClusterModel

/// Text of a page that is not to be recognised.
struct ExistingText {
    let text: TypesetText
    let origin: PageNotes.TextOrigin
    let rendering: PDFDocument.Rendering
    /// Whether images or drawings may hold more text, and whether images are most of the page.
    let mayHaveMore: Bool
    let isScan: Bool
}

extension Recogniser {
    private enum Bounds {
        /// Images that cover less of a page are logos, and fewer strokes are no drawn letters.
        static let imageShare: Double = 0.03
        static let strokeCount: Int = 500
        /// Lines that are recognised to see whether the text says what the page shows.
        static let sampleCount: Int = 3
    }

    /// Nil where the page has no text that the profile takes and that is sound.
    ///
    /// - Parameter reader: gives the engine that reads samples.
    /// - Throws: `timeout`, `outOfMemory`, `engineError`, `languageUnavailable`.
    func existingText(
        ofPage number: Int, in document: PDFDocument, _ job: PageJob, reader: () throws(Failure) -> Engine
    ) throws(Failure) -> ExistingText? {
        let look: pdf_look = document.look(atPage: number)
        let isKept: Bool = job.profile.existingText == .keep && look.has_hidden_text
        guard job.profile.existingText != .ignore, look.has_visible_text || isKept,
            let rendering = try? document.rendering(ofPage: number, look, limits: job.limits)
        else { return nil }
        let text: TypesetText =
            look.has_hidden_text && !isKept
            ? document.visibleText(ofPage: number, rendering, limits: job.limits)
            : document.text(ofPage: number, rendering)
        guard text.hasMeaning else { return nil }
        if !isKept, try !agreesWithPicture(text, ofPage: number, in: document, rendering, job, reader()) { return nil }
        let hasPictures: Bool =
            look.image_share >= Bounds.imageShare || look.stroke_count >= Bounds.strokeCount || look.missing_count > 0
        return ExistingText(
            text: text, origin: isKept ? .kept : .extracted, rendering: rendering, mayHaveMore: !isKept && hasPictures,
            isScan: look.image_share >= 0.5)
    }

    /// A font may map its glyphs to the wrong letters. Only a confident reading counts against the text: in a foreign
    /// script the engine finds nonsense.
    private func agreesWithPicture(
        _ text: TypesetText, ofPage number: Int, in document: PDFDocument, _ rendering: PDFDocument.Rendering,
        _ job: PageJob, _ engine: Engine
    ) throws(Failure) -> Bool {
        let level: [TypesetText.Line] = text.lines.filter { $0.quarterTurns == 0 && $0.box.width > $0.box.height }
        var (written, reading) = ("", LineReading())
        for line in level.sorted(by: { $0.text.count > $1.text.count }).prefix(Bounds.sampleCount) {
            guard let image = document.image(of: line.box, onPage: number, rendering) else { continue }
            let found: LineReading = try engine.read([image], deadline: job.deadline)
            if Self.sharesLetters(found.text, line.text) { return true }
            written += line.text
            reading.text += found.text
            reading.letters += found.letters
            reading.knownLetters += found.knownLetters
        }
        let isConfident: Bool = reading.letters >= max(4, 0.7 * Double(reading.text.count(where: \.isLetter)))
        let isOfSigns: Bool = 5 * written.count(where: \.isLetter) < written.count
        return !isConfident || !isOfSigns && reading.knownLetters < 0.4 * reading.letters
    }

    /// Whether half of the pairs of neighbouring characters in a reading are in the text, too.
    private static func sharesLetters(_ reading: String, _ text: String) -> Bool {
        func pairs(_ text: String) -> Set<[Character]> {
            let characters: String = text.lowercased().filter { $0.isLetter || $0.isNumber }
            return Set(zip(characters, characters.dropFirst()).map { [$0, $1] })
        }
        let found: Set<[Character]> = pairs(reading)
        return !found.isEmpty && 2 * found.intersection(pairs(text)).count >= found.count
    }
}
