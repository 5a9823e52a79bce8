// The parts of a recogniser's network as plain numbers, and the loops that run them. `kernel.cpp` compiles the loops
// once for each kind of processor; `best_kernel` chooses at run time.

#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace fast {

// A function at i / 256. The library takes it to be 1 from the last place on, which two more values say.
struct Curve {
    static constexpr int last = 4095;
    float values[last + 3];
};

struct Curves {
    Curve tanh, logistic;
};

// Four registers of eight rows are worked on at once. Weights lie as [block][group of 4 inputs][register][row][input].
constexpr int lanes = 8, registers = 4, group = 4;
constexpr int block_rows = lanes * registers;

// Rows of a matrix of int8 weights, with what is added to and multiplied with each sum.
struct Matrix {
    int blocks, groups;
    const int8_t *weights;
    const int32_t *bias;
    const float *scale;
};

// The weights of a `Matrix` in the order of its inputs, so that those of an input that is 0 need not be read. They are raised by
// 128 and lie as [tile of 256 rows][input][quarter of the tile][64 rows]; the 64 rows are a 4 × 4 square of fours, transposed.
struct SparseMatrix {
    static constexpr int tile_rows = 256;
    // A smaller LSTM puts out few zeros, and its weights stay in the first cache. The upper limit is that of buffers.
    static constexpr int least_inputs = 192, most_inputs = 1024;

    const uint8_t *weights;
    // The sum of the weights of each row.
    const int32_t *totals;

    static bool suits(const Matrix &);
    // Writes as many `weights` as a suitable matrix has, and adds to `totals`.
    static void pack(const Matrix &, int weight_offset, uint8_t *weights, int32_t *totals);
};

// An LSTM: block b holds the cell inputs, input gates, forget gates and output gates of states 8b to 8b + 7. `input`
// has the bias and the scale, `state` the weights of what was put out a step before. `sparse_state` may have these again.
struct Memory {
    int states;
    Matrix input, state;
    SparseMatrix sparse_state = {};
};

// One of the sequences an LSTM runs over. Steps are distances in bytes from one row of values to the next. `cells`
// are its states.
struct Sequence {
    const uint8_t *input;
    ptrdiff_t input_step;
    uint8_t *output;
    ptrdiff_t output_step;
    const uint8_t *previous;
    float *cells;
};

// Squares of 3 × 3 pixels, `step` bytes apart. For each of the nine places of one, `taps` are the distances to three columns of
// three pixels and one that is ignored. Pixels are raised by the kernel's offset.
struct Squares {
    const int8_t *pixels;
    int count;
    ptrdiff_t step;
    ptrdiff_t taps[9][3];
};

// Values between layers, from -127 to 127, lie in rows of a byte each.
struct Kernel {
    // What it is made of, as people call it.
    const char *name;
    // What each value has been raised by when it meets the weights. Biases must have taken it back. A row of zeros
    // has it in every byte.
    int offset;
    // What each weight of a `Matrix` has been raised by, modulo 256. The kernel takes that back itself.
    int weight_offset;
    // The greatest of a 3 × 3 convolution in each square, through tanh: a row of 16 features for each.
    void (*convolve)(const Matrix &, const Curves &, const Squares &, uint8_t *output, ptrdiff_t output_step);
    // Runs `count` sequences for the same number of steps, side by side. `sums` has room for
    // max(steps, 2 × count) × blocks × 32.
    void (*remember)(const Memory &, const Curves &, const Sequence *, int count, int steps, int32_t *sums);
    // Scaled sums of `count` rows, `output_step` floats apart.
    void (*multiply)(const Matrix &, const uint8_t *input, int count, float *output, int output_step);
    // The softmax of `count` rows of `classes` scores, `step` floats apart and padded to whole blocks, which it overwrites.
    void (*normalise)(float *scores, int step, int count, int classes, float *output);
    // Whether `remember` has a use for `Memory::sparse_state`.
    bool skips_zeros = false;
};

// Those that this processor has the instructions for, the best first.
std::vector<const Kernel *> kernels();

// The best; null where the library is to run the networks.
const Kernel *best_kernel();

}  // namespace fast
