// The metadata that accompanies a page's text: damage, enhancement, readings by fallback OCR engines and other remarks.

/// Remarks on a page. They are no part of a result's digest, so that nodes which know fewer of them agree on it.
package struct PageNotes: Hashable, Sendable {
    package static let none = PageNotes()
    /// Begins the `damage` of a page that could not be read. See `JobDamage`.
    package static let unreadMark = "not read: "
    /// Begins the `remark` of a job's first page, and the damage of its record, if the sink could not be given its PDF.
    package static let noPDFMark: String = "no PDF: "
    /// How `JobResult.relabelFailure` begins. The language of the text follows.
    package static let notRelabelledMark: String = "not relabelled from "
    /// In the `remark` of a page whose reading order is a guess. Releases up to 0.4 have no other mark of such pages.
    package static let ambiguousLayoutMark: String =
        "ambiguous layout: the columns may be separate texts or one table"
    /// Among the `warnings` of such a page.
    package static let ambiguousLayoutWarning: String = "ambiguous-layout"

    /// What of the page is damaged or why it was not read, for people; nil where nothing is: "5 of 940 rows are damaged:
    /// Fax4Decode: …".
    package var damage: String?
    /// Whether the page could not be read, while others of its file were: it has no text and no statistics, and
    /// `damage` says why.
    package var isUnread: Bool
    /// Whether there is something on a page of which no word was read, or much text outside of its words.
    package var hasUnreadInk: Bool
    /// The names of its other warnings, each of which counts as confidence 0: `PageWarning` has those of this release.
    package var warnings: [String] = []
    /// How the page was enhanced for recognition; nil if it was recognised as scanned.
    package var enhancement: PageEnhancement?
    /// The fallback engine's reading of the page in this recognition; nil if no fallback engine received the page.
    package var fallbackReading: FallbackReading?
    /// Fallback readings from other passes over the job, latest first. None of their texts is the page's text.
    package var otherReadings: [FallbackReading]
    /// The worker's request that a fallback engine read this page. It is cleared once that is done.
    package var fallbackRequest: FallbackRequest?
    /// Where its text comes from; nil where all of it was recognised.
    package var textOrigin: TextOrigin?
    /// Of a page in an archive, the name of its member.
    package var member: String?
    /// What else a user should know, although nothing is damaged.
    package var remark: String?
    /// Nil in results of releases up to 0.4, and for a fallback engine's text. See `PageResult.estimate`.
    package var estimate: ErrorEstimate?

    /// Text that a PDF had already, or that came with an image as a `Companion`.
    package enum TextOrigin: String, Hashable, Sendable {
        /// Its visible text.
        case extracted
        /// An earlier OCR layer.
        case kept
        /// Visible text, and recognised text beside it.
        case mixed
        /// The existing OCR of an image.
        case existing
        /// A new reading, which was better than the existing OCR.
        case improved
    }

    package init(
        damage: String? = nil, isUnread: Bool = false, hasUnreadInk: Bool = false, enhancement: PageEnhancement? = nil,
        fallbackReading: FallbackReading? = nil, otherReadings: [FallbackReading] = [],
        fallbackRequest: FallbackRequest? = nil
    ) {
        self.damage = damage
        self.isUnread = isUnread
        self.hasUnreadInk = hasUnreadInk
        self.enhancement = enhancement
        self.fallbackReading = fallbackReading
        self.otherReadings = otherReadings
        self.fallbackRequest = fallbackRequest
    }

    /// All fallback readings of the page. If one supplied the page's text, it is the first.
    package var readings: [FallbackReading] { (fallbackReading.map { [$0] } ?? []) + otherReadings }
}

/// The reading of a page by a fallback OCR engine. Both texts are stored: the chosen one as the page's text, and the
/// other in `otherText`.
package struct FallbackReading: Hashable, Sendable {
    package var reader: String
    /// Whether its text is that of the page.
    package var isKept: Bool
    /// The text that was not kept: Tesseract's, or the reader's. Only the first of a page's readings has it.
    package var otherText: String
    /// Why the fallback engine returned no text; nil if it returned one.
    package var problem: String?
    /// Millionths of a dollar.
    package var costMicros: Int
    package var milliseconds: Int

    package init(
        reader: String, isKept: Bool = false, otherText: String = "", problem: String? = nil, costMicros: Int = 0,
        milliseconds: Int = 0
    ) {
        self.reader = reader
        self.isKept = isKept
        self.otherText = otherText
        self.problem = problem
        self.costMicros = costMicros
        self.milliseconds = milliseconds
    }
}

extension Sequence<FallbackReading> {
    /// What they cost together, in millionths of a dollar.
    package var costMicros: Int { reduce(0) { $0 + Swift.min($1.costMicros, .max - $0) } }
}

/// A request that a fallback engine read a low-confidence page, with the words against which its text is checked.
package struct FallbackRequest: Hashable, Sendable {
    /// Long words of which Tesseract was certain, in small letters alone.
    package var certainWords: [String]

    package init(certainWords: [String]) { self.certainWords = certainWords }
}

/// What was done to improve a page's text beyond one recognition of the scan: rescaling, further passes and removal of
/// noise lines.
package struct PageEnhancement: Hashable, Sendable {
    /// Size at which the page was read, as a share of the scanned one: 2 is twice as wide and high. More than 0.
    package var scale: Float
    /// How often the page was read to choose the best reading; 1 or more.
    package var readings: Int
    /// Lines that were left out because they are dirt.
    package var droppedLines: Int

    package init(scale: Float = 1, readings: Int = 1, droppedLines: Int = 0) {
        self.scale = scale
        self.readings = readings
        self.droppedLines = droppedLines
    }

    /// Whether nothing was done.
    package var isNone: Bool { self == PageEnhancement() }
}

extension PageNotes {
    /// Adds to `remark`. The text may contain file names, so it is escaped.
    package mutating func add(remark text: String) {
        remark = (remark.map { "\($0); " } ?? "") + JobDamage.escaped(text)
    }

    /// Whether a person should check the page, however confident its words are.
    package var needsReview: Bool { hasUnreadInk || !warnings.isEmpty }

    /// Whether a person should check the reading order.
    package var hasAmbiguousLayout: Bool { warnings.contains(Self.ambiguousLayoutWarning) }

    /// Takes the remark and the warnings of a stored result. A release up to 0.4 keeps only the remark.
    package mutating func restore(remark: String?, warnings: [String]) {
        let isMarked: Bool = warnings.isEmpty && remark?.contains(Self.ambiguousLayoutMark) == true
        (self.remark, self.warnings) = (remark, isMarked ? [Self.ambiguousLayoutWarning] : warnings)
    }
}

extension Failure.Code {
    /// Why pages were not read, by the `damage` of a job or a page.
    package static func ofUnreadPages(in damage: String) -> [Failure.Code] {
        allCases.filter { damage.contains(PageNotes.unreadMark + $0.name) }
    }
}
