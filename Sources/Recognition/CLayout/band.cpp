// Cuts rotated and scaled rectangles out of a page in one pass.

#include "layout/band.h"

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
    const uint64_t last_column = pixGetWidth(grey) - 1, last_row = pixGetHeight(grey) - 1, stride = pixGetWpl(grey);
    const l_uint32 *data = pixGetData(grey);
    // Coordinates have 32 bits behind the point, weights 8, and so a sample has 16.
    const auto fixed = [](double value) { return std::llround(std::ldexp(value, 32)); };
    const auto interpolated = [&](int64_t x, int64_t y) -> int {
        const uint64_t left = x >> 32, top = y >> 32;
        if (left >= last_column || top >= last_row) return 255 << 16;
        const l_uint32 *upper = data + top * stride;
        const auto mixed = [](int first, int second, int64_t place) { return 256 * first + static_cast<int>(place >> 24 & 255) * (second - first); };
        const auto in_row = [&](const l_uint32 *row) { return mixed(GET_DATA_BYTE(row, left), GET_DATA_BYTE(row, left + 1), x); };
        return mixed(in_row(upper), in_row(upper + stride), y);
    };
    // A reduced copy takes several samples for a pixel, or thin strokes would vanish.
    const int across = std::clamp(static_cast<int>(length / columns + 0.7), 1, 4), down = std::clamp(static_cast<int>(height / rows + 0.7), 1, 4);
    const double step_x = length / (columns * across), step_y = height / (rows * down);
    const int64_t next_x = fixed(step_x * along.x), next_y = fixed(step_x * along.y);
    const float share = 1.0f / static_cast<float>(across * down << 16);
    std::vector<uint8_t> result(static_cast<size_t>(columns) * rows);
    std::vector<int> samples;
    for (int row = 0; row < rows; row++) {
        samples.assign(static_cast<size_t>(columns) * across, 0);
        for (int part = 0; part < down; part++) {
            const Point start = at(0.5 * step_x, (row * down + part + 0.5) * step_y);
            int64_t x = fixed(start.x - 0.5), y = fixed(start.y - 0.5);
            for (int &sample : samples) {
                sample += interpolated(x, y);
                x += next_x, y += next_y;
            }
        }
        for (int column = 0; column < columns; column++) {
            int sum = 0;
            for (int part = 0; part < across; part++) sum += samples[column * across + part];
            result[static_cast<size_t>(row) * columns + column] = static_cast<uint8_t>(static_cast<float>(sum) * share + 0.5f);
        }
    }
    return result;
}
