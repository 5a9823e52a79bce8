// Cuts rotated and scaled rectangles out of a page in one pass.

#include "band.h"

#include <cmath>

using namespace ocr;

Band Band::of(const Area &area, const Ink &ink, int quarter_turns) {
    const Point corners[] = {{area.left, area.top}, {area.left, area.bottom}, {area.right, area.bottom}, {area.right, area.top}};
    Band band{ink.on_page(corners[quarter_turns]), ink.along, area.width(), area.height()};
    for (int turn = 0; turn < quarter_turns; turn++) {
        band.along = {band.along.y, -band.along.x};
        std::swap(band.length, band.height);
    }
    return band;
}

Rectangle Band::box(const Area &part) const {
    return Rectangle::around(at(part.left, part.top), at(part.right, part.bottom))
        .united(Rectangle::around(at(part.left, part.bottom), at(part.right, part.top)));
}

Line Band::line(double baseline, double size) const {
    Line line;
    line.from = at(0, baseline);
    line.to = at(length, baseline);
    line.descenders = line.ascenders = size / 3;
    line.height = size + line.descenders;
    line.degrees = static_cast<int>(std::lround(std::atan2(-along.y, along.x) / M_PI_2) + 4) % 4 * 90;
    return line;
}

std::vector<uint8_t> Band::pixels(Pix *grey, int columns, int rows) const {
    const int width = pixGetWidth(grey), last_row = pixGetHeight(grey) - 1, stride = pixGetWpl(grey);
    const l_uint32 *data = pixGetData(grey);
    const auto interpolated = [&](Point point) -> double {
        const double x = point.x - 0.5, y = point.y - 0.5;
        if (!(x >= 0 && y >= 0 && x < width - 1 && y < last_row)) return 255;
        const int left = static_cast<int>(x), top = static_cast<int>(y);
        const l_uint32 *upper = data + static_cast<size_t>(top) * stride, *lower = upper + stride;
        const auto mixed = [&](const l_uint32 *row) {
            const int first = GET_DATA_BYTE(row, left), second = GET_DATA_BYTE(row, left + 1);
            return first + (x - left) * (second - first);
        };
        const double above = mixed(upper);
        return above + (y - top) * (mixed(lower) - above);
    };
    // A reduced copy takes several samples for a pixel, or thin strokes would vanish.
    const int across = std::clamp(static_cast<int>(length / columns + 0.7), 1, 4), down = std::clamp(static_cast<int>(height / rows + 0.7), 1, 4);
    const double step_x = length / (columns * across), step_y = height / (rows * down);
    std::vector<uint8_t> result(static_cast<size_t>(columns) * rows);
    for (int row = 0; row < rows; row++) {
        for (int column = 0; column < columns; column++) {
            double sum = 0;
            for (int y = row * down; y < (row + 1) * down; y++) {
                for (int x = column * across; x < (column + 1) * across; x++) sum += interpolated(at((x + 0.5) * step_x, (y + 0.5) * step_y));
            }
            result[static_cast<size_t>(row) * columns + column] = static_cast<uint8_t>(sum / (across * down) + 0.5);
        }
    }
    return result;
}
