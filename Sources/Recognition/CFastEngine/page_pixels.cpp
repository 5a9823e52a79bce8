// Counting and thresholding the pixels of a page.
//
// The libraries look at one pixel after another, and copy a part of the page to count what is black in it. Here whole
// words of pixels are worked on in place.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <numeric>
#include <optional>
#include <tuple>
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

// Where a page has any black, in tiles: how many such tiles lie above and left of each corner.
class BlackTiles {
public:
    explicit BlackTiles(Pix *page) : stride_(pixGetWpl(page) + 1) {
        const int height = pixGetHeight(page), rows = (height + tile_height - 1) / tile_height;
        sums_.resize(static_cast<size_t>(rows + 1) * stride_);
        std::vector<uint32_t> any(stride_ - 1);
        for (int row = 0; row < rows; row++) {
            std::fill(any.begin(), any.end(), 0);
            for (int y = row * tile_height; y < std::min((row + 1) * tile_height, height); y++) {
                const l_uint32 *words = pixGetData(page) + static_cast<size_t>(y) * any.size();
                for (size_t word = 0; word < any.size(); word++) any[word] |= words[word];
            }
            int *const sums = &sums_[static_cast<size_t>(row + 1) * stride_];
            for (int word = 0, count = 0; word < stride_ - 1; word++) {
                count += any[word] != 0;
                sums[word + 1] = sums[word + 1 - stride_] + count;
            }
        }
    }

    bool touch(const Part &part) const {
        const auto across = [&](size_t row) {
            return sums_[row * stride_ + part.last_word + 1] - sums_[row * stride_ + part.first_word];
        };
        return across((part.bottom - 1) / tile_height + 1) != across(part.top / tile_height);
    }

private:
    static constexpr int tile_height = 16;
    const int stride_;
    std::vector<int> sums_;
};

// While partitions are smoothed, the mask of pictures does not change, and is asked about the gaps between all neighbours.
struct Smoothing {
    const Pix *mask;
    // Rows counted so far; tiles pay once that is as much work as making them.
    int64_t row_count = 0;
    std::optional<BlackTiles> tiles;
};

thread_local Smoothing *smoothing = nullptr;

bool smooth(void *grid, int flow, Image mask, const Bounds &page, const Direction &rotation) {
    Smoothing own = {mask.pixels, 0, {}};
    smoothing = &own;
    const struct End {
        ~End() { smoothing = nullptr; }
    } end;
    return original<smooth>(grid, flow, mask, page, rotation);
}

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
    if (!is_right_angle) return original<count_black>(box, page, rotation, image);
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
    if (first_x >= end_x || first_y >= end_y) return 0;
    const Part part(image.pixels, first_x, first_y, end_x, end_y);
    if (smoothing != nullptr && smoothing->mask == image.pixels) {
        smoothing->row_count += end_y - first_y;
        if (!smoothing->tiles && 16 * smoothing->row_count > int64_t{pixGetHeight(image.pixels)} * pixGetWpl(image.pixels))
            smoothing->tiles.emplace(image.pixels);
        if (smoothing->tiles && !smoothing->tiles->touch(part)) return 0;
    }
#if defined(__x86_64__)
    if (__builtin_cpu_supports("popcnt")) return count_by_instruction(part);
#endif
    return part.count();
}

// The first place with a black pixel, coming from one side of a box.
l_ok find_edge(Pix *page, Box *box, int from, int *place) {
    if (page == nullptr || box == nullptr || place == nullptr || pixGetDepth(page) != 1)
        return original<find_edge>(page, box, from, place);
    int left, top, width, height;
    boxGetGeometry(box, &left, &top, &width, &height);
    const int right = std::min(left + width, pixGetWidth(page)), bottom = std::min(top + height, pixGetHeight(page));
    left = std::max(left, 0);
    top = std::max(top, 0);
    if (left >= right || top >= bottom) return original<find_edge>(page, box, from, place);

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
        return original<find_edge>(page, box, from, place);
    }
}

// How often each byte of a word has each value, the highest byte first.
using ByteCounts = std::array<std::array<int, 256>, 4>;

// Of `count` words in each of `height` rows. Halves of words are counted: neighbouring samples are alike, so that few of the
// 65,536 pairs occur.
ByteCounts count_bytes(const l_uint32 *row, int stride, int count, int height) {
    std::vector<int> pairs(2 << 16);
    int *const high = pairs.data(), *const low = high + (1 << 16);
    const auto add = [&](uint32_t word, int times) {
        high[word >> 16] += times;
        low[word & 0xFFFF] += times;
    };
    for (int y = 0; y < height; y++, row += stride) {
        int x = 0;
        for (; x + 16 <= count; x += 16) {
            uint32_t differences = 0;
            for (int i = 0; i < 16; i++) differences |= row[x + i] ^ row[x];
            // Additions to one counter would wait for each other.
            if (differences == 0) {
                add(row[x], 16);
            } else {
                for (int i = 0; i < 16; i++) add(row[x + i], 1);
            }
        }
        for (; x < count; x++) add(row[x], 1);
    }
    ByteCounts counts = {};
    for (int half = 0; half < 2; half++) {
        for (int first = 0; first < 256; first++) {
            const int *const seconds = &pairs[half << 16 | first << 8];
            counts[2 * half][first] = std::accumulate(seconds, seconds + 256, 0);
            for (int second = 0; second < 256; second++) counts[2 * half + 1][second] += seconds[second];
        }
    }
    return counts;
}

// All four channels of a coloured image at once: Otsu's method asks for one after another, and the page fits into no cache.
void count_colours(Pix *image, int channel, int left, int top, int width, int height, int *histogram) {
    using Part = std::tuple<const Pix *, int, int, int, int>;
    thread_local struct {
        Part part;
        int next_channel = 0;
        ByteCounts counts;
    } last;
    const Part part(image, left, top, width, height);
    if (channel == 0 || channel != last.next_channel || part != last.part) {
        const int stride = pixGetWpl(image);
        last.counts = count_bytes(pixGetData(image) + static_cast<std::ptrdiff_t>(top) * stride + left, stride, width, height);
        last.part = part;
    }
    last.next_channel = channel + 1;
    std::copy_n(last.counts[channel].begin(), 256, histogram);
}

void count_values(Image image, int channel, int left, int top, int width, int height, int *histogram) {
    const int depth = pixGetDepth(image.pixels), stride = pixGetWpl(image.pixels);
    if (depth == 32 && width > 0)
        return count_colours(image.pixels, std::clamp(channel, 0, 3), left, top, width, height, histogram);
    if (depth != 8 || width < 8) return original<count_values>(image, channel, left, top, width, height, histogram);
    const l_uint32 *row = pixGetData(image.pixels) + static_cast<std::ptrdiff_t>(top) * stride;
    const int first_word = (left + 3) / 4, end_word = (left + width) / 4;
    const ByteCounts counts = count_bytes(row + first_word, stride, end_word - first_word, height);
    for (int value = 0; value < 256; value++)
        histogram[value] = counts[0][value] + counts[1][value] + counts[2][value] + counts[3][value];
    for (int y = 0; y < height; y++, row += stride) {
        for (int x = left; x < 4 * first_word; x++) histogram[GET_DATA_BYTE(row, x)]++;
        for (int x = 4 * end_word; x < left + width; x++) histogram[GET_DATA_BYTE(row, x)]++;
    }
}

typedef uint8_t Bytes __attribute__((vector_size(16)));

// Which values are black, from `low` to `low` + `range`, for the bytes of four pixels as they lie in memory: the first channel
// last.
struct Limits {
    Limits(int channels, const std::vector<int> &thresholds, const std::vector<int> &above) {
        for (int byte = 0; byte < 16; byte++) {
            const int channel = 3 - byte % 4;
            if (channel >= channels || above[channel] < 0) continue;
            const int first = above[channel] == 0 ? std::max(thresholds[channel] + 1, 0) : 0;
            const int last = above[channel] == 0 ? 255 : std::min(thresholds[channel], 255);
            low[byte] = static_cast<uint8_t>(first);
            range[byte] = static_cast<uint8_t>(last - first);
            is_used[byte] = first <= last ? 255 : 0;
        }
    }

    Bytes low = {}, range = {}, is_used = {};
};

// A pixel is black if any of its channels is.
void mark_colours(const l_uint32 *pixels, int count, const Limits limits, uint8_t *marks) {
    constexpr int at_once = 64;
    for (int first = 0; first < count; first += at_once) {
        uint32_t found[at_once];
        const l_uint32 *from = pixels + first;
        const int part = std::min(at_once, count - first);
        if (part < at_once) {
            std::fill(std::copy_n(from, part, found), found + at_once, 0);
            from = found;
        }
        for (int x = 0; x < at_once; x += 4) {
            Bytes four;
            std::memcpy(&four, from + x, sizeof four);
            four = (Bytes)(four - limits.low <= limits.range) & limits.is_used;
            std::memcpy(found + x, &four, sizeof four);
        }
        for (int x = 0; x < part; x++) marks[first + x] = found[x] != 0;
    }
}

void threshold(
    const void *thresholder, Image image, int channels, const std::vector<int> &thresholds,
    const std::vector<int> &above, Image *result) {
    if (channels != 1 && channels != 4)
        return original<threshold>(thresholder, image, channels, thresholds, above, result);
    int left, top, width, height, image_width, image_height;
    get_sizes(thresholder, &left, &top, &width, &height, &image_width, &image_height);
    Pix *page = pixCreate(width, height, 1);
    pixSetXRes(page, pixGetXRes(image.pixels));
    pixSetYRes(page, pixGetYRes(image.pixels));
    result->pixels = page;

    // One byte for each pixel that is black, then one bit.
    std::vector<uint8_t> is_black((width + 31) / 32 * 32);
    std::vector<uint32_t> greys(channels == 1 ? pixGetWpl(image.pixels) : 0);
    const Limits limits(channels, thresholds, above);
    for (int y = 0; y < height; y++) {
        const l_uint32 *row = pixGetData(image.pixels) + static_cast<std::ptrdiff_t>(y + top) * pixGetWpl(image.pixels);
        if (channels == 4) {
            mark_colours(row + left, width, limits, is_black.data());
        } else {
            // Words hold their first pixel highest.
            for (int word = left / 4; word <= (left + width - 1) / 4; word++) greys[word] = __builtin_bswap32(row[word]);
            const auto *const grey = reinterpret_cast<const uint8_t *>(greys.data()) + left;
            uint8_t *const marks = is_black.data();
            const uint8_t low = limits.low[3], range = limits.range[3], is_used = limits.is_used[3] & 1;
            for (int x = 0, end = width; x < end; x++) marks[x] = (static_cast<uint8_t>(grey[x] - low) <= range) & is_used;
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

const Replaced<count_black> replaced_count_black(
    "_ZN9tesseract9ImageFind23CountPixelsInRotatedBoxENS_4TBOXERKS1_RKNS_6FCOORDENS_5ImageE");
const Replaced<smooth> replaced_smooth(
    "_ZN9tesseract16ColPartitionGrid20GridSmoothNeighboursENS_16BlobTextFlowTypeENS_5ImageERKNS_4TBOXERKNS_6FCOORDE");
const Replaced<find_edge> replaced_find_edge("pixScanForForeground");
const Replaced<count_values> replaced_count_values("_ZN9tesseract13HistogramRectENS_5ImageEiiiiiPi");
const Replaced<threshold> replaced_threshold(
    "_ZNK9tesseract16ImageThresholder18ThresholdRectToPixENS_5ImageEiRKSt6vectorIiSaIiEES6_PS1_");

}  // namespace

}  // namespace fast
