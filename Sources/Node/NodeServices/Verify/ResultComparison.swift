// What differs between two recognitions of the same image, and why.

import ClusterModel

/// Two results of one job with different digests.
struct ResultComparison: Hashable, Sendable {
    /// What may make the same image give another result.
    enum Cause: String, Hashable, Sendable {
        /// Versions of Tesseract or leptonica, or the rules of `--quality`.
        case engine
        /// The version of ONNX Runtime, which runs the line model.
        case runtime
        case models
        /// Language and options.
        case profile
        /// Another instruction set: sums of other code differ in their last bits.
        case processor
    }

    /// What differs first, in the order of weight.
    enum Difference: String, Hashable, Sendable {
        case text
        /// The text is the same, how sure the engine is of it is not.
        case confidence
        /// A page's word count, size, resolution or rotation differs.
        case metrics = "figures"
        /// hOCR, PDF, …; text and metrics are the same.
        case outputs
        /// Only the names of what made them.
        case nothing
        /// The metrics are the same; the text of one result is in the sink of its batch.
        case unknown
    }

    /// The texts of a page around their first difference.
    struct Excerpts: Hashable, Sendable {
        /// From 1.
        let page: Int
        let first: String
        let second: String
    }

    let causes: [Cause]
    let difference: Difference
    /// Set where the texts differ and are here.
    let excerpts: Excerpts?

    /// - Parameter instructionSets: of the nodes that made them; nil where it is not known.
    init(_ first: JobResult, _ second: JobResult, instructionSets: (first: String?, second: String?)) {
        var causes: [Cause] = []
        let engines = (first: EngineName(first.engine), second: EngineName(second.engine))
        if engines.first.recogniser != engines.second.recogniser { causes.append(.engine) }
        if engines.first.runtime != engines.second.runtime { causes.append(.runtime) }
        if first.models != second.models { causes.append(.models) }
        if first.profileDigest != second.profileDigest { causes.append(.profile) }
        if let one = instructionSets.first, let other = instructionSets.second, one != other {
            causes.append(.processor)
        }
        self.causes = causes
        let isKnown = first.isWhole && second.isWhole
        excerpts = isKnown ? Self.firstDifference(first, second) : nil
        if excerpts != nil {
            difference = .text
        } else if first.pages.map(\.confidence) != second.pages.map(\.confidence) {
            difference = .confidence
        } else if first.pages.map(Self.metrics) != second.pages.map(Self.metrics) {
            difference = .metrics
        } else if isKnown {
            difference = first.outputs == second.outputs ? .nothing : .outputs
        } else {
            difference = .unknown
        }
    }

    private static func metrics(of page: PageResult) -> PageResult {
        var page = page
        (page.text, page.model) = ("", [])
        page.notes = .none
        return page
    }

    // MARK: The first difference

    /// Characters before and behind it.
    private static let before = 24
    private static let behind = 40

    private static func firstDifference(_ first: JobResult, _ second: JobResult) -> Excerpts? {
        for number in 0..<max(first.pages.count, second.pages.count) {
            let one = first.pages.indices.contains(number) ? first.pages[number].text : ""
            let other = second.pages.indices.contains(number) ? second.pages[number].text : ""
            // As bytes: what only looks the same is another text.
            if one.utf8.elementsEqual(other.utf8) { continue }
            return Excerpts(
                page: number + 1, first: excerpt(of: one, besides: other), second: excerpt(of: other, besides: one))
        }
        return nil
    }

    private static func excerpt(of text: String, besides other: String) -> String {
        let scalars = text.unicodeScalars
        var position = scalars.startIndex
        for scalar in other.unicodeScalars {
            guard position < scalars.endIndex, scalars[position] == scalar else { break }
            scalars.formIndex(after: &position)
        }
        let start = scalars.index(position, offsetBy: -before, limitedBy: scalars.startIndex) ?? scalars.startIndex
        let end = scalars.index(position, offsetBy: behind, limitedBy: scalars.endIndex) ?? scalars.endIndex
        return (start == scalars.startIndex ? "" : "…") + String(scalars[start..<end])
            + (end == scalars.endIndex ? "" : "…")
    }
}
