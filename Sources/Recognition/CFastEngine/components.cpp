// Erasing what is connected with a pixel.
//
// Leptonica does it pixel by pixel; here whole runs of a row are found and erased by the word.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "detour.h"

namespace fast {

namespace {

struct Run {
    int first, last, y;
};

class Eraser {
public:
    explicit Eraser(Pix *page)
        : words_(pixGetData(page)), words_per_row_(pixGetWpl(page)), width_(pixGetWidth(page)),
          height_(pixGetHeight(page)) {}

    // The box around all that was connected with a black pixel, also by corners.
    Box *erase(int x, int y) {
        take_run(x, y);
        while (!runs_.empty()) {
            const Run run = runs_.back();
            runs_.pop_back();
            look_beside(run, run.y - 1);
            look_beside(run, run.y + 1);
        }
        return boxCreate(left_, top_, right_ - left_ + 1, bottom_ - top_ + 1);
    }

private:
    uint32_t *row(int y) const { return words_ + static_cast<ptrdiff_t>(y) * words_per_row_; }

    void look_beside(const Run &run, int y) {
        if (y < 0 || y >= height_) return;
        const int last = std::min(run.last + 1, width_ - 1);
        for (int x = std::max(run.first - 1, 0); (x = next(y, x, 0)) <= last;) x = take_run(x, y) + 1;
    }

    // The first pixel from `x` on that is black, or white where `inverted` has all bits; the width if there is none.
    int next(int y, int x, uint32_t inverted) const {
        if (x >= width_) return width_;
        int word = x / 32;
        uint32_t found = (row(y)[word] ^ inverted) & ~uint32_t{0} >> x % 32;
        while (found == 0) {
            if (++word * 32 >= width_) return width_;
            found = row(y)[word] ^ inverted;
        }
        return std::min(word * 32 + __builtin_clz(found), width_);
    }

    // The last white pixel before `x`, or -1.
    int white_before(int y, int x) const {
        int word = x / 32;
        uint32_t found = ~row(y)[word] & ~(~uint32_t{0} >> x % 32);
        while (found == 0) {
            if (--word < 0) return -1;
            found = ~row(y)[word];
        }
        return word * 32 + 31 - __builtin_ctz(found);
    }

    // Erases the run that has this pixel, and returns where it ended.
    int take_run(int x, int y) {
        const Run run = {white_before(y, x) + 1, next(y, x, ~uint32_t{0}) - 1, y};
        uint32_t *const words = row(y);
        const int first = run.first / 32, last = run.last / 32;
        const uint32_t before = ~(~uint32_t{0} >> run.first % 32);
        const uint32_t behind = (uint32_t{1} << (31 - run.last % 32)) - 1;
        if (first == last) {
            words[first] &= before | behind;
        } else {
            words[first] &= before;
            std::fill(words + first + 1, words + last, 0);
            words[last] &= behind;
        }
        left_ = std::min(left_, run.first);
        right_ = std::max(right_, run.last);
        top_ = std::min(top_, y);
        bottom_ = std::max(bottom_, y);
        runs_.push_back(run);
        return run.last;
    }

    uint32_t *const words_;
    const int words_per_row_, width_, height_;
    std::vector<Run> runs_;
    int left_ = INT32_MAX, top_ = INT32_MAX, right_ = 0, bottom_ = 0;
};

Box *erase_component(Pix *page, L_Stack *stack, int x, int y) {
    l_uint32 pixel = 0;
    if (page == nullptr || pixGetDepth(page) != 1 || pixGetPixel(page, x, y, &pixel) != 0 || pixel == 0)
        return original<erase_component>(page, stack, x, y);
    return Eraser(page).erase(x, y);
}

const Replaced<erase_component> replaced_erase_component("pixSeedfill8BB");

}  // namespace

}  // namespace fast
