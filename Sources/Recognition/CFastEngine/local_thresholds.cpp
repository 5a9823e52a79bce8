// Pages in black and white by a fixed threshold, and by Sauvola's method.
//
// For the latter leptonica makes tables of sums for overlapping tiles, and four images from them. Here a window of rows
// slides down the page. Its roundings are repeated, so this is for processors on which leptonica has no fused instructions.

#if defined(__x86_64__)

#include <emmintrin.h>
#include <leptonica/allheaders.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "detour.h"

namespace fast {

namespace {

// Sums of squares must fit into 32 bits.
constexpr int reach_limit = 127;

bool is_grey(Pix *image) { return image != nullptr && pixGetDepth(image) == 8 && pixGetColormap(image) == nullptr; }

l_uint32 *row_of(Pix *image, int y) { return pixGetData(image) + static_cast<ptrdiff_t>(y) * pixGetWpl(image); }

// Sets a bit for each pixel of a row that is less than its limit. `limits` gives those of four words.
template <typename Limits>
void compare_row(const l_uint32 *pixels, int width, Limits limits, l_uint32 *bits) {
    const int words = (width + 3) / 4;
    const auto sixteen = [&](int word) -> uint32_t {
        __m128i values = {};
        if (word + 4 <= words) {
            values = _mm_loadu_si128(reinterpret_cast<const __m128i *>(pixels + word));
        } else if (word < words) {
            std::memcpy(&values, pixels + word, (words - word) * sizeof *pixels);
        }
        const __m128i is_light = _mm_cmpeq_epi8(_mm_max_epu8(values, limits(word)), values);
        // Words hold their first pixel highest.
        return ~_mm_movemask_epi8(_mm_shuffle_epi32(is_light, _MM_SHUFFLE(0, 1, 2, 3))) & 0xFFFF;
    };
    for (int x = 0; x < width; x += 32) bits[x / 32] = sixteen(x / 4) << 16 | sixteen(x / 4 + 4);
    if (width % 32 != 0) bits[width / 32] &= ~(~uint32_t{0} >> width % 32);
}

Pix *darker_than(Pix *image, int threshold) {
    if (!is_grey(image) || threshold < 0 || threshold > 255) return original<darker_than>(image, threshold);
    Pix *const result = pixCreateNoInit(pixGetWidth(image), pixGetHeight(image), 1);
    if (result == nullptr) return nullptr;
    pixCopyResolution(result, image);
    pixCopyInputFormat(result, image);
    const __m128i limit = _mm_set1_epi8(static_cast<char>(threshold));
    for (int y = 0; y < pixGetHeight(image); y++)
        compare_row(row_of(image, y), pixGetWidth(image), [&](int) { return limit; }, row_of(result, y));
    return result;
}

// Sums of the pixels and of their squares in a square around each pixel of a row. The page is mirrored at its edges.
class Window {
public:
    Window(Pix *page, int reach)
        : page_(page), reach_(reach), width_(pixGetWidth(page)), row_(4 * pixGetWpl(page)), columns_(width_),
          column_squares_(width_), sums_(width_ + 8), squares_(width_ + 8) {
        for (int y = -reach - 1; y < reach; y++) add_row(y, 1);
    }

    // To be called for each row in turn.
    void move_to(int y) {
        add_row(y + reach_, 1);
        add_row(y - reach_ - 1, -1);
        int32_t sum = 0;
        uint32_t squares = 0;
        for (int x = -reach_ - 1; x < reach_; x++) {
            sum += columns_[mirrored(x, width_)];
            squares += static_cast<uint32_t>(column_squares_[mirrored(x, width_)]);
        }
        for (int x = 0; x < width_; x++) {
            const int entering = mirrored(x + reach_, width_), leaving = mirrored(x - reach_ - 1, width_);
            sums_[x] = sum += columns_[entering] - columns_[leaving];
            squares_[x] = squares += static_cast<uint32_t>(column_squares_[entering] - column_squares_[leaving]);
        }
    }

    // Four thresholds from `x` on, the first in the highest byte.
    uint32_t thresholds(int x, float factor) const {
        typedef int32_t Ints __attribute__((vector_size(16)));
        typedef uint32_t Counts __attribute__((vector_size(16)));
        typedef float Floats __attribute__((vector_size(16)));
        typedef double Doubles __attribute__((vector_size(32)));
        const double share = 1.0 / ((2 * reach_ + 1) * (2 * reach_ + 1));
        Ints sums;
        Counts squares;
        std::memcpy(&sums, &sums_[x], sizeof sums);
        std::memcpy(&squares, &squares_[x], sizeof squares);
        const Ints mean = __builtin_convertvector(static_cast<float>(share) * __builtin_convertvector(sums, Floats), Ints);
        const Ints mean_square = __builtin_convertvector(share * __builtin_convertvector(squares, Doubles) + 0.5, Ints);
        const Floats level = __builtin_convertvector(mean, Floats);
        const Floats deviation = _mm_sqrt_ps(__builtin_convertvector(mean_square, Floats) - level * level);
        const Doubles part = 1.0 - double{factor} * (1.0 - __builtin_convertvector(deviation, Doubles) / 128);
        const auto whole = (__m128i)(__builtin_convertvector(__builtin_convertvector(mean, Doubles) * part, Ints) & 255);
        const __m128i halves = _mm_packs_epi32(whole, whole);
        return __builtin_bswap32(_mm_cvtsi128_si32(_mm_packus_epi16(halves, halves)));
    }

private:
    static int mirrored(int place, int size) { return place < 0 ? -1 - place : place >= size ? 2 * size - 1 - place : place; }

    void add_row(int y, int sign) {
        const l_uint32 *const words = row_of(page_, mirrored(y, pixGetHeight(page_)));
        uint8_t *const values = row_.data();
        for (size_t i = 0, count = row_.size() / 4; i < count; i++) {
            const uint32_t four = __builtin_bswap32(words[i]);
            std::memcpy(values + 4 * i, &four, sizeof four);
        }
        int32_t *__restrict const columns = columns_.data(), *__restrict const squares = column_squares_.data();
        for (int x = 0, end = width_; x < end; x++) {
            const auto value = static_cast<int16_t>(sign * values[x]);
            columns[x] += value;
            squares[x] += value * values[x];
        }
    }

    Pix *const page_;
    const int reach_, width_;
    std::vector<uint8_t> row_;
    std::vector<int32_t> columns_, column_squares_, sums_;
    std::vector<uint32_t> squares_;
};

l_ok slide(Pix *page, int reach, float factor, Pix **thresholds, Pix **result) {
    const int width = pixGetWidth(page), height = pixGetHeight(page), words = pixGetWpl(page);
    Window window(page, reach);
    std::vector<uint32_t> limits(words + 8);
    *thresholds = pixCreateNoInit(width, height, 8);
    *result = pixCreateNoInit(width, height, 1);
    if (*thresholds == nullptr || *result == nullptr) {
        pixDestroy(thresholds);
        pixDestroy(result);
        return 1;
    }
    for (int y = 0; y < height; y++) {
        window.move_to(y);
        for (int word = 0; word < words; word++) limits[word] = window.thresholds(4 * word, factor);
        std::copy_n(limits.data(), words, row_of(*thresholds, y));
        const auto four = [&](int word) { return _mm_loadu_si128(reinterpret_cast<const __m128i *>(&limits[word])); };
        compare_row(row_of(page, y), width, four, row_of(*result, y));
    }
    return 0;
}

l_ok binarise(Pix *, int reach, float factor, int columns, int rows, Pix **thresholds, Pix **result);

// Releases of leptonica have rounded in different ways, and the page with which the engine starts does not come here.
bool rounds_alike() {
    constexpr int size = 96, reach = 3;
    constexpr float factor = 0.34f;
    Pix *sample = pixCreate(size, size, 8), *images[4] = {};
    for (int i = 0; sample != nullptr && i < size * size; i++) pixSetPixel(sample, i % size, i / size, 255 - i * i % (2 + i / 40));
    int are_equal[2] = {};
    if (sample != nullptr && original<binarise>(sample, reach, factor, 2, 2, &images[0], &images[1]) == 0 &&
        slide(sample, reach, factor, &images[2], &images[3]) == 0) {
        for (int i = 0; i < 2; i++) pixEqual(images[i], images[i + 2], &are_equal[i]);
    }
    const bool is_alike = are_equal[0] != 0 && are_equal[1] != 0;
    for (Pix *image : images) pixDestroy(&image);
    pixDestroy(&sample);
    return is_alike;
}

l_ok binarise(Pix *page, int reach, float factor, int columns, int rows, Pix **thresholds, Pix **result) {
    static const bool is_alike = rounds_alike();
    // A single tile is another function's work, and tiles that are too small are made larger.
    const bool is_usual = is_grey(page) && thresholds != nullptr && result != nullptr && reach >= 2 && reach <= reach_limit &&
                          factor >= 0 && factor <= 1 && columns > 1 && rows > 1 &&
                          pixGetWidth(page) / columns >= reach + 2 && pixGetHeight(page) / rows >= reach + 2;
    if (!is_alike || !is_usual) return original<binarise>(page, reach, factor, columns, rows, thresholds, result);
    return slide(page, reach, factor, thresholds, result);
}

const Replaced<binarise> replaced_binarise("pixSauvolaBinarizeTiled");
const Replaced<darker_than> replaced_darker_than("pixThresholdToBinary");

}  // namespace

}  // namespace fast

#endif
