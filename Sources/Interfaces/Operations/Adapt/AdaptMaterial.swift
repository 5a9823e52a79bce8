// Decides which pages are trained on, held out or of no use. It does no I/O.

import Adaptation
import PageModel

/// Pages by their use. Each page has exactly one.
struct AdaptMaterial: Sendable {
    private enum Defect: Hashable {
        case unreadable(String)
        case blank, illegible, otherText, duplicate

        var text: String {
            switch self {
            case .unreadable(let problem): problem
            case .blank: "it has almost no text"
            case .illegible: "almost nothing on it is legible; it may be handwriting"
            case .otherText: "the text given for it seems to be of another page"
            case .duplicate: "it repeats another page"
            }
        }
    }

    /// Characters to train on.
    static let leastCharacterCount: Int = 400
    /// A page of whose text less is confident, or in its reference, would teach mostly errors.
    private static let leastMatchedShare: Double = 0.25
    /// A transcription that is shorter than this share of the recognised text gets a warning.
    private static let leastTranscribedShare: Double = 0.8
    /// A draft matches all its own lines, so its length is divided by this when copies are compared.
    private static let draftPenalty: Int = 4
    /// Fewer characters tell nothing about a page.
    private static let leastPageLength: Int = 10

    private(set) var heldOut: [AdaptPage] = []
    private var training: [(page: AdaptPage, labels: LabelledPage)] = []
    private var unused: [(page: String, defect: Defect)] = []

    var runs: [LabelledRun] { training.flatMap(\.labels.runs) }

    /// Whether most pages are illegible as print, or were read as handwriting.
    var isMostlyHandwritten: Bool {
        let usable: [[Word]] = (heldOut + training.map(\.page)).map(\.lines.words)
        let printed: Int = usable.count { !$0.isMostlyHandwritten }
        return unused.count { $0.defect == .illegible } + usable.count - printed > printed
    }

    init(_ pages: [AdaptPage], labels source: AdaptReport.Labels, alphabet: Alphabet) {
        var usable: [(page: AdaptPage, labels: LabelledPage)] = []
        var (readings, references) = (RepeatedTexts(), RepeatedTexts())
        func isNew(_ page: AdaptPage) -> Bool {
            // Two copies may differ in their transcriptions or in their readings.
            readings.insert(page.lines.text, isOnlyEvidence: source != .transcriptions)
                && page.reference.map { references.insert($0, isOnlyEvidence: false) } != false
        }
        for page in pages {
            let labels: LabelledPage =
                page.reference.map {
                    LabelledPage(page.lines, text: $0, isTrusted: source == .transcriptions, alphabet: alphabet)
                }
                ?? LabelledPage(page.lines, alphabet: alphabet)
            if let defect = Self.defect(of: page, labels) {
                unused.append((page.name, defect))
            } else {
                usable.append((page, labels))
            }
        }
        // A copy of a held-out page must not be trained on. Long pages go first, or a letterhead would displace its letters.
        let lengths = usable.map { $0.labels.characterCount / ($0.page.isUncorrected ? Self.draftPenalty : 1) }
        let copies = usable.indices.sorted { lengths[$0] > lengths[$1] }.filter { !isNew(usable[$0].page) }
        for index in copies.sorted(by: >) { unused.append((usable.remove(at: index).page.name, .duplicate)) }
        let chosen = Set(usable.count == 1 ? [0] : PageChoice.heldOut(sizes: usable.map(\.labels.characterCount)))
        for (index, entry) in usable.enumerated() {
            if chosen.contains(index) { heldOut.append(entry.page) } else { training.append(entry) }
        }
    }

    private static func defect(of page: AdaptPage, _ labels: LabelledPage) -> Defect? {
        if let problem = page.problem { return .unreadable(problem) }
        guard labels.matchedShare < leastMatchedShare else { return nil }
        let words: [Word] = page.lines.words
        if max(words.characterCount, page.reference?.count ?? 0) < leastPageLength, !page.lines.hasUnreadInk {
            return .blank
        }
        let isLegible: Bool = words.confidence >= PageChoice.legibleConfidence && !page.lines.hasUnreadInk
        // Of a handwritten letter, only the printed letterhead is read.
        return isLegible && 4 * words.characterCount >= page.reference?.count ?? .max ? .otherText : .illegible
    }

    /// Says which transcriptions look unfinished. They may be right, so they are used.
    var warnings: [String] {
        (heldOut + training.map(\.page)).filter { !$0.isSingleLine }.compactMap { page in
            let given = (page.reference ?? "").filter { !$0.isWhitespace }
            let read = page.lines.text.filter { !$0.isWhitespace }
            if page.isUncorrected { return "the transcription of \(page.name) may be an uncorrected draft" }
            guard Double(given.count) < Self.leastTranscribedShare * Double(read.count) else { return nil }
            return "the transcription of \(page.name) seems to cover only part of it; the rest counts as errors"
        }
    }

    /// Fills in what was found. Throws `OperationError` with the main cause if that is not enough to train on.
    func check(_ report: inout AdaptReport) throws {
        (report.trainingPages, report.heldOutPages) = (training.map(\.page.name), heldOut.map(\.name))
        report.unusedPages = unused.map { ($0.page, $0.defect.text) } + report.unusedPages
        report.unknownCharacters = Set(training.flatMap(\.labels.unknownCharacters)).sorted()
        for (page, labels) in training {
            report.lineCount += page.lines.lines.count
            report.characterCount += labels.characterCount
            report.unusedLines += labels.omissions.map { (page.name, $0) }
        }
        guard report.characterCount < Self.leastCharacterCount else { return }
        let usableCount: Int = training.count + heldOut.count
        let (illegible, others) = (unused.count { $0.defect == .illegible }, unused.count { $0.defect == .otherText })
        if illegible + others > usableCount {
            throw illegible >= others
                ? AdaptProblem.illegible(with: report.base) : AdaptProblem.otherPages(report.labels)
        }
        if usableCount == 0, unused.contains(where: { $0.defect != .blank }) { throw AdaptProblem.unreadable }
        throw AdaptProblem.tooLittleText(characterCount: report.characterCount, needed: Self.leastCharacterCount)
    }
}
