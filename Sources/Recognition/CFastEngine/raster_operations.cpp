// Copying and combining rectangles of images, in loops that the compiler turns into vector instructions.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "detour.h"

namespace fast {

namespace {

// Narrower rectangles, such as letters, gain nothing.
constexpr int least_bits = 256;

// Horizontal positions and sizes are in bits.
struct Rectangle {
    l_uint32 *target;
    const l_uint32 *source;
    ptrdiff_t target_stride, source_stride;
    int64_t left, source_left, width;
    int height;
};

template <typename Operation>
void combine_rows(const Rectangle &part, Operation operation) {
    const int64_t first = part.left / 32, last = (part.left + part.width - 1) / 32;
    const uint32_t first_mask = ~0u >> part.left % 32, last_mask = ~0u << (31 - (part.left + part.width - 1) % 32);
    // A word of the target lies under two words of the source, the first of which is so many further on.
    const int64_t skip = (part.source_left - part.left) >> 5;
    const int shift = (part.source_left - part.left) & 31;
    const auto joined = [shift](uint32_t high, uint32_t low) { return high << shift | low >> 1 >> (31 - shift); };
    for (int y = 0; y < part.height; y++) {
        l_uint32 *__restrict const to = part.target + y * part.target_stride;
        const l_uint32 *__restrict const from = part.source + y * part.source_stride;
        const auto combine_end = [&](int64_t i, uint32_t mask) {
            const auto word = [&](int64_t place) { return place >= 0 && place < part.source_stride ? from[place] : 0; };
            to[i] ^= (to[i] ^ operation(to[i], joined(word(i + skip), word(i + skip + 1)))) & mask;
        };
        combine_end(first, first_mask);
        for (int64_t i = first + 1; i < last; i++) to[i] = operation(to[i], joined(from[i + skip], from[i + skip + 1]));
        combine_end(last, last_mask);
    }
}

l_ok combine(Pix *target, int left, int top, int width, int height, int operation, Pix *source, int source_left, int source_top) {
    const auto by_library = [&] {
        return original<combine>(target, left, top, width, height, operation, source, source_left, source_top);
    };
    if (target == nullptr || source == nullptr || pixGetData(target) == pixGetData(source)) return by_library();
    const int64_t depth = pixGetDepth(target);
    // The columns and rows of the rectangle that lie within both images.
    const int64_t begin = std::max({int64_t{0}, -int64_t{left}, -int64_t{source_left}});
    const int64_t end =
        std::min({int64_t{width}, int64_t{pixGetWidth(target)} - left, int64_t{pixGetWidth(source)} - source_left});
    const int64_t first_row = std::max({int64_t{0}, -int64_t{top}, -int64_t{source_top}});
    const int64_t end_row =
        std::min({int64_t{height}, int64_t{pixGetHeight(target)} - top, int64_t{pixGetHeight(source)} - source_top});
    if (depth != pixGetDepth(source) || (end - begin) * depth < least_bits || end_row <= first_row) return by_library();
    const ptrdiff_t stride = pixGetWpl(target), source_stride = pixGetWpl(source);
    const Rectangle part = {pixGetData(target) + (top + first_row) * stride,
        pixGetData(source) + (source_top + first_row) * source_stride, stride, source_stride, (left + begin) * depth,
        (source_left + begin) * depth, (end - begin) * depth, static_cast<int>(end_row - first_row)};
    switch (operation) {
    case PIX_SRC: combine_rows(part, [](uint32_t, uint32_t other) { return other; }); break;
    case PIX_SRC | PIX_DST: combine_rows(part, [](uint32_t own, uint32_t other) { return own | other; }); break;
    case PIX_SRC & PIX_DST: combine_rows(part, [](uint32_t own, uint32_t other) { return own & other; }); break;
    case PIX_NOT(PIX_SRC) & PIX_DST: combine_rows(part, [](uint32_t own, uint32_t other) { return own & ~other; }); break;
    default: return by_library();
    }
    return 0;
}

const Replaced<combine> replaced_combine("pixRasterop");

}  // namespace

}  // namespace fast
