// Where the pixels of a page, which may have been scaled, rotated or deskewed for recognition, lie in its file.

/// Where the pixels of a page as it was read lie in another picture of it.
package struct PagePlacement: Hashable, Sendable {
    /// Of that picture.
    package var width: Int
    package var height: Int
    /// Facing pages are deskewed separately: `right` holds where `side` maps a point to an x of 0 or more.
    package var left: PageMap
    package var right: PageMap
    package var side: PageMap = .identity
    /// By how much the text of each side is rotated counterclockwise in the file.
    package var leftDegrees: Double
    package var rightDegrees: Double

    /// Of a page that has one map everywhere.
    package init(width: Int, height: Int, _ map: PageMap = .identity, degrees: Double = 0) {
        (self.width, self.height, left, right, leftDegrees, rightDegrees) = (width, height, map, map, degrees, degrees)
    }

    /// Notes that the page's pixels were moved.
    package mutating func follow(_ change: PageMap, degrees: Double = 0) {
        let back: PageMap = change.inverse
        (left, right, side) = (back.then(left), back.then(right), back.then(side))
        (leftDegrees, rightDegrees) = (leftDegrees + degrees, rightDegrees + degrees)
    }

    /// Whether the two pictures differ in more than their scale.
    package var isRotated: Bool {
        func rotates(_ map: PageMap) -> Bool { (map.b, map.c) != (0, 0) || min(map.a, map.d) < 0 }
        return rotates(left) || rotates(right)
    }

    /// The map that holds around a point of the page.
    package func map(at point: (x: Double, y: Double)) -> PageMap { isRight(point) ? right : left }

    /// By how much the map around a point rotates the text counterclockwise.
    package func degrees(at point: (x: Double, y: Double)) -> Double {
        isRotated ? isRight(point) ? rightDegrees : leftDegrees : 0
    }

    /// The smallest box of whole pixels of the picture around a box of the page.
    package func box(_ box: PageBox) -> (left: Int, top: Int, right: Int, bottom: Int) {
        func pixel(_ value: Double, _ side: Int) -> Int { value > 0 ? Int(min(value + 0.5, Double(side))) : 0 }
        let box: PageBox = box.mapped(map(at: box.middle))
        return (pixel(box.left, width), pixel(box.top, height), pixel(box.right, width), pixel(box.bottom, height))
    }

    private func isRight(_ point: (x: Double, y: Double)) -> Bool { side.point(point.x, point.y).x >= 0 }
}

/// How the pixels of a page as it was read relate to the pictures that its outputs refer to.
package struct PageGeometry: Hashable, Sendable {
    /// In the picture in whose pixels hOCR, ALTO, TSV and words give their boxes.
    package var output: PagePlacement
    /// In the file as that is stored. Of a PDF's page, in the picture that was made of it.
    package var file: PagePlacement
    /// From the pixels of `file` to shares of the sides of the page as a viewer shows it.
    package var shown: PageMap
    /// By how much the page was rotated clockwise for recognition: 0, 90, 180 or 270.
    package var rotationDegrees: Int

    package init(output: PagePlacement, file: PagePlacement, shown: PageMap, rotationDegrees: Int = 0) {
        (self.output, self.file, self.shown, self.rotationDegrees) = (output, file, shown, rotationDegrees)
    }

    /// Of a page that was read as it is shown.
    package init(width: Int, height: Int) {
        let same = PagePlacement(width: width, height: height)
        self.init(output: same, file: same, shown: .scale(1 / Double(max(width, 1)), 1 / Double(max(height, 1))))
    }
}
