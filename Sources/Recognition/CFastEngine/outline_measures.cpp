// Areas, directions and extents of outlines, from four steps at a time.

#include <algorithm>
#include <climits>
#include <cmath>
#include <cstdint>
#include <utility>

#include "detour.h"
#include "library_types.h"
#include "outline_steps.h"

namespace fast {

namespace {

using library::Bounds;
using library::Outline;
using library::OutlinedBlob;

// Visits a ring of outlines that is known by its end.
template <typename Visit>
void visit_all(const Outline *last, Visit visit) {
    if (last == nullptr) return;
    const Outline *outline = last;
    do {
        outline = outline->next;
        visit(*outline);
    } while (outline != last);
}

int32_t enclosed(const Outline &outline) {
    const uint8_t *const steps = outline.steps.data();
    int32_t total = 0;
    int y = outline.y, i = 0;
    for (; i + 4 <= outline.step_count; i += 4) {
        const Way &way = ways[steps[i / 4]];
        total += way.area - way.across * y;
        y += way.upwards;
    }
    for (; i < outline.step_count; i++) {
        total -= across(step_at(steps, i)) * y;
        y += upwards(step_at(steps, i));
    }
    return total;
}

int32_t outer_area(const Outline *outline) { return outline->step_count == 0 ? original<outer_area>(outline) : enclosed(*outline); }

// Holes run the other way round, and take their area away.
int32_t area(const Outline *outline) {
    int32_t total = enclosed(*outline);
    visit_all(outline->last_child, [&](const Outline &child) { total += area(&child); });
    return total;
}

// 128 for an outline that runs anticlockwise, −128 for a hole.
int16_t turning(const Outline *outline) {
    const uint8_t *const steps = outline->steps.data();
    const int count = outline->step_count;
    if (count == 0) return original<turning>(outline);
    Step last = step_at(steps, count - 1);
    int quarters = 0, i = 0;
    for (; i + 4 <= count; i += 4) {
        quarters += quarter_turns(last, step_at(steps, i)) + ways[steps[i / 4]].quarter_turns;
        last = step_at(steps, i + 3);
    }
    for (; i < count; i++) quarters += quarter_turns(std::exchange(last, step_at(steps, i)), step_at(steps, i));
    return std::abs(quarters) == 4 ? 32 * quarters : original<turning>(outline);
}

Bounds bounds(const OutlinedBlob *blob) {
    Bounds all = {INT16_MAX, INT16_MAX, -INT16_MAX, -INT16_MAX};
    visit_all(blob->last_outline, [&](const Outline &outline) {
        const Bounds &its = outline.bounds;
        all = {std::min(all.left, its.left), std::min(all.bottom, its.bottom), std::max(all.right, its.right),
            std::max(all.top, its.top)};
    });
    return all;
}

// Of the corners that lie between two heights.
void find_extent(const OutlinedBlob *blob, float bottom, float top, float &left, float &right) {
    if (!(std::fabs(bottom) < 1e9f && std::fabs(top) < 1e9f)) return original<find_extent>(blob, bottom, top, left, right);
    const int lowest = static_cast<int>(std::ceil(bottom)), highest = static_cast<int>(std::floor(top));
    int least = INT32_MAX, greatest = -INT32_MAX;
    visit_all(blob->last_outline, [&](const Outline &outline) {
        const uint8_t *const steps = outline.steps.data();
        const int count = outline.step_count;
        int x = outline.x, y = outline.y;
        for (int i = 0; i < count; i += 4) {
            const Way &way = ways[steps[i / 4]];
            if (i + 4 <= count && y + way.bottom >= lowest && y + way.top <= highest) {
                least = std::min(least, x + way.left);
                greatest = std::max(greatest, x + way.right);
            } else if (y + way.top >= lowest && y + way.bottom <= highest) {
                for (int j = i, own_x = x, own_y = y; j < std::min(i + 4, count); j++) {
                    const bool is_between = own_y >= lowest && own_y <= highest;
                    least = std::min(least, is_between ? own_x : least);
                    greatest = std::max(greatest, is_between ? own_x : greatest);
                    own_x += across(step_at(steps, j));
                    own_y += upwards(step_at(steps, j));
                }
            }
            x += way.across;
            y += way.upwards;
        }
    });
    left = static_cast<float>(least);
    right = static_cast<float>(greatest);
}

const Replaced<outer_area> replaced_outer_area("_ZNK9tesseract9C_OUTLINE10outer_areaEv");
const Replaced<area> replaced_area("_ZNK9tesseract9C_OUTLINE4areaEv");
const Replaced<turning> replaced_turning("_ZNK9tesseract9C_OUTLINE14turn_directionEv");
const Replaced<bounds> replaced_bounds("_ZNK9tesseract6C_BLOB12bounding_boxEv");
const Replaced<find_extent> replaced_find_extent("_ZN9tesseract18find_cblob_hlimitsEPNS_6C_BLOBEffRfS2_");

}  // namespace

}  // namespace fast
