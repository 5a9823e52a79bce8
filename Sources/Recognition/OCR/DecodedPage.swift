// The pixels of a page, and what was done to them since they were decoded.

import CTesseract
import ClusterModel

/// A decoded page, upright as far as its file says. Owns leptonica's Pix until it is handed to Tesseract.
struct DecodedPage: ~Copyable {
    private(set) var image: OpaquePointer?
    private(set) var width: Int
    private(set) var height: Int
    /// Clockwise, 0, 90, 180 or 270.
    private(set) var rotationDegrees: Int
    private let isMirrored: Bool
    /// What of the page is damaged, for people; nil where nothing is.
    var damage: String?
    /// What is to be done to its samples for a picture that people look at; Tesseract reads them as they are.
    var picture = ocr_picture()

    /// Takes `image` over and turns it.
    ///
    /// - Throws: `outOfMemory`.
    init(image: OpaquePointer, orientation: Orientation) throws(Failure) {
        guard let turned = ocr_image_turned(image, Int32(orientation.quarterTurns), orientation.isMirrored) else {
            throw Self.noMemory
        }
        self.image = turned
        width = Int(ocr_image_width(turned))
        height = Int(ocr_image_height(turned))
        rotationDegrees = 90 * orientation.quarterTurns
        isMirrored = orientation.isMirrored
        // Tesseract falls back in the same way by itself, after a complaint about the value.
        if !ImageDecoder.credibleResolutions.contains(Int(ocr_image_resolution(turned))) {
            ocr_image_set_resolution(turned, 0, 0)
        }
    }

    deinit {
        if let image { ocr_image_free(image) }
    }

    /// Says how many pixels an inch has along a row and down a column; where that is not credible, it is left to who recognises the
    /// page.
    mutating func setResolution(across: Double, down: Double) {
        guard let image else { return }
        let credible =
            Double(
                ImageDecoder.credibleResolutions.lowerBound)...Double(
                ImageDecoder.credibleResolutions.upperBound)
        let isCredible = credible.contains(across.rounded()) && credible.contains(down.rounded())
        ocr_image_set_resolution(
            image, isCredible ? Int32(across.rounded()) : 0, isCredible ? Int32(down.rounded()) : 0)
    }

    /// Turns an image as the page shows it that it is on: that is no turn of the page.
    ///
    /// - Throws: `outOfMemory`.
    mutating func turnAsDrawn(quarterTurns: Int) throws(Failure) {
        guard quarterTurns % 4 != 0 else { return }
        try replace { ocr_image_turned($0, Int32(quarterTurns % 4), false) }
    }

    /// Makes pixels square that are not, as those of faxes; where the page would become too large they stay as they are.
    ///
    /// - Throws: `outOfMemory`.
    mutating func makeSquare(limits: RecognitionLimits) throws(Failure) {
        guard let image else { return }
        var scale = (x: Float(1), y: Float(1))
        ocr_image_squaring(image, &scale.x, &scale.y)
        guard scale != (1, 1) else { return }
        do throws(Failure) {
            try ImageHeader.checkSize(
                width: Int(Float(width) * scale.x) + 1, height: Int(Float(height) * scale.y) + 1, limits: limits)
        } catch {
            return
        }
        try replace { ocr_image_scaled($0, scale.x, scale.y) }
    }

    /// The Pix; the caller owns it now.
    mutating func take() -> OpaquePointer? {
        defer { image = nil }
        return image
    }

    /// The same pixels once more; the caller owns them. Nil when they were taken.
    func shared() -> OpaquePointer? { image.flatMap { ocr_image_shared($0) } }

    /// Turns the page clockwise by quarter turns, 0...3.
    ///
    /// - Throws: `outOfMemory`.
    mutating func turn(quarterTurns: Int) throws(Failure) {
        guard quarterTurns != 0 else { return }
        try replace { ocr_image_turned($0, Int32(quarterTurns), false) }
        // A mirror between two turns makes the second one a turn back, as seen from the file.
        let turns = rotationDegrees / 90 + (isMirrored ? 4 - quarterTurns : quarterTurns)
        rotationDegrees = 90 * (turns % 4)
    }

    /// Turns the page clockwise by a few degrees; it grows by what its corners need.
    ///
    /// - Throws: `outOfMemory`.
    mutating func straighten(degrees: Float) throws(Failure) {
        try replace { ocr_image_straightened($0, degrees) }
    }

    private mutating func replace(_ change: (OpaquePointer) -> OpaquePointer?) throws(Failure) {
        guard let old = take() else { return }
        guard let new = change(old) else { throw Self.noMemory }
        image = new
        width = Int(ocr_image_width(new))
        height = Int(ocr_image_height(new))
    }

    private static var noMemory: Failure { Failure(.outOfMemory, "no memory to turn the page") }

    /// 0xRRGGBB of one pixel.
    func pixel(_ x: Int, _ y: Int) -> UInt32 { image.map { ocr_image_pixel($0, Int32(x), Int32(y)) } ?? 0 }
}
