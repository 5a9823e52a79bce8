// Where a box of a page lies in the picture that the dashboard shows.

import PageModel

extension StoredPage {
    /// The upper left, upper right and lower left corners of a box, each as x and y in shares of the picture's sides.
    package func pictureCorners(of box: PageBox) -> [Float] {
        let file: PagePlacement = geometry.file
        var map: PageMap = file.map(at: box.middle).then(.scale(1 / Double(file.width), 1 / Double(file.height)))
        // The picture of a mirrored file is not mirrored, and needs the same rotation as the file.
        if map.a * map.d < map.b * map.c {
            let upright: PageMap = map.then(.rotation(degrees: Double(geometry.rotationDegrees)))
            let flipsAcross: Bool = (upright.a < 0) == geometry.rotationDegrees.isMultiple(of: 180)
            map = map.then(
                flipsAcross ? PageMap.scale(-1, 1).then(.shift(1, 0)) : PageMap.scale(1, -1).then(.shift(0, 1)))
        }
        let corners: [Float] = [(box.left, box.top), (box.right, box.top), (box.left, box.bottom)].flatMap { x, y in
            [Float(map.point(x, y).x), Float(map.point(x, y).y)]
        }
        return corners.allSatisfy(\.isFinite) ? corners : []
    }
}
