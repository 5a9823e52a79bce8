// A line of text as a rectangle on the page, at any angle, and its pixels. Functions throw std::bad_alloc.

#pragma once

#include <cstdint>

#include "layout/ink.h"
#include "text/page_text.h"

namespace ocr {

struct Band {
    // The upper left corner as the text is read, and the unit vector in the direction of reading.
    Point origin, along{1, 0};
    double length = 0, height = 0;

    // A level area of the page, to be read after `quarter_turns` (0...3) clockwise.
    static Band of(const Area &area, const Ink &ink, int quarter_turns = 0);

    // The point of the page at `x` along the band and `y` below its upper edge.
    Point at(double x, double y) const { return {origin.x + x * along.x - y * along.y, origin.y + x * along.y + y * along.x}; }
    // The smallest box on the page around a part of the band.
    Rectangle box(const Area &part) const;
    // A line without words whose baseline is `baseline` below the upper edge, with capitals of the height `size`.
    Line line(double baseline, double size) const;
    // Its pixels in `grey`, which has 8 bits, scaled to `rows` rows of `columns`. Outside the page they are white.
    std::vector<uint8_t> pixels(Pix *grey, int columns, int rows) const;
};

}  // namespace ocr
