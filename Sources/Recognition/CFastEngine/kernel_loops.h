// The loops that all kernels share, written once for eight lanes. The file that includes this one provides, in its own
// namespace and for its kind of processor:
//
//     offset                                                      as in `Kernel`
//     void put(Ints values, uint8_t *output)                      writes eight values of a row
//     Ints add_pixels(Ints, const int8_t *weights, const int8_t *pixels)
//     void look_up(const Curve &, const int32_t *indices, Floats &value, Floats &next)
//     Floats multiply_add(Floats a, Floats b, Floats c)           a × b + c, rounded as often as the library does
//
// Integer sums are exact in any order. Every operation on floats is one of the library's, in the library's order, so
// that results have the same bits.

// Writes values from [-1, 1] as numbers up to 127, halves rounded away from zero.
[[gnu::always_inline]] inline void put(Floats x, uint8_t *output) {
    const Floats scaled = x * 127.0f;
    const auto half = (Floats)((Ints)(Floats{} + 0.5f) | ((Ints)scaled & INT32_MIN));
    put(__builtin_convertvector(scaled + half, Ints), output);
}

inline Ints load(const int32_t *values) {
    Ints lanes;
    __builtin_memcpy(&lanes, values, sizeof lanes);
    return lanes;
}

inline Floats load(const float *values) {
    Floats lanes;
    __builtin_memcpy(&lanes, values, sizeof lanes);
    return lanes;
}

template <typename Lanes, typename Value>
inline void store(Lanes lanes, Value *values) {
    __builtin_memcpy(values, &lanes, sizeof lanes);
}

// Arguments of curves on their way to results. Each step is taken for all of them before the next one: a single lookup is a
// long chain of instructions, of which a processor would have only two or three in flight.
class Arguments {
public:
    static constexpr int capacity = 64;

    [[gnu::always_inline]] void set(int n, Floats x) {
        const Floats place = (Floats)((Ints)x & INT32_MAX) * 256.0f;
        Ints index = __builtin_convertvector(place, Ints);
        // The sign of the argument travels with the fraction.
        fractions_[n] = (Ints)(place - __builtin_convertvector(index, Floats)) | ((Ints)x & INT32_MIN);
        index = index >= Curve::last ? Ints{} + (Curve::last + 1) : index;
        store(index, indices_[n]);
    }

    [[gnu::always_inline]] Floats tanh(const Curves &curves, int n) const {
        return (Floats)((Ints)follow(curves.tanh, n) | (fractions_[n] & INT32_MIN));
    }

    [[gnu::always_inline]] Floats logistic(const Curves &curves, int n) const {
        const Floats value = follow(curves.logistic, n);
        return fractions_[n] < 0 ? 1.0f - value : value;
    }

private:
    // Between the values around a magnitude.
    [[gnu::always_inline]] Floats follow(const Curve &curve, int n) const {
        Floats value, next;
        look_up(curve, indices_[n], value, next);
        return multiply_add(next - value, (Floats)(fractions_[n] & INT32_MAX), value);
    }

    alignas(32) int32_t indices_[capacity][lanes];
    Ints fractions_[capacity];
};

void convolve(const Matrix &matrix, const Curves &curves, const Squares &squares, uint8_t *output, ptrdiff_t output_step) {
    Arguments arguments;
    for (int first = 0; first < squares.count; first += Arguments::capacity / 2) {
        const int count = std::min(Arguments::capacity / 2, squares.count - first);
        for (int n = 0; n < count; n++) {
            const int8_t *pixels = squares.pixels + (first + n) * squares.step;
            Ints greatest[2] = {Ints{} + INT32_MIN, Ints{} + INT32_MIN};
#pragma GCC unroll 9
            for (int place = 0; place < 9; place++) {
                for (int r = 0; r < 2; r++) {
                    Ints sums = {};
                    for (int column = 0; column < 3; column++) {
                        const int8_t *weights = matrix.weights + (column * registers + r) * lanes * group;
                        sums = add_pixels(sums, weights, pixels + squares.taps[place][column]);
                    }
                    greatest[r] = sums > greatest[r] ? sums : greatest[r];
                }
            }
            for (int r = 0; r < 2; r++) {
                const Ints sum = greatest[r] + load(matrix.bias + r * lanes);
                arguments.set(2 * n + r, __builtin_convertvector(sum, Floats) * load(matrix.scale + r * lanes));
            }
        }
        for (int n = 0; n < count; n++)
            for (int r = 0; r < 2; r++) put(arguments.tanh(curves, 2 * n + r), output + (first + n) * output_step + r * lanes);
    }
}

// `expf` of numbers from -86 to 0. The C library's is within 0.502 of a unit in the last place, so it is the nearest float
// unless the power is almost midway between two; then this is 0, and the C library is to be asked.
inline float exponential(float x) {
    constexpr double shift = 0x1.8p52, log2_e = 0x1.71547652b82fep0, ln_2 = 0x1.62e42fefa39efp-1;
    const double shifted = x * log2_e + shift, r = x - (shifted - shift) * ln_2, square = r * r;
    const double low = (1 + r) + square * (1.0 / 2 + r * (1.0 / 6));
    const double middle = (1.0 / 24 + r * (1.0 / 120)) + square * (1.0 / 720 + r * (1.0 / 5040));
    const double high = 1.0 / 40320 + r * (1.0 / 362880);
    const double power = low + square * square * (middle + square * square * high);
    const uint64_t bits = __builtin_bit_cast(uint64_t, power) + (__builtin_bit_cast(uint64_t, shifted) << 52);
    // Of the 29 bits that a float lacks: 1/256 of a unit either way.
    const bool is_doubtful = ((bits - (1 << 28) + (1 << 21)) & ((1 << 29) - (1 << 22))) == 0;
    return static_cast<float>(__builtin_bit_cast(double, is_doubtful ? 0 : bits));
}

void normalise(float *scores, int step, int count, int classes, float *output) {
    const int padded = (classes + block_rows - 1) / block_rows * block_rows;
    for (int n = 0; n < count; n++) {
        float *const row = scores + n * step;
        std::fill(row + classes, row + padded, row[0]);
        Floats greatest = load(row);
        for (int c = lanes; c < padded; c += lanes) greatest = load(row + c) > greatest ? load(row + c) : greatest;
        float top = greatest[0];
        for (int lane = 1; lane < lanes; lane++) top = std::max(top, greatest[lane]);
        for (int first = 0; first < padded; first += block_rows) {
            float powers[block_rows];
            int doubt_count = 0;
            for (int c = 0; c < block_rows; c++) {
                powers[c] = exponential(std::max(row[first + c] - top, -86.0f));
                doubt_count += powers[c] == 0;
            }
            for (int c = 0; doubt_count > 0; c++) {
                if (powers[c] != 0) continue;
                powers[c] = std::exp(std::max(row[first + c] - top, -86.0f));
                doubt_count--;
            }
            std::copy_n(powers, block_rows, row + first);
        }
    }
    // Sums keep the library's order; those of four rows advance together.
    for (int first = 0; first < count; first += 4) {
        const float *rows[4];
        float totals[4] = {};
        for (int n = 0; n < 4; n++) rows[n] = scores + std::min(first + n, count - 1) * step;
        for (int c = 0; c < classes; c++)
            for (int n = 0; n < 4; n++) totals[n] += rows[n][c];
        for (int n = 0; n < std::min(4, count - first); n++, output += classes)
            for (int c = 0; c < classes; c++) output[c] = rows[n][c] / totals[n];
    }
}
