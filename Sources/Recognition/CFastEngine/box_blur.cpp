// Means of 3 × 3 grey pixels, with which layout analysis smooths the density of text lines.
//
// The library first makes an image of sums that is four times as large. Here it gets only the edges, which it weighs in its own
// way.

#include <leptonica/allheaders.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "detour.h"

namespace fast {

namespace {

// Pixels from an edge that the library computes, and the breadth of the strip that it needs for them.
constexpr int edge = 3, strip = 8;

// Ninths are never close to a half, so any way to round them gives the same.
void blur_inside(Pix *image, Pix *result) {
    const int words = pixGetWpl(image);
    // Bytes of even and odd pixels apart: 16 bits hold a sum, and a word has its first pixel highest.
    constexpr uint32_t bytes = 0x00FF00FF;
    std::vector<uint32_t> even(words + 2), odd(words + 2);
    const auto ninths = [](uint32_t two) { return ((two >> 16) + 4) * 7282 >> 16 << 16 | ((two & 0xFFFF) + 4) * 7282 >> 16; };
    for (int y = 1; y + 1 < pixGetHeight(image); y++) {
        const l_uint32 *const row = pixGetData(image) + static_cast<ptrdiff_t>(y) * words;
        for (int i = 0; i < words; i++) {
            even[i + 1] = (row[i - words] >> 8 & bytes) + (row[i] >> 8 & bytes) + (row[i + words] >> 8 & bytes);
            odd[i + 1] = (row[i - words] & bytes) + (row[i] & bytes) + (row[i + words] & bytes);
        }
        l_uint32 *const means = pixGetData(result) + static_cast<ptrdiff_t>(y) * words;
        for (int i = 0; i < words; i++) {
            const uint32_t pairs = even[i + 1] + odd[i + 1];
            const uint32_t before = odd[i] << 16 | odd[i + 1] >> 16, after = even[i + 1] << 16 | even[i + 2] >> 16;
            means[i] = ninths(pairs + before) << 8 | ninths(pairs + after);
        }
    }
}

Pix *blur(Pix *, Pix *sums, int half_width, int half_height);

bool blur_edge(Pix *image, Pix *result, bool is_vertical, bool is_far) {
    const int width = is_vertical ? strip : pixGetWidth(image), height = is_vertical ? pixGetHeight(image) : strip;
    const int left = is_far ? pixGetWidth(image) - width : 0, top = is_far ? pixGetHeight(image) - height : 0;
    Pix *part = pixCreate(width, height, 8);
    if (part == nullptr) return false;
    pixRasterop(part, 0, 0, width, height, PIX_SRC, image, left, top);
    Pix *blurred = original<blur>(part, nullptr, 1, 1);
    pixDestroy(&part);
    if (blurred == nullptr) return false;
    const int x = is_far && is_vertical ? strip - edge : 0, y = is_far && !is_vertical ? strip - edge : 0;
    pixRasterop(result, left + x, top + y, is_vertical ? edge : width, is_vertical ? height : edge, PIX_SRC, blurred, x, y);
    pixDestroy(&blurred);
    return true;
}

Pix *blur(Pix *image, Pix *sums, int half_width, int half_height) {
    if (image == nullptr || sums != nullptr || half_width != 1 || half_height != 1 || pixGetDepth(image) != 8 ||
        pixGetWidth(image) < 4 * strip || pixGetHeight(image) < 4 * strip)
        return original<blur>(image, sums, half_width, half_height);
    Pix *result = pixCreateTemplate(image);
    if (result == nullptr) return nullptr;
    blur_inside(image, result);
    pixSetPadBits(result, 0);
    for (int side = 0; side < 4; side++)
        if (result != nullptr && !blur_edge(image, result, side / 2 != 0, side % 2 != 0)) pixDestroy(&result);
    return result;
}

const Replaced<blur> replaced_blur("pixBlockconvGray");

}  // namespace

}  // namespace fast
