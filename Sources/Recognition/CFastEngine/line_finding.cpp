// Opening and closing a black-and-white page with a brick, as the search for ruled lines does.
//
// Leptonica shifts the whole page once for each pixel of the brick's sides. A row that is joined with itself, shifted
// by n, has what 2n shifts bring: a few steps instead of hundreds, and those in a row go on in the processor's nearest
// memory. Beyond the edges nothing is black, as in leptonica.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "detour.h"

namespace fast {

namespace {

// What a pixel is joined with: itself and so many to its left and right, or above and below.
struct Reach {
    int before, after;
};

enum class Join { all, any };  // black where all of them are, or any

template <Join join>
uint32_t joined(uint32_t one, uint32_t other) {
    return join == Join::all ? one & other : one | other;
}

// A page of one bit a pixel, the leftmost in the highest bit of the first word.
class Page {
public:
    explicit Page(Pix *page)
        : words_(pixGetData(page)), words_per_row_(pixGetWpl(page)), width_(pixGetWidth(page)),
          height_(pixGetHeight(page)), copy_(3 * words_per_row_ + 2) {}

    template <Join join>
    void join_rows(Reach reach) {
        reach = {std::min(reach.before, width_), std::min(reach.after, width_)};
        for (int y = 0; y < height_; y++) {
            uint32_t *const row = this->row(y);
            // A long run has whole words in it, which text seldom has.
            const bool is_long = join == Join::all && reach.before + reach.after >= 62;
            if (!(is_long ? has_black_word(row) : has_black(row))) {
                std::fill(row, row + words_per_row_, 0);
                continue;
            }
            for (int done = 0; done < reach.after;) {
                const int step = std::min(done + 1, reach.after - done);
                join_after<join>(row, step);
                done += step;
            }
            for (int done = 0; done < reach.before;) {
                const int step = std::min(done + 1, reach.before - done);
                join_before<join>(row, step);
                done += step;
            }
            // Nothing is black behind the last pixel.
            row[words_per_row_ - 1] &= ~uint32_t{0} << (31 - (width_ - 1) % 32);
        }
    }

    template <Join join>
    void join_columns(Reach reach) {
        if (reach.before == 0 && reach.after == 0) return;
        // Little of a page is taller than a few steps, so most rows are soon white, and then need no work.
        std::vector<uint8_t> is_white(height_);
        for (int y = 0; y < height_; y++) is_white[y] = !has_black(row(y));
        const auto join_with = [&](int y, int other) {
            if (join == Join::all && is_white[y]) return;
            if (other >= 0 && other < height_ && !is_white[other]) {
                is_white[y] = !join_row<join>(row(y), row(other));
            } else if (join == Join::all) {
                std::fill_n(row(y), words_per_row_, 0);
                is_white[y] = true;
            }
        };
        for (int done = 0; done < reach.after;) {
            const int step = std::min(done + 1, reach.after - done);
            for (int y = 0; y < height_; y++) join_with(y, y + step);
            done += step;
        }
        for (int done = 0; done < reach.before;) {
            const int step = std::min(done + 1, reach.before - done);
            for (int y = height_ - 1; y >= 0; y--) join_with(y, y - step);
            done += step;
        }
    }

private:
    uint32_t *row(int y) { return words_ + static_cast<std::ptrdiff_t>(y) * words_per_row_; }

    bool has_black(const uint32_t *row) const {
        uint32_t black = 0;
        for (int i = 0; i < words_per_row_; i++) black |= row[i];
        return black != 0;
    }
    bool has_black_word(const uint32_t *row) const {
        bool is_found = false;
        for (int i = 0; i < words_per_row_; i++) is_found |= row[i] == ~uint32_t{0};
        return is_found;
    }

    // Says whether the row has any black then.
    template <Join join>
    bool join_row(uint32_t *row, const uint32_t *other) {
        uint32_t black = 0;
        for (int i = 0, count = words_per_row_; i < count; i++) black |= row[i] = joined<join>(row[i], other[i]);
        return black != 0;
    }

    // With the pixels `step` places on, or back. The copy has white on both sides.
    template <Join join>
    void join_after(uint32_t *row, int step) {
        std::copy(row, row + words_per_row_, copy_.begin() + words_per_row_ + 1);
        const uint32_t *const from = copy_.data() + words_per_row_ + 1 + step / 32;
        const int shift = step % 32;
        for (int i = 0, count = words_per_row_; i < count; i++)
            row[i] = joined<join>(row[i], from[i] << shift | from[i + 1] >> 1 >> (31 - shift));
    }
    template <Join join>
    void join_before(uint32_t *row, int step) {
        std::copy(row, row + words_per_row_, copy_.begin() + words_per_row_ + 1);
        const uint32_t *const from = copy_.data() + words_per_row_ + 1 - step / 32;
        const int shift = step % 32;
        for (int i = 0, count = words_per_row_; i < count; i++)
            row[i] = joined<join>(row[i], from[i] >> shift | from[i - 1] << 1 << (31 - shift));
    }

    uint32_t *const words_;
    const int words_per_row_, width_, height_;
    std::vector<uint32_t> copy_;
};

// A copy to work on. Nothing where the library has more to do than that, or an error to tell.
Pix *copy_for_brick(Pix *destination, Pix *source, int width, int height) {
    if (destination != nullptr || source == nullptr || pixGetDepth(source) != 1 || width < 1 || height < 1 ||
        (width == 1 && height == 1))
        return nullptr;
    Pix *copy = pixCopy(nullptr, source);
    if (copy != nullptr) pixSetPadBits(copy, 0);
    return copy;
}

// The middle of a brick of even size is right of its centre, and below it.
Reach before_middle(int size) { return {size / 2, size - 1 - size / 2}; }
Reach mirrored(Reach reach) { return {reach.after, reach.before}; }

Pix *open_brick(Pix *destination, Pix *source, int width, int height) {
    Pix *opened = copy_for_brick(destination, source, width, height);
    if (opened == nullptr) return original<open_brick>(destination, source, width, height);
    Page page(opened);
    page.join_rows<Join::all>({0, width - 1});
    page.join_columns<Join::all>({0, height - 1});
    page.join_rows<Join::any>({width - 1, 0});
    page.join_columns<Join::any>({height - 1, 0});
    return opened;
}

Pix *close_brick(Pix *destination, Pix *source, int width, int height) {
    Pix *closed = copy_for_brick(destination, source, width, height);
    if (closed == nullptr) return original<close_brick>(destination, source, width, height);
    Page page(closed);
    page.join_rows<Join::any>(mirrored(before_middle(width)));
    page.join_columns<Join::any>(mirrored(before_middle(height)));
    page.join_rows<Join::all>(before_middle(width));
    page.join_columns<Join::all>(before_middle(height));
    return closed;
}

Pix *erode_brick(Pix *destination, Pix *source, int width, int height) {
    Pix *eroded = copy_for_brick(destination, source, width, height);
    if (eroded == nullptr) return original<erode_brick>(destination, source, width, height);
    Page page(eroded);
    page.join_rows<Join::all>(before_middle(width));
    page.join_columns<Join::all>(before_middle(height));
    return eroded;
}

const Replaced<open_brick> replaced_open_brick("pixOpenBrick");
const Replaced<close_brick> replaced_close_brick("pixCloseBrick");
const Replaced<erode_brick> replaced_erode_brick("pixErodeBrick");

}  // namespace

}  // namespace fast
