// The steps of an outline, four at a time: as many as one byte holds.

#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

namespace fast {

enum class Step { left, down, right, up };

constexpr int across(Step step) { return step == Step::right ? 1 : step == Step::left ? -1 : 0; }
constexpr int upwards(Step step) { return step == Step::up ? 1 : step == Step::down ? -1 : 0; }

// To the left. No outline turns back.
constexpr int quarter_turns(Step from, Step to) { return ((static_cast<int>(to) - static_cast<int>(from) + 1) & 3) - 1; }

inline Step step_at(const uint8_t *steps, int index) { return static_cast<Step>(steps[index / 4] >> index % 4 * 2 & 3); }

// Four steps, seen from where they begin.
struct Way {
    // Where they lead to.
    int8_t across = 0, upwards = 0;
    // The box around the points at which they begin.
    int8_t left = 0, bottom = 0, right = 0, top = 0;
    // Their part of the area that an anticlockwise outline encloses.
    int8_t area = 0;
    // Between them.
    int8_t quarter_turns = 0;
};

inline constexpr std::array<Way, 256> ways = [] {
    std::array<Way, 256> all;
    for (int steps = 0; steps < 256; steps++) {
        Way &way = all[steps];
        for (int i = 0; i < 8; i += 2) {
            const auto step = static_cast<Step>(steps >> i & 3);
            if (i > 0) way.quarter_turns += quarter_turns(static_cast<Step>(steps >> (i - 2) & 3), step);
            way.left = std::min(way.left, way.across);
            way.right = std::max(way.right, way.across);
            way.bottom = std::min(way.bottom, way.upwards);
            way.top = std::max(way.top, way.upwards);
            way.area -= across(step) * way.upwards;
            way.across += across(step);
            way.upwards += upwards(step);
        }
    }
    return all;
}();

}  // namespace fast
