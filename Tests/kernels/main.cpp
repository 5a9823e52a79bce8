// Runs small networks of random numbers through every kernel that this processor can run, and through plain code, and
// compares the results bit by bit. The VNNI kernels also run without VNNI: here their one instruction is written out.
//
// scripts/test-kernels.sh builds and starts it, also for 64-bit ARM.

#include "../../Sources/Recognition/CFastEngine/kernel.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "../../Sources/Recognition/CFastEngine/kernel_lanes.h"

#if defined(__x86_64__)
// GCC 12 takes the undefined registers of its own AVX-512 header for mistakes.
#if !defined(__clang__)
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#pragma GCC diagnostic ignored "-Wuninitialized"
#endif
#include <immintrin.h>
#endif

#if defined(__clang__)
#pragma clang fp contract(off)
#else
#pragma GCC optimize("fp-contract=off")
#endif

using namespace fast;

namespace plain {

constexpr int offset = 0, chains = 1;

inline void put(Ints values, uint8_t *output) {
    for (int lane = 0; lane < lanes; lane++) output[lane] = static_cast<uint8_t>(values[lane]);
}

using FourInputs = const uint8_t *;
inline FourInputs spread(const uint8_t *values) { return values; }

inline Ints add_products(Ints sums, const int8_t *weights, FourInputs values) {
    for (int row = 0; row < lanes; row++)
        for (int i = 0; i < group; i++) sums[row] += weights[row * group + i] * static_cast<int8_t>(values[i]);
    return sums;
}

inline Ints add_pixels(Ints sums, const int8_t *weights, const int8_t *pixels) {
    return add_products(sums, weights, reinterpret_cast<const uint8_t *>(pixels));
}

inline void look_up(const Curve &curve, const int32_t *index, Floats &value, Floats &next) {
    for (int lane = 0; lane < lanes; lane++) {
        value[lane] = curve.values[index[lane]];
        next[lane] = curve.values[index[lane] + 1];
    }
}

inline Floats multiply_add(Floats a, Floats b, Floats c) {
#if defined(__aarch64__)
    for (int lane = 0; lane < lanes; lane++) c[lane] = std::fma(a[lane], b[lane], c[lane]);
    return c;
#else
    return a * b + c;
#endif
}

#include "../../Sources/Recognition/CFastEngine/kernel_loops.h"
#include "../../Sources/Recognition/CFastEngine/kernel_dot_products.h"

}  // namespace plain

#if defined(__x86_64__)

#if defined(__clang__)
#pragma clang attribute push(__attribute__((target("avx2"))), apply_to = function)
#else
#pragma GCC push_options
#pragma GCC target("avx2")
#endif

namespace emulated_vnni {

constexpr int chains = 4;

inline __m256i multiply_bytes(__m256i sums, __m256i unsigned_bytes, __m256i signed_bytes) {
    int32_t totals[8];
    uint8_t raised[32];
    int8_t weights[32];
    std::memcpy(totals, &sums, sizeof sums);
    std::memcpy(raised, &unsigned_bytes, sizeof raised);
    std::memcpy(weights, &signed_bytes, sizeof weights);
    for (int i = 0; i < 32; i++) totals[i / 4] += raised[i] * weights[i];
    std::memcpy(&sums, totals, sizeof sums);
    return sums;
}

#include "../../Sources/Recognition/CFastEngine/kernel_x86.h"
#include "../../Sources/Recognition/CFastEngine/kernel_vnni.h"
#include "../../Sources/Recognition/CFastEngine/kernel_loops.h"
#include "../../Sources/Recognition/CFastEngine/kernel_dot_products.h"

}  // namespace emulated_vnni

#if defined(__clang__)
#pragma clang attribute pop
#pragma clang attribute push(__attribute__((target("avx2,popcnt,avx512f,avx512bw,avx512dq,avx512vl"))), apply_to = function)
#else
#pragma GCC pop_options
#pragma GCC push_options
#pragma GCC target("avx2,popcnt,avx512f,avx512bw,avx512dq,avx512vl")
#endif

namespace emulated_avx512_vnni {

namespace narrow = emulated_vnni;
using narrow::offset, narrow::normalise;

[[gnu::noinline]] __m512i multiply_bytes(__m512i sums, __m512i unsigned_bytes, __m512i signed_bytes) {
    const __m256i low = narrow::multiply_bytes(
        _mm512_castsi512_si256(sums), _mm512_castsi512_si256(unsigned_bytes), _mm512_castsi512_si256(signed_bytes));
    const __m256i high = narrow::multiply_bytes(_mm512_extracti64x4_epi64(sums, 1), _mm512_extracti64x4_epi64(unsigned_bytes, 1),
        _mm512_extracti64x4_epi64(signed_bytes, 1));
    return _mm512_inserti64x4(_mm512_castsi256_si512(low), high, 1);
}

#include "../../Sources/Recognition/CFastEngine/kernel_avx512.h"
#include "../../Sources/Recognition/CFastEngine/kernel_avx512_vnni_sparse.h"
#include "../../Sources/Recognition/CFastEngine/kernel_avx512_vnni.h"

}  // namespace emulated_avx512_vnni

#if defined(__clang__)
#pragma clang attribute pop
#else
#pragma GCC pop_options
#endif

#endif

namespace {

struct Weights {
    int blocks, groups;
    std::vector<int8_t> values, raised;
    std::vector<int32_t> bias;
    std::vector<float> scale;

    Matrix matrix() const { return {blocks, groups, raised.data(), bias.data(), scale.data()}; }

    // Takes back what the kernel adds to the values that meet `other`'s weights.
    void take_back(const Weights &other, int offset) {
        for (size_t i = 0; i < other.values.size(); i++) {
            const size_t row = i / group % block_rows, block = i / group / block_rows / other.groups;
            bias[block * block_rows + row] -= offset * other.values[i];
        }
    }
};

// Random numbers, the same for every kernel.
class Source {
public:
    Source(unsigned seed, const Kernel &kernel) : kernel_(kernel), generator_(seed), has_extremes_(seed % 3 == 0) {}

    // From -127 to 127; in every third network nothing but these two and 0.
    int8_t byte() {
        const int value = static_cast<int>(generator_() % 255) - 127;
        return static_cast<int8_t>(!has_extremes_ ? value : value < -42 ? -127 : value > 42 ? 127 : 0);
    }

    // A row of values of one sign, whose sums end just below or just above the limits of 16-bit arithmetic: 128 for a
    // pair, and 258 for the pairs at one place in four groups.
    std::vector<uint8_t> borderline_row(int count) {
        constexpr int patterns[][8] = {{64, 64}, {64, 65}, {127, 1}, {127, 2}, {127, 0, 127, 0, 4}, {127, 0, 127, 0, 5},
            {32, 32, 32, 32, 32, 32, 33, 33}, {32, 32, 32, 32, 32, 33, 33, 33}, {}, {127, 127, 127, 127, 127, 127, 127, 127}};
        std::vector<uint8_t> row(count, kernel_.offset);
        for (int first = 0; first + 16 <= count; first += 16) {
            const int *pattern = patterns[generator_() % std::size(patterns)];
            const int sign = generator_() % 2 == 0 ? 1 : -1, place = first + generator_() % 2 * 2;
            for (int i = 0; i < 8; i++) row[place + i / 2 * group + i % 2] += static_cast<uint8_t>(sign * pattern[i]);
        }
        return row;
    }

    // The weights of one input in every group may be 0.
    Weights weights(int blocks, int groups, int ignored = -1) {
        Weights made = {blocks, groups, {}, {}, {}, {}};
        for (int i = 0; i < blocks * groups * group * block_rows; i++) {
            // Two rows of each block make the largest sums that there can be.
            const int row = i / group % block_rows;
            made.values.push_back(i % group == ignored ? 0 : row == 0 ? 127 : row == 1 ? -127 : byte());
            made.raised.push_back(static_cast<int8_t>(made.values.back() + kernel_.weight_offset));
        }
        // From gates that hardly move to gates that are always open or shut.
        const float size = std::pow(10.0f, -3.0f - generator_() % 4);
        for (int i = 0; i < blocks * block_rows; i++) {
            made.bias.push_back(byte() * 127);
            made.scale.push_back(size * (generator_() % 1000));
        }
        return made;
    }

private:
    const Kernel &kernel_;
    std::mt19937 generator_;
    bool has_extremes_;
};

Curves curves() {
    Curves curves;
    for (int i = 0; i < Curve::last + 3; i++) {
        curves.tanh.values[i] = i > Curve::last ? 1 : static_cast<float>(std::tanh(i / 256.0));
        curves.logistic.values[i] = i > Curve::last ? 1 : static_cast<float>(1 / (1 + std::exp(-i / 256.0)));
    }
    return curves;
}

// All layers in turn, on pixels of noise: what is put out, and the states that are left.
std::vector<float> run(const Kernel &kernel, unsigned seed) {
    static const Curves functions = curves();
    // Four sequences, a pair and one more; states that fill wide registers, that do not, that need several rounds, and whose
    // zeros are skipped.
    constexpr int steps = 8, count = 7, features = 16;
    const int states = seed % 2 == 0 ? 48 : 40, more_states = seed % 5 == 0 ? 208 : seed % 5 == 1 ? 192 : 32;
    Source source(seed, kernel);

    // Squares overlap, as columns of an image do.
    std::vector<int8_t> pixels(9 * steps * count + 16);
    for (int8_t &pixel : pixels) pixel = static_cast<int8_t>(source.byte() + kernel.offset);
    // Some are blank.
    std::fill_n(pixels.begin() + 9 * (steps - 3), 9 * 7, static_cast<int8_t>(127 + kernel.offset));
    Weights convolution = source.weights(1, 3, group - 1);
    convolution.take_back(convolution, kernel.offset);
    const size_t feature_size = features, state_size = states;
    std::vector<uint8_t> input(count * steps * feature_size);
    Squares squares = {pixels.data(), count * steps, 9, {}};
    for (int place = 0; place < 9; place++)
        for (int column = 0; column < 3; column++) squares.taps[place][column] = place + column;
    kernel.convolve(convolution.matrix(), functions, squares, input.data(), feature_size);

    const std::vector<uint8_t> zeros(states, kernel.offset);
    std::vector<float> cells(count * states);
    std::vector<int32_t> sums(2 * count * 4 * (states + more_states));
    std::vector<uint8_t> outputs(count * steps * state_size);
    const auto sequence = [&](int n, const std::vector<uint8_t> &from, size_t from_size, std::vector<uint8_t> &to,
                              size_t to_size) {
        return Sequence{&from[n * steps * from_size], static_cast<ptrdiff_t>(from_size), &to[n * steps * to_size],
            static_cast<ptrdiff_t>(to_size), zeros.data(), &cells[n * states]};
    };
    Weights from_input = source.weights(states / lanes, features / group);
    const Weights from_state = source.weights(states / lanes, states / group);
    from_input.take_back(from_input, kernel.offset);
    from_input.take_back(from_state, kernel.offset);
    std::vector<Sequence> sequences;
    for (int n = 0; n < count; n++) sequences.push_back(sequence(n, input, feature_size, outputs, state_size));
    const std::vector<uint8_t> earlier = source.borderline_row(states);
    sequences[3].previous = earlier.data();
    kernel.remember(
        {states, from_input.matrix(), from_state.matrix()}, functions, sequences.data(), count, steps, sums.data());
    std::vector<float> all = cells;

    const size_t last_size = more_states;
    std::vector<uint8_t> last(steps * last_size);
    Weights from_outputs = source.weights(more_states / lanes, states / group);
    const Weights from_last = source.weights(more_states / lanes, more_states / group);
    from_outputs.take_back(from_outputs, kernel.offset);
    from_outputs.take_back(from_last, kernel.offset);
    std::fill(cells.begin(), cells.end(), 0.0f);
    Sequence one = sequence(0, outputs, state_size, last, last_size);
    const std::vector<uint8_t> more_earlier = source.borderline_row(more_states);
    one.previous = more_earlier.data();
    Memory memory = {more_states, from_outputs.matrix(), from_last.matrix()};
    std::vector<uint8_t> sparse_weights(from_last.values.size());
    std::vector<int32_t> totals(from_last.bias.size());
    if (kernel.skips_zeros && SparseMatrix::suits(memory.state)) {
        SparseMatrix::pack(memory.state, kernel.weight_offset, sparse_weights.data(), totals.data());
        memory.sparse_state = {sparse_weights.data(), totals.data()};
    }
    kernel.remember(memory, functions, &one, 1, steps, sums.data());
    all.insert(all.end(), cells.begin(), cells.end());

    Weights classes = source.weights(2, more_states / group);
    classes.take_back(classes, kernel.offset);
    const int row_count = steps + 3 + seed % 2;
    for (int n = steps; n < row_count; n++)
        for (const uint8_t value : source.borderline_row(more_states)) last.push_back(value);
    std::vector<float> scores(row_count * 2 * block_rows);
    kernel.multiply(classes.matrix(), last.data(), row_count, scores.data(), 2 * block_rows);
    all.insert(all.end(), scores.begin(), scores.end());
    return all;
}

// Whether a kernel's softmax has the bits of the library's, which asks the C library for every power.
bool normalises_exactly(const Kernel &kernel, unsigned seed) {
    std::mt19937 generator(seed);
    const int count = 1 + generator() % 16, classes = 1 + generator() % 200, step = 224;
    std::vector<float> scores(count * step), expected, found(count * classes);
    for (float &score : scores) score = static_cast<float>(generator() % 1'000'000) / (seed % 2 == 0 ? 9e3f : 9e4f);
    for (int n = 0; n < count; n++) {
        const float *row = &scores[n * step], greatest = *std::max_element(row, row + classes);
        float total = 0;
        for (int c = 0; c < classes; c++) total += std::exp(std::max(row[c] - greatest, -86.0f));
        for (int c = 0; c < classes; c++) expected.push_back(std::exp(std::max(row[c] - greatest, -86.0f)) / total);
    }
    kernel.normalise(scores.data(), step, count, classes, found.data());
    return found == expected;
}

}  // namespace

int main(int count, char **arguments) {
    const Kernel reference = plain::kernel("plain code");
    std::vector<Kernel> others;
    for (const Kernel *kernel : kernels()) others.push_back(*kernel);
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) others.push_back(emulated_vnni::kernel("VNNI, its instruction written out"));
    if (__builtin_cpu_supports("avx512bw") && __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512vl"))
        others.push_back(emulated_avx512_vnni::kernel("AVX-512 VNNI, its instruction written out"));
#endif
    const unsigned networks = count > 1 ? std::stoul(arguments[1]) : 200;
    bool is_equal = true;
    for (const Kernel &kernel : others) {
        unsigned different = 0;
        for (unsigned seed = 0; seed < networks; seed++) {
            const std::vector<float> expected = run(reference, seed), found = run(kernel, seed);
            different += std::memcmp(expected.data(), found.data(), expected.size() * sizeof(float)) != 0 ||
                         !normalises_exactly(kernel, seed);
        }
        std::printf("%s: %u networks, %u differ\n", kernel.name, networks, different);
        is_equal = is_equal && different == 0;
    }
    if (others.empty()) std::printf("this processor has no kernel: networks stay with the library\n");
    return is_equal ? 0 : 1;
}
