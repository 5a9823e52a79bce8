// Which text can be removed from a page without changing how it looks. The rendering decides.

import CPoppler
import ClusterModel

/// Kinds of text on a page, as its drawing operators tell them.
struct TextKinds: OptionSet {
    let rawValue: UInt32

    static let inFront: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_IN_FRONT))
    static let behind: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_BEHIND))
    static let optional: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_OPTIONAL))
    static let hidden: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_HIDDEN))
    static let painted: TextKinds = [.inFront, .behind, .optional]
}

extension PDFDocument {
    /// Of a page, counted from 1.
    func textKinds(ofPage number: Int) -> TextKinds { TextKinds(rawValue: pageInfo(atPage: number).text_kinds) }

    /// Renderings are compared in colour, with this many pixels on their longer side.
    private static let comparedSide: Double = 1_200

    /// The most text that a page, counted from 1, renders alike without. Annotations and visible layers keep theirs.
    ///
    /// - Returns: also whether the page keeps text that was to go.
    func removableText(ofPage number: Int) -> (kinds: TextKinds, isIncomplete: Bool) {
        let present: TextKinds = textKinds(ofPage: number)
        var trials: [TextKinds] = []
        for kinds: TextKinds in [[.hidden, .behind, .inFront], [.hidden, .behind], .hidden] {
            let trial: TextKinds = kinds.intersection(present)
            if !trial.isEmpty, !trials.contains(trial) { trials.append(trial) }
        }
        guard !trials.isEmpty else { return ([], false) }
        guard let fine = pixels(ofPage: number, isCoarse: false) else { return ([], true) }
        // The edge of covered text can show in large pixels alone.
        let coarse: [UInt32]? = trials == [.hidden] ? nil : pixels(ofPage: number, isCoarse: true)
        let removable: TextKinds? = trials.first { kinds in
            guard let copy = try? excerpt(ofPage: number, without: kinds) else { return false }
            return copy.pixels(ofPage: 1, isCoarse: false) == fine
                && (kinds == .hidden || copy.pixels(ofPage: 1, isCoarse: true) == coarse)
        }
        return (removable ?? [], removable == nil)
    }

    /// - Parameter isCoarse: gives a unit of the page at most one pixel.
    private func pixels(ofPage number: Int, isCoarse: Bool) -> [UInt32]? {
        var units = (width: 0.0, height: 0.0)
        guard pdf_page_size(handle, renderedIndex(ofPage: number), &units.width, &units.height), units.width > 0,
            units.height > 0, (units.width + units.height).isFinite
        else { return nil }
        let scale: Double = min(Self.comparedSide / max(units.width, units.height), isCoarse ? 1 : .infinity)
        var region = pdf_region()
        (region.dpi, region.width, region.height) = (
            72 * scale, Int32(scale * units.width) + 1, Int32(scale * units.height) + 1
        )
        return try? DrawablePage(document: self, number: number).colours(region)
    }
}
