// Points and boxes in pixels.

#pragma once

#include <algorithm>
#include <cmath>

namespace ocr {

struct Point {
    double x = 0, y = 0;
};

struct Rectangle {
    int left = 0, top = 0, right = 0, bottom = 0;

    Point middle() const { return {(left + right) / 2.0, (top + bottom) / 2.0}; }
    int width() const { return right - left; }
    int height() const { return bottom - top; }
    bool contains(Point point) const { return point.x >= left && point.x <= right && point.y >= top && point.y <= bottom; }
    Rectangle united(const Rectangle &other) const {
        return {std::min(left, other.left), std::min(top, other.top), std::max(right, other.right), std::max(bottom, other.bottom)};
    }
    // The box with these opposite corners.
    static Rectangle around(Point a, Point b) {
        const auto pixel = [](double value) { return static_cast<int>(std::lround(value)); };
        return {pixel(std::min(a.x, b.x)), pixel(std::min(a.y, b.y)), pixel(std::max(a.x, b.x)), pixel(std::max(a.y, b.y))};
    }
};

}  // namespace ocr
