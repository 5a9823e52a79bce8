// Where a row of fixed pitch could be cut.
//
// For every place in a row, several pitches and several distances, the library compares the ink on both sides of a cell
// place by place. Here the row's ink becomes bits, and a cell takes a few instructions.
//
// The costs of cuts decide where words end. Compilers round them differently where multiplications and additions can be
// one instruction, so this is for processors on which the library has none of those.

#if defined(__x86_64__)

#include <algorithm>
#include <cfloat>
#include <cstdint>
#include <cstring>
#include <vector>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

// A histogram; the outermost buckets also stand for everything beyond.
class Statistics {
public:
    int32_t at(int place) const {
        if (place <= first_) return counts_[0];
        return counts_[(place >= last_ ? last_ : place) - first_];
    }

    // Which of `count` places up to `last` have more than `limit`, one byte each.
    void compare(int last, int count, int32_t limit, uint8_t *is_more) const {
        const int start = last - count + 1;
        if (start > first_ && last < last_) {
            const int32_t *counts = counts_ + (start - first_);
            for (int i = 0; i < count; i++) is_more[i] = counts[i] > limit;
        } else {
            for (int i = 0; i < count; i++) is_more[i] = at(start + i) > limit;
        }
    }

private:
    int32_t first_, last_;
    [[maybe_unused]] int32_t total_;
    const int32_t *counts_;
};

// A place at which a row could be cut, and the cheapest way there.
struct Cut {
    bool is_faked, is_last;
    int16_t faked_count, region, middle_count;
    int32_t x;
    uint32_t before, after;
    Cut *previous;
    double sum, squares, cost;
};

static_assert(sizeof(Cut) == 56);

const Borrowed<library::Parameter<double>> balance_factor("_ZN9tesseract22textord_balance_factorE");
const Borrowed<library::Parameter<bool>> has_fast_test("_ZN9tesseract23textord_fast_pitch_testE");

double check_row(
    short left, short right, short zero, short pitch, short tolerance, Statistics *projection, float scale,
    short &occupied, void *cuts, short start, short end);
void assign(
    Cut *, Cut *cuts, short origin, short x, bool is_faked, bool is_middle, short offset, Statistics *projection,
    float scale, short zero, short pitch, short tolerance);

const Replaced<double(short, short, short, short, short, Statistics *, float, short &, void *, short, short)>
    library_check_row(
        "_ZN9tesseract17check_pitch_sync3EsssssPNS_5STATSEfRsPNS_12FPSEGPT_LISTEss", check_row);
const Replaced<void(Cut *, Cut *, short, short, bool, bool, short, Statistics *, float, short, short, short)>
    library_assign("_ZN9tesseract7FPCUTPT6assignEPS0_ssbbsPNS_5STATSEfsss", assign);

// Which places of a row have ink, a bit each.
class Ink {
public:
    Ink(const Statistics &projection, int32_t limit, int first, int last) : first_(first), last_(last) {
        const int count = last - first + 1, bytes = (count + 7) / 8 * 8;
        std::vector<uint8_t> has_ink(8 + bytes + 8);
        projection.compare(last, count, limit, has_ink.data() + 8);
        forwards_.resize(bytes / 64 + 2);
        backwards_.resize(bytes / 64 + 2);
        // A product brings eight bytes of 0 or 1 together, in either order.
        for (int i = 0; i < count; i += 8) {
            const uint64_t bits = eight(&has_ink[8 + i]) * 0x0102040810204080 >> 56;
            const uint64_t mirrored = eight(&has_ink[count - i]) * 0x8040201008040201 >> 56;
            forwards_[i / 64] |= bits << i % 64;
            backwards_[i / 64] |= mirrored << i % 64;
        }
    }

    // 64 places, upwards or downwards from this one; it comes lowest.
    uint64_t from(int place) const { return at(forwards_, place - first_); }
    uint64_t back_from(int place) const { return at(backwards_, last_ - place); }

private:
    static uint64_t eight(const uint8_t *bytes) {
        uint64_t value;
        std::memcpy(&value, bytes, sizeof value);
        return value;
    }
    static uint64_t at(const std::vector<uint64_t> &words, int bit) {
        const int word = bit / 64, shift = bit % 64;
        return words[word] >> shift | words[word + 1] << 1 << (63 - shift);
    }

    const int first_, last_;
    std::vector<uint64_t> forwards_, backwards_;
};

// The row that is being checked.
struct Row {
    Ink ink;
    std::vector<int16_t> penalties;  // for so many places of a cell that are unlike those on its other side
};

thread_local const Row *current_row = nullptr;

double check_row(
    short left, short right, short zero, short pitch, short tolerance, Statistics *projection, float scale,
    short &occupied, void *cuts, short start, short end) {
    // Cells begin up to one before the row, and end up to one behind it.
    const int margin = std::max<int>(pitch, 3);
    Row row = {Ink(*projection, zero, left - margin, std::max(left, right) + margin), {}};
    // Cells are up to half as long again as the pitch.
    for (int count = 0; count <= margin; count++)
        row.penalties.push_back(static_cast<int16_t>(count * balance_factor->value / scale));
    current_row = &row;
    const double result = library_check_row(
        left, right, zero, pitch, tolerance, projection, scale, occupied, cuts, start, end);
    current_row = nullptr;
    return result;
}

const bool can_count_bits = [] {
    __builtin_cpu_init();
    return __builtin_cpu_supports("popcnt") != 0;
}();

__attribute__((target("popcnt"))) void assign(
    Cut *own, Cut *cuts, short origin, short x, bool is_faked, bool is_middle, short offset, Statistics *projection,
    float scale, short zero, short pitch, short tolerance) {
    if (current_row == nullptr || !can_count_bits || has_fast_test->value || !(balance_factor->value > 0))
        return library_assign(
            own, cuts, origin, x, is_faked, is_middle, offset, projection, scale, zero, pitch, tolerance);

    Cut &cut = *own;
    const int half_reach = std::clamp(pitch / 2 - 1, 0, 31);
    const uint32_t lead = uint32_t{1} << half_reach;
    const Cut &neighbour = cuts[x - 1 - origin];
    cut.before = (neighbour.before << 1 & (lead + (lead - 1))) | (projection->at(x) > zero ? 1 : 0);
    cut.after = neighbour.after >> 1 | (projection->at(x + half_reach) > zero ? lead : 0);
    cut.x = x;
    cut.cost = FLT_MAX;
    cut.previous = nullptr;
    cut.is_faked = is_faked;
    cut.is_last = false;
    cut.region = 0;
    cut.faked_count = INT16_MAX;

    const Ink &ink = current_row->ink;
    const uint64_t last_ink = ink.back_from(x);
    for (int place = x - pitch - tolerance; place <= x - pitch + tolerance; place++) {
        if (place < origin) continue;
        Cut &from = cuts[place - origin];
        if (from.is_last || from.faked_count == INT16_MAX || from.faked_count + is_faked > cut.faked_count) continue;
        // Pairs of places, from both ends of the cell to its middle, of which one only has ink. The last 64 or less
        // first.
        int pairs = (x - place + 1) / 2, unlike_count = 0;
        for (; pairs > 64; pairs -= 64) {
            const int first = pairs - 64;
            unlike_count += __builtin_popcountll(ink.from(place + first) ^ ink.back_from(x - first));
        }
        if (pairs > 0) unlike_count += __builtin_popcountll((ink.from(place) ^ last_ink) << (64 - pairs));
        const int16_t penalty = current_row->penalties[unlike_count] + offset;
        const int32_t distance = x - from.x;
        const int16_t region = from.region + 1;
        const double sum = from.sum + distance;
        const double squares = distance * distance + from.squares + penalty * penalty;
        const double mean = sum / region;
        double cost = mean - pitch;
        cost *= cost;
        cost += squares / region - mean * mean;
        if (cost < cut.cost) {
            cut.cost = cost;
            cut.previous = &from;
            cut.sum = sum;
            cut.squares = squares;
            cut.faked_count = from.faked_count + is_faked;
            cut.middle_count = from.middle_count + is_middle;
            cut.region = region;
        }
    }
}

}  // namespace

}  // namespace fast

#endif
