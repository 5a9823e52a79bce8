// Products of a `Matrix` and rows of values without VNNI, in the registers of `kernel_avx2.h` or `kernel_avx512_words.h`.
//
// One instruction multiplies bytes and adds pairs of products to 16 bits; widening these to 32 bits costs as much again. But
// values between layers are small, about 12 on average, so the products of a run of 16 values are added up in 16 bits first.
// Those sums may wrap around on the way. They are exact if the end result fits, which the values alone tell.

// So many magnitudes, times weights up to 127, fit into 16 bits.
constexpr int most_magnitudes = INT16_MAX / 127;
// The multiplication saturates beyond this sum of two values, times raised weights up to 255.
constexpr int largest_pair = INT16_MAX / 255;

constexpr int run_groups = 4, run_size = run_groups * group, most_runs = 8;

// Each half of a 32-bit lane meets two values of every group, and has its own sum.
struct Run {
    const uint8_t *values;
    // For each half, what takes back the 128 in the weights.
    int32_t correction;
    bool is_small;

    static Run of(const uint8_t *values) {
        const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i *>(values)), ones = _mm_set1_epi8(1);
        const __m128i pairs = _mm_maddubs_epi16(ones, bytes), magnitudes = _mm_maddubs_epi16(ones, _mm_abs_epi8(bytes));
        // The sums of values in the first lane and the third, those of magnitudes in the others.
        __m128i sums = _mm_add_epi16(_mm_unpacklo_epi32(pairs, magnitudes), _mm_unpackhi_epi32(pairs, magnitudes));
        sums = _mm_add_epi16(sums, _mm_shuffle_epi32(sums, 0x4E));
        const __m128i excess = _mm_or_si128(_mm_cmpgt_epi16(_mm_abs_epi16(pairs), _mm_set1_epi16(largest_pair)),
            _mm_cmpgt_epi16(_mm_shuffle_epi32(sums, 0x55), _mm_set1_epi16(most_magnitudes)));
        return {values, _mm_cvtsi128_si32(_mm_mullo_epi16(sums, _mm_set1_epi16(-weight_offset))), _mm_movemask_epi8(excess) == 0};
    }
};

// The weights that meet one run in some blocks of a matrix.
struct Strip {
    const int8_t *weights;
    ptrdiff_t block_size;
    int blocks;
};

// Where a row's sums are read, and where they are written with more products.
struct Sums {
    const int32_t *from;
    int32_t *to;
};

// Gives `use` the 16-bit sums of each register of weights with `count` sets of values, which stay in registers.
template <int count, int groups, typename Use>
[[gnu::always_inline]] inline void sweep(
    Strip strip, const Register (&values)[count][groups], const Words (&corrections)[count], Use use) {
    constexpr int registers = block_rows / lanes;
    for (int place = 0; place < strip.blocks * block_rows; place += block_rows, strip.weights += strip.block_size) {
#pragma GCC unroll 4
        for (int r = 0; r < registers; r++) {
            Words halves[count];
#pragma GCC unroll 4
            for (int g = 0; g < groups; g++) {
                const Register weights = load_weights(strip.weights + (g * registers + r) * lanes * group);
#pragma GCC unroll 2
                for (int n = 0; n < count; n++)
                    halves[n] = (g == 0 ? corrections[n] : settled(halves[n])) + multiply_pairs(weights, values[n][g]);
            }
            use(place + r * lanes, halves);
        }
    }
}

template <int count>
[[gnu::always_inline]] inline void add_small(Strip strip, const Run *runs, const Sums *sums) {
    Register values[count][run_groups];
    Words corrections[count];
    Sums own[count];
    for (int n = 0; n < count; n++) {
        for (int g = 0; g < run_groups; g++) values[n][g] = broadcast(runs[n].values + g * group);
        corrections[n] = (Words)broadcast(&runs[n].correction);
        own[n] = sums[n];
    }
    sweep(strip, values, corrections, [&](int place, const Words(&halves)[count]) {
        for (int n = 0; n < count; n++) store(load(own[n].from + place) + add_halves(halves[n]), own[n].to + place);
    });
}

// Any values, as 16 × high + low. Both parts are so small that their sums fit even with raised weights.
template <int groups>
inline void add_large(Strip strip, const uint8_t *values, Sums sums) {
    Register parts[2][groups];
    Words total = {};
    for (int g = 0; g < groups; g++) {
        const Register four = broadcast(values + g * group);
        parts[0][g] = (Register)((Bytes)four >> 4);
        parts[1][g] = (Register)((Bytes)four & 15);
        total += multiply_pairs((Register)(Bytes{} + 1), four);
    }
    const Ints correction = add_halves(total, -weight_offset);
    const Words zeros[2] = {};
    sweep(strip, parts, zeros, [&](int place, const Words(&halves)[2]) {
        store(load(sums.from + place) + correction + add_halves(halves[0], 16) + add_halves(halves[1]), sums.to + place);
    });
}

// Adds the products with `count` rows to their sums, in `blocks` blocks from the first one on.
template <int count>
inline void add_products(const Matrix &matrix, int first, int blocks, const uint8_t *const *rows, const Sums *all_sums) {
    const ptrdiff_t block_size = static_cast<ptrdiff_t>(matrix.groups) * group * block_rows;
    Strip strip = {matrix.weights + first * block_size, block_size, blocks};
    Sums sums[count];
    for (int n = 0; n < count; n++) sums[n] = {all_sums[n].from + first * block_rows, all_sums[n].to + first * block_rows};
    // All are judged before the first is multiplied, so that no branch waits for that.
    Run all_runs[most_runs][count];
    const int run_count = matrix.groups / run_groups;
    for (int i = 0; i < run_count; i++, strip.weights += run_size * block_rows) {
        for (int next = 0; i % most_runs == 0 && next < std::min(most_runs, run_count - i); next++)
            for (int n = 0; n < count; n++) all_runs[next][n] = Run::of(rows[n] + (i + next) * run_size);
        const Run *const runs = all_runs[i % most_runs];
        if (runs[0].is_small && runs[count - 1].is_small) {
            add_small<count>(strip, runs, sums);
        } else {
            for (int n = 0; n < count; n++) {
                if (runs[n].is_small) add_small<1>(strip, runs + n, sums + n);
                else add_large<run_groups>(strip, runs[n].values, sums[n]);
            }
        }
        for (int n = 0; n < count; n++) sums[n].from = sums[n].to;
    }
    for (int g = run_count * run_groups; g < matrix.groups; g++, strip.weights += group * block_rows) {
        for (int n = 0; n < count; n++) {
            add_large<1>(strip, rows[n] + g * group, sums[n]);
            sums[n].from = sums[n].to;
        }
    }
}

// The bias and the products of `count` rows. A part of the matrix at a time, which stays in the first cache for all of them.
inline void project(const Matrix &matrix, const uint8_t *input, ptrdiff_t step, int count, int32_t *output, int output_step) {
    constexpr int cached_bytes = 24 << 10;
    const int most = std::max(2, cached_bytes / (matrix.groups * group * block_rows));
    for (int first = 0; first < matrix.blocks; first += most) {
        const int blocks = std::min(most, matrix.blocks - first);
        for (int n = 0; n < count; n += 2) {
            const int other = std::min(n + 1, count - 1);
            const uint8_t *const rows[2] = {input + n * step, input + other * step};
            const Sums sums[2] = {{matrix.bias, output + n * output_step}, {matrix.bias, output + other * output_step}};
            if (other != n) add_products<2>(matrix, first, blocks, rows, sums);
            else add_products<1>(matrix, first, blocks, rows, sums);
        }
    }
}

void multiply(const Matrix &matrix, const uint8_t *input, int count, float *output, int output_step) {
    // Sums are only ever copied as bytes, so they may lie where their floats will.
    int32_t *const sums = reinterpret_cast<int32_t *>(output);
    project(matrix, input, matrix.groups * group, count, sums, output_step);
    for (int n = 0; n < count; n++) {
        for (int place = 0; place < matrix.blocks * block_rows; place += lanes) {
            const Floats scores = __builtin_convertvector(load(sums + n * output_step + place), Floats);
            store(scores * load(matrix.scale + place), output + n * output_step + place);
        }
    }
}
