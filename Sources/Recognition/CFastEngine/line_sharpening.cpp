// Sharpening text lines after they were scaled: a pixel moves away from the mean of its surroundings.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "detour.h"

// Elsewhere the library's compiler may have fused additions with multiplications, and ours may do so at other places.
#if defined(__x86_64__)

namespace fast {

namespace {

// Grey pixels lie in words with the first one highest.
void swap_words(const void *from, int count, void *to) {
    for (int i = 0; i < count; i++) {
        uint32_t four;
        std::memcpy(&four, static_cast<const char *>(from) + i * 4, sizeof four);
        four = __builtin_bswap32(four);
        std::memcpy(static_cast<char *>(to) + i * 4, &four, sizeof four);
    }
}

// Sums of each pixel and those beside it.
template <int reach>
void add_neighbours(const uint8_t *pixels, int width, uint16_t *sums) {
    for (int x = reach; x < width - reach; x++) {
        int sum = 0;
        for (int i = -reach; i <= reach; i++) sum += pixels[x + i];
        sums[x] = static_cast<uint16_t>(sum);
    }
}

template <int reach>
void sharpen_row(const uint8_t *pixels, const uint16_t *const (&sums)[5], int width, float strength, uint8_t *output) {
    constexpr int rows = 2 * reach + 1;
    const float share = static_cast<float>(1.0 / (rows * rows));
    for (int x = reach; x < width - reach; x++) {
        int sum = 0;
        for (int row = 0; row < rows; row++) sum += sums[row][x];
        const float mean = share * static_cast<float>(sum);
        const auto pixel = static_cast<float>(pixels[x]);
        const float value = pixel + strength * (pixel - mean);
        const int whole = static_cast<int>(value);
        // Rounded as the library does with more digits.
        const int rounded = whole + (value - static_cast<float>(whole) >= 0.5f);
        output[x] = static_cast<uint8_t>(rounded < 0 ? 0 : rounded > 255 ? 255 : rounded);
    }
}

// Sharpens `width` × `height` values that `read` gives row by row, and hands the rows to `write`.
template <int reach, typename Read, typename Write>
void sharpen_values(int width, int height, float strength, Read read, Write write) {
    constexpr int rows = 2 * reach + 1;
    const auto size = static_cast<size_t>(width + 3) / 4 * 4;
    std::vector<uint8_t> pixels(size * rows), output(size);
    std::vector<uint16_t> sums(size * rows);
    const auto prepare = [&](int y) {
        uint8_t *const row = &pixels[y % rows * size];
        read(y, row);
        add_neighbours<reach>(row, width, &sums[y % rows * size]);
    };
    for (int y = 0; y < std::min(reach, height); y++) prepare(y);
    for (int y = 0; y < height; y++) {
        if (y + reach < height) prepare(y + reach);
        const uint8_t *const row = &pixels[y % rows * size];
        std::copy(row, row + width, output.begin());
        if (y >= reach && y < height - reach) {
            const uint16_t *around[5] = {};
            for (int i = 0; i < rows; i++) around[i] = &sums[(y - reach + i) % rows * size];
            sharpen_row<reach>(row, around, width, strength, output.data());
        }
        write(y, output.data());
    }
}

uint32_t *row_of(Pix *image, int y) { return pixGetData(image) + static_cast<ptrdiff_t>(y) * pixGetWpl(image); }

template <int reach>
void sharpen_grey(Pix *image, float strength, Pix *result) {
    const int width = pixGetWidth(image), words = (width + 3) / 4;
    sharpen_values<reach>(
        width, pixGetHeight(image), strength,
        [&](int y, uint8_t *pixels) { swap_words(row_of(image, y), words, pixels); },
        [&](int y, const uint8_t *pixels) { swap_words(pixels, words, row_of(result, y)); });
}

template <int reach>
void sharpen_colour(Pix *image, int shift, float strength, Pix *result) {
    const int width = pixGetWidth(image);
    sharpen_values<reach>(
        width, pixGetHeight(image), strength,
        [&](int y, uint8_t *values) {
            const uint32_t *const row = row_of(image, y);
            for (int x = 0; x < width; x++) values[x] = static_cast<uint8_t>(row[x] >> shift);
        },
        [&](int y, const uint8_t *values) {
            uint32_t *const row = row_of(result, y);
            for (int x = 0; x < width; x++) row[x] |= static_cast<uint32_t>(values[x]) << shift;
        });
}

bool is_usual(int reach, float strength) { return (reach == 1 || reach == 2) && strength > 0 && strength <= 1; }

Pix *sharpen(Pix *image, int reach, float strength) {
    if (image == nullptr || pixGetDepth(image) != 8 || pixGetColormap(image) != nullptr || !is_usual(reach, strength))
        return original<sharpen>(image, reach, strength);
    Pix *result = pixCreateTemplate(image);
    if (result == nullptr) return nullptr;
    (reach == 1 ? sharpen_grey<1> : sharpen_grey<2>)(image, strength, result);
    return result;
}

Pix *sharpen_any(Pix *image, int reach, float strength, int direction) {
    if (image == nullptr || pixGetDepth(image) != 32 || pixGetSpp(image) == 4 || direction != L_BOTH_DIRECTIONS ||
        !is_usual(reach, strength))
        return original<sharpen_any>(image, reach, strength, direction);
    Pix *result = pixCreate(pixGetWidth(image), pixGetHeight(image), 32);
    if (result == nullptr) return nullptr;
    pixCopyResolution(result, image);
    for (const int shift : {L_RED_SHIFT, L_GREEN_SHIFT, L_BLUE_SHIFT})
        (reach == 1 ? sharpen_colour<1> : sharpen_colour<2>)(image, shift, strength, result);
    return result;
}

const Replaced<sharpen> replaced_sharpen("pixUnsharpMaskingGray2D");
const Replaced<sharpen_any> replaced_sharpen_any("pixUnsharpMaskingFast");

}  // namespace

}  // namespace fast

#endif
