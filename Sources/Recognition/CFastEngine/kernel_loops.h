// The inner loops of the network, written once for eight lanes. The file that includes this one provides, in its own
// namespace and for its kind of processor:
//
//     header, value_size, offset                                  as in `Kernel`
//     chains                                                      sums of each row, for products not to wait for others
//     RowWriter(uint8_t *row), finish()                           writes a row of values, eight by eight, with
//     put(Ints magnitudes, Ints signs)                            signs of 0 or -1, also where a magnitude is 0
//     Ints opening(const uint8_t *row)                            what sums over a row begin with
//     void look_ahead(const int8_t *weights)                      may fetch what comes after these
//     FourInputs spread(const uint8_t *)                          four values of a row, for eight rows of weights each
//     Ints add_products(Ints, const int8_t *weights, FourInputs)  eight rows of four weights
//     Ints add_pixels(Ints, const int8_t *weights, const int8_t *pixels)
//     void look_up(const Curve &, const int32_t *indices, Floats &value, Floats &next)
//     Floats multiply_add(Floats a, Floats b, Floats c)           a × b + c, rounded as often as the library does
//
// Integer sums are exact in any order. Every operation on floats is one of the library's, in the library's order, so
// that results have the same bits.

// Appends values from [-1, 1] as numbers up to 127, halves rounded away from zero.
[[gnu::always_inline]] inline void put(RowWriter &writer, Floats x) {
    const Ints scaled = (Ints)(x * 127.0f);
    const Floats magnitude = (Floats)(scaled & INT32_MAX) + 0.5f;
    writer.put(__builtin_convertvector(magnitude, Ints), scaled >> 31);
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
        for (int n = 0; n < count; n++) {
            RowWriter writer(output + (first + n) * output_step);
            for (int r = 0; r < 2; r++) put(writer, arguments.tanh(curves, 2 * n + r));
            writer.finish();
        }
    }
}

// One block of a matrix with the values of `count` rows.
template <int count>
[[gnu::always_inline]] inline void accumulate(
    Ints (&sums)[count][registers], const Matrix &matrix, int block, const uint8_t *const (&rows)[count]) {
    constexpr int side_by_side = chains > count ? chains / count : 1;
    Ints more[side_by_side][count][registers] = {};
    const int8_t *weights = matrix.weights + static_cast<ptrdiff_t>(block) * matrix.groups * group * block_rows;
    const auto add_group = [&](int g, Ints(&totals)[count][registers]) {
        look_ahead(weights);
        for (int n = 0; n < count; n++) {
            const FourInputs four = spread(rows[n] + header + g * group * value_size);
            for (int r = 0; r < registers; r++)
                totals[n][r] = add_products(totals[n][r], weights + r * lanes * group, four);
        }
        weights += group * block_rows;
    };
    int g = 0;
    for (; g + side_by_side <= matrix.groups; g += side_by_side) {
        add_group(g, sums);
        for (int chain = 1; chain < side_by_side; chain++) add_group(g + chain, more[chain]);
    }
    for (; g < matrix.groups; g++) add_group(g, sums);
    for (int chain = 1; chain < side_by_side; chain++)
        for (int n = 0; n < count; n++)
            for (int r = 0; r < registers; r++) sums[n][r] += more[chain][n][r];
}

// Gives `use` the sums of one block for `count` rows from the nth on.
template <int count, typename Use>
inline void project(const Matrix &matrix, int block, const uint8_t *input, ptrdiff_t step, int n, Use use) {
    const uint8_t *rows[count];
    Ints sums[count][registers];
    for (int i = 0; i < count; i++) {
        rows[i] = input + (n + i) * step;
        for (int r = 0; r < registers; r++)
            sums[i][r] = load(matrix.bias + block * block_rows + r * lanes) + opening(rows[i]);
    }
    accumulate<count>(sums, matrix, block, rows);
    for (int i = 0; i < count; i++)
        for (int r = 0; r < registers; r++) use(n + i, block * block_rows + r * lanes, sums[i][r]);
}

// Block by block, so that weights are read once for all rows.
template <typename Use>
inline void project_all(const Matrix &matrix, const uint8_t *input, ptrdiff_t step, int total, Use use) {
    for (int block = 0; block < matrix.blocks; block++) {
        int n = 0;
        for (; n + 2 <= total; n += 2) project<2>(matrix, block, input, step, n, use);
        if (n < total) project<1>(matrix, block, input, step, n, use);
    }
}

// One step of a sequence, from the sums of all its gates: new states, and the output.
inline void renew(const Memory &memory, const Curves &curves, const int32_t *sums, float *cells, uint8_t *output) {
    constexpr int most = Arguments::capacity / registers;
    Arguments arguments;
    Floats gates[Arguments::capacity];
    RowWriter writer(output);
    for (int first = 0; first < memory.state.blocks; first += most) {
        const int count = std::min(most, memory.state.blocks - first);
        const float *scale = memory.input.scale + first * block_rows;
        for (int n = 0; n < count * registers; n++, sums += lanes)
            arguments.set(n, __builtin_convertvector(load(sums), Floats) * load(scale + n * lanes));
        for (int n = 0; n < count * registers; n += registers) {
            gates[n] = arguments.tanh(curves, n);
            for (int gate = 1; gate < registers; gate++) gates[n + gate] = arguments.logistic(curves, n + gate);
        }
        for (int block = 0; block < count; block++, cells += lanes) {
            const Floats *gate = gates + block * registers;
            Floats cell = multiply_add(gate[0], gate[1], load(cells) * gate[2]);
            cell = cell > 100.0f ? Floats{} + 100.0f : cell;
            cell = cell < -100.0f ? Floats{} - 100.0f : cell;
            store(cell, cells);
            arguments.set(block, cell);
        }
        for (int block = 0; block < count; block++) gates[block * registers] = arguments.tanh(curves, block);
        for (int block = 0; block < count; block++) put(writer, gates[block * registers] * gates[block * registers + 3]);
    }
    writer.finish();
}

// One sequence: sums of many inputs are made at once, then those of the states are added step by step.
void remember_one(
    const Memory &memory, const Curves &curves, const Sequence &sequence, int steps, int32_t *input_sums) {
    const int blocks = memory.state.blocks, row = blocks * block_rows;
    project_all(memory.input, sequence.input, sequence.input_step, steps,
        [&](int n, int place, Ints sums) { store(sums, input_sums + n * row + place); });
    const uint8_t *previous[1] = {sequence.previous};
    for (int step = 0; step < steps; step++, input_sums += row) {
        const Ints start = opening(previous[0]);
        for (int n = 0; n < blocks; n++) {
            // Back and forth: the weights that were used last are still in the first cache.
            const int block = step % 2 == 0 ? n : blocks - 1 - n;
            int32_t *const place = input_sums + block * block_rows;
            Ints sums[1][registers];
            for (int r = 0; r < registers; r++) sums[0][r] = load(place + r * lanes) + start;
            accumulate<1>(sums, memory.state, block, previous);
            for (int r = 0; r < registers; r++) store(sums[0][r], place + r * lanes);
        }
        uint8_t *const output = sequence.output + step * sequence.output_step;
        renew(memory, curves, input_sums, sequence.cells, output);
        previous[0] = output;
    }
}

// Pairs of short ones, with few inputs: weights are read once for both.
void remember_pairs(
    const Memory &memory, const Curves &curves, const Sequence *sequences, int count, int steps, int32_t *all_sums) {
    const int row = memory.state.blocks * block_rows;
    for (int step = 0; step < steps; step++) {
        for (int first = 0; first < count; first += 2) {
            const uint8_t *inputs[2], *previous[2];
            Ints start[2];
            for (int n = 0; n < 2; n++) {
                const Sequence &sequence = sequences[first + n];
                inputs[n] = sequence.input + step * sequence.input_step;
                previous[n] = step == 0 ? sequence.previous : sequence.output + (step - 1) * sequence.output_step;
                start[n] = opening(inputs[n]) + opening(previous[n]);
            }
            for (int block = 0; block < memory.state.blocks; block++) {
                Ints sums[2][registers];
                for (int n = 0; n < 2; n++)
                    for (int r = 0; r < registers; r++)
                        sums[n][r] = load(memory.input.bias + block * block_rows + r * lanes) + start[n];
                accumulate<2>(sums, memory.input, block, inputs);
                accumulate<2>(sums, memory.state, block, previous);
                for (int n = 0; n < 2; n++)
                    for (int r = 0; r < registers; r++)
                        store(sums[n][r], all_sums + (first + n) * row + block * block_rows + r * lanes);
            }
        }
        for (int n = 0; n < count; n++)
            renew(memory, curves, all_sums + n * row, sequences[n].cells,
                sequences[n].output + step * sequences[n].output_step);
    }
}

void remember(
    const Memory &memory, const Curves &curves, const Sequence *sequences, int count, int steps, int32_t *sums) {
    if (count % 2 != 0) remember_one(memory, curves, sequences[--count], steps, sums);
    if (count > 0) remember_pairs(memory, curves, sequences, count, steps, sums);
}

void multiply(const Matrix &matrix, const uint8_t *input, int count, float *output, int output_step) {
    const ptrdiff_t step = header + matrix.groups * group * value_size;
    project_all(matrix, input, step, count, [&](int n, int place, Ints sums) {
        store(__builtin_convertvector(sums, Floats) * load(matrix.scale + place), output + n * output_step + place);
    });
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

constexpr Kernel kernel(const char *name) {
    return {name, header, value_size, offset, convolve, remember, multiply, normalise};
}
