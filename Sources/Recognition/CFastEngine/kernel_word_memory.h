// LSTMs from the products of `kernel_word_products.h` and `kernel_word_sparse.h`, and a `Renewal` of the same width.

// One sequence: sums of many inputs are made at once, then those of the states are added step by step.
void remember_one(const Memory &memory, const Curves &curves, const Sequence &sequence, int steps, int32_t *all_sums) {
    const int blocks = memory.state.blocks, row = blocks * block_rows;
    project(memory.input, sequence.input, sequence.input_step, steps, all_sums, row);
    Renewal renewal{memory, curves};
    const uint8_t *previous = sequence.previous;
    for (int step = 0; step < steps; step++, all_sums += row) {
        if (memory.sparse_state.weights != nullptr) {
            const SparseRow sparse(previous, memory.states);
            const int tiles = row / SparseMatrix::tile_rows;
            // Back and forth: the weights that were used last are still in a cache.
            for (int n = 0; n < tiles; n++) sparse.add_products(memory.sparse_state, step % 2 == 0 ? n : tiles - 1 - n, all_sums);
        } else {
            const Sums sums = {all_sums, all_sums};
            add_products<1>(memory.state, 0, blocks, &previous, &sums);
        }
        uint8_t *const output = sequence.output + step * sequence.output_step;
        renewal.add(all_sums, sequence.cells, output);
        renewal.finish();
        previous = output;
    }
}

// Two short ones, with few inputs: weights are read once for both.
void remember_pair(const Memory &memory, const Curves &curves, const Sequence *sequences, int steps, int32_t *all_sums) {
    const int blocks = memory.state.blocks, row = blocks * block_rows, input_size = memory.input.groups * group;
    const uint8_t *previous[2] = {sequences[0].previous, sequences[1].previous};
    const auto is_zero = [&](const uint8_t *values) { return std::count(values, values + memory.states, 0) == memory.states; };
    const bool starts_empty = is_zero(previous[0]) && is_zero(previous[1]);
    int32_t *const of_inputs[2] = {all_sums, all_sums + row};
    const Sums sums[2] = {{of_inputs[0], all_sums + 2 * row}, {of_inputs[1], all_sums + 3 * row}};
    Renewal renewal{memory, curves};
    for (int step = 0; step < steps; step++) {
        for (int n = 0; n < 2; n++) {
            const uint8_t *const input = sequences[n].input + step * sequences[n].input_step;
            // A third of all squares are blank, like the one above them.
            if (step > 0 && std::equal(input, input + input_size, input - sequences[n].input_step)) continue;
            const Sums with_bias = {memory.input.bias, of_inputs[n]};
            add_products<1>(memory.input, 0, blocks, &input, &with_bias);
        }
        const bool has_state = step > 0 || !starts_empty;
        if (has_state) add_products<2>(memory.state, 0, blocks, previous, sums);
        for (int n = 0; n < 2; n++) {
            uint8_t *const output = sequences[n].output + step * sequences[n].output_step;
            renewal.add(has_state ? sums[n].to : of_inputs[n], sequences[n].cells, output);
            previous[n] = output;
        }
        renewal.finish();
    }
}

void remember(const Memory &memory, const Curves &curves, const Sequence *sequences, int count, int steps, int32_t *sums) {
    for (; count >= 2; count -= 2, sequences += 2) remember_pair(memory, curves, sequences, steps, sums);
    if (count > 0) remember_one(memory, curves, *sequences, steps, sums);
}
