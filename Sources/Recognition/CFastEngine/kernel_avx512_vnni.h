// The loops of `kernel_dot_products.h` in registers of 512 bits. To be included after `kernel_avx512.h`, by a file that provides
// `multiply_bytes` of `kernel_vnni.h` for such registers, and the 256-bit kernel as the namespace `narrow`.

inline __m512i add_pixels(__m512i sums, __m512i weights, __m512i pixels) { return multiply_bytes(sums, pixels, weights); }

// Two blocks of a matrix with the values of `count` rows. A single row has two chains of sums.
template <int count>
[[gnu::always_inline]] inline void accumulate(
    __m512i (&sums)[count][pair_registers], const Matrix &matrix, int block, const uint8_t *const (&rows)[count]) {
    const ptrdiff_t block_size = static_cast<ptrdiff_t>(matrix.groups) * group * block_rows;
    const int8_t *weights = matrix.weights + block * block_size;
    const auto add_group = [&](int g, __m512i(&totals)[count][pair_registers]) {
        __m512i loaded[pair_registers];
        for (int r = 0; r < pair_registers; r++)
            loaded[r] = load(weights + r / block_registers * block_size + r % block_registers * lanes * group);
        for (int n = 0; n < count; n++) {
            const __m512i four = spread(rows[n] + g * group);
            for (int r = 0; r < pair_registers; r++) totals[n][r] = multiply_bytes(totals[n][r], four, loaded[r]);
        }
        weights += group * block_rows;
    };
    int g = 0;
    if (count == 1) {
        __m512i more[count][pair_registers] = {};
        for (; g + 2 <= matrix.groups; g += 2) {
            add_group(g, sums);
            add_group(g + 1, more);
        }
        for (int r = 0; r < pair_registers; r++) sums[0][r] = _mm512_add_epi32(sums[0][r], more[0][r]);
    }
    for (; g < matrix.groups; g++) add_group(g, sums);
}

// Sums of two blocks for `count` inputs, and for as many earlier outputs unless those are null. They lie `blocks` × 32 apart.
template <int count>
inline void project(const Memory &memory, int block, const uint8_t *const (&inputs)[count],
    const uint8_t *const (*previous)[count], int32_t *output) {
    __m512i sums[count][pair_registers];
    for (int n = 0; n < count; n++)
        for (int r = 0; r < pair_registers; r++) sums[n][r] = load(memory.input.bias + block * block_rows + r * lanes);
    accumulate<count>(sums, memory.input, block, inputs);
    if (previous != nullptr) accumulate<count>(sums, memory.state, block, *previous);
    for (int n = 0; n < count; n++)
        for (int r = 0; r < pair_registers; r++)
            _mm512_storeu_si512(output + (n * memory.state.blocks + block) * block_rows + r * lanes, sums[n][r]);
}

// Adds the products with the output of the step before. Back and forth: the weights that were used last are still in a cache.
inline void add_state(const Memory &memory, const uint8_t *previous, bool is_backwards, int32_t *all_sums) {
    const int blocks = memory.state.blocks;
    if (memory.sparse_state.weights != nullptr) {
        const SparseRow row(previous, memory.states);
        const int tiles = blocks * block_rows / SparseMatrix::tile_rows;
        for (int n = 0; n < tiles; n++) row.add_products(memory.sparse_state, is_backwards ? tiles - 1 - n : n, all_sums);
        return;
    }
    for (int n = 0; n < blocks; n += 2) {
        const int block = is_backwards ? blocks - 2 - n : n;
        int32_t *const place = all_sums + block * block_rows;
        __m512i sums[1][pair_registers];
        for (int r = 0; r < pair_registers; r++) sums[0][r] = load(place + r * lanes);
        accumulate<1>(sums, memory.state, block, {previous});
        for (int r = 0; r < pair_registers; r++) _mm512_storeu_si512(place + r * lanes, sums[0][r]);
    }
}

inline void remember_one(const Memory &memory, const Curves &curves, const Sequence &sequence, int steps, int32_t *all_sums) {
    const int blocks = memory.state.blocks, row = blocks * block_rows;
    for (int block = 0; block < blocks; block += 2) {
        const auto input = [&](int step) { return sequence.input + step * sequence.input_step; };
        int step = 0;
        for (; step + 4 <= steps; step += 4)
            project<4>(memory, block, {input(step), input(step + 1), input(step + 2), input(step + 3)}, nullptr,
                all_sums + step * row);
        for (; step < steps; step++) project<1>(memory, block, {input(step)}, nullptr, all_sums + step * row);
    }
    Renewal renewal(memory, curves);
    const uint8_t *previous = sequence.previous;
    for (int step = 0; step < steps; step++, all_sums += row) {
        add_state(memory, previous, step % 2 != 0, all_sums);
        uint8_t *const output = sequence.output + step * sequence.output_step;
        renewal.add(all_sums, sequence.cells, output);
        renewal.finish();
        previous = output;
    }
}

inline void remember_four(const Memory &memory, const Curves &curves, const Sequence *sequences, int steps, int32_t *sums) {
    Renewal renewal(memory, curves);
    const uint8_t *inputs[4], *previous[4];
    for (int n = 0; n < 4; n++) previous[n] = sequences[n].previous;
    for (int step = 0; step < steps; step++) {
        for (int n = 0; n < 4; n++) inputs[n] = sequences[n].input + step * sequences[n].input_step;
        for (int block = 0; block < memory.state.blocks; block += 2) project<4>(memory, block, inputs, &previous, sums);
        for (int n = 0; n < 4; n++) {
            uint8_t *const output = sequences[n].output + step * sequences[n].output_step;
            renewal.add(sums + n * memory.state.blocks * block_rows, sequences[n].cells, output);
            previous[n] = output;
        }
        renewal.finish();
    }
}

void remember(const Memory &memory, const Curves &curves, const Sequence *sequences, int count, int steps, int32_t *sums) {
    if (memory.states % lanes != 0) return narrow::remember(memory, curves, sequences, count, steps, sums);
    for (; count >= 4; count -= 4, sequences += 4) remember_four(memory, curves, sequences, steps, sums);
    for (int n = 0; n < count; n++) remember_one(memory, curves, sequences[n], steps, sums);
}

void multiply(const Matrix &matrix, const uint8_t *input, int count, float *output, int output_step) {
    if (matrix.blocks % 2 != 0 || count % 4 != 0) return narrow::multiply(matrix, input, count, output, output_step);
    const int step = matrix.groups * group;
    for (int block = 0; block < matrix.blocks; block += 2) {
        for (int first = 0; first < count; first += 4) {
            const uint8_t *const row = input + first * step;
            __m512i sums[4][pair_registers];
            for (int n = 0; n < 4; n++)
                for (int r = 0; r < pair_registers; r++) sums[n][r] = load(matrix.bias + block * block_rows + r * lanes);
            accumulate<4>(sums, matrix, block, {row, row + step, row + 2 * step, row + 3 * step});
            for (int n = 0; n < 4; n++) {
                for (int r = 0; r < pair_registers; r++) {
                    const int place = block * block_rows + r * lanes;
                    _mm512_storeu_ps(output + (first + n) * output_step + place,
                        __builtin_convertvector((Ints)sums[n][r], Floats) * load(matrix.scale + place));
                }
            }
        }
    }
}

constexpr Kernel kernel(const char *name) {
    return {name, offset, 0, convolve, remember, multiply, normalise, true};
}
