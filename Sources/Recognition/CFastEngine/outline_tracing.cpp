// Following the edges between black and white.
//
// The library goes through every pixel of the page. Almost all of them are like their neighbours, and comparing rows of
// bits finds the others. What happens at those is the library's: outlines must begin and end at the same places.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Corner;
using library::Image;
using library::Region;

// A step along the side of a pixel, in a ring of them; until the ring is closed, its ends know each other.
struct Step {
    int16_t x, y;  // where it begins
    int8_t across, up, direction;
    Step *previous, *next;
    // Not of the library: how long the line is, at both of its ends.
    int length = 1;
};

static_assert(offsetof(Step, next) == 16);

const Borrowed<void(Step *, void *)> complete_outline(
    "_ZN9tesseract13complete_edgeEPNS_9CRACKEDGEEPNS_12C_OUTLINE_ITE");

// The library walks around every outline to see whether it is closed and neither too short nor too long. Here that is known.
constexpr int least_length = 8, greatest_length = 16000, accepted = 3;

thread_local const Step *checked_outline = nullptr;

int check_outline(Step *start) { return start == checked_outline ? accepted : original<check_outline>(start); }

// Finds the box and the length of a ring, and makes the leftmost of its highest corners the start; without branches, which
// would be mispredicted at most turns.
int16_t survey(Step *&start, library::Point &least, library::Point &greatest) {
    Step *step = start, *highest = start;
    int left = INT16_MAX, bottom = INT16_MAX, right = INT16_MIN, length = 0;
    int64_t best_rank = INT64_MIN;
    do {
        const int64_t rank = int64_t{step->y} * 0x10000 - step->x;
        highest = rank > best_rank ? step : highest;
        best_rank = std::max(best_rank, rank);
        left = std::min<int>(left, step->x);
        right = std::max<int>(right, step->x);
        bottom = std::min<int>(bottom, step->y);
        length++;
        step = step->next;
    } while (step != start);
    start = highest;
    least = {static_cast<int16_t>(left), static_cast<int16_t>(bottom)};
    greatest = {static_cast<int16_t>(right), highest->y};
    return static_cast<int16_t>(length);
}

constexpr int white = 1, black = 0;

class Tracer {
public:
    Tracer(int width, void *outlines) : outlines_(outlines), sides_(width + 1) {}

    // The row at height `y` and the one above it, the leftmost pixel in the highest bit; a black pixel is 1. Both have
    // a white pixel behind the last one.
    void trace_row(int y, const uint32_t *row, const uint32_t *above, int words) {
        Step *current = nullptr;  // along the upper side of the pixel before
        uint32_t last = 0, last_above = 0;
        for (int i = 0; i < words; i++) {
            const uint32_t before = row[i] >> 1 | last << 31, before_above = above[i] >> 1 | last_above << 31;
            last = row[i];
            last_above = above[i];
            uint32_t edges = (row[i] ^ before) | (above[i] ^ before_above) | (row[i] ^ above[i]);
            while (edges != 0) {
                const int place = __builtin_clz(edges);
                const uint32_t bit = uint32_t{1} << (31 - place);
                edges ^= bit;
                const auto colour = [&](uint32_t pixels) { return (pixels & bit) != 0 ? black : white; };
                current = trace(i * 32 + place, y, colour(row[i]), colour(before), colour(above[i]), current);
            }
        }
    }

private:
    // The pixel at (x, y), which is unlike the one before it or above it, or has such neighbours above. Returns the
    // step along its upper side.
    Step *trace(int x, int y, int colour, int before, int above, Step *current) {
        Step *&side = sides_[x];
        const int change = colour - before, change_above = above - colour;
        if (side == nullptr) {
            if (change != 0) side = current = add_vertical(change, current, x, y);
            return change_above != 0 ? add_horizontal(change_above, current, x, y) : nullptr;
        }
        if (change == 0) {
            Step *const from_above = side;
            side = nullptr;
            if (change_above != 0) return add_horizontal(change_above, from_above, x, y);
            join(current, from_above);
            return nullptr;
        }
        if (change_above == 0) {
            side = add_vertical(change, side, x, y);
            return current;
        }
        // Four pixels like a chessboard: black ones are connected.
        if (colour == white) {
            join(current, side);
            current = add_horizontal(change_above, nullptr, x, y);
            side = add_vertical(change, current, x, y);
            return current;
        }
        Step *const next = add_horizontal(change_above, side, x, y);
        side = add_vertical(change, current, x, y);
        return next;
    }

    Step *add_horizontal(int sign, Step *end, int x, int y) {
        return add(sign > 0 ? Step{int16_t(x + 1), int16_t(y + 1), -1, 0, 0, nullptr, nullptr}
                            : Step{int16_t(x), int16_t(y + 1), 1, 0, 2, nullptr, nullptr}, end);
    }

    Step *add_vertical(int sign, Step *end, int x, int y) {
        return add(sign > 0 ? Step{int16_t(x), int16_t(y), 0, 1, 3, nullptr, nullptr}
                            : Step{int16_t(x), int16_t(y + 1), 0, -1, 1, nullptr, nullptr}, end);
    }

    static bool leads_to(const Step &step, const Step &next) {
        return step.x + step.across == next.x && step.y + step.up == next.y;
    }

    // Adds a step to an end of a line, or begins one.
    Step *add(const Step &values, Step *end) {
        Step *step = free_;
        if (step != nullptr) {
            free_ = step->next;
        } else {
            step = &steps_.emplace_back();
        }
        *step = values;
        if (end == nullptr) {
            step->previous = step->next = step;
        } else if (leads_to(*step, *end)) {
            step->previous = end->previous;
            step->next = end;
            step->previous->next = end->previous = step;
            step->length = step->previous->length = end->length + 1;
        } else {
            step->next = end->next;
            step->previous = end;
            step->next->previous = end->next = step;
            step->length = step->next->length = end->length + 1;
        }
        return step;
    }

    // Joins two ends, and hands over the outline if they are those of one line.
    void join(Step *one, Step *other) {
        if (!leads_to(*one, *other)) std::swap(one, other);
        if (one->next == other) {
            checked_outline = one;
            if (one->length >= least_length && one->length <= greatest_length) complete_outline(one, outlines_);
            checked_outline = nullptr;
            one->previous->next = free_;
            free_ = one;
        } else {
            other->previous->length = one->next->length = one->length + other->length;
            other->previous->next = one->next;
            one->next->previous = other->previous;
            one->next = other;
            other->previous = one;
        }
    }

    void *const outlines_;
    std::vector<Step *> sides_;  // the step along the left side of each pixel in the row before
    std::deque<Step> steps_;
    Step *free_ = nullptr;
};

// Whether the first piece of a side goes from the bottom of the page to its top.
bool is_upright(const Corner *last, int x, int height) {
    if (last == nullptr) return false;
    const Corner *first = last->next;
    return first->x == x && first->y == 0 && first->next->y == height;
}

void trace_outlines(Image page, Region *region, void *outlines) {
    const int width = pixGetWidth(page.pixels), height = pixGetHeight(page.pixels);
    const bool is_whole_page = region->polygon == nullptr && region->bounds.left == 0 && region->bounds.bottom == 0 &&
                               region->bounds.right == width && region->bounds.top == height &&
                               is_upright(region->last_on_left, 0, height) &&
                               is_upright(region->last_on_right, width, height);
    if (!is_whole_page) return original<trace_outlines>(page, region, outlines);

    const int words = width / 32 + 1;
    std::vector<uint32_t> above(words), row(words);
    Tracer tracer(width, outlines);
    for (int y = height - 1; y >= -1; y--) {
        std::fill(row.begin(), row.end(), 0);
        if (y >= 0) {
            const uint32_t *pixels =
                pixGetData(page.pixels) + static_cast<std::ptrdiff_t>(height - 1 - y) * pixGetWpl(page.pixels);
            std::copy(pixels, pixels + (width + 31) / 32, row.begin());
            row.back() &= ~(~uint32_t{0} >> width % 32);
        }
        tracer.trace_row(y, row.data(), above.data(), words);
        row.swap(above);
    }
}

const Replaced<trace_outlines> replaced_trace_outlines("_ZN9tesseract11block_edgesENS_5ImageEPNS_5PDBLKEPNS_12C_OUTLINE_ITE");
const Replaced<check_outline> replaced_check_outline("_ZN9tesseract16check_path_legalEPNS_9CRACKEDGEE", Presence::depends_on_build);
const Replaced<survey> replaced_survey(
    "_ZN9tesseract17loop_bounding_boxERPNS_9CRACKEDGEERNS_6ICOORDES4_", Presence::depends_on_build);

}  // namespace

}  // namespace fast
