// Bringing text lines to the height that a network reads.
//
// leptonica computes each new pixel from all old ones below it, with loops and a division of its own. Here the old rows
// are first weighted and added up, which is the same sum in another order, and whole rows are worked on at once.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>
#include <vector>

#include "detour.h"

namespace fast {

namespace {

// Parts of a pixel along each axis.
constexpr int parts = 16;

const uint8_t *row_of(Pix *image, int y) {
    return reinterpret_cast<const uint8_t *>(pixGetData(image) + static_cast<ptrdiff_t>(y) * pixGetWpl(image));
}

uint32_t *row_to(Pix *image, int y) { return pixGetData(image) + static_cast<ptrdiff_t>(y) * pixGetWpl(image); }

// Where a channel of a pixel lies in a row: words hold their first pixel highest.
template <int channels>
int place(int x, int channel) {
    return channels == 1 ? x ^ 3 : x * channels + channel;
}

float step_of(int old_size, int new_size) {
    return static_cast<float>(16. * static_cast<float>(old_size) / static_cast<float>(new_size));
}

// An image with the size and the properties that leptonica gives it.
Pix *scaled(Pix *image, float x_factor, float y_factor, int depth) {
    const int width = static_cast<int>(x_factor * static_cast<float>(pixGetWidth(image)) + 0.5);
    const int height = static_cast<int>(y_factor * static_cast<float>(pixGetHeight(image)) + 0.5);
    if (width < 1 || height < 1) return nullptr;
    Pix *result = pixCreate(width, height, depth);
    if (result == nullptr) return nullptr;
    pixCopyInputFormat(result, image);
    pixCopyResolution(result, image);
    pixScaleResolution(result, x_factor, y_factor);
    return result;
}

// What a new pixel covers of the old ones along an axis: parts of the first and the last, and all between.
struct Span {
    int first, last, first_weight, last_weight;

    Span(float step, int index) {
        const int begin = static_cast<int>(step * static_cast<float>(index));
        const int end = static_cast<int>(step * (index + 1.0));
        first = begin / parts;
        last = end / parts;
        first_weight = parts - begin % parts;
        last_weight = end % parts;
    }

    int weight() const { return first_weight + parts * (last - first - 1) + last_weight; }
};

struct Column : Span {
    Column(float step, int index) : Span(step, index), share(1.0 / weight()) {}
    double share;
};

// Products in 16 bits are far cheaper.
void add_row(const uint8_t *row, int weight, int size, int *sums) {
    for (int i = 0; i < size; i++) sums[i] += static_cast<uint16_t>(row[i] * weight);
}

template <int channels>
void shrink_to(Pix *image, Pix *result) {
    const int old_width = pixGetWidth(image), old_height = pixGetHeight(image);
    const int width = pixGetWidth(result), height = pixGetHeight(result);
    const float x_step = step_of(old_width, width), y_step = step_of(old_height, height);
    std::vector<Column> columns;
    for (int x = 0; x < width; x++) columns.emplace_back(x_step, x);
    // Pixels at the right and lower edge are only copied.
    const auto is_inside = [&](const Column &column) { return column.last <= old_width - 2; };
    const int inner_width = static_cast<int>(
        std::partition_point(columns.begin(), columns.end(), is_inside) - columns.begin());

    const int row_size = pixGetWpl(image) * 4;
    std::vector<int> sums(static_cast<size_t>(row_size));
    for (int y = 0; y < height; y++) {
        const Span span(y_step, y);
        uint32_t *const row = row_to(result, y);
        auto *const bytes = reinterpret_cast<uint8_t *>(row);
        const int summed_width = span.last <= old_height - 2 ? inner_width : 0;
        if (summed_width > 0) {
            std::fill(sums.begin(), sums.end(), 0);
            add_row(row_of(image, span.first), span.first_weight, row_size, sums.data());
            for (int old_y = span.first + 1; old_y < span.last; old_y++)
                add_row(row_of(image, old_y), parts, row_size, sums.data());
            if (span.last_weight > 0) add_row(row_of(image, span.last), span.last_weight, row_size, sums.data());
        }
        const double row_share = 1.0 / span.weight();
        for (int x = 0; x < summed_width; x++) {
            const Column &column = columns[x];
            // The lowest byte of a coloured pixel is not a colour.
            for (int channel = channels == 1 ? 0 : 1; channel < channels; channel++) {
                int between = 0;
                for (int old_x = column.first + 1; old_x < column.last; old_x++)
                    between += sums[place<channels>(old_x, channel)];
                const int sum = sums[place<channels>(column.first, channel)] * column.first_weight + between * parts +
                                sums[place<channels>(column.last, channel)] * column.last_weight + 128;
                // The half keeps a product that should be whole from ending just below.
                bytes[place<channels>(x, channel)] = static_cast<uint8_t>((sum + 0.5) * (column.share * row_share));
            }
        }
        const uint8_t *const from = row_of(image, span.first);
        for (int x = summed_width; x < width; x++)
            for (int channel = 0; channel < channels; channel++)
                bytes[place<channels>(x, channel)] = from[place<channels>(columns[x].first, channel)];
    }
}

Pix *shrink(Pix *image, float x_factor, float y_factor) {
    const int depth = image != nullptr ? pixGetDepth(image) : 0;
    const bool is_power = x_factor == y_factor && (x_factor == 0.5f || x_factor == 0.25f || x_factor == 0.125f ||
        x_factor == 0.0625f);
    if ((depth != 8 && depth != 32) || pixGetColormap(image) != nullptr || (depth == 32 && pixGetSpp(image) == 4) ||
        is_power || std::min(x_factor, y_factor) < 0.02f || std::max(x_factor, y_factor) >= 0.69f)
        return original<shrink>(image, x_factor, y_factor);
    Pix *result = scaled(image, x_factor, y_factor, depth);
    if (result == nullptr) return original<shrink>(image, x_factor, y_factor);
    depth == 8 ? shrink_to<1>(image, result) : shrink_to<4>(image, result);
    return result;
}

// Between two old pixels along an axis.
struct Point {
    int first, second, first_weight, second_weight;

    Point(float step, int index, int old_size) {
        const int position = static_cast<int>(step * static_cast<float>(index));
        first = position / parts;
        second = first > old_size - 2 ? first : first + 1;
        second_weight = position % parts;
        first_weight = parts - second_weight;
    }
};

// The colours of a pixel in 16 bits each, behind a 0.
uint64_t colours_of(const uint8_t *row, int x) {
    uint32_t pixel;
    std::memcpy(&pixel, row + place<4>(x, 0), sizeof pixel);
    const uint64_t halves = (pixel | uint64_t{pixel} << 16) & 0x0000FFFF0000FFFF;
    return (halves | halves << 8) & 0x00FF00FF00FF0000;
}

template <int channels>
void enlarge_to(Pix *image, Pix *result) {
    const int old_width = pixGetWidth(image), old_height = pixGetHeight(image);
    const int width = pixGetWidth(result), height = pixGetHeight(result);
    const float x_step = step_of(old_width, width), y_step = step_of(old_height, height);
    std::vector<Point> columns;
    for (int x = 0; x < width; x++) columns.emplace_back(x_step, x, old_width);

    // Each old row is widened once, and two of these are kept. What is not a colour of a pixel stays 0.
    const int row_size = pixGetWpl(result) * 4;
    std::vector<uint16_t> both(2 * static_cast<size_t>(row_size));
    int kept[2] = {-1, -1};
    const auto widened = [&](int old_y) {
        uint16_t *const sums = &both[old_y % 2 * static_cast<size_t>(row_size)];
        if (std::exchange(kept[old_y % 2], old_y) == old_y) return sums;
        const uint8_t *const row = row_of(image, old_y);
        for (int x = 0; x < width; x++) {
            const Point column = columns[x];
            if constexpr (channels == 1) {
                sums[place<1>(x, 0)] = static_cast<uint16_t>(
                    row[place<1>(column.first, 0)] * column.first_weight + row[place<1>(column.second, 0)] * column.second_weight);
            } else {
                const uint64_t colours =
                    colours_of(row, column.first) * column.first_weight + colours_of(row, column.second) * column.second_weight;
                std::memcpy(sums + place<4>(x, 0), &colours, sizeof colours);
            }
        }
        return sums;
    };
    for (int y = 0; y < height; y++) {
        const Point point(y_step, y, old_height);
        const uint16_t *const first = widened(point.first), *const second = widened(point.second);
        auto *const bytes = reinterpret_cast<uint8_t *>(row_to(result, y));
        for (int i = 0; i < row_size; i++) {
            const auto sum = static_cast<uint16_t>(first[i] * point.first_weight + second[i] * point.second_weight + 128);
            bytes[i] = static_cast<uint8_t>(sum / (parts * parts));
        }
    }
}

bool is_usual(float x_factor, float y_factor) {
    const float greatest = std::max(x_factor, y_factor);
    return greatest >= 0.71f && !(x_factor == y_factor && (x_factor == 1 || x_factor == 2 || x_factor == 4));
}

Pix *enlarge_grey(Pix *image, float x_factor, float y_factor) {
    if (image == nullptr || pixGetDepth(image) != 8 || pixGetColormap(image) != nullptr ||
        !is_usual(x_factor, y_factor))
        return original<enlarge_grey>(image, x_factor, y_factor);
    Pix *result = scaled(image, x_factor, y_factor, 8);
    if (result == nullptr) return original<enlarge_grey>(image, x_factor, y_factor);
    pixCopyText(result, image);
    enlarge_to<1>(image, result);
    return result;
}

Pix *enlarge_colour(Pix *image, float x_factor, float y_factor) {
    if (image == nullptr || pixGetDepth(image) != 32 || pixGetSpp(image) == 4 || !is_usual(x_factor, y_factor))
        return original<enlarge_colour>(image, x_factor, y_factor);
    Pix *result = scaled(image, x_factor, y_factor, 32);
    if (result == nullptr) return original<enlarge_colour>(image, x_factor, y_factor);
    enlarge_to<4>(image, result);
    return result;
}

const Replaced<shrink> replaced_shrink("pixScaleAreaMap");
const Replaced<enlarge_grey> replaced_enlarge_grey("pixScaleGrayLI");
const Replaced<enlarge_colour> replaced_enlarge_colour("pixScaleColorLI");

}  // namespace

}  // namespace fast
