// The pixels of a page, and what was done to them since they were decoded.

import CImages
import CLayout
import ClusterModel
import PageModel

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
    /// The share of its rows that the damage has cost, as far as that is known.
    var lostShare: Float = 0
    /// What is to be done to its samples for a picture that people look at; Tesseract reads them as they are.
    var picture = ocr_picture()
    /// Where its pixels are in the file as that is stored. Of a PDF's page, in the picture that was made of it.
    private(set) var inFile: PagePlacement
    /// From those pixels to shares of the sides of the page as a viewer shows it.
    private(set) var shown: PageMap
    /// By how much it was scaled along and across its present rows, to make its pixels square.
    private var squaring: (x: Double, y: Double) = (1, 1)

    /// Takes `image` over and turns it.
    ///
    /// - Throws: `outOfMemory`.
    init(image: OpaquePointer, orientation: Orientation) throws(Failure) {
        let stored = (width: Int(ocr_image_width(image)), height: Int(ocr_image_height(image)))
        guard let turned = ocr_image_turned(image, Int32(orientation.quarterTurns), orientation.isMirrored) else {
            throw Self.noMemory
        }
        self.image = turned
        width = Int(ocr_image_width(turned))
        height = Int(ocr_image_height(turned))
        rotationDegrees = 90 * orientation.quarterTurns
        isMirrored = orientation.isMirrored
        let turn = PageMap.turn(orientation, width: Double(stored.width), height: Double(stored.height))
        inFile = PagePlacement(
            width: stored.width, height: stored.height, turn.inverse, degrees: Double(rotationDegrees))
        shown = turn.then(.scale(1 / Double(width), 1 / Double(height)))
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
        let whole: ClosedRange<Int> = ImageDecoder.credibleResolutions
        let credible: ClosedRange<Double> = Double(whole.lowerBound)...Double(whole.upperBound)
        let isCredible = credible.contains(across.rounded()) && credible.contains(down.rounded())
        ocr_image_set_resolution(
            image, isCredible ? Int32(across.rounded()) : 0, isCredible ? Int32(down.rounded()) : 0)
    }

    /// Records where this image lies on the page that contains it, and rotates it as that page shows it. This does not
    /// count as a rotation of the page.
    ///
    /// - Parameter area: the image's box on that page, as fractions of the page's sides.
    /// - Throws: `outOfMemory`.
    mutating func setPlacement(in area: PageBox, quarterTurns: Int = 0) throws(Failure) {
        if quarterTurns % 4 != 0 { try replace { ocr_image_turned($0, Int32(quarterTurns % 4), false) } }
        inFile = PagePlacement(width: width, height: height, .identity)
        shown = PageMap.scale(area.width / Double(width), area.height / Double(height)).then(
            .shift(area.left, area.top))
        squaring = (1, 1)
    }

    /// How its pixels relate to the file, and to the picture in whose pixels boxes are given.
    func geometry(_ coordinates: Profile.Coordinates) -> PageGeometry {
        PageGeometry(
            output: coordinates == .upright ? upright : inFile, file: inFile, shown: shown,
            rotationDegrees: rotationDegrees)
    }

    private var upright: PagePlacement {
        let size = (width: (Double(width) / squaring.x).rounded(), height: (Double(height) / squaring.y).rounded())
        var upright = PagePlacement(
            width: Int(size.width), height: Int(size.height), .scale(1 / squaring.x, 1 / squaring.y))
        (upright.leftDegrees, upright.rightDegrees) = (inFile.leftDegrees, inFile.rightDegrees)
        return upright
    }

    /// Pixels per inch; 0 where the page does not say.
    var resolution: Int { image.map { Int(ocr_image_resolution($0)) } ?? 0 }

    /// Makes pixels square that are not, as those of faxes; where the page would become too large they stay as they are.
    ///
    /// - Throws: `outOfMemory`.
    mutating func makeSquare(limits: RecognitionLimits) throws(Failure) {
        guard let image else { return }
        var scale = (x: Float(1), y: Float(1))
        ocr_image_squaring(image, &scale.x, &scale.y)
        guard scale != (1, 1) else { return }
        try resize(by: scale, limits: limits)
    }

    /// Doubles its size for recognition, unless it would become too large. Boxes are still given in its own pixels.
    ///
    /// - Throws: `outOfMemory`.
    mutating func enlarge(limits: RecognitionLimits) throws(Failure) { try resize(by: (2, 2), limits: limits) }

    private mutating func resize(by scale: (x: Float, y: Float), limits: RecognitionLimits) throws(Failure) {
        let size = (width: Int(Float(width) * scale.x) + 1, height: Int(Float(height) * scale.y) + 1)
        guard (try? ImageHeader.checkSize(width: size.width, height: size.height, limits: limits)) != nil else {
            return
        }
        let before = (width: Double(width), height: Double(height))
        try replace { ocr_image_scaled($0, scale.x, scale.y) }
        let change = (x: Double(width) / before.width, y: Double(height) / before.height)
        squaring = (squaring.x * change.x, squaring.y * change.y)
        inFile.follow(.scale(change.x, change.y))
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
        let turn = Orientation(quarterTurns: quarterTurns, isMirrored: false)
        inFile.follow(.turn(turn, width: Double(width), height: Double(height)), degrees: Double(90 * quarterTurns))
        if quarterTurns % 2 == 1 { squaring = (squaring.y, squaring.x) }
        try replace { ocr_image_turned($0, Int32(quarterTurns), false) }
        // A mirror between two turns makes the second one a turn back, as seen from the file.
        let turns = rotationDegrees / 90 + (isMirrored ? 4 - quarterTurns : quarterTurns)
        rotationDegrees = 90 * (turns % 4)
    }

    /// Turns the page clockwise by a few degrees; it grows by what its corners need.
    ///
    /// - Throws: `outOfMemory`.
    mutating func straighten(degrees: Float) throws(Failure) {
        let middle = PageMap.shift(-Double(width) / 2, -Double(height) / 2)
        try replace { ocr_image_straightened($0, degrees) }
        let turn: PageMap = middle.then(.rotation(degrees: Double(degrees)))
        inFile.follow(turn.then(.shift(Double(width) / 2, Double(height) / 2)), degrees: Double(degrees))
    }

    /// Some columns of the page, as a page of their own.
    ///
    /// - Throws: `outOfMemory`.
    func columns(_ range: Range<Int>) throws(Failure) -> DecodedPage {
        guard let part = ocr_image_part(image, Int32(range.lowerBound), 0, Int32(range.upperBound), Int32(height))
        else {
            throw Self.noMemory
        }
        var page = try DecodedPage(image: part, orientation: .upright)
        page.inFile = inFile
        page.inFile.follow(.shift(-Double(range.lowerBound), 0))
        return page
    }

    /// Replaces the page by two of its `columns`, side by side.
    ///
    /// - Throws: `outOfMemory`.
    mutating func replace(byLeft left: borrowing DecodedPage, right: borrowing DecodedPage) throws(Failure) {
        guard let whole = ocr_image_side_by_side(left.image, right.image) else { throw Self.noMemory }
        try replace { old in
            ocr_image_free(old)
            return whole
        }
        var halves = (left: left.inFile, right: right.inFile)
        halves.left.follow(.shift(0, Double((height - left.height) / 2)))
        halves.right.follow(.shift(Double(left.width), Double((height - right.height) / 2)))
        (inFile.left, inFile.leftDegrees) = (halves.left.left, halves.left.leftDegrees)
        (inFile.right, inFile.rightDegrees) = (halves.right.right, halves.right.rightDegrees)
        inFile.side = .shift(-Double(left.width), 0)
    }

    private mutating func replace(_ change: (OpaquePointer) -> OpaquePointer?) throws(Failure) {
        guard let old = take() else { return }
        guard let new = change(old) else { throw Self.noMemory }
        image = new
        width = Int(ocr_image_width(new))
        height = Int(ocr_image_height(new))
    }

    private static var noMemory: Failure { Failure(.outOfMemory, "no memory to turn the page") }
}
