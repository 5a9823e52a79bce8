// Tesseract's detector of orientation and script.

import CTesseract
import ClusterModel

/// A loaded model `osd`. What it says of a page does not depend on the pages before.
final class OrientationDetector {
    /// The orientation and script that the detector found for a page, each with its confidence.
    struct Detection: Hashable {
        /// Clockwise, 0...3, until the page is upright.
        var quarterTurns: Int
        /// How much better that fits than any other way to hold the page.
        var confidence: Float
        /// "Latin", "Fraktur", …; nil where there are too few letters to tell.
        var script: String?
        var scriptConfidence: Float
    }

    /// From this confidence on, a script other than Latin is trusted.
    static let certainScript: Float = 10

    private let handle: OpaquePointer

    /// - Throws: `languageUnavailable` if the model is missing, or Tesseract refuses it.
    init(tessdata: String) throws(Failure) {
        try ModelDirectory.requireOrientationModel(in: tessdata, for: "finding out how pages lie")
        var message = [CChar](repeating: 0, count: 200)
        guard let handle = ocr_detector_create(tessdata, &message, message.count) else {
            throw Failure(.languageUnavailable, "osd: \(ImageDecoder.text(message))")
        }
        self.handle = handle
    }

    deinit { ocr_detector_free(handle) }

    /// Detects the orientation and script of an image. Returns nil if it has too little text to tell. The detector must
    /// not be used again after a failure.
    ///
    /// - Parameter letterLimit: how many letters it classifies at most, each in four rotations.
    /// - Throws: `engineError`.
    func detect(in image: OpaquePointer?, letterLimit: Int) throws(Failure) -> Detection? {
        var orientation = ocr_orientation()
        guard let image, ocr_detector_look(handle, image, Int32(letterLimit), &orientation) else {
            throw Failure(.engineError, "Tesseract could not detect the page's orientation")
        }
        guard orientation.is_known else { return nil }
        let script = withUnsafeBytes(of: &orientation.script) {
            String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
        }
        return Detection(
            quarterTurns: Int(orientation.quarter_turns), confidence: Self.rounded(orientation.confidence),
            script: script, scriptConfidence: Self.rounded(orientation.script_confidence))
    }

    /// Rounds a confidence to hundredths, because further digits mean nothing. Negative and non-finite values become 0.
    static func rounded(_ value: Float) -> Float {
        value.isFinite && value > 0 ? (value * 100).rounded() / 100 : 0
    }
}
