// A page without anything on it. Whoever fails at this one as well fails at all, and the page before was not to blame.

import FoundationEssentials

package enum EmptyPage {
    /// White, 448 × 448 pixels: no model's parts of a picture are larger, or do not fit.
    private static let base64 = """
        iVBORw0KGgoAAAANSUhEUgAAAcAAAAHAAQAAAAAdXoXeAAAAZUlEQVR42u3LMQ0AAAwDoPo33XrYtwR+0qOIoiiKoiiKoiiKoiiKoiiKoi\
        iKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiKoiiK4v84+kujsB4DRuMAAAAASUVORK5CYII=
        """

    static let dataURL = "data:image/png;base64,\(base64)"
    /// As PNG.
    package static let bytes = Data(base64Encoded: base64) ?? Data()
}
