// Random pages, and the loop that calls a function first with the engine switched off and then with it.

#pragma once

#include <dlfcn.h>
#include <leptonica/allheaders.h>

#include <memory>
#include <random>

#include "fast_engine.h"

// Null if the library does not export it.
template <typename Function>
Function *library_function(const char *name) {
    return reinterpret_cast<Function *>(dlsym(RTLD_DEFAULT, name));
}

struct PixDeleter {
    void operator()(Pix *page) const { pixDestroy(&page); }
};
using Page = std::unique_ptr<Pix, PixDeleter>;

class Source {
public:
    explicit Source(unsigned seed) : numbers_(seed) {}

    int number(int first, int last) { return std::uniform_int_distribution<int>(first, last)(numbers_); }

    // Rectangles and lines in black and white on each other, some of them with specks.
    Page page(int limit) {
        Page page(pixCreate(number(1, limit), number(1, limit), 1));
        const int width = pixGetWidth(page.get()), height = pixGetHeight(page.get());
        for (int count = number(0, 30); count > 0; count--) {
            const bool is_thin = number(0, 1) == 0;
            const int x = number(-5, width), y = number(-5, height);
            const int long_side = number(1, limit), short_side = is_thin ? number(1, 8) : number(1, limit);
            const bool is_wide = number(0, 1) == 0;
            pixRasterop(page.get(), x, y, is_wide ? long_side : short_side, is_wide ? short_side : long_side,
                number(0, 3) == 0 ? PIX_CLR : PIX_SET, nullptr, 0, 0);
        }
        for (int count = number(0, 3) == 0 ? number(0, width * height / 8) : 0; count > 0; count--)
            pixSetPixel(page.get(), number(0, width - 1), number(0, height - 1), number(0, 1));
        return page;
    }

    // A black page with a few small holes.
    Page blot() {
        Page page(pixCreate(number(1000, 1300), number(450, 600), 1));
        pixSetAll(page.get());
        for (int count = number(0, 2); count > 0; count--)
            pixRasterop(page.get(), number(0, 1300), number(0, 600), number(1, 9), number(1, 9), PIX_CLR, nullptr, 0, 0);
        return page;
    }

    // A few pixels, and corridors between walls in the mask: the longer they are, the more often the page is gone over.
    Page seeds(Pix *mask) {
        Page seeds(pixCreateTemplate(mask));
        const int width = pixGetWidth(mask), height = pixGetHeight(mask), gap = number(1, 5);
        for (int x = gap, i = 0; x < width; x += gap + 1, i++) {
            pixRasterop(mask, x - gap, 0, gap, height, PIX_SET, nullptr, 0, 0);
            pixRasterop(mask, x, i % 2 == 0 ? 0 : gap, 1, height - gap, PIX_CLR, nullptr, 0, 0);
        }
        pixSetPixel(seeds.get(), number(0, width - 1), number(0, height - 1), 1);
        return seeds;
    }

private:
    std::mt19937 numbers_;
};

inline bool is_equal(const Page &one, const Page &other) {
    int is_same = one == nullptr && other == nullptr;
    if (one != nullptr && other != nullptr && pixGetDepth(one.get()) == pixGetDepth(other.get()))
        pixEqual(one.get(), other.get(), &is_same);
    return is_same != 0;
}

template <typename Value>
bool is_equal(const Value &one, const Value &other) {
    return one == other;
}

// Counts the rounds in which what a function returns depends on who does the work.
template <typename Round>
int differences(unsigned seed, int rounds, Round round) {
    Source source(seed);
    int count = 0;
    for (int i = 0; i < rounds; i++) {
        const auto run = round(source);
        fast::use(false);
        const auto expected = run();
        fast::use(true);
        const auto found = run();
        fast::use(false);
        count += !is_equal(expected, found);
    }
    return count;
}
