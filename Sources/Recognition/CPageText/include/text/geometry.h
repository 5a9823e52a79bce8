// Points and boxes in pixels.

#pragma once

#include <algorithm>
#include <cmath>

namespace ocr {

struct Point {
    double x = 0, y = 0;
};

template <typename Length> struct Bounds {
    Length left = 0, top = 0, right = 0, bottom = 0;

    Point middle() const { return {(left + right) / 2.0, (top + bottom) / 2.0}; }
    Length width() const { return right - left; }
    Length height() const { return bottom - top; }
    bool contains(Point point) const { return point.x >= left && point.x <= right && point.y >= top && point.y <= bottom; }
    Bounds united(const Bounds &other) const {
        return {std::min(left, other.left), std::min(top, other.top), std::max(right, other.right), std::max(bottom, other.bottom)};
    }
    Bounds transposed() const { return {top, left, bottom, right}; }
    Bounds grown(Length margin) const { return {left - margin, top - margin, right + margin, bottom + margin}; }
    // The box of whole pixels with these opposite corners.
    static Bounds around(Point a, Point b) {
        const auto pixel = [](double value) { return static_cast<Length>(std::lround(value)); };
        return {pixel(std::min(a.x, b.x)), pixel(std::min(a.y, b.y)), pixel(std::max(a.x, b.x)), pixel(std::max(a.y, b.y))};
    }
};

using Rectangle = Bounds<int>;

}  // namespace ocr
