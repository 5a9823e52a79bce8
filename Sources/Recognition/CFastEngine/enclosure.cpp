// How often an outline goes around a point.
//
// Only steps up or down beside the point count. The library looks at every step of an outline; here those that are far
// above or below are passed by, 32 or 4 at a time.

#include <cstdint>
#include <cstdlib>
#include <cstring>

#include "detour.h"
#include "library_types.h"
#include "outline_steps.h"

namespace fast {

namespace {

using library::Outline;
using library::Point;

constexpr int16_t on_the_edge = INT16_MAX;

[[gnu::always_inline]] inline int16_t walk(const Outline *outline, Point point) {
    const uint8_t *const steps = outline->steps.data();
    const int count = outline->step_count;
    int x = outline->x - point.x, y = outline->y - point.y, turns = 0;
    for (int i = 0; i < count;) {
        if (std::abs(y) > 32 && count - i >= 32) {
            uint64_t codes;
            std::memcpy(&codes, steps + i / 4, sizeof codes);
            constexpr uint64_t low_bits = 0x5555555555555555;
            const uint64_t is_vertical = codes & low_bits, is_forward = codes >> 1 & low_bits;
            const int vertical = __builtin_popcountll(is_vertical), forward = __builtin_popcountll(is_forward);
            const int upwards = __builtin_popcountll(is_vertical & is_forward);
            y += 2 * upwards - vertical;
            x += 2 * (forward - upwards) - (32 - vertical);
            i += 32;
            continue;
        }
        if (std::abs(y) > 4 && count - i >= 4) {
            const Way way = ways[steps[i / 4]];
            x += way.across;
            y += way.upwards;
            i += 4;
            continue;
        }
        const int end = count - i < 4 ? count : i + 4;
        for (; i < end; i++) {
            switch (step_at(steps, i)) {
            case Step::left:
                x--;
                break;
            case Step::right:
                x++;
                break;
            case Step::up:
                if (y == 0) {
                    if (x == 0) return on_the_edge;
                    turns += x > 0;
                }
                y++;
                break;
            case Step::down:
                if (y == 1) {
                    if (x == 0) return on_the_edge;
                    turns -= x > 0;
                }
                y--;
                break;
            }
        }
    }
    return turns;
}

#if defined(__x86_64__)
[[gnu::target("popcnt")]] int16_t walk_by_instruction(const Outline *outline, Point point) { return walk(outline, point); }
#endif

int16_t count_turns(const Outline *outline, Point point) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("popcnt")) return walk_by_instruction(outline, point);
#endif
    return walk(outline, point);
}

const Replaced<count_turns> replaced_count_turns("_ZNK9tesseract9C_OUTLINE14winding_numberENS_6ICOORDE");

}  // namespace

}  // namespace fast
