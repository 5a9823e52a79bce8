// The paper is estimated on a copy at an eighth of the size, by a closing that is wider than any stroke.

#include "layout/flattening.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <vector>

using namespace ocr;

namespace {

// Pixels each way in a cell of the small copy.
constexpr int reduction = 8;
// The closing spans this share of the page's longer side, and at least so many cells.
constexpr int closing_share = 50, least_closing = 5;
// Darker paper is not brightened further: its noise would become ink.
constexpr float darkest_paper = 100;
// Grey levels: a darker ground may carry light letters, which lean their cells by at least so much.
constexpr int darkest_light_ground = 128, least_leaning = 20;
// Grey levels: the cells of a banner's ground span no more than the first, and the darkest pixel beside its letters is within the
// second of that ground.
constexpr int even_span = 32, ground_tolerance = 12;
// In cells: wider than the strokes of a headline.
constexpr int banner_reach = 9;
// Cells with light letters that count: about three words.
constexpr int least_light_cells = 80;

// Leptonica keeps the first pixel of a row in the highest byte of a word.
constexpr int byte_order = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? 3 : 0;

uint8_t *bytes_of(Pix *pix, int y) { return reinterpret_cast<uint8_t *>(row_of(pix, y)); }

// A new 8-bit image.
PixOwner grey_copy(Pix *page) {
    if (pixGetDepth(page) != 32) {
        const PixOwner plain = owned(pixRemoveColormap(page, REMOVE_CMAP_TO_GRAYSCALE));
        return owned(pixGetDepth(plain.get()) == 8 ? pixCopy(nullptr, plain.get()) : pixConvertTo8(plain.get(), 0));
    }
    // pixConvertRGBToLuminance computes in floating point, and takes several times as long.
    const int width = pixGetWidth(page);
    PixOwner grey = owned(pixCreate(width, pixGetHeight(page), 8));
    pixCopyResolution(grey.get(), page);
    for (int y = 0; y < pixGetHeight(page); y++) {
        const l_uint32 *__restrict colours = row_of(page, y);
        uint8_t *__restrict out = bytes_of(grey.get(), y);
        for (int x = 0; x < width; x++) {
            out[x] = static_cast<uint8_t>((77 * (colours[x] >> 24) + 150 * (colours[x] >> 16 & 255) + 29 * (colours[x] >> 8 & 255)) >> 8);
        }
    }
    pixEndianByteSwap(grey.get());
    return grey;
}

// A page in cells of `reduction` pixels each way.
struct Cells {
    PixOwner means, darkest, lightest;
    // By how much the middle of a cell's range is above its mean, plus 128. Thin light strokes raise it and dark ones lower it.
    PixOwner leanings;

    explicit Cells(Pix *grey) {
        const int width = pixGetWidth(grey) / reduction, height = pixGetHeight(grey) / reduction;
        for (PixOwner *image : {&means, &darkest, &lightest, &leanings}) *image = owned(pixCreate(width, height, 8));
        const size_t count = static_cast<size_t>(width) * reduction;
        std::vector<uint16_t> sums;
        std::vector<uint8_t> lows, highs;
        for (int y = 0; y < height; y++) {
            sums.assign(count, 0), lows.assign(count, 255), highs.assign(count, 0);
            uint16_t *__restrict sum = sums.data();
            uint8_t *__restrict low = lows.data(), *__restrict high = highs.data();
            for (int row = 0; row < reduction; row++) {
                const uint8_t *__restrict pixels = bytes_of(grey, y * reduction + row);
                for (size_t x = 0; x < count; x++) {
                    sum[x] += pixels[x];
                    low[x] = pixels[x] < low[x] ? pixels[x] : low[x];
                    high[x] = pixels[x] > high[x] ? pixels[x] : high[x];
                }
            }
            for (int x = 0; x < width; x++, sum += reduction, low += reduction, high += reduction) {
                const int mean = std::accumulate(sum, sum + reduction, 0) / (reduction * reduction);
                const uint8_t least = *std::min_element(low, low + reduction), most = *std::max_element(high, high + reduction);
                const int middle = (least + most) / 2;
                bytes_of(darkest.get(), y)[x ^ byte_order] = least;
                bytes_of(lightest.get(), y)[x ^ byte_order] = most;
                bytes_of(means.get(), y)[x ^ byte_order] = static_cast<uint8_t>(mean);
                bytes_of(leanings.get(), y)[x ^ byte_order] = static_cast<uint8_t>(std::clamp(128 + middle - mean, 0, 255));
            }
        }
    }
};

// Whether light strokes stand inside a dark ground that is taken for `paper` somewhere. The gaps in heavy type and the edge of
// the paper on a dark surround do not count.
bool has_light_strokes(const Cells &cells, Pix *paper) {
    const PixOwner dark = owned(pixThresholdToBinary(cells.means.get(), darkest_light_ground));
    const PixOwner inner = owned(pixErodeBrick(nullptr, owned(pixCloseBrick(nullptr, dark.get(), 3, 3)).get(), 5, 5));
    const PixOwner dark_paper = owned(pixThresholdToBinary(paper, darkest_light_ground));
    const PixOwner ground = owned(pixSeedfillBinary(nullptr, dark_paper.get(), inner.get(), 8));
    const PixOwner even = owned(pixThresholdToBinary(cells.leanings.get(), 128 + least_leaning));
    l_int32 count = 0;
    pixCountPixels(owned(pixSubtract(nullptr, ground.get(), even.get())).get(), &count, nullptr);
    return count >= least_light_cells;
}

// Whether white letters stand on an even colour that is taken for `paper`. They may be bold, and the colour need not be dark.
bool has_banner(const Cells &cells, Pix *paper) {
    const auto below = [](Pix *grey, int level) { return owned(pixThresholdToBinary(grey, level)); };
    const auto alike = [&](Pix *one, Pix *other, int span) { return below(owned(pixAbsDifference(one, other)).get(), span + 1); };
    float white = 0;
    pixGetRankValueMasked(paper, nullptr, 0, 0, 1, 0.9f, &white, nullptr);
    const int coloured = static_cast<int>(white) * 3 / 4;
    const PixOwner tinted = below(cells.means.get(), coloured);
    const PixOwner ground = owned(pixSeedfillBinary(nullptr, below(paper, coloured).get(), tinted.get(), 8));
    const PixOwner filled = owned(pixDilateBrick(nullptr, ground.get(), banner_reach - 2, banner_reach - 2));
    const PixOwner edges = owned(pixErodeBrick(nullptr, filled.get(), banner_reach + 2, banner_reach + 2));
    l_int32 count = 0;
    pixCountPixels(edges.get(), &count, nullptr);
    if (count < least_light_cells) return false;
    const PixOwner even = alike(cells.lightest.get(), cells.darkest.get(), even_span);
    pixAnd(even.get(), even.get(), tinted.get());
    const PixOwner stretches = owned(pixErodeBrick(nullptr, even.get(), 5, 1));
    pixAnd(edges.get(), edges.get(), owned(pixDilateBrick(nullptr, stretches.get(), banner_reach, banner_reach)).get());
    pixAnd(edges.get(), edges.get(), below(cells.darkest.get(), coloured).get());
    pixSubtract(edges.get(), edges.get(), below(cells.lightest.get(), static_cast<int>(white) * 7 / 8).get());
    const PixOwner colour = owned(pixOpenGray(cells.means.get(), banner_reach, banner_reach));
    pixAnd(edges.get(), edges.get(), alike(cells.darkest.get(), colour.get(), ground_tolerance).get());
    pixCountPixels(edges.get(), &count, nullptr);
    return count >= least_light_cells;
}

PixOwner paper_of(Pix *means) {
    const int side = std::max(least_closing, std::max(pixGetWidth(means), pixGetHeight(means)) / closing_share) | 1;
    // Leptonica's own border is black, which would darken the paper along the edges.
    const PixOwner framed = owned(pixAddContinuedBorder(means, side, side, side, side));
    const PixOwner closed = owned(pixCloseGray(framed.get(), side, side));
    return owned(pixRemoveBorder(closed.get(), side));
}

// The paper under one row of the small copy, and the gain that makes it white, for each byte of a row of the page.
struct PaperRow {
    std::vector<float> level, gain;

    PaperRow(Pix *paper, int y, int byte_count) : level(byte_count), gain(byte_count) {
        const int last = pixGetWidth(paper) - 1;
        const uint8_t *samples = bytes_of(paper, std::clamp(y, 0, pixGetHeight(paper) - 1));
        for (int x = 0; x < byte_count; x++) {
            const int place = std::max(x - reduction / 2, 0);
            const float left = samples[std::min(place / reduction, last) ^ byte_order];
            const float right = samples[std::min(place / reduction + 1, last) ^ byte_order];
            level[x ^ byte_order] = left + (right - left) * static_cast<float>(place % reduction) / reduction;
        }
        for (int x = 0; x < byte_count; x++) gain[x] = 255 / std::max(level[x], darkest_paper);
    }
};

}  // namespace

PixOwner ocr::flattened(Pix *page, bool &has_light_letters) {
    has_light_letters = false;
    if (pixGetDepth(page) == 1 && pixGetColormap(page) == nullptr) return owned(pixClone(page));
    PixOwner grey = grey_copy(page);
    // Tesseract treats what was a PNG differently.
    pixSetInputFormat(grey.get(), IFF_UNKNOWN);
    if (std::min(pixGetWidth(page), pixGetHeight(page)) < 2 * reduction) return grey;
    const Cells cells(grey.get());
    const PixOwner paper = paper_of(cells.means.get());
    has_light_letters = has_light_strokes(cells, paper.get()) || has_banner(cells, paper.get());
    const int byte_count = 4 * pixGetWpl(grey.get());
    PaperRow above(paper.get(), 0, byte_count), below = above;
    for (int y = 0; y < pixGetHeight(page); y++) {
        const int step = (y + reduction / 2) % reduction;
        if (step == 0) {
            above = std::move(below);
            below = PaperRow(paper.get(), y / reduction + 1, byte_count);
        }
        const float share = static_cast<float>(step) / reduction;
        uint8_t *__restrict pixels = bytes_of(grey.get(), y);
        const float *__restrict level = above.level.data(), *__restrict next_level = below.level.data();
        const float *__restrict gain = above.gain.data(), *__restrict next_gain = below.gain.data();
        for (int x = 0; x < byte_count; x++) {
            const float ink = (level[x] + share * (next_level[x] - level[x]) - pixels[x]) * (gain[x] + share * (next_gain[x] - gain[x]));
            pixels[x] = static_cast<uint8_t>(255 - std::clamp(static_cast<int>(ink), 0, 255));
        }
    }
    return grey;
}
