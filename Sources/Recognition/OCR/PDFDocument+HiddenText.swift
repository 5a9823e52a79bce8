// Which text can be removed from a page without changing how it looks. The rendering decides.

import CPoppler
import ClusterModel

extension PDFDocument {
    /// Renderings are compared in colour, with this many pixels on their longer side.
    private static let comparedSide: Double = 1_200

    /// The most text that a page, counted from 1, renders alike without. Annotations and visible layers keep theirs.
    ///
    /// - Returns: also whether the page keeps text that was to go.
    func removableText(ofPage number: Int, limits: RecognitionLimits) -> (kinds: TextKinds, isIncomplete: Bool) {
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
            let isAlike: Bool? = try? withExcerpt(ofPage: number, without: kinds, limits: limits) { copy in
                copy.pixels(ofPage: 1, isCoarse: false) == fine
                    && (kinds == .hidden || copy.pixels(ofPage: 1, isCoarse: true) == coarse)
            }
            return isAlike ?? false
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
        let region = pdf_region(
            dpi: 72 * scale, left: 0, top: 0, width: Int32(scale * units.width) + 1,
            height: Int32(scale * units.height) + 1)
        return try? colours(region, ofPage: number)
    }

    /// Renders a part of a page into pixels 0xRRGGBB00.
    ///
    /// - Throws: `outOfMemory`, `undecodable`.
    func colours(_ region: pdf_region, ofPage number: Int) throws(Failure) -> [UInt32] {
        try ImageDecoder.reserve(4 * Self.neededByteCount(width: Int(region.width), height: Int(region.height)))
        var pixels = [UInt32](repeating: 0, count: Int(region.width) * Int(region.height))
        guard pdf_render_colour(handle, renderedIndex(ofPage: number), region, &pixels) else {
            throw Failure(.undecodable, "PDF: \(Self.complaint ?? "the page cannot be rendered")")
        }
        return pixels
    }
}
