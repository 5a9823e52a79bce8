// The convolution and the activation functions in registers of 512 bits, with the results of `kernel_loops.h`. Half as many
// instructions wait for each other, which pays even where a processor takes two cycles for each. Whoever includes this provides
// `offset`, as in `Kernel`, and defines `add_pixels` afterwards.

typedef float Floats __attribute__((vector_size(64)));
typedef int32_t Ints __attribute__((vector_size(64)));

constexpr int lanes = 16;
// Of a block, and of two, which hold 16 states.
constexpr int block_registers = block_rows / lanes, pair_registers = 2 * block_registers;

// For `_mm512_range_ps`; the sign is that of the first operand.
constexpr int smaller_magnitude = 0b1010, smaller_magnitude_with_sign = 0b0010;

inline Floats load(const float *values) { return (Floats)_mm512_loadu_ps(values); }
inline __m512i load(const void *values) { return _mm512_loadu_si512(values); }

inline void put(Ints values, uint8_t *output) {
    _mm_storeu_si128(reinterpret_cast<__m128i *>(output), _mm512_cvtepi32_epi8((__m512i)(values + offset)));
}

// Values from [-1, 1] as numbers up to 127, halves rounded away from zero.
inline void put(Floats x, uint8_t *output) {
    const Floats scaled = x * 127.0f;
    const auto half = (Floats)((Ints)(Floats{} + 0.5f) | ((Ints)scaled & INT32_MIN));
    put(__builtin_convertvector(scaled + half, Ints), output);
}

inline Floats fraction(Floats x) { return _mm512_reduce_ps(x, _MM_FROUND_TO_ZERO | _MM_FROUND_NO_EXC); }

inline __m512i spread(const void *bytes) {
    int32_t four;
    __builtin_memcpy(&four, bytes, sizeof four);
    return _mm512_set1_epi32(four);
}

// Adds four products of weights and pixels to each sum.
inline __m512i add_pixels(__m512i sums, __m512i weights, __m512i pixels);

class Arguments {
public:
    static constexpr int capacity = 48;

    [[gnu::always_inline]] void set(int n, Floats x) {
        const Floats place = (Floats)((Ints)x & INT32_MAX) * 256.0f;
        Ints index = __builtin_convertvector(place, Ints);
        fractions_[n] = fraction(place);
        signs_[n] = _mm512_movepi32_mask((__m512i)x);
        index = index >= Curve::last ? Ints{} + (Curve::last + 1) : index;
        _mm512_store_si512(indices_[n], (__m512i)index);
    }

    // Of an argument that was looked up in the curve of that name.
    [[gnu::always_inline]] Floats tanh(int n) const {
        const Floats value = follow(n);
        return _mm512_mask_or_ps(value, signs_[n], value, _mm512_set1_ps(-0.0f));
    }

    [[gnu::always_inline]] Floats logistic(int n) const {
        const Floats value = follow(n);
        return _mm512_mask_sub_ps(value, signs_[n], _mm512_set1_ps(1), value);
    }

    [[gnu::always_inline]] void look_up(const Curve &curve, int n) {
        const auto pair = [&](uint32_t index) { return reinterpret_cast<const double *>(curve.values + index); };
        const auto four_pairs = [&](int lane) {
            uint64_t two[2];
            __builtin_memcpy(two, &indices_[n][lane], sizeof two);
            __m256d pairs;
            // Loads that blend, which compilers would take apart.
            __asm__("vbroadcastsd %1, %0\n\tvbroadcastsd %2, %0%{%5%}\n\tvbroadcastsd %3, %0%{%6%}\n\tvbroadcastsd %4, %0%{%7%}"
                    : "=&v"(pairs)
                    : "m"(*pair(two[0])), "m"(*pair(two[0] >> 32)), "m"(*pair(two[1])), "m"(*pair(two[1] >> 32)),
                    "Yk"(__mmask8{2}), "Yk"(__mmask8{4}), "Yk"(__mmask8{8}));
            return pairs;
        };
        const auto eight_pairs = [&](int lane) {
            return _mm512_castpd_ps(_mm512_insertf64x4(_mm512_castpd256_pd512(four_pairs(lane)), four_pairs(lane + 4), 1));
        };
        for (int half = 0; half < 2; half++) pairs_[n][half] = eight_pairs(8 * half);
    }

private:
    [[gnu::always_inline]] Floats follow(int n) const {
        const __m512 low = pairs_[n][0], high = pairs_[n][1];
        constexpr Ints even = {0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24, 26, 28, 30};
        const auto value = (Floats)_mm512_permutex2var_ps(low, (__m512i)even, high);
        const auto next = (Floats)_mm512_permutex2var_ps(low, (__m512i)(even + 1), high);
        return (next - value) * fractions_[n] + value;
    }

    alignas(64) int32_t indices_[capacity][lanes];
    Floats fractions_[capacity], pairs_[capacity][2];
    __mmask16 signs_[capacity];
};

// tanh without a lookup, within 0.000008 of the library's curve: a cubic for each quarter from 0 to 8.
class RoughTanh {
public:
    RoughTanh() {
        for (int piece = 0; piece < 32; piece++) {
            // Newton's interpolation through Chebyshev's nodes, multiplied out.
            double nodes[4], terms[4];
            for (int i = 0; i < 4; i++) {
                nodes[i] = (1 - std::cos((2 * i + 1) * M_PI / 8)) / 2;
                terms[i] = std::tanh((piece + nodes[i]) / 4);
            }
            for (int order = 1; order < 4; order++)
                for (int i = 3; i >= order; i--) terms[i] = (terms[i] - terms[i - 1]) / (nodes[i] - nodes[i - order]);
            for (int node = 2; node >= 0; node--)
                for (int i = node; i < 3; i++) terms[i] -= nodes[node] * terms[i + 1];
            for (int i = 0; i < 4; i++) terms_[i][piece / lanes][piece % lanes] = static_cast<float>(terms[i]);
        }
    }

    // Of a quarter of `fourfold`.
    [[gnu::always_inline]] Floats operator()(Floats fourfold) const {
        const auto place = (Floats)_mm512_range_ps(fourfold, Floats{} + 31.99f, smaller_magnitude);
        const Ints piece = __builtin_convertvector(place, Ints);
        const Floats part = fraction(place);
        const auto term = [&](int i) { return _mm512_permutex2var_ps(terms_[i][0], (__m512i)piece, terms_[i][1]); };
        __m512 value = term(3);
        for (int i = 2; i >= 0; i--) value = _mm512_fmadd_ps(value, part, term(i));
        return (Floats)((Ints)value | ((Ints)fourfold & INT32_MIN));
    }

private:
    Floats terms_[4][2];
};

// Sixteen states of one sequence, in one step.
struct States {
    const int32_t *sums;
    const float *scale;
    float *cells;
    uint8_t *output;
};

// Collects states, of one sequence or of several, and renews them together.
class Renewal {
public:
    Renewal(const Memory &memory, const Curves &curves) : memory_(memory), curves_(curves) {}

    void add(const int32_t *sums, float *cells, uint8_t *output) {
        for (int state = 0; state < memory_.states; state += lanes) {
            if (count_ == capacity) finish();
            all_[count_++] = {sums + 4 * state, memory_.input.scale + 4 * state, cells + state, output + state};
        }
    }

    void finish() {
        const int count = std::exchange(count_, 0);
        static const RoughTanh rough_tanh;
        Arguments arguments;
        Floats output_gates[capacity], outputs[capacity];
        for (int n = 0; n < count; n++) {
            __m512 x[pair_registers];
            for (int r = 0; r < pair_registers; r++)
                x[r] = __builtin_convertvector((Ints)load(all_[n].sums + r * lanes), Floats) * load(all_[n].scale + r * lanes);
            // A register has two gates of eight states.
            arguments.set(3 * n, _mm512_shuffle_f32x4(x[0], x[2], 0x44));
            arguments.set(3 * n + 1, _mm512_shuffle_f32x4(x[0], x[2], 0xEE));
            arguments.set(3 * n + 2, _mm512_shuffle_f32x4(x[1], x[3], 0x44));
            output_gates[n] = _mm512_shuffle_f32x4(x[1], x[3], 0xEE);
        }
        for (int n = 0; n < count; n++) {
            outputs[n] = _mm512_fmadd_ps(rough_tanh(output_gates[n] * 2.0f), Floats{} + 63.5f, Floats{} + 63.5f);
            arguments.look_up(curves_.tanh, 3 * n);
            for (int gate = 1; gate < 3; gate++) arguments.look_up(curves_.logistic, 3 * n + gate);
            Floats cell = arguments.tanh(3 * n) * arguments.logistic(3 * n + 1) + load(all_[n].cells) * arguments.logistic(3 * n + 2);
            cell = _mm512_range_ps(cell, Floats{} + 100.0f, smaller_magnitude_with_sign);
            _mm512_storeu_ps(all_[n].cells, cell);
        }
        // Only an integer is left of an output. Rough curves put it within 127 × (1 + 1/2) × 0.000008 of the library's value,
        // so they tell which one, unless that is close to a half.
        constexpr float certain = 0.5f - 0.002f;
        for (int n = 0; n < count; n++) outputs[n] *= rough_tanh(load(all_[n].cells) * 4.0f);
        unsigned doubtful = 0;
        for (int n = 0; n < count; n++) {
            const Floats scaled = outputs[n];
            const auto nearest = (Ints)_mm512_cvtps_epi32(scaled);
            put(nearest, all_[n].output);
            const auto distance = (Floats)((Ints)_mm512_reduce_ps(scaled, _MM_FROUND_NO_EXC) & INT32_MAX);
            doubtful |= unsigned{_mm512_cmp_ps_mask(distance, Floats{} + certain, _CMP_GT_OQ) != 0} << n;
        }
        for (; doubtful != 0; doubtful &= doubtful - 1) {
            const int n = __builtin_ctz(doubtful);
            arguments.set(0, load(all_[n].cells));
            arguments.set(1, output_gates[n]);
            arguments.look_up(curves_.tanh, 0);
            arguments.look_up(curves_.logistic, 1);
            put(arguments.tanh(0) * arguments.logistic(1), all_[n].output);
        }
    }

private:
    static constexpr int capacity = Arguments::capacity / 3;
    const Memory &memory_;
    const Curves &curves_;
    States all_[capacity];
    int count_ = 0;
};

void convolve(const Matrix &matrix, const Curves &curves, const Squares &squares, uint8_t *output, ptrdiff_t output_step) {
    __m512i weights[3];
    for (int column = 0; column < 3; column++) weights[column] = load(matrix.weights + column * block_rows * group);
    Arguments arguments;
    for (int first = 0; first < squares.count; first += Arguments::capacity) {
        const int count = std::min(Arguments::capacity, squares.count - first);
        for (int n = 0; n < count; n++) {
            const int8_t *pixels = squares.pixels + (first + n) * squares.step;
            Ints greatest = Ints{} + INT32_MIN;
#pragma GCC unroll 9
            for (int place = 0; place < 9; place++) {
                __m512i sums = {};
                for (int column = 0; column < 3; column++)
                    sums = add_pixels(sums, weights[column], spread(pixels + squares.taps[place][column]));
                greatest = (Ints)sums > greatest ? (Ints)sums : greatest;
            }
            arguments.set(n, __builtin_convertvector(greatest + (Ints)load(matrix.bias), Floats) * load(matrix.scale));
        }
        for (int n = 0; n < count; n++) arguments.look_up(curves.tanh, n);
        for (int n = 0; n < count; n++) put(arguments.tanh(n), output + (first + n) * output_step);
    }
}
