// The ink of a flattened page, sorted into letters, small marks and rules. Functions throw std::bad_alloc.

#pragma once

#include <algorithm>
#include <vector>

#include "images/pix.h"
#include "text/geometry.h"

namespace ocr {

// A rectangle in level coordinates: those of the page after its skew has been removed.
using Area = Bounds<double>;

// A connected component.
struct Piece : Area {
    // In the pixels of the page.
    Rectangle box;
    // A dot, comma, accent or dash: too low for a letter.
    bool is_mark = false;
};

// A long thin line in level coordinates. It runs from `begin` to `end` along its axis.
struct Rule {
    double begin = 0, end = 0;
    // Its position on the other axis at both ends.
    double at_begin = 0, at_end = 0;

    double length() const { return end - begin; }
    double at(double along) const { return at_begin + (at_end - at_begin) * (along - begin) / length(); }
};

struct Ink {
    // Height of capital letters in pixels; 0 where the page has too few letters, or too many pieces, to be analysed.
    double size = 0;
    // Most letters have their nearest neighbour above or below them.
    bool is_sideways = false;
    // The unit vector along the page's lines.
    Point along{1, 0};
    std::vector<Piece> pieces;
    // Components that are too large for pieces: headlines, pictures, frames.
    std::vector<Area> large_pieces;
    // Each sorted by `begin`.
    std::vector<Rule> vertical_rules, horizontal_rules;
    // What may separate the columns of a page: the rules, and long strokes that are too thick, bent or close to text for those of a
    // table. Vertical ones are in short parts, which follow their bends.
    std::vector<Rule> vertical_strokes, horizontal_strokes;
    // All ink, and that of the rules, which is null without any.
    PixOwner black;
    PixOwner rule_pixels;

    Point level(Point page) const { return {page.x * along.x + page.y * along.y, page.y * along.x - page.x * along.y}; }
    Point on_page(Point level) const { return {level.x * along.x - level.y * along.y, level.x * along.y + level.y * along.x}; }
};

// The regions of a page that is set in columns, on a grid in level coordinates.
struct RegionGrid {
    Point origin;
    double cell = 1;
    size_t width = 1;
    std::vector<uint8_t> labels;

    // 0 without regions. Those at the edge of the grid extend over the margins.
    int at(Point level) const {
        const auto index = [&](double offset, size_t count) { return static_cast<size_t>(std::clamp(offset / cell, 0.0, count - 1.0)); };
        return labels.empty() ? 0 : labels[index(level.y - origin.y, labels.size() / width) * width + index(level.x - origin.x, width)];
    }
};

// The boxes of the connected components of more than one pixel, in the order of their top edges.
std::vector<Rectangle> components(Pix *black);

enum class Axis { none, horizontal, vertical };

// On which axis a letter has its nearest neighbour among `letters`, which are sorted by their top edge. That is along its line.
Axis axis_of(const Rectangle &letter, const std::vector<Rectangle> &letters);

// `flat` has 1 or 8 bits and no colour map.
Ink ink_of(Pix *flat);

// The value that has `share` (0...1) of the others below it; 0 without values.
inline double quantile(std::vector<double> values, double share) {
    if (values.empty()) return 0;
    const auto place = values.begin() + static_cast<long>(share * static_cast<double>(values.size() - 1) + 0.5);
    std::nth_element(values.begin(), place, values.end());
    return *place;
}

// The same of `measure(item)` for all items.
template <typename Items, typename Measure> double quantile(const Items &items, double share, const Measure &measure) {
    std::vector<double> values;
    values.reserve(items.size());
    for (const auto &item : items) values.push_back(measure(item));
    return quantile(std::move(values), share);
}

}  // namespace ocr
