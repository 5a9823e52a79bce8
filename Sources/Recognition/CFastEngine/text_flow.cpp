// Whether blobs stand in lines or in columns, by their neighbours' neighbours.
//
// For every blob, and three times over, the library sorts all neighbours within two or three steps into a new list,
// only to count them. Here they are remembered in a small table.

#include <tesseract/publictypes.h>

#include <algorithm>
#include <climits>
#include <cstddef>
#include <cstdint>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Blob;
using library::Bounds;

const Borrowed<bool(Blob *)> has_flow_by_itself("_ZN9tesseract8BLOBNBOX22DefiniteIndividualFlowEv");
const Borrowed<library::Parameter<int32_t>> debugging("_ZN9tesseract21textord_debug_tabfindE");

enum Side { left, below, right, above };

// The blobs that can be reached from one in so many steps; itself, too, where a neighbour leads back.
class Neighbours {
public:
    Neighbours(const Blob *blob, int steps) {
        add_around(blob);
        for (int first = 0; steps > 1; steps--) {
            const int last = count_;
            for (; first < last; first++) add_around(found_[first]);
        }
    }

    int count() const { return count_; }
    const Blob *const *begin() const { return found_; }
    const Blob *const *end() const { return found_ + count_; }

private:
    static constexpr int limit = 4 + 16 + 64, slots = 128;

    void add_around(const Blob *blob) {
        for (const Blob *neighbour : blob->neighbours)
            if (neighbour != nullptr) add(neighbour);
    }

    void add(const Blob *blob) {
        auto slot = static_cast<uint32_t>(reinterpret_cast<uintptr_t>(blob) / 16) * 0x9E3779B1 >> 25;
        while (table_[slot] != nullptr) {
            if (table_[slot] == blob) return;
            slot = (slot + 1) % slots;
        }
        table_[slot] = found_[count_++] = blob;
    }

    int count_ = 0;
    const Blob *found_[limit];
    const Blob *table_[slots] = {};
};

// Distances to the neighbours on two opposite sides. One that is far away does not count beside one that is near.
struct Gaps {
    int least, greatest;

    Gaps(int one, int other, int size) : least(std::min(one, other)), greatest(std::max(one, other)) {
        if (greatest > size && least < size) greatest = least;
    }
};

int across(const Blob *blob, Side side) {
    const Blob *neighbour = blob->neighbours[side];
    if (neighbour == nullptr) return INT16_MAX;
    const Bounds &one = blob->bounds, &other = neighbour->bounds;
    return std::max(one.left, other.left) - std::min(one.right, other.right);
}

int upwards(const Blob *blob, Side side) {
    const Blob *neighbour = blob->neighbours[side];
    if (neighbour == nullptr) return INT16_MAX;
    const Bounds &one = blob->bounds, &other = neighbour->bounds;
    return std::max(one.bottom, other.bottom) - std::min(one.top, other.top);
}

int longest_side(const Bounds &bounds) {
    const int width = bounds.right - bounds.left, height = bounds.top - bounds.bottom;
    return width > 0 && height > 0 ? std::max(width, height) : 0;
}

void find_flow(void *analysis, Blob *blob) {
    if (debugging->value >= 2) return original<find_flow>(analysis, blob);
    if (has_flow_by_itself(blob)) return;
    const Neighbours neighbours(blob, 3);
    int horizontal = 0, vertical = 0;
    if (neighbours.count() > 3) {
        for (const Blob *neighbour : neighbours) {
            const int longest = longest_side(neighbour->bounds);
            const Gaps beside(across(neighbour, left), across(neighbour, right), longest);
            const Gaps around(upwards(neighbour, above), upwards(neighbour, below), longest);
            if (beside.greatest < around.least || neighbour->has_leader_on_left || neighbour->has_leader_on_right) {
                horizontal++;
            } else if (around.greatest < beside.least) {
                vertical++;
            }
        }
    }
    const bool is_alone = neighbours.count() == 0;
    blob->may_be_vertical = !is_alone && horizontal <= 2 * vertical;
    blob->may_be_horizontal = !is_alone && (horizontal > 2 * vertical || vertical <= 2 * horizontal);
}

void smooth_flow(void *analysis, tesseract::PageSegMode mode, bool is_again, Blob *blob) {
    // Other modes may know the flow beforehand.
    if (debugging->value >= 2 || !tesseract::PSM_ORIENTATION_ENABLED(mode))
        return original<smooth_flow>(analysis, mode, is_again, blob);
    if (!is_again && !(blob->may_be_vertical && blob->may_be_horizontal)) return;
    int horizontal = 0, vertical = 0;
    for (const Blob *neighbour : Neighbours(blob, 2)) {
        horizontal += neighbour->may_be_horizontal && !neighbour->may_be_vertical;
        vertical += neighbour->may_be_vertical && !neighbour->may_be_horizontal;
    }
    if (horizontal == vertical) return;
    blob->may_be_horizontal = horizontal > vertical;
    blob->may_be_vertical = vertical > horizontal;
}

const Replaced<find_flow> replaced_find_flow("_ZN9tesseract11StrokeWidth17SetNeighbourFlowsEPNS_8BLOBNBOXE");
const Replaced<smooth_flow> replaced_smooth_flow(
    "_ZN9tesseract11StrokeWidth20SmoothNeighbourTypesENS_11PageSegModeEbPNS_8BLOBNBOXE");

}  // namespace

}  // namespace fast
