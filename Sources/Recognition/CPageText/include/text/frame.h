// Brings boxes that Tesseract found on a scaled, turned or straightened copy of a page to the picture in which they are
// wanted. Throws std::bad_alloc.

#ifndef OCR_FRAME_H
#define OCR_FRAME_H

#include <algorithm>
#include <cmath>
#include <string>

#include "CPageText.h"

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

// A number with at most three decimals, whatever the locale.
std::string written(double value);

class Frame {
  public:
    // `scale_x` and `scale_y` are the pixels of the page for one of the copy that was recognised.
    Frame(const ocr_placement &placement, double scale_x, double scale_y)
        : placement(placement), scale_x(scale_x), scale_y(scale_y) {}

    // The map from the copy that holds around one of its points.
    ocr_map map_at(Point point) const;
    // The smallest upright box around a box of the copy.
    Rectangle box(const Rectangle &found) const;

    // What Tesseract's renderers write of the copy, with these boxes and with the angle of the text.
    std::string hocr(const std::string &text) const;
    std::string alto(const std::string &text) const;
    std::string tsv(const std::string &text) const;

  private:
    bool is_right(Point point) const;
    double degrees_at(Point point) const;
    bool is_turned() const;
    bool changes_nothing() const;
    std::string hocr_title(const std::string &title, bool is_page, bool is_line) const;
    std::string alto_tag(std::string tag) const;

    ocr_placement placement;
    double scale_x, scale_y;
};

}  // namespace ocr

#endif
