#include "network.h"

#include <tesseract/baseapi.h>

#include <algorithm>
#include <cstring>
#include <numeric>

#include "borrowed.h"

namespace fast {

namespace {

// The library's numbers for its kinds of layer.
enum Kind {
    input = 1, convolution = 2, pool = 3, series = 9, reversed = 11, transposed = 13, memory = 14, summary = 15,
    tanh_dense = 19, softmax = 22
};

template <typename Kind>
const Kind &as(const library::Layer &layer) {
    return static_cast<const Kind &>(layer);
}

const std::vector<library::Layer *> &layers(const library::Layer &group) { return as<library::Group>(group).layers; }

// The weights of a dense layer, or those of the four gates of a memory. None for a memory that has a softmax.
template <typename Weights>
std::vector<LayerWeights> weights_as(const library::Layer &layer) {
    const auto view = [](const Weights &weights) { return LayerWeights{weights.whole, weights.is_whole, &weights.scales}; };
    if (layer.type != memory && layer.type != summary) return {view(as<library::Dense<Weights>>(layer).weights)};
    const auto &own = as<library::MemoryOf<Weights>>(layer);
    if (own.softmax != nullptr) return {};
    return {view(own.gates[0]), view(own.gates[1]), view(own.gates[2]), view(own.gates[3])};
}

std::vector<LayerWeights> weights_of(const library::Layer &layer) {
    return library::is_revised() ? weights_as<library::RevisedWeights>(layer) : weights_as<library::EarlierWeights>(layer);
}

// Every set of weights below a layer, in order.
void collect(const library::Layer &layer, std::vector<LayerWeights> &all) {
    switch (layer.type) {
        case series: case reversed: case transposed:
            for (const library::Layer *below : layers(layer)) collect(*below, all);
            break;
        case memory: case summary: case tanh_dense: case softmax:
            for (const LayerWeights &weights : weights_of(layer)) all.push_back(weights);
            break;
    }
}

// Steps of a sequence whose input sums are made at once, so that the weights for the input are read once for all of
// them.
constexpr int steps_at_once = 16;

// Columns whose sequences run side by side.
constexpr int columns_at_once = 4;

// How a revised library rounds these depends on the processor, so its own functions are called.
const Borrowed<void (*)(const float *, int, int, const float *, int, float *)> multiply_rows(
    "_ZN9tesseract14RowDotProductsE", Presence::depends_on_build);
const Borrowed<void (*)(int, const float *, float *)> apply_tanh("_ZN9tesseract10TanhVectorE", Presence::depends_on_build);
const Borrowed<void (*)(int, const float *, int8_t *)> round_to_bytes(
    "_ZN9tesseract17FloatToInt8VectorE", Presence::depends_on_build);

// What lies beyond the edges of an image.
class Noise {
public:
    explicit Noise(uint64_t state) : state_(state) {}

    uint64_t state() const { return state_; }

    int8_t next() {
        const uint64_t drawn = draw();
        // The library rounds 254 × drawn / INT32_MAX − 127 in doubles. With an odd divisor that is never within their
        // precision of a half.
        return static_cast<int8_t>(static_cast<int>((254 * drawn + INT32_MAX / 2) / INT32_MAX) - 127);
    }

    float next_float() { return static_cast<float>(2.0 * static_cast<double>(draw()) / INT32_MAX - 1.0); }

private:
    uint64_t draw() {
        state_ = is_standard_ ? state_ * 48271 % INT32_MAX : state_ * 6364136223846793005 + 1442695040888963407;
        return is_standard_ ? state_ : state_ >> 33;
    }

    // Up to 5.5.0 the generator is std::minstd_rand.
    const bool is_standard_ = std::strcmp(tesseract::TessBaseAPI::Version(), "5.5.1") < 0;
    uint64_t state_;
};

}  // namespace

std::unique_ptr<Network> Network::read(
    const library::Layer &layer, const Curves &curves, const Kernel &kernel) {
    std::unique_ptr<Network> network(new Network(curves, kernel));
    if (!network->read_layers(layer)) return nullptr;
    std::vector<LayerWeights> all;
    collect(layer, all);
    for (const LayerWeights &weights : all) network->scales_.push_back(*weights.scales);
    return network;
}

bool Network::is_copy_of(const library::Layer &layer) const {
    std::vector<LayerWeights> all;
    collect(layer, all);
    return std::equal(all.begin(), all.end(), scales_.begin(), scales_.end(),
        [](const LayerWeights &weights, const std::vector<float> &scales) {
            return weights.scales->size() == scales.size() &&
                   std::memcmp(weights.scales->data(), scales.data(), scales.size() * sizeof(float)) == 0;
        });
}

uint64_t &Network::random(const library::Layer &layer) { return *layers(*layers(layer)[1])[0]->random; }

bool Network::read_layers(const library::Layer &top) {
    if (top.type != series || top.training == 1) return false;
    const auto &parts = layers(top);
    if (parts.size() < 6 || parts[0]->type != input || parts[1]->type != series || parts[2]->type != pool ||
        parts[3]->type != transposed || parts.back()->type != softmax)
        return false;
    std::vector<LayerWeights> all;
    collect(top, all);
    for (const LayerWeights &weights : all) {
        const auto rows = static_cast<size_t>(weights.whole.rows);
        if (!weights.is_whole || rows == 0 || weights.scales->size() < rows) return false;
        if (!std::all_of(weights.scales->begin(), weights.scales->begin() + rows, [](float s) { return s >= 0; }))
            return false;
        const int8_t *values = weights.whole.values;
        if (std::count(values, values + rows * weights.whole.columns, INT8_MIN) > 0) return false;
    }

    height_ = top.inputs;
    const auto &convolution_parts = layers(*parts[1]);
    if (convolution_parts.size() != 2 || convolution_parts[0]->type != convolution ||
        convolution_parts[1]->type != tanh_dense || convolution_parts[0]->inputs != 1 ||
        convolution_parts[1]->outputs != 16 || convolution_parts[1]->inputs != 9)
        return false;
    const auto &window = as<library::Convolution>(*convolution_parts[0]);
    const auto &squares = as<library::Pool>(*parts[2]);
    if (window.half_width != 1 || window.half_height != 1 || squares.width != 3 || squares.height != 3) return false;
    if (height_ < 3 || height_ % 3 != 0) return false;

    // Three inputs a column, and a fourth that counts for nothing.
    LayerWeights with_gaps = weights_of(*convolution_parts[1])[0];
    std::vector<int8_t> values(16 * 13);
    for (int row = 0; row < 16; row++) {
        const int8_t *from = with_gaps.whole.values + row * 10;
        for (int tap = 0; tap < 9; tap++) values[row * 13 + tap / 3 * 4 + tap % 3] = from[tap];
        values[row * 13 + 12] = from[9];
        const float scale = (*with_gaps.scales)[row] * INT8_MAX;
        for (int tap = 0; tap < 10; tap++) float_convolution_.push_back(from[tap] * scale);
    }
    with_gaps.whole.values = values.data();
    with_gaps.whole.columns = 13;
    convolution_ = pack({with_gaps}, 0, 12);

    if (layers(*parts[3]).size() != 1 || layers(*parts[3])[0]->type != summary) return false;
    if (!read_recurrence(*layers(*parts[3])[0], upright_)) return false;
    int width = upright_.states;
    for (size_t i = 4; i + 1 < parts.size(); i++) {
        Recurrence recurrence;
        const library::Layer *layer = parts[i];
        if (layer->type == reversed) {
            recurrence.is_reversed = true;
            if (layers(*layer).size() != 1) return false;
            layer = layers(*layer)[0];
        }
        if (layer->type != memory || layer->inputs != width || !read_recurrence(*layer, recurrence)) return false;
        width = recurrence.states;
        along_.push_back(std::move(recurrence));
    }
    const library::Layer &last = *parts.back();
    if (last.inputs != width || weights_of(last)[0].whole.columns != width + 1) return false;
    classes_ = last.outputs;
    softmax_ = pack(weights_of(last), 0, width);
    return true;
}

bool Network::read_recurrence(const library::Layer &layer, Recurrence &recurrence) const {
    const auto &memory = as<library::Memory>(layer);
    const int states = memory.states;
    const std::vector<LayerWeights> gates = weights_of(layer);
    if (memory.two_dimensional || memory.feedback != 0 || gates.empty() || states % lanes != 0 ||
        layer.inputs % group != 0 || memory.padded_inputs != layer.inputs + states)
        return false;
    for (const LayerWeights &gate : gates)
        if (gate.whole.rows != states || gate.whole.columns != memory.padded_inputs + 1) return false;
    recurrence.states = states;
    recurrence.input = pack(gates, 0, layer.inputs);
    recurrence.state = pack(gates, layer.inputs, states);
    if (kernel_.skips_zeros && SparseMatrix::suits(recurrence.state.matrix())) {
        recurrence.sparse_weights.resize(recurrence.state.packed.size());
        recurrence.totals.resize(recurrence.state.bias.size());
        SparseMatrix::pack(
            recurrence.state.matrix(), kernel_.weight_offset, recurrence.sparse_weights.data(), recurrence.totals.data());
    }
    return true;
}

// Four gates share a block, eight rows of each; a single matrix fills blocks with its rows, the last with zeros.
// Biases take the kernel's offset back for all inputs of a row, also where another matrix has the rest of them.
Network::Weights Network::pack(
    const std::vector<LayerWeights> &gates, int first_input, int input_count) const {
    const int rows_of_gate = block_rows / static_cast<int>(gates.size());
    Weights packed;
    packed.blocks = (gates[0].whole.rows + rows_of_gate - 1) / rows_of_gate;
    packed.groups = input_count / group;
    const auto raised = [offset = kernel_.weight_offset](int8_t weight) { return static_cast<int8_t>(weight + offset); };
    packed.packed.resize(static_cast<size_t>(packed.blocks) * packed.groups * group * block_rows, raised(0));
    packed.bias.resize(packed.blocks * block_rows);
    packed.scale.resize(packed.blocks * block_rows);
    for (int place = 0; place < packed.blocks * block_rows; place++) {
        const int block = place / block_rows, in_block = place % block_rows;
        const LayerWeights &weights = gates[in_block / rows_of_gate];
        const int row = block * rows_of_gate + in_block % rows_of_gate;
        if (row >= weights.whole.rows) continue;
        const int8_t *values = weights.whole.values + row * weights.whole.columns;
        const int32_t sum = std::accumulate(values, values + weights.whole.columns - 1, 0);
        packed.bias[place] = values[weights.whole.columns - 1] * INT8_MAX - sum * kernel_.offset;
        packed.scale[place] = (*weights.scales)[row];
        for (int i = 0; i < input_count; i++) {
            const int in_group = block * packed.groups + i / group;
            packed.packed[(in_group * block_rows + in_block) * group + i % group] = raised(values[first_input + i]);
        }
    }
    return packed;
}

void Network::convolve(const int8_t *pixels, int width, uint64_t &random, uint8_t *output) const {
    // Columns one after another, so that three pixels of a column lie side by side. Pixels at an edge see noise, and have
    // surroundings of their own: those of the top and the bottom behind their column, those of the sides behind all columns.
    constexpr int surroundings_size = 3 * group;
    const int height = height_;
    const ptrdiff_t stride = height + 2 * surroundings_size;
    std::vector<int8_t> columns(width * stride + 2 * height * surroundings_size);
    int8_t *const all = columns.data();
    const auto raised = [offset = kernel_.offset](int8_t pixel) { return static_cast<int8_t>(pixel + offset); };
    for (int x = 0; x < width; x++)
        for (int y = 0; y < height; y++) all[x * stride + y] = raised(pixels[y * width + x]);
    const auto surroundings = [&](int x, int y) {
        if (y == 0 || y == height - 1) return x * stride + height + (y == 0 ? 0 : surroundings_size);
        return width * stride + (x == 0 ? y : height + y) * surroundings_size;
    };

    // Noise is drawn in the order of rows.
    Noise noise(random);
    for (int y = 0; y < height; y++) {
        const bool is_edge = y == 0 || y == height - 1;
        for (int x = 0; x < width; x += is_edge ? 1 : width - 1) {
            int8_t *const seen = all + surroundings(x, y);
#pragma GCC unroll 9
            for (int tap = 0; tap < 9; tap++) {
                const int px = x + tap / 3 - 1, py = y + tap % 3 - 1;
                const bool is_inside = px >= 0 && px < width && py >= 0 && py < height;
                seen[tap / 3 * group + tap % 3] = raised(is_inside ? pixels[py * width + px] : noise.next());
            }
        }
    }
    random = noise.state();

    const Matrix matrix = convolution_.matrix();
    const int steps = Network::steps(width), rows = height / 3;
    constexpr ptrdiff_t row_size = feature_size;
    // Squares of one row are alike, except for the first and the last.
    for (int step = 0, count; step < steps; step += count) {
        count = step == 0 || step == steps - 1 ? 1 : std::min(64, steps - 1 - step);
        for (int row = 0; row < rows; row++) {
            Squares squares = {all, count, 3 * stride, {}};
            for (int place = 0; place < 9; place++) {
                const int x = 3 * step + place / 3, y = 3 * row + place % 3;
                const bool is_edge = x == 0 || x == width - 1 || y == 0 || y == height - 1;
                for (int column = 0; column < 3; column++)
                    squares.taps[place][column] =
                        is_edge ? surroundings(x, y) + column * group : (x + column - 1) * stride + y - 1;
            }
            kernel_.convolve(matrix, curves_, squares, output + (step * rows + row) * row_size, rows * row_size);
        }
    }
}

bool Network::takes_floats() { return multiply_rows.is_there() && apply_tanh.is_there() && round_to_bytes.is_there(); }

void Network::convolve(const float *pixels, int width, uint64_t &random, uint8_t *output) const {
    constexpr int count = feature_size, taps = 9;
    const int steps = Network::steps(width), rows = height_ / 3;
    std::vector<float> sums(static_cast<size_t>(width) * count);
    std::vector<int8_t> rounded(sums.size()), greatest(static_cast<size_t>(steps) * count);
    // Neighbours with the same surroundings share their features.
    std::vector<int> numbers(width);
    float biases[count], patches[2][taps];
    for (int feature = 0; feature < count; feature++) biases[feature] = float_convolution_[feature * (taps + 1) + taps];
    Noise noise(random);
    for (int y = 0; y < height_; y++) {
        int distinct = 0;
        for (int x = 0; x < width; x++) {
            float *const patch = patches[x % 2];
            const bool is_edge = x == 0 || x == width - 1 || y == 0 || y == height_ - 1;
#pragma GCC unroll 9
            for (int tap = 0; tap < taps; tap++) {
                const int px = x + tap / 3 - 1, py = y + tap % 3 - 1;
                const bool is_inside = !is_edge || (px >= 0 && px < width && py >= 0 && py < height_);
                patch[tap] = is_inside ? pixels[py * width + px] : noise.next_float();
            }
            if (x == 0 || std::memcmp(patches[0], patches[1], sizeof patches[0]) != 0) {
                float *const sum = &sums[static_cast<size_t>(distinct++) * count];
                (*multiply_rows)(float_convolution_.data(), taps + 1, count, patch, taps, sum);
                for (int feature = 0; feature < count; feature++) sum[feature] += biases[feature];
            }
            numbers[x] = distinct - 1;
        }
        (*apply_tanh)(distinct * count, sums.data(), sums.data());
        (*round_to_bytes)(distinct * count, sums.data(), rounded.data());
        if (y % 3 == 0) std::fill(greatest.begin(), greatest.end(), INT8_MIN);
        for (int x = 0; x < 3 * steps; x++) {
            int8_t *__restrict const square = &greatest[static_cast<size_t>(x / 3) * count];
            const int8_t *__restrict const own = &rounded[static_cast<size_t>(numbers[x]) * count];
            for (int feature = 0; feature < count; feature++) square[feature] = std::max(square[feature], own[feature]);
        }
        for (int step = 0; step < steps && y % 3 == 2; step++)
            for (int feature = 0; feature < count; feature++)
                output[(step * rows + y / 3) * count + feature] = greatest[step * count + feature] + kernel_.offset;
    }
    random = noise.state();
}

void Network::recognise(const std::vector<uint8_t> &features, int steps, float *output) const {
    const int rows = height_ / 3;

    int widest = upright_.states;
    for (const Recurrence &recurrence : along_) widest = std::max(widest, recurrence.states);
    const std::vector<uint8_t> nothing(widest, kernel_.offset);
    Aligned<int32_t> sums(static_cast<size_t>(std::max(rows, steps_at_once)) * 4 * widest);
    Aligned<float> cells(columns_at_once * widest);

    // Each column is a sequence of its own; only what remains at its end counts.
    size_t input_size = upright_.states;
    std::vector<uint8_t> input(steps * input_size), next;
    std::vector<uint8_t> column_outputs(columns_at_once * rows * input_size);
    const Memory upright = upright_.memory();
    for (int x = 0; x < steps; x += columns_at_once) {
        const int count = std::min(columns_at_once, steps - x);
        Sequence sequences[columns_at_once];
        std::fill_n(cells.begin(), count * upright_.states, 0.0f);
        for (int n = 0; n < count; n++)
            sequences[n] = {&features[(x + n) * rows * feature_size], static_cast<ptrdiff_t>(feature_size),
                &column_outputs[n * rows * input_size], static_cast<ptrdiff_t>(input_size), nothing.data(),
                &cells[n * upright_.states]};
        kernel_.remember(upright, curves_, sequences, count, rows, sums.data());
        for (int n = 0; n < count; n++)
            std::memcpy(&input[(x + n) * input_size], &column_outputs[(n * rows + rows - 1) * input_size], input_size);
    }

    for (const Recurrence &recurrence : along_) {
        const size_t output_size = recurrence.states;
        next.resize(steps * output_size);
        std::fill(cells.begin(), cells.end(), 0.0f);
        const int direction = recurrence.is_reversed ? -1 : 1;
        const ptrdiff_t input_step = direction * static_cast<ptrdiff_t>(input_size);
        const ptrdiff_t output_step = direction * static_cast<ptrdiff_t>(output_size);
        const uint8_t *from = recurrence.is_reversed ? &input[(steps - 1) * input_size] : input.data();
        uint8_t *to = recurrence.is_reversed ? &next[(steps - 1) * output_size] : next.data();
        const uint8_t *previous = nothing.data();
        const Memory memory = recurrence.memory();
        for (int step = 0; step < steps; step += steps_at_once) {
            const int count = std::min(steps_at_once, steps - step);
            const Sequence sequence = {from, input_step, to, output_step, previous, cells.data()};
            kernel_.remember(memory, curves_, &sequence, 1, count, sums.data());
            from += count * input_step;
            to += count * output_step;
            previous = to - output_step;
        }
        input.swap(next);
        input_size = output_size;
    }

    const Matrix matrix = softmax_.matrix();
    const int padded = matrix.blocks * block_rows;
    Aligned<float> scores(static_cast<size_t>(steps_at_once) * padded);
    for (int step = 0; step < steps; step += steps_at_once) {
        const int count = std::min(steps_at_once, steps - step);
        kernel_.multiply(matrix, &input[step * input_size], count, scores.data(), padded);
        kernel_.normalise(scores.data(), padded, count, classes_, output + static_cast<ptrdiff_t>(step) * classes_);
    }
}

}  // namespace fast
