// The small image in which layout analysis counts how many boxes of blobs cover each place.
//
// The library divides for every pixel along a line that it reads, although nearly all are level or upright, and adds to
// one pixel at a time.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Bounds;
using library::Point;
using library::Projection;

const Borrowed<void(const Projection *, const void *transform, Point *)> to_pixel(
    "_ZNK9tesseract18TextlineProjection20TransformToPixCoordsEPKNS_6DENORMEPNS_6TPOINTE");

void cover(Projection *projection, const Bounds &box) {
    Pix *const image = projection->pixels;
    const int last_x = pixGetWidth(image) - 1, last_y = pixGetHeight(image) - 1, stride = pixGetWpl(image);
    const auto column = [&](int x) { return std::clamp((x - projection->left) / projection->scale, 0, last_x); };
    const auto row = [&](int y) { return std::clamp((projection->top - y) / projection->scale, 0, last_y); };
    const int left = column(box.left), right = column(box.right), top = row(box.top), bottom = row(box.bottom);
    if (left > right) return;
    // Words hold their first pixel highest.
    const uint32_t first_ones = 0x01010101u >> left % 4 * 8, last_ones = 0x01010101u << (3 - right % 4) * 8;
    l_uint32 *words = pixGetData(image) + static_cast<ptrdiff_t>(top) * stride;
    const auto add = [](l_uint32 &word, uint32_t ones) {
        const uint32_t is_full = (((word & 0x7F7F7F7F) + 0x01010101) & word) >> 7;
        word += ones & ~is_full;
    };
    for (int y = top; y <= bottom; y++, words += stride) {
        add(words[left / 4], left / 4 == right / 4 ? first_ones & last_ones : first_ones);
        for (int word = left / 4 + 1; word < right / 4; word++) add(words[word], 0x01010101);
        if (right / 4 > left / 4) add(words[right / 4], last_ones);
    }
}

// The line is moved to its right by `offset`. Its last pixel is counted, but not read.
int mean_along(const Projection *projection, const void *transform, int offset, Point from, Point to) {
    Point first = from, last = to;
    to_pixel(projection, transform, &first);
    to_pixel(projection, transform, &last);
    const int across = last.x - first.x, down = last.y - first.y;
    if ((across != 0 && down != 0) || std::abs(offset) > 1000) return original<mean_along>(projection, transform, offset, from, to);
    if (across == 0 && down == 0) return 0;
    Pix *const image = projection->pixels;
    const l_uint32 *const words = pixGetData(image);
    const ptrdiff_t stride = pixGetWpl(image);
    const int length = std::abs(across + down);
    int total = 0;
    if (down == 0) {
        const int y = std::clamp(first.y + (across > 0 ? offset : -offset), 0, pixGetHeight(image) - 1);
        const int start = across > 0 ? first.x : last.x + 1;
        for (int x = start; x < start + length; x++) total += GET_DATA_BYTE(words + y * stride, x);
    } else {
        const int x = std::clamp(first.x + (down > 0 ? -offset : offset), 0, pixGetWidth(image) - 1);
        const int start = down > 0 ? first.y : last.y + 1;
        for (int y = start; y < start + length; y++) total += GET_DATA_BYTE(words + y * stride, x);
    }
    return (total + (length + 1) / 2) / (length + 1);
}

const Replaced<cover> replaced_cover(
    "_ZN9tesseract18TextlineProjection22IncrementRectangle8BitERKNS_4TBOXE", Presence::depends_on_build);
const Replaced<mean_along> replaced_mean_along(
    "_ZNK9tesseract18TextlineProjection23MeanPixelsInLineSegmentEPKNS_6DENORMEiNS_6TPOINTES4_", Presence::depends_on_build);

}  // namespace

}  // namespace fast
