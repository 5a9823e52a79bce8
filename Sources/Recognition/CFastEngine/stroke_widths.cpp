// How wide the strokes of a blob are.
//
// The library computes for every pixel how far the nearest white one is, and looks for the ridges of that landscape.
// Here a level of it is a bitmap, made from the one below by taking away its edge: all pixels of a row are worked on at
// once, and a letter has a few levels only.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Blob;
using library::Image;

// Widths from 0 to `last`, which also stands for all that is more.
class Widths {
public:
    explicit Widths(int last) : counts_(last + 1) {}

    void add(int width, int count) {
        counts_[std::min<size_t>(width, counts_.size() - 1)] += count;
        total_ += count;
    }

    int total() const { return total_; }

    // Between whole widths, as the library places it.
    double median() const {
        if (total_ == 0) return 0;
        const double wanted = std::max(0.5 * total_, 1.0);
        int sum = 0;
        size_t end = 0;
        while (end < counts_.size() && sum < wanted) sum += counts_[end++];
        return static_cast<int>(end) - (sum - wanted) / counts_[end - 1];
    }

private:
    std::vector<int> counts_;
    int total_ = 0;
};

// Bitmaps of a blob: 64 pixels a word, the leftmost highest. Each has a word before every row, one row above and two
// below, which are outside the blob.
class Levels {
public:
    Levels(Pix *page, int left, int top, int width, int height)
        : stride_((width + 63) / 64 + 1), size_((height + 3) * stride_ + 1), bits_(4 * size_), is_asleep_(size_) {
        std::fill_n(outside_, size_, ~uint64_t{0});
        const int words_per_row = pixGetWpl(page);
        for (int y = 0; y < height; y++) {
            const uint32_t *row = pixGetData(page) + static_cast<ptrdiff_t>(top + y) * words_per_row;
            const auto word = [&](int i) { return uint64_t{i < words_per_row ? row[i] : 0}; };
            for (int i = 0; i < stride_ - 1; i++) {
                const int start = left / 32 + 2 * i, shift = left % 32, rest = width - 64 * i;
                uint64_t pixels = word(start) << 32 | word(start + 1);
                if (shift != 0) pixels = pixels << shift | word(start + 2) >> (32 - shift);
                const uint64_t beyond = rest < 64 ? ~uint64_t{0} >> rest : 0;
                const int place = (y + 1) * stride_ + 1 + i;
                outside_[place] = beyond;
                black_[place] = pixels & ~beyond;
            }
        }
        std::copy_n(outside_, size_, alike_);
        for (int i = stride_; i < size_ - 2 * stride_; i++) {
            if (black_[i] == 0) continue;
            is_asleep_[i] = (black_[i] & black_[i - 1] & black_[i + 1] & black_[i - stride_] & black_[i + stride_]) == full;
            if (is_asleep_[i]) {
                has_sleepers_ = true;
            } else {
                places_.push_back(i);
            }
        }
    }

    // Adds the ridges of all levels, a level being its pixels' distance from white. A ridge is a pixel, or two of the
    // same level, between lower ones, in a row or a column; its neighbours to both sides of that line are as high as
    // itself. The library has no number for a level above 255.
    [[gnu::always_inline]] void measure(Widths &horizontal, Widths &vertical) {
        for (int level = 1; !places_.empty(); level++) {
            const uint64_t may_climb = level < UINT8_MAX ? ~uint64_t{0} : 0;
            // All remaining pixels belong to the last level, also those of sleeping words.
            for (int i = 0; may_climb == 0 && i < size_; i++)
                if (std::exchange(is_asleep_[i], 0) != 0) places_.push_back(i);
            for (int i : places_) {
                inner_[i] = black_[i] & black_[i - stride_] & black_[i + stride_];
                inner_[i] &= to_right(black_, i) & to_left(black_, i) & may_climb;
                alike_[i] = (black_[i] & ~inner_[i]) | outside_[i];
            }
            int single_columns = 0, double_columns = 0, single_rows = 0, double_rows = 0;
            for (int i : places_) {
                const uint64_t here = black_[i] & ~inner_[i];
                if (here == 0) continue;
                const uint64_t columns = here & ~to_right(black_, i) & alike_[i - stride_] & alike_[i + stride_];
                if (columns != 0) {
                    single_columns += __builtin_popcountll(columns & lower_left(i, 1));
                    double_columns += __builtin_popcountll(columns & to_left(alike_, i) & lower_left(i, 2));
                }
                const uint64_t rows = here & ~black_[i - stride_] & to_right(alike_, i) & to_left(alike_, i);
                if (rows != 0) {
                    single_rows += __builtin_popcountll(rows & lower(i + stride_));
                    double_rows += __builtin_popcountll(rows & alike_[i + stride_] & lower(i + 2 * stride_));
                }
            }
            horizontal.add(2 * level - 1, single_columns);
            horizontal.add(2 * level, double_columns);
            vertical.add(2 * level - 1, single_rows);
            vertical.add(2 * level, double_rows);
            climb();
        }
    }

private:
    // What lies left or right of each pixel of a word.
    static uint64_t to_right(const uint64_t *bits, int i) { return bits[i] >> 1 | bits[i - 1] << 63; }
    static uint64_t to_left(const uint64_t *bits, int i, int step = 1) {
        return bits[i] << step | bits[i + 1] >> (64 - step);
    }

    uint64_t lower(int i) const { return ~(black_[i] | outside_[i]); }
    uint64_t lower_left(int i, int step) const {
        return ~(to_left(black_, i, step) | to_left(outside_, i, step));
    }

    // Goes on to the next level, which has pixels only where this one has.
    void climb() {
        size_t count = 0;
        cracked_.clear();
        for (int i : places_) {
            if (has_sleepers_ && black_[i] == full && inner_[i] != full) cracked_.push_back(i);
            black_[i] = inner_[i];
            if (black_[i] != 0) {
                places_[count++] = i;
            } else {
                alike_[i] = outside_[i];
            }
        }
        places_.resize(count);
        for (int i : cracked_) {
            for (int neighbour : {i - stride_, i - 1, i + 1, i + stride_})
                if (std::exchange(is_asleep_[neighbour], 0) != 0) places_.push_back(neighbour);
        }
    }

    static constexpr uint64_t full = ~uint64_t{0};
    const int stride_, size_;
    std::vector<uint64_t> bits_;
    uint64_t *const black_ = bits_.data();  // of this level or a higher one
    uint64_t *const inner_ = black_ + size_;  // of a higher one
    uint64_t *const alike_ = inner_ + size_;  // of this level, or outside
    uint64_t *const outside_ = alike_ + size_;
    std::vector<int> places_;  // of the words that have any and are awake
    // Nothing happens in a full word between full words, until one of these has lost a pixel.
    std::vector<uint8_t> is_asleep_;
    std::vector<int> cracked_;
    bool has_sleepers_ = false;
};

#if defined(__x86_64__)
[[gnu::target("popcnt")]] void measure_by_instruction(Levels &levels, Widths &horizontal, Widths &vertical) {
    levels.measure(horizontal, vertical);
}
#endif

void measure(Levels &&levels, Widths &horizontal, Widths &vertical) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("popcnt")) return measure_by_instruction(levels, horizontal, vertical);
#endif
    levels.measure(horizontal, vertical);
}

void set_stroke_widths(Image page, Blob *blob) {
    const int left = blob->bounds.left, top = pixGetHeight(page.pixels) - blob->bounds.top;
    const int width = blob->bounds.right - left, height = blob->bounds.top - blob->bounds.bottom;
    const bool is_within = left >= 0 && top >= 0 && width > 0 && height > 0 &&
                           left + width <= pixGetWidth(page.pixels) && top + height <= pixGetHeight(page.pixels);
    if (!is_within) return original<set_stroke_widths>(page, blob);
    Widths horizontal(width), vertical(height);
    measure(Levels(page.pixels, left, top, width, height), horizontal, vertical);

    const int enough = (width + height) / 4;
    const bool has_vertical = vertical.total() >= enough;
    blob->horizontal_stroke = 0;
    blob->vertical_stroke = 0;
    if (horizontal.total() >= enough) {
        blob->horizontal_stroke = horizontal.median();
        if (has_vertical) blob->vertical_stroke = vertical.median();
    } else if (has_vertical || vertical.total() > horizontal.total()) {
        blob->vertical_stroke = vertical.median();
    } else if (horizontal.total() > 2) {
        blob->horizontal_stroke = horizontal.median();
    }
}

const ReplacedUntilRevised<set_stroke_widths> replaced_set_stroke_widths(
    "_ZN9tesseract18SetBlobStrokeWidthENS_5ImageEPNS_8BLOBNBOXE");

}  // namespace

}  // namespace fast
