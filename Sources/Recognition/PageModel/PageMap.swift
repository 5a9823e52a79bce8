// Affine maps between the pictures of a page: as it is stored, as it is shown, and as it is recognised.

import Glibc

/// Takes (u, v) to (a u + c v + x, b u + d v + y). In pixels, with y counting downward.
package struct PageMap: Hashable, Sendable {
    package var a, b, c, d, x, y: Double

    package init(a: Double, b: Double, c: Double, d: Double, x: Double, y: Double) {
        (self.a, self.b, self.c, self.d, self.x, self.y) = (a, b, c, d, x, y)
    }

    package static var identity: PageMap { scale(1, 1) }

    package static func scale(_ across: Double, _ down: Double) -> PageMap {
        PageMap(a: across, b: 0, c: 0, d: down, x: 0, y: 0)
    }

    package static func shift(_ x: Double, _ y: Double) -> PageMap { PageMap(a: 1, b: 0, c: 0, d: 1, x: x, y: y) }

    /// Clockwise around the origin.
    package static func rotation(degrees: Double) -> PageMap {
        let (cosine, sine) = (cos(degrees * .pi / 180), sin(degrees * .pi / 180))
        return PageMap(a: cosine, b: sine, c: -sine, d: cosine, x: 0, y: 0)
    }

    /// This map, and then another.
    package func then(_ next: PageMap) -> PageMap {
        let origin = next.point(x, y)
        return PageMap(
            a: next.a * a + next.c * b, b: next.b * a + next.d * b, c: next.a * c + next.c * d,
            d: next.b * c + next.d * d, x: origin.x, y: origin.y)
    }

    package var inverse: PageMap {
        let area: Double = a * d - b * c
        return PageMap.shift(-x, -y).then(PageMap(a: d / area, b: -b / area, c: -c / area, d: a / area, x: 0, y: 0))
    }

    package func point(_ u: Double, _ v: Double) -> (x: Double, y: Double) { (a * u + c * v + x, b * u + d * v + y) }

    package func point(_ point: PagePoint) -> PagePoint {
        let (x, y): (Double, Double) = self.point(point.x, point.y)
        return PagePoint(x: x, y: y)
    }
}

extension PageBox {
    /// The smallest box around where this one goes.
    package func mapped(_ map: PageMap) -> PageBox { moved { map.point($0) } }

    /// The smallest box around where its corners go.
    package func moved(_ move: (PagePoint) -> PagePoint) -> PageBox {
        func corner(_ x: Double, _ y: Double) -> PageBox {
            let point: PagePoint = move(PagePoint(x: x, y: y))
            return PageBox(left: point.x, top: point.y, right: point.x, bottom: point.y)
        }
        return corner(left, top).union(corner(right, top)).union(corner(left, bottom)).union(corner(right, bottom))
    }
}
