// Counting and thresholding the pixels of a page.
//
// The libraries look at one pixel after another, and copy a part of the page to count what is black in it. Here whole
// words of pixels are worked on in place.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Bounds;
using library::Image;

struct Direction {
    float x, y;
};

int count_black(Bounds box, const Bounds &page, const Direction &rotation, Image image);
l_ok find_edge(Pix *page, Box *box, int from, int *place);
void count_values(Image image, int channel, int left, int top, int width, int height, int *histogram);
void threshold(
    const void *thresholder, Image image, int channels, const std::vector<int> &thresholds,
    const std::vector<int> &above, Image *result);

const Replaced<int(Bounds, const Bounds &, const Direction &, Image)> library_count_black(
    "_ZN9tesseract9ImageFind23CountPixelsInRotatedBoxENS_4TBOXERKS1_RKNS_6FCOORDENS_5ImageE", count_black);
const Replaced<l_ok(Pix *, Box *, int, int *)> library_find_edge("pixScanForForeground", find_edge);
const Replaced<void(Image, int, int, int, int, int, int *)> library_count_values(
    "_ZN9tesseract13HistogramRectENS_5ImageEiiiiiPi", count_values);
const Replaced<void(const void *, Image, int, const std::vector<int> &, const std::vector<int> &, Image *)>
    library_threshold(
        "_ZNK9tesseract16ImageThresholder18ThresholdRectToPixENS_5ImageEiRKSt6vectorIiSaIiEES6_PS1_", threshold);
const Borrowed<void(const void *, int *, int *, int *, int *, int *, int *)> get_sizes(
    "_ZN9tesseract16ImageThresholder13GetImageSizesEPiS1_S1_S1_S1_S1_");

// A part of a page of one bit a pixel, the leftmost in the highest bit of a word. Not empty.
class Part {
public:
    Part(Pix *page, int left, int top, int right, int bottom)
        : top(top), bottom(bottom), first_word(left / 32), last_word((right - 1) / 32), words_(pixGetData(page)),
          words_per_row_(pixGetWpl(page)), first_mask_(~uint32_t{0} >> left % 32),
          last_mask_(~uint32_t{0} << (31 - (right - 1) % 32)) {}

    bool has_black(int y) const {
        const uint32_t *words = row(y);
        uint32_t black = (words[first_word] & mask(first_word)) | (words[last_word] & mask(last_word));
        for (int word = first_word + 1; word < last_word; word++) black |= words[word];
        return black != 0;
    }

    // How many are black. Compiled into its callers, which may have an instruction for that.
    __attribute__((always_inline)) int count() const {
        int black = 0;
        for (int y = top; y < bottom; y++) {
            const uint32_t *words = row(y);
            uint64_t ends = words[first_word] & mask(first_word);
            if (last_word > first_word) ends |= uint64_t{words[last_word] & mask(last_word)} << 32;
            black += __builtin_popcountll(ends);
            int word = first_word + 1;
            for (; word + 1 < last_word; word += 2) {
                uint64_t both;
                std::memcpy(&both, words + word, sizeof both);
                black += __builtin_popcountll(both);
            }
            if (word < last_word) black += __builtin_popcount(words[word]);
        }
        return black;
    }

    // The pixels of all rows in one column of words.
    uint32_t column(int word) const {
        uint32_t black = 0;
        for (int y = top; y < bottom; y++) black |= row(y)[word];
        return black & mask(word);
    }

    const int top, bottom, first_word, last_word;

private:
    const uint32_t *row(int y) const { return words_ + static_cast<std::ptrdiff_t>(y) * words_per_row_; }
    uint32_t mask(int word) const {
        return (word == first_word ? first_mask_ : ~uint32_t{0}) & (word == last_word ? last_mask_ : ~uint32_t{0});
    }

    const uint32_t *words_;
    const int words_per_row_;
    const uint32_t first_mask_, last_mask_;
};

#if defined(__x86_64__)
__attribute__((target("popcnt"))) int count_by_instruction(const Part &part) { return part.count(); }
#endif

Bounds between(int x, int y, int other_x, int other_y) {
    return {static_cast<int16_t>(std::min(x, other_x)), static_cast<int16_t>(std::min(y, other_y)),
        static_cast<int16_t>(std::max(x, other_x)), static_cast<int16_t>(std::max(y, other_y))};
}

// The rotation is that between the blobs and the image, whose lines may run up or down.
int count_black(Bounds box, const Bounds &page, const Direction &rotation, Image image) {
    const int x = static_cast<int>(rotation.x), y = static_cast<int>(rotation.y);
    const bool is_right_angle = x == rotation.x && y == rotation.y && x * x + y * y == 1;
    if (!is_right_angle) return library_count_black(box, page, rotation, image);
    const int left = std::max(box.left, page.left), right = std::min(box.right, page.right);
    const int bottom = std::max(box.bottom, page.bottom), top = std::min(box.top, page.top);
    if (left >= right || bottom >= top) return 0;
    const auto turned = [=](int left, int bottom, int right, int top) {
        return between(left * x - bottom * y, bottom * x + left * y, right * x - top * y, top * x + right * y);
    };
    const Bounds wanted = turned(left, bottom, right, top), all = turned(page.left, page.bottom, page.right, page.top);

    // Boxes count upwards, images downwards.
    const int first_x = std::max(wanted.left - all.left, 0);
    const int end_x = std::min(wanted.right - all.left, pixGetWidth(image.pixels));
    const int first_y = std::max(all.top - wanted.top, 0);
    const int end_y = std::min(all.top - wanted.bottom, pixGetHeight(image.pixels));
    if (first_x >= end_x) return 0;
    const Part part(image.pixels, first_x, first_y, end_x, end_y);
#if defined(__x86_64__)
    if (__builtin_cpu_supports("popcnt")) return count_by_instruction(part);
#endif
    return part.count();
}

// The first place with a black pixel, coming from one side of a box.
l_ok find_edge(Pix *page, Box *box, int from, int *place) {
    if (page == nullptr || box == nullptr || place == nullptr || pixGetDepth(page) != 1)
        return library_find_edge(page, box, from, place);
    int left, top, width, height;
    boxGetGeometry(box, &left, &top, &width, &height);
    const int right = std::min(left + width, pixGetWidth(page)), bottom = std::min(top + height, pixGetHeight(page));
    left = std::max(left, 0);
    top = std::max(top, 0);
    if (left >= right || top >= bottom) return library_find_edge(page, box, from, place);

    const Part part(page, left, top, right, bottom);
    *place = 0;
    switch (from) {
    case L_FROM_LEFT:
        for (int word = part.first_word; word <= part.last_word; word++) {
            const uint32_t black = part.column(word);
            if (black == 0) continue;
            *place = word * 32 + __builtin_clz(black);
            return 0;
        }
        return 1;
    case L_FROM_RIGHT:
        for (int word = part.last_word; word >= part.first_word; word--) {
            const uint32_t black = part.column(word);
            if (black == 0) continue;
            *place = word * 32 + 31 - __builtin_ctz(black);
            return 0;
        }
        return 1;
    case L_FROM_TOP:
        for (int y = part.top; y < part.bottom; y++) {
            if (!part.has_black(y)) continue;
            *place = y;
            return 0;
        }
        return 1;
    case L_FROM_BOT:
        for (int y = part.bottom - 1; y >= part.top; y--) {
            if (!part.has_black(y)) continue;
            *place = y;
            return 0;
        }
        return 1;
    default:
        return library_find_edge(page, box, from, place);
    }
}

void count_values(Image image, int channel, int left, int top, int width, int height, int *histogram) {
    const int channels = pixGetDepth(image.pixels) / 8;
    if (channels != 1 && channels != 4)
        return library_count_values(image, channel, left, top, width, height, histogram);
    // Neighbours are often alike: four tables keep them from waiting for each other.
    int counts[4][256] = {};
    const int chosen = std::clamp(channel, 0, channels - 1);
    for (int y = top; y < top + height; y++) {
        const l_uint32 *row = pixGetData(image.pixels) + static_cast<std::ptrdiff_t>(y) * pixGetWpl(image.pixels);
        int place = left * channels + chosen;
        const int end = place + width * channels;
        for (; place + 3 * channels < end; place += 4 * channels)
            for (int i = 0; i < 4; i++) counts[i][GET_DATA_BYTE(row, place + i * channels)]++;
        for (; place < end; place += channels) counts[0][GET_DATA_BYTE(row, place)]++;
    }
    for (int value = 0; value < 256; value++)
        histogram[value] = counts[0][value] + counts[1][value] + counts[2][value] + counts[3][value];
}

void threshold(
    const void *thresholder, Image image, int channels, const std::vector<int> &thresholds,
    const std::vector<int> &above, Image *result) {
    if (channels != 1 && channels != 4)
        return library_threshold(thresholder, image, channels, thresholds, above, result);
    int left, top, width, height, image_width, image_height;
    get_sizes(thresholder, &left, &top, &width, &height, &image_width, &image_height);
    Pix *page = pixCreate(width, height, 1);
    pixSetXRes(page, pixGetXRes(image.pixels));
    pixSetYRes(page, pixGetYRes(image.pixels));
    result->pixels = page;

    // One byte for each pixel that is black, then one bit.
    std::vector<uint8_t> is_black((width + 31) / 32 * 32);
    for (int y = 0; y < height; y++) {
        const l_uint32 *row = pixGetData(image.pixels) + static_cast<std::ptrdiff_t>(y + top) * pixGetWpl(image.pixels);
        std::fill(is_black.begin(), is_black.end(), 0);
        for (int channel = 0; channel < channels; channel++) {
            if (above[channel] < 0) continue;
            const int threshold = thresholds[channel];
            const uint8_t is_dark_above = above[channel] == 0;
            if (channels == 1) {
                for (int x = 0; x < width; x++)
                    is_black[x] |= (GET_DATA_BYTE(row, x + left) > threshold) == is_dark_above;
            } else {
                const int shift = 24 - 8 * channel;
                for (int x = 0; x < width; x++)
                    is_black[x] |= (static_cast<int>(row[x + left] >> shift & 255) > threshold) == is_dark_above;
            }
        }
        l_uint32 *bits = pixGetData(page) + static_cast<std::ptrdiff_t>(y) * pixGetWpl(page);
        for (int x = 0; x < width; x += 32) {
            uint32_t word = 0;
            for (int part = 0; part < 32; part += 8) {
                // The product brings the lowest bits of eight bytes together, the first of them highest.
                uint64_t eight;
                std::memcpy(&eight, &is_black[x + part], sizeof eight);
                word = word << 8 | static_cast<uint32_t>(eight * 0x8040201008040201 >> 56);
            }
            bits[x / 32] = word;
        }
    }
}

}  // namespace

}  // namespace fast
