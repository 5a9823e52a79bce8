// Affine maps between the pictures of a page: as it is stored, as it is shown, and as it is recognised.

import CPageText
import PageLayout

#if canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// In pixels, with y counting downward.
typealias PageMap = ocr_map

extension PageMap {
    static var identity: PageMap { scale(1, 1) }

    static func scale(_ across: Double, _ down: Double) -> PageMap {
        PageMap(a: across, b: 0, c: 0, d: down, x: 0, y: 0)
    }

    static func shift(_ x: Double, _ y: Double) -> PageMap { PageMap(a: 1, b: 0, c: 0, d: 1, x: x, y: y) }

    /// What an orientation does to the points of a picture of this size.
    static func turn(_ orientation: Orientation, width: Double, height: Double) -> PageMap {
        var (map, width, height) = (identity, width, height)
        for _ in 0..<orientation.quarterTurns {
            map = map.then(PageMap(a: 0, b: 1, c: -1, d: 0, x: height, y: 0))
            swap(&width, &height)
        }
        return orientation.isMirrored ? map.then(PageMap(a: -1, b: 0, c: 0, d: 1, x: width, y: 0)) : map
    }

    /// Clockwise around the origin.
    static func rotation(degrees: Double) -> PageMap {
        let (cosine, sine) = (cos(degrees * .pi / 180), sin(degrees * .pi / 180))
        return PageMap(a: cosine, b: sine, c: -sine, d: cosine, x: 0, y: 0)
    }

    /// This map, and then another.
    func then(_ next: PageMap) -> PageMap {
        let origin = next.point(x, y)
        return PageMap(
            a: next.a * a + next.c * b, b: next.b * a + next.d * b, c: next.a * c + next.c * d,
            d: next.b * c + next.d * d, x: origin.x, y: origin.y)
    }

    var inverse: PageMap {
        let area: Double = a * d - b * c
        return PageMap.shift(-x, -y).then(PageMap(a: d / area, b: -b / area, c: -c / area, d: a / area, x: 0, y: 0))
    }

    func point(_ u: Double, _ v: Double) -> (x: Double, y: Double) { (a * u + c * v + x, b * u + d * v + y) }
}

extension ocr_placement {
    /// Of a page that has one map everywhere.
    init(width: Int, height: Int, _ map: PageMap, degrees: Double = 0) {
        self.init(
            width: Int32(clamping: width), height: Int32(clamping: height), left: map, right: map, side: .identity,
            left_degrees: degrees, right_degrees: degrees)
    }

    /// Notes that the page's pixels were moved.
    mutating func follow(_ change: PageMap, degrees: Double = 0) {
        let back: PageMap = change.inverse
        (left, right, side) = (back.then(left), back.then(right), back.then(side))
        (left_degrees, right_degrees) = (left_degrees + degrees, right_degrees + degrees)
    }
}

extension PageBox {
    /// The smallest box around where this one goes.
    func mapped(_ map: PageMap) -> PageBox {
        let corners: [PageBox] = [(left, top), (right, top), (left, bottom), (right, bottom)].map { u, v in
            let (x, y) = map.point(u, v)
            return PageBox(left: x, top: y, right: x, bottom: y)
        }
        return corners.reduce(corners[0]) { $0.union($1) }
    }
}
