// LSTMs and matrices for processors that add products of bytes to 32-bit sums in one step. To be included after `kernel_loops.h`,
// whose rules hold here too, by a file that provides:
//
//     chains                                                      sums of each row, for products not to wait for others
//     FourInputs spread(const uint8_t *)                          four values of a row, for eight rows of weights each
//     Ints add_products(Ints, const int8_t *weights, FourInputs)  eight rows of four weights

// One block of a matrix with the values of `count` rows.
template <int count>
[[gnu::always_inline]] inline void accumulate(
    Ints (&sums)[count][registers], const Matrix &matrix, int block, const uint8_t *const (&rows)[count]) {
    constexpr int side_by_side = chains > count ? chains / count : 1;
    Ints more[side_by_side][count][registers] = {};
    const int8_t *weights = matrix.weights + static_cast<ptrdiff_t>(block) * matrix.groups * group * block_rows;
    const auto add_group = [&](int g, Ints(&totals)[count][registers]) {
        for (int n = 0; n < count; n++) {
            const FourInputs four = spread(rows[n] + g * group);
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
        for (int r = 0; r < registers; r++) sums[i][r] = load(matrix.bias + block * block_rows + r * lanes);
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
        for (int block = 0; block < count; block++, output += lanes)
            put(gates[block * registers] * gates[block * registers + 3], output);
    }
}

// One sequence: sums of many inputs are made at once, then those of the states are added step by step.
void remember_one(
    const Memory &memory, const Curves &curves, const Sequence &sequence, int steps, int32_t *input_sums) {
    const int blocks = memory.state.blocks, row = blocks * block_rows;
    project_all(memory.input, sequence.input, sequence.input_step, steps,
        [&](int n, int place, Ints sums) { store(sums, input_sums + n * row + place); });
    const uint8_t *previous[1] = {sequence.previous};
    for (int step = 0; step < steps; step++, input_sums += row) {
        for (int n = 0; n < blocks; n++) {
            // Back and forth: the weights that were used last are still in the first cache.
            const int block = step % 2 == 0 ? n : blocks - 1 - n;
            int32_t *const place = input_sums + block * block_rows;
            Ints sums[1][registers];
            for (int r = 0; r < registers; r++) sums[0][r] = load(place + r * lanes);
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
            for (int n = 0; n < 2; n++) {
                const Sequence &sequence = sequences[first + n];
                inputs[n] = sequence.input + step * sequence.input_step;
                previous[n] = step == 0 ? sequence.previous : sequence.output + (step - 1) * sequence.output_step;
            }
            for (int block = 0; block < memory.state.blocks; block++) {
                Ints sums[2][registers];
                for (int n = 0; n < 2; n++)
                    for (int r = 0; r < registers; r++)
                        sums[n][r] = load(memory.input.bias + block * block_rows + r * lanes);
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
    project_all(matrix, input, matrix.groups * group, count, [&](int n, int place, Ints sums) {
        store(__builtin_convertvector(sums, Floats) * load(matrix.scale + place), output + n * output_step + place);
    });
}

constexpr Kernel kernel(const char *name) {
    return {name, offset, 0, convolve, remember, multiply, normalise};
}
