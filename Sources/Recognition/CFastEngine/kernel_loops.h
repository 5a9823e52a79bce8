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
//     void look_up(const Curve &, Ints index, Floats &value, Floats &next)
//     Floats multiply_add(Floats a, Floats b, Floats c)           a × b + c, rounded as often as the library does
//
// Integer sums are exact in any order. Every operation on floats is one of the library's, in the library's order, so
// that results have the same bits.

// Between the values around a magnitude.
[[gnu::always_inline]] inline Floats follow(const Curve &curve, Floats magnitude) {
    const Floats place = magnitude * 256.0f;
    Ints index = __builtin_convertvector(place, Ints);
    const Ints is_beyond = index >= Curve::last;
    index = (index & ~is_beyond) | (is_beyond & (Curve::last + 1));
    Floats value, next;
    look_up(curve, index, value, next);
    return multiply_add(next - value, place - __builtin_convertvector(index, Floats), value);
}

[[gnu::always_inline]] inline Floats tanh_of(const Curves &curves, Floats x) {
    const Ints sign = (Ints)x & INT32_MIN;
    return (Floats)((Ints)follow(curves.tanh, (Floats)((Ints)x ^ sign)) | sign);
}

[[gnu::always_inline]] inline Floats logistic_of(const Curves &curves, Floats x) {
    const Ints is_negative = (Ints)x >> 31;
    const Floats value = follow(curves.logistic, (Floats)((Ints)x & INT32_MAX));
    return (Floats)((is_negative & (Ints)(1.0f - value)) | (~is_negative & (Ints)value));
}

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

void convolve(const Matrix &matrix, const Curves &curves, const int8_t *const taps[9][3], uint8_t *output) {
    Ints greatest[2];
    for (int place = 0; place < 9; place++) {
        Ints sums[2] = {};
        for (int column = 0; column < 3; column++) {
            for (int r = 0; r < 2; r++) {
                const int8_t *weights = matrix.weights + (column * registers + r) * lanes * group;
                sums[r] = add_pixels(sums[r], weights, taps[place][column]);
            }
        }
        for (int r = 0; r < 2; r++)
            greatest[r] = place == 0 ? sums[r] : sums[r] > greatest[r] ? sums[r] : greatest[r];
    }
    RowWriter writer(output);
    for (int r = 0; r < 2; r++) {
        const Ints sum = greatest[r] + load(matrix.bias + r * lanes);
        const Floats x = __builtin_convertvector(sum, Floats) * load(matrix.scale + r * lanes);
        put(writer, tanh_of(curves, x));
    }
    writer.finish();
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

// New values of eight states from the sums of their gates; gives what the output gate lets through.
[[gnu::always_inline]] inline Floats renew(
    const Curves &curves, Ints candidate, Ints input, Ints forget, Ints output, const float *scale, float *cells) {
    const auto scaled = [&](Ints sums, int gate) {
        return __builtin_convertvector(sums, Floats) * load(scale + gate * lanes);
    };
    const Floats admitted = tanh_of(curves, scaled(candidate, 0));
    const Floats kept = load(cells) * logistic_of(curves, scaled(forget, 2));
    Floats cell = multiply_add(admitted, logistic_of(curves, scaled(input, 1)), kept);
    cell = cell > 100.0f ? Floats{} + 100.0f : cell;
    cell = cell < -100.0f ? Floats{} - 100.0f : cell;
    store(cell, cells);
    return logistic_of(curves, scaled(output, 3));
}

// All states' outputs. They come after all of `renew`: one takes long to follow from the other, and so many are on
// their way at a time.
inline void put_out(const Curves &curves, int states, const float *cells, const float *shown, uint8_t *output) {
    RowWriter writer(output);
    for (int state = 0; state < states; state += lanes)
        put(writer, tanh_of(curves, load(cells + state)) * load(shown + state));
    writer.finish();
}

// One sequence: sums of many inputs are made at once, then those of the states are added step by step.
void remember_one(
    const Memory &memory, const Curves &curves, const Sequence &sequence, int steps, int32_t *input_sums) {
    const int row = memory.input.blocks * block_rows;
    project_all(memory.input, sequence.input, sequence.input_step, steps,
        [&](int n, int place, Ints sums) { store(sums, input_sums + n * row + place); });
    float *const shown = sequence.cells + memory.states;
    const uint8_t *previous[1] = {sequence.previous};
    for (int step = 0; step < steps; step++, input_sums += row) {
        const Ints start = opening(previous[0]);
        for (int block = 0; block < memory.state.blocks; block++) {
            Ints sums[1][registers];
            for (int r = 0; r < registers; r++)
                sums[0][r] = load(input_sums + block * block_rows + r * lanes) + start;
            accumulate<1>(sums, memory.state, block, previous);
            const Floats gate = renew(curves, sums[0][0], sums[0][1], sums[0][2], sums[0][3],
                memory.input.scale + block * block_rows, sequence.cells + block * lanes);
            store(gate, shown + block * lanes);
        }
        uint8_t *const output = sequence.output + step * sequence.output_step;
        put_out(curves, memory.states, sequence.cells, shown, output);
        previous[0] = output;
    }
}

// Two short ones, with few inputs: weights are read once for both.
void remember_two(const Memory &memory, const Curves &curves, const Sequence *sequences, int steps) {
    const uint8_t *previous[2] = {sequences[0].previous, sequences[1].previous};
    for (int step = 0; step < steps; step++) {
        const uint8_t *inputs[2];
        Ints start[2];
        for (int n = 0; n < 2; n++) {
            inputs[n] = sequences[n].input + step * sequences[n].input_step;
            start[n] = opening(inputs[n]) + opening(previous[n]);
        }
        for (int block = 0; block < memory.state.blocks; block++) {
            Ints sums[2][registers];
            for (int n = 0; n < 2; n++)
                for (int r = 0; r < registers; r++)
                    sums[n][r] = load(memory.input.bias + block * block_rows + r * lanes) + start[n];
            accumulate<2>(sums, memory.input, block, inputs);
            accumulate<2>(sums, memory.state, block, previous);
            for (int n = 0; n < 2; n++) {
                float *const cells = sequences[n].cells + block * lanes;
                const Floats gate = renew(curves, sums[n][0], sums[n][1], sums[n][2], sums[n][3],
                    memory.input.scale + block * block_rows, cells);
                store(gate, cells + memory.states);
            }
        }
        for (int n = 0; n < 2; n++) {
            uint8_t *const output = sequences[n].output + step * sequences[n].output_step;
            put_out(curves, memory.states, sequences[n].cells, sequences[n].cells + memory.states, output);
            previous[n] = output;
        }
    }
}

void remember(
    const Memory &memory, const Curves &curves, const Sequence *sequences, int count, int steps, int32_t *sums) {
    if (count == 1) return remember_one(memory, curves, sequences[0], steps, sums);
    remember_two(memory, curves, sequences, steps);
}

void multiply(const Matrix &matrix, const uint8_t *input, int count, float *output, int output_step) {
    const ptrdiff_t step = header + matrix.groups * group * value_size;
    project_all(matrix, input, step, count, [&](int n, int place, Ints sums) {
        store(__builtin_convertvector(sums, Floats) * load(matrix.scale + place), output + n * output_step + place);
    });
}

constexpr Kernel kernel(const char *name) {
    return {name, header, value_size, offset, convolve, remember, multiply};
}
