// Where a row of fixed pitch could be cut.
//
// For every place in a row, several pitches and several distances, the library compares the ink on both sides of a cell
// place by place. Here the row's ink becomes bits, a cell takes a few instructions, and four places are tried at once.
//
// The costs of cuts decide where words end. Compilers round them differently where multiplications and additions can be
// one instruction, so this is for processors on which the library has none of those.

#if defined(__x86_64__)

#include <immintrin.h>

#include <algorithm>
#include <cfloat>
#include <cstdint>
#include <cstring>
#include <optional>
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

    // Of so many pairs of places, from `first` upwards and from `last` downwards, those of which one only has ink.
    [[gnu::always_inline]] int unlike_count(int first, int last, int pairs) const {
        int count = 0;
        for (int done = 0; done < pairs; done += 64)
            count += __builtin_popcountll((from(first + done) ^ back_from(last - done)) << std::max(64 - (pairs - done), 0));
        return count;
    }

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

typedef double Doubles __attribute__((vector_size(32)));
constexpr int lanes = 4;

// The row that is being checked. No cut can follow from one that is less than a pitch minus the tolerance before it, so a few
// neighbours wait for each other and are decided together.
class Row {
public:
    Row(const Statistics &projection, int zero, int left, int right, int pitch, float scale)
        // Cells begin up to one before the row, and end up to one behind it.
        : ink_(projection, zero, left - pitch, std::max(left, right) + pitch + lanes), inked_end_(right) {
        // Cells are up to half as long again as the pitch.
        for (int count = 0; count <= pitch; count++) penalties_.push_back(static_cast<int16_t>(count * balance_factor->value / scale));
        while (inked_end_ > left && projection.at(inked_end_) == 0) inked_end_--;
        const int count = std::max(right - left, 0) + 2 * pitch + 1 + lanes;
        for (std::vector<double> *values : {&sums_, &squares_, &regions_, &faked_counts_}) values->resize(count);
    }

    // Decides the cut at `x`, now or before the library reads it. Cuts come in order.
    void add(Cut *cuts, int origin, int x, bool is_middle, int16_t offset, int pitch, int tolerance) {
        waiting_[waiting_count_++] = {is_middle, offset};
        // From there on the library looks for the end of the row.
        const bool is_read = x + 1 >= inked_end_ - tolerance;
        if (is_read || waiting_count_ == std::min(lanes, pitch - tolerance)) {
            decide(cuts, x + 1 - waiting_count_ - origin, origin, pitch, tolerance);
            waiting_count_ = 0;
        }
    }

private:
    [[gnu::target("avx2,popcnt")]] void decide(Cut *cuts, int first, int origin, int pitch, int tolerance) {
        for (; copied_count_ < first; copied_count_++) {
            const Cut &cut = cuts[copied_count_];
            sums_[copied_count_] = cut.sum;
            squares_[copied_count_] = cut.squares;
            regions_[copied_count_] = cut.region + 1;
            faked_counts_[copied_count_] = cut.is_last ? INT16_MAX : cut.faked_count;
        }
        const int x = first + origin;
        uint64_t last_ink[lanes];
        for (int lane = 0; lane < lanes; lane++) last_ink[lane] = ink_.back_from(x + lane);
        Doubles costs = Doubles{} + FLT_MAX, faked_counts = Doubles{} + (INT16_MAX - 1), distances = {}, all_squares = {};
        for (int distance = pitch + tolerance; distance >= pitch - tolerance; distance--) {
            const int from = first - distance, pairs = (distance + 1) / 2;
            if (from < 0) continue;
            Doubles faked, sum, squares, region;
            std::memcpy(&faked, &faked_counts_[from], sizeof faked);
            const auto is_allowed = faked <= faked_counts;
            if (_mm256_testz_si256((__m256i)is_allowed, (__m256i)is_allowed)) continue;
            // Pairs of places, from both ends of the cell to its middle, of which one only has ink.
            const uint64_t first_ink = ink_.from(x - distance);
            const auto penalty_of = [&](int lane) {
                const int count = pairs <= 64 - lanes ? __builtin_popcountll((first_ink >> lane ^ last_ink[lane]) << (64 - pairs))
                                                      : ink_.unlike_count(x + lane - distance, x + lane, pairs);
                return static_cast<int16_t>(penalties_[count] + waiting_[lane].offset);
            };
            const Doubles penalty = _mm256_cvtepi32_pd(_mm_setr_epi32(penalty_of(0), penalty_of(1), penalty_of(2), penalty_of(3)));
            std::memcpy(&sum, &sums_[from], sizeof sum);
            std::memcpy(&squares, &squares_[from], sizeof squares);
            std::memcpy(&region, &regions_[from], sizeof region);
            const double length = distance;
            squares = length * length + squares + penalty * penalty;
            const Doubles mean = (sum + length) / region, miss = mean - static_cast<double>(pitch);
            const Doubles cost = miss * miss + (squares / region - mean * mean);
            const auto is_better = is_allowed & (cost < costs);
            costs = is_better ? cost : costs;
            faked_counts = is_better ? faked : faked_counts;
            distances = is_better ? Doubles{} + length : distances;
            all_squares = is_better ? squares : all_squares;
        }
        for (int lane = 0; lane < waiting_count_; lane++) {
            if (distances[lane] == 0) continue;
            Cut &cut = cuts[first + lane], &from = cuts[first + lane - static_cast<int>(distances[lane])];
            cut.cost = costs[lane];
            cut.previous = &from;
            cut.sum = from.sum + distances[lane];
            cut.squares = all_squares[lane];
            cut.faked_count = from.faked_count + cut.is_faked;
            cut.middle_count = from.middle_count + waiting_[lane].is_middle;
            cut.region = from.region + 1;
        }
    }

    const Ink ink_;
    int inked_end_;
    std::vector<int16_t> penalties_;  // for so many places of a cell that are unlike those on its other side
    // Of the cuts that are decided: their values, and the number of the cell that would follow.
    std::vector<double> sums_, squares_, faked_counts_, regions_;
    int copied_count_ = 0;
    struct {
        bool is_middle;
        int16_t offset;
    } waiting_[lanes] = {};
    int waiting_count_ = 0;
};

thread_local Row *current_row = nullptr;

const bool has_instructions = [] {
    __builtin_cpu_init();
    return __builtin_cpu_supports("popcnt") && __builtin_cpu_supports("avx2");
}();

double check_row(
    short left, short right, short zero, short pitch, short tolerance, Statistics *projection, float scale,
    short &occupied, void *cuts, short start, short end) {
    std::optional<Row> row;
    if (has_instructions && !has_fast_test->value && balance_factor->value > 0 && tolerance >= 0)
        current_row = &row.emplace(*projection, zero, left, right, std::max<int>(pitch, 3), scale);
    const double result = original<check_row>(
        left, right, zero, pitch, tolerance, projection, scale, occupied, cuts, start, end);
    current_row = nullptr;
    return result;
}

void assign(
    Cut *own, Cut *cuts, short origin, short x, bool is_faked, bool is_middle, short offset, Statistics *projection,
    float scale, short zero, short pitch, short tolerance) {
    if (current_row == nullptr)
        return original<assign>(
            own, cuts, origin, x, is_faked, is_middle, offset, projection, scale, zero, pitch, tolerance);

    // Only the library's fast test reads `before` and `after`.
    Cut &cut = *own;
    cut.x = x;
    cut.cost = FLT_MAX;
    cut.previous = nullptr;
    cut.is_faked = is_faked;
    cut.is_last = false;
    cut.region = 0;
    cut.faked_count = INT16_MAX;
    current_row->add(cuts, origin, x, is_middle, offset, pitch, tolerance);
}

const ReplacedUntilRevised<check_row> replaced_check_row(
    "_ZN9tesseract17check_pitch_sync3EsssssPNS_5STATSEfRsPNS_12FPSEGPT_LISTEss");
const ReplacedUntilRevised<assign> replaced_assign("_ZN9tesseract7FPCUTPT6assignEPS0_ssbbsPNS_5STATSEfsss");

}  // namespace

}  // namespace fast

#endif
