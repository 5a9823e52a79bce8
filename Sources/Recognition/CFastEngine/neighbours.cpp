// The nearest blob of a similar size on one side of a blob.
//
// The library asks this of every blob several times, and sets up a general search of its grid for each. Here the cells are
// read directly, and stroke widths are compared only for a candidate that could be the best.

#include <algorithm>
#include <cmath>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Blob;
using library::Bounds;
using library::Grid;
using library::Link;

enum Side { to_left, below, to_right, above };

const Borrowed<bool(const Blob *, const Blob *, double share, double pixels)> has_similar_strokes(
    "_ZNK9tesseract8BLOBNBOX19MatchingStrokeWidthERKS0_dd");

// A box as it is seen when looking to one side: from `near` to `far` in that direction, from `first` to `last` across it.
template <Side side>
struct View {
    static constexpr bool is_sideways = side == to_left || side == to_right;

    explicit View(const Bounds &box)
        : near(side == to_left ? -box.right : side == below ? -box.top : side == to_right ? box.left : box.bottom),
          far(side == to_left ? -box.left : side == below ? -box.bottom : side == to_right ? box.right : box.top),
          first(is_sideways ? box.bottom : box.left), last(is_sideways ? box.top : box.right) {}

    const int near, far, first, last;
};

bool differ(int one, int other, int factor) { return one > other * factor || other > one * factor; }

// Visits what touches a box, in the library's order, and once for each cell that has it.
template <typename Visit>
void visit_within(const Grid &grid, const Bounds &box, Visit visit) {
    const auto column = [&](int x) { return std::clamp((x - grid.left) / grid.cell_size, 0, grid.columns - 1); };
    const auto row = [&](int y) { return std::clamp((y - grid.bottom) / grid.cell_size, 0, grid.rows - 1); };
    const int first_column = column(box.left), last_column = column(box.right), last_row = row(box.bottom);
    for (int y = row(box.top); y >= last_row; y--) {
        const library::List *const cells = grid.lists + static_cast<ptrdiff_t>(y) * grid.columns;
        for (int x = first_column; x <= last_column; x++) {
            const Link *const last = cells[x].last;
            if (last == nullptr) continue;
            const Link *link = last;
            do {
                link = link->next;
                Blob *const blob = static_cast<Blob *>(link->data);
                const Bounds &its = blob->bounds;
                if ((its.left <= box.right) & (its.right >= box.left) & (its.bottom <= box.top) & (its.top >= box.bottom))
                    visit(blob);
            } while (link != last);
        }
    }
}

// Returns how many neighbours make the blob look like a ruled line through text.
template <Side side>
int find_on(const Grid &grid, bool is_leader, Blob &blob, const Bounds &searched) {
    const View<side> own(blob.bounds);
    const int depth = own.far - own.near, breadth = own.last - own.first;
    const int longer = std::max(depth, breadth), shorter = std::min(depth, breadth);
    const int good_overlap = is_leader ? 1 : breadth / 2, least_overlap = is_leader ? 1 : breadth / 3;
    int crossed_count = 0;
    Blob *best = nullptr;
    bool is_best_good = false;
    // A candidate is worth its overlap divided by its gap, twice that if it is good.
    int64_t best_worth = 0, best_gap = 1;
    visit_within(grid, searched, [&](Blob *candidate) {
        const int middle = (candidate->bounds.left + candidate->bounds.right) / 2;
        if (candidate == &blob || middle < blob.left_rule || middle > blob.right_rule) return;
        const View<side> other(candidate->bounds);
        const bool is_empty = other.far <= other.near || other.last <= other.first;
        const int its_depth = is_empty ? 0 : other.far - other.near, its_breadth = is_empty ? 0 : other.last - other.first;
        const int its_longer = std::max(its_depth, its_breadth);
        crossed_count += (std::min(its_depth, its_breadth) > 2 * shorter) & (its_longer < longer / 4);
        const int overlap = std::min(own.last, other.last) - std::max(own.first, other.first);
        const int distance = other.far - own.far - its_depth;
        const int64_t gap = std::max(distance, 1);
        if ((other.far <= own.far) | (-distance > overlap) | (2 * overlap * best_gap <= best_worth * gap)) return;
        const bool has_other_breadth = differ(breadth, its_breadth, 2);
        if (has_other_breadth && differ(longer, its_longer, 5)) return;
        if ((overlap == its_breadth ? its_longer : overlap) < least_overlap) return;
        const bool is_good = overlap >= good_overlap && !(has_other_breadth && differ(depth, its_depth, 2)) &&
                             has_similar_strokes(&blob, candidate, 0.125, 1.5);
        const int64_t worth = is_good ? 2 * overlap : overlap;
        if (worth * best_gap <= best_worth * gap) return;
        best = candidate;
        is_best_good = is_good;
        best_worth = worth;
        best_gap = gap;
    });
    blob.neighbours[side] = best;
    blob.has_good_neighbour[side] = is_best_good;
    return crossed_count;
}

int find_neighbour(const Grid *grid, Side side, bool is_leader, Blob *blob) {
    Bounds box = blob->bounds;
    const int width = box.right - box.left, height = box.top - box.bottom;
    if (width <= 0 || height <= 0) return original<find_neighbour>(grid, side, is_leader, blob);
    const int reach = std::max(static_cast<int>(std::sqrt(static_cast<double>(width * height)) * 2.5), grid->cell_size);
    // The library's coordinates would wrap around.
    if (std::max(box.right, box.top) + reach > INT16_MAX || std::min(box.left, box.bottom) - reach < INT16_MIN)
        return original<find_neighbour>(grid, side, is_leader, blob);
    switch (side) {
    case to_left: box.left -= reach; return find_on<to_left>(*grid, is_leader, *blob, box);
    case below: box.bottom -= reach; return find_on<below>(*grid, is_leader, *blob, box);
    case to_right: box.right += reach; return find_on<to_right>(*grid, is_leader, *blob, box);
    case above: box.top += reach; return find_on<above>(*grid, is_leader, *blob, box);
    }
    return 0;
}

const Replaced<find_neighbour> replaced_find_neighbour(
    "_ZN9tesseract11StrokeWidth17FindGoodNeighbourENS_16BlobNeighbourDirEbPNS_8BLOBNBOXE", Presence::depends_on_build);

}  // namespace

}  // namespace fast
