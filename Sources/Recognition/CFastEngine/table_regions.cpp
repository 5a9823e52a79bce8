// Whether two parts of a table belong together, because something reaches from one to the other.
//
// For every pair of parts, the library goes through all that lies in the box around both. What touches both can be
// found where one of them is.

#include <tesseract/publictypes.h>

#include <algorithm>
#include <cstddef>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Bounds;
using library::Grid;
using library::Link;
using library::Partition;

// The search for tables.
struct Finder {
    int resolution, height, width, leading;
    Grid partitions;  // each in all the cells that it touches
};

static_assert(offsetof(Finder, partitions) == 16);

bool touch(const Bounds &one, const Bounds &other) {
    return one.left <= other.right && one.right >= other.left && one.bottom <= other.top && one.top >= other.bottom;
}

int area(const Bounds &bounds) { return (bounds.right - bounds.left) * (bounds.top - bounds.bottom); }

bool are_one_table(Finder *finder, const Bounds &one, const Bounds &other) {
    if (touch(one, other)) return true;
    const Grid &grid = finder->partitions;
    const Bounds &smaller = area(one) < area(other) ? one : other;
    const auto column = [&](int x) { return std::clamp((x - grid.left) / grid.cell_size, 0, grid.columns - 1); };
    const auto row = [&](int y) { return std::clamp((y - grid.bottom) / grid.cell_size, 0, grid.rows - 1); };
    const int last_column = column(smaller.right), last_row = row(smaller.top);
    for (int y = row(smaller.bottom); y <= last_row; y++) {
        for (int x = column(smaller.left); x <= last_column; x++) {
            const Link *const last = grid.lists[static_cast<ptrdiff_t>(y) * grid.columns + x].last;
            if (last == nullptr) continue;
            const Link *link = last;
            do {
                link = link->next;
                const auto *partition = static_cast<const Partition *>(link->data);
                if (touch(partition->bounds, one) && touch(partition->bounds, other) &&
                    !tesseract::PTIsImageType(static_cast<tesseract::PolyBlockType>(partition->type)))
                    return true;
            } while (link != last);
        }
    }
    return false;
}

const ReplacedUntilRevised<are_one_table> replaced_are_one_table("_ZN9tesseract11TableFinder16BelongToOneTableERKNS_4TBOXES3_");

}  // namespace

}  // namespace fast
