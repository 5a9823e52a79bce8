// Decides which transcribed pages of handwriting give their words, and which are held out. It does no I/O.

import Adaptation

/// Pages by their use. Each page has exactly one.
struct HandwrittenMaterial: Sendable {
    private(set) var training: [AdaptPage] = []
    private(set) var heldOut: [AdaptPage] = []
    private var unused: [(page: String, reason: String)] = []

    init(_ pages: [AdaptPage]) {
        var (usable, references): ([AdaptPage], RepeatedTexts) = ([], RepeatedTexts())
        // A copy of a held-out page must not give its words. Long pages go first, because they may contain short ones.
        for page in pages.sorted(by: { $0.reference?.count ?? 0 > $1.reference?.count ?? 0 }) {
            if let problem = page.problem {
                unused.append((page.name, problem))
            } else if references.insert(page.reference ?? "", isOnlyEvidence: false) {
                usable.append(page)
            } else {
                unused.append((page.name, "it repeats another page"))
            }
        }
        usable.sort { $0.name < $1.name }
        let chosen = Set(usable.count == 1 ? [0] : PageChoice.heldOut(sizes: usable.map { $0.reference?.count ?? 0 }))
        for (index, page) in usable.enumerated() {
            if chosen.contains(index) { heldOut.append(page) } else { training.append(page) }
        }
    }

    /// Fills in what was found. Throws `OperationError` if that is not enough to learn from.
    func check(_ report: inout AdaptReport) throws {
        (report.trainingPages, report.heldOutPages) = (training.map(\.name), heldOut.map(\.name))
        report.unusedPages = unused + report.unusedPages
        report.characterCount = training.reduce(0) { $0 + ($1.reference?.count ?? 0) }
        let needed: Int = AdaptMaterial.leastCharacterCount
        guard report.characterCount < needed else { return }
        throw AdaptProblem.tooLittleText(characterCount: report.characterCount, needed: needed)
    }
}
