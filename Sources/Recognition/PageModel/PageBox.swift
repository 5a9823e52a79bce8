// The rectangle in which layout is described.

/// An upright rectangle in pixels.
///
/// Other modules compare the words of a page in pairs, so the operations that they need for it are inlinable.
@usableFromInline package struct PageBox: Hashable, Sendable {
    @usableFromInline package var left: Double
    @usableFromInline package var top: Double
    @usableFromInline package var right: Double
    @usableFromInline package var bottom: Double

    @inlinable package init(left: Double, top: Double, right: Double, bottom: Double) {
        (self.left, self.top, self.right, self.bottom) = (left, top, right, bottom)
    }

    /// The smallest box around others; an empty one at the origin if there is none.
    package init(around boxes: [PageBox]) {
        self = boxes.dropFirst().reduce(boxes.first ?? PageBox(left: 0, top: 0, right: 0, bottom: 0)) { $0.union($1) }
    }

    @inlinable package var middle: (x: Double, y: Double) { ((left + right) / 2, (top + bottom) / 2) }
    @inlinable package var width: Double { right - left }
    @inlinable package var height: Double { bottom - top }

    package func union(_ other: PageBox) -> PageBox {
        PageBox(
            left: min(left, other.left), top: min(top, other.top), right: max(right, other.right),
            bottom: max(bottom, other.bottom))
    }

    @inlinable package var area: Double { max(width, 0) * max(height, 0) }

    /// Without area where the two are apart.
    @inlinable package func intersection(_ other: PageBox) -> PageBox {
        PageBox(
            left: max(left, other.left), top: max(top, other.top), right: min(right, other.right),
            bottom: min(bottom, other.bottom))
    }

    package func contains(middleOf other: PageBox) -> Bool {
        let (x, y): (Double, Double) = other.middle
        return left < x && x < right && top < y && y < bottom
    }

    /// With margins at the sides, and above and below.
    package func grown(_ across: Double, _ down: Double) -> PageBox {
        PageBox(left: left - across, top: top - down, right: right + across, bottom: bottom + down)
    }

    /// The box of text that is turned clockwise, turned back around the origin.
    @inlinable package func levelled(quarterTurns: Int) -> PageBox {
        switch quarterTurns & 3 {
        case 0: self
        case 1: PageBox(left: top, top: -right, right: bottom, bottom: -left)
        case 2: PageBox(left: -right, top: -bottom, right: -left, bottom: -top)
        default: PageBox(left: -bottom, top: left, right: -top, bottom: right)
        }
    }
}
