// A recogniser's network, read once from the one the library has loaded, and run without its detours.
//
// Known are the networks of the `tessdata_fast` kind, the ones distributions ship: integer weights; a 3 × 3
// convolution, 3 × 3 pooling, an LSTM over the height, LSTMs over the width in both directions, a softmax. `read`
// returns nothing for any other, which then stays with the library.

#pragma once

#include <cstdint>
#include <memory>
#include <new>
#include <vector>

#include "kernel.h"
#include "library_types.h"

namespace fast {

/// What is read of the library's weights of one layer or gate. The library owns the values.
struct LayerWeights {
    library::Table<int8_t> whole;
    bool is_whole;
    const std::vector<float> *scales;
};

class Network {
public:
    static std::unique_ptr<Network> read(const library::Layer &, const Curves &, const Kernel &);

    // Whether this was read from what the layer holds now. A freed model's address may have been given to another one;
    // no two have the same scales.
    bool is_copy_of(const library::Layer &) const;

    // The generator of noise that a layer `read` accepts would use.
    static uint64_t &random(const library::Layer &);

    int height() const { return height_; }
    int classes() const { return classes_; }
    static int steps(int width) { return width / 3; }

    // Takes a plane of `height()` rows of pixels and puts out a row of probabilities for each step. `random` fills what
    // lies beyond the edges, and moves on as the library's does.
    template <typename Pixel>
    void run(const Pixel *pixels, int width, uint64_t &random, float *output) const {
        std::vector<uint8_t> features(static_cast<size_t>(steps(width)) * (height_ / 3) * feature_size);
        convolve(pixels, width, random, features.data());
        recognise(features, steps(width), output);
    }

    // Whether `run` takes floats, which a revised library gives to a network of integers.
    static bool takes_floats();

private:
    // What the convolution puts out for a square.
    static constexpr size_t feature_size = 16;

    // A load that crosses two cache lines costs as much as two.
    template <typename Value>
    struct CacheAligned {
        using value_type = Value;
        static constexpr std::align_val_t line{64};
        Value *allocate(size_t count) { return static_cast<Value *>(::operator new(count * sizeof(Value), line)); }
        void deallocate(Value *values, size_t) { ::operator delete(values, line); }
        bool operator==(const CacheAligned &) const { return true; }
        bool operator!=(const CacheAligned &) const { return false; }
    };
    template <typename Value>
    using Aligned = std::vector<Value, CacheAligned<Value>>;

    struct Weights {
        Aligned<int8_t> packed;
        Aligned<int32_t> bias;
        Aligned<float> scale;
        int blocks = 0, groups = 0;
        Matrix matrix() const { return {blocks, groups, packed.data(), bias.data(), scale.data()}; }
    };
    struct Recurrence {
        int states = 0;
        bool is_reversed = false;
        Weights input, state;
        Aligned<uint8_t> sparse_weights;
        Aligned<int32_t> totals;
        Memory memory() const {
            return {states, input.matrix(), state.matrix(), {totals.empty() ? nullptr : sparse_weights.data(), totals.data()}};
        }
    };

    Network(const Curves &curves, const Kernel &kernel) : curves_(curves), kernel_(kernel) {}
    bool read_layers(const library::Layer &);
    Weights pack(const std::vector<LayerWeights> &gates, int first_input, int input_count) const;
    bool read_recurrence(const library::Layer &, Recurrence &) const;
    void convolve(const int8_t *pixels, int width, uint64_t &random, uint8_t *output) const;
    void convolve(const float *pixels, int width, uint64_t &random, uint8_t *output) const;
    void recognise(const std::vector<uint8_t> &features, int steps, float *output) const;

    const Curves &curves_;
    const Kernel &kernel_;
    int height_ = 0, classes_ = 0;
    Weights convolution_, softmax_;
    // For each feature, nine weights and the bias.
    std::vector<float> float_convolution_;
    Recurrence upright_;
    std::vector<Recurrence> along_;
    std::vector<std::vector<float>> scales_;
};

}  // namespace fast
