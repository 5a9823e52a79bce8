// Growing seeds to all that is connected with them.
//
// Leptonica goes over the whole page, down and up, until nothing changes. Most rows are done after the first time, and
// here only those are gone over again that have changed since, or whose neighbour has. Each of the others would come
// out as it is, so that the page has the same pixels after every round: the library gives up after 40 of them.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "detour.h"

namespace fast {

namespace {

constexpr int round_limit = 40;

// All of `mask` that is connected with `word`, a part of it.
uint32_t spread(uint32_t word, uint32_t mask) {
    // The sum carries each lowest pixel on to the end of its run.
    const auto sum = static_cast<uint32_t>(uint64_t{mask} + word);
    word |= (mask ^ sum) & mask;
    for (;;) {
        const uint32_t next = word | (word >> 1 & mask);
        if (next == word) return word;
        word = next;
    }
}

class Filling {
public:
    Filling(Pix *seeds, Pix *mask, bool has_diagonals)
        : words_(pixGetData(seeds)), mask_(pixGetData(mask)), words_per_row_(pixGetWpl(seeds)),
          mask_words_per_row_(pixGetWpl(mask)), width_(std::min(words_per_row_, mask_words_per_row_)),
          height_(std::min(pixGetHeight(seeds), pixGetHeight(mask))), has_diagonals_(has_diagonals),
          changed_(height_, 1), filled_{std::vector<int>(height_), std::vector<int>(height_)}, white_(width_) {}

    void run() {
        for (int round = 0; round < round_limit; round++) {
            const int start = time_;
            for (int y = 0; y < height_; y++) fill<1>(y);
            for (int y = height_ - 1; y >= 0; y--) fill<-1>(y);
            if (std::all_of(changed_.begin(), changed_.end(), [=](int time) { return time <= start; })) break;
        }
    }

private:
    uint32_t *row(int y) { return words_ + static_cast<std::ptrdiff_t>(y) * words_per_row_; }

    // Fills a row from the one before it, in a direction: down and to the right, or up and to the left.
    template <int direction>
    void fill(int y) {
        const int before = y - direction;
        const bool has_before = before >= 0 && before < height_;
        int &filled = filled_[direction > 0][y];
        if (changed_[y] <= filled && (!has_before || changed_[before] <= filled)) return;
        filled = ++time_;

        uint32_t *const seeds = row(y);
        const uint32_t *const mask = mask_ + static_cast<std::ptrdiff_t>(y) * mask_words_per_row_;
        const uint32_t *const near = has_before ? row(before) : white_.data();
        uint32_t last = 0, difference = 0;
        for (int i = direction > 0 ? 0 : width_ - 1; i >= 0 && i < width_; i += direction) {
            uint32_t word = 0;
            if (mask[i] != 0) {
                word = seeds[i] | near[i] | (direction > 0 ? last << 31 : last >> 31);
                if (has_diagonals_) {
                    word |= near[i] << 1 | near[i] >> 1;
                    if (i > 0) word |= near[i - 1] << 31;
                    if (i < width_ - 1) word |= near[i + 1] >> 31;
                }
                word &= mask[i];
                if (word != 0 && word != mask[i]) word = spread(word, mask[i]);
            }
            difference |= word ^ seeds[i];
            seeds[i] = last = word;
        }
        if (difference != 0) changed_[y] = time_;
    }

    uint32_t *const words_;
    const uint32_t *const mask_;
    const int words_per_row_, mask_words_per_row_, width_, height_;
    const bool has_diagonals_;
    // When each row was last changed, and last filled in either direction.
    int time_ = 1;
    std::vector<int> changed_, filled_[2];
    const std::vector<uint32_t> white_;
};

Pix *fill_seeds(Pix *destination, Pix *seeds, Pix *mask, int connectivity) {
    if (seeds == nullptr || mask == nullptr || pixGetDepth(seeds) != 1 || pixGetDepth(mask) != 1 ||
        (connectivity != 4 && connectivity != 8))
        return original<fill_seeds>(destination, seeds, mask, connectivity);
    destination = pixCopy(destination, seeds);
    if (destination == nullptr) return nullptr;
    pixSetPadBits(destination, 0);
    pixSetPadBits(mask, 0);
    Filling(destination, mask, connectivity == 8).run();
    return destination;
}

const Replaced<fill_seeds> replaced_fill_seeds("pixSeedfillBinary");

}  // namespace

}  // namespace fast
