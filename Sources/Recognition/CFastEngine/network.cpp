#include "network.h"

#include <tesseract/baseapi.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <numeric>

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

// Every set of weights below a layer, in order.
void collect(const library::Layer &layer, std::vector<const library::Weights *> &all) {
    switch (layer.type) {
        case series: case reversed: case transposed:
            for (const library::Layer *below : layers(layer)) collect(*below, all);
            break;
        case memory: case summary:
            for (int gate = 0; gate < 4; gate++) all.push_back(&as<library::Memory>(layer).gates[gate]);
            break;
        case tanh_dense: case softmax: all.push_back(&as<library::Dense>(layer).weights); break;
    }
}

// Steps of a sequence whose input sums are made at once, so that the weights for the input are read once for all of
// them.
constexpr int steps_at_once = 16;

// What lies beyond the edges of an image.
int8_t noise(uint64_t &random) {
    // Up to 5.5.0 it is std::minstd_rand.
    static const bool is_standard = std::strcmp(tesseract::TessBaseAPI::Version(), "5.5.1") < 0;
    random = is_standard ? random * 48271 % INT32_MAX : random * 6364136223846793005 + 1442695040888963407;
    const auto drawn = static_cast<int32_t>(is_standard ? random : random >> 33);
    const double value = 127 * 2.0 * drawn / INT32_MAX - 127;
    return static_cast<int8_t>(value >= 0 ? static_cast<int>(value + 0.5) : -static_cast<int>(-value + 0.5));
}

}  // namespace

std::unique_ptr<Network> Network::read(
    const library::Layer &layer, const Curves &curves, const Kernel &kernel) {
    std::unique_ptr<Network> network(new Network(curves, kernel));
    if (!network->read_layers(layer)) return nullptr;
    std::vector<const library::Weights *> all;
    collect(layer, all);
    for (const library::Weights *weights : all) network->scales_.push_back(weights->scales);
    return network;
}

bool Network::is_copy_of(const library::Layer &layer) const {
    std::vector<const library::Weights *> all;
    collect(layer, all);
    return std::equal(all.begin(), all.end(), scales_.begin(), scales_.end(),
        [](const library::Weights *weights, const std::vector<float> &scales) { return weights->scales == scales; });
}

uint64_t &Network::random(const library::Layer &layer) { return *layers(*layers(layer)[1])[0]->random; }

bool Network::read_layers(const library::Layer &top) {
    if (top.type != series || top.training == 1) return false;
    const auto &parts = layers(top);
    if (parts.size() < 6 || parts[0]->type != input || parts[1]->type != series || parts[2]->type != pool ||
        parts[3]->type != transposed || parts.back()->type != softmax)
        return false;
    std::vector<const library::Weights *> all;
    collect(top, all);
    for (const library::Weights *weights : all) {
        const auto rows = static_cast<size_t>(weights->whole.rows);
        if (!weights->is_whole || rows == 0 || weights->scales.size() < rows) return false;
        if (!std::all_of(weights->scales.begin(), weights->scales.begin() + rows, [](float s) { return s >= 0; }))
            return false;
        const int8_t *values = weights->whole.values;
        if (std::count(values, values + rows * weights->whole.columns, INT8_MIN) > 0) return false;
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
    library::Weights with_gaps = as<library::Dense>(*convolution_parts[1]).weights;
    std::vector<int8_t> values(16 * 13);
    for (int row = 0; row < 16; row++) {
        const int8_t *from = with_gaps.whole.values + row * 10;
        for (int tap = 0; tap < 9; tap++) values[row * 13 + tap / 3 * 4 + tap % 3] = from[tap];
        values[row * 13 + 12] = from[9];
    }
    with_gaps.whole.values = values.data();
    with_gaps.whole.columns = 13;
    convolution_ = pack({&with_gaps}, 0, 12);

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
    const auto &last = as<library::Dense>(*parts.back());
    if (last.inputs != width || last.weights.whole.columns != width + 1) return false;
    classes_ = last.outputs;
    softmax_ = pack({&last.weights}, 0, width);
    return true;
}

bool Network::read_recurrence(const library::Layer &layer, Recurrence &recurrence) const {
    const auto &memory = as<library::Memory>(layer);
    const int states = memory.states;
    if (memory.two_dimensional || memory.feedback != 0 || memory.softmax != nullptr || states % lanes != 0 ||
        layer.inputs % group != 0 || memory.padded_inputs != layer.inputs + states)
        return false;
    std::vector<const library::Weights *> gates;
    for (int gate = 0; gate < 4; gate++) {
        gates.push_back(&memory.gates[gate]);
        if (gates[gate]->whole.rows != states || gates[gate]->whole.columns != memory.padded_inputs + 1) return false;
    }
    recurrence.states = states;
    recurrence.input = pack(gates, 0, layer.inputs);
    recurrence.state = pack(gates, layer.inputs, states);
    return true;
}

// Four gates share a block, eight rows of each; a single matrix fills blocks with its rows, the last with zeros.
// Biases take the kernel's offset back for all inputs of a row, also where another matrix has the rest of them.
Network::Weights Network::pack(
    const std::vector<const library::Weights *> &gates, int first_input, int input_count) const {
    const int rows_of_gate = block_rows / static_cast<int>(gates.size());
    Weights packed;
    packed.blocks = (gates[0]->whole.rows + rows_of_gate - 1) / rows_of_gate;
    packed.groups = input_count / group;
    packed.packed.resize(static_cast<size_t>(packed.blocks) * packed.groups * group * block_rows);
    packed.bias.resize(packed.blocks * block_rows);
    packed.scale.resize(packed.blocks * block_rows);
    for (int place = 0; place < packed.blocks * block_rows; place++) {
        const int block = place / block_rows, in_block = place % block_rows;
        const library::Weights &weights = *gates[in_block / rows_of_gate];
        const int row = block * rows_of_gate + in_block % rows_of_gate;
        if (row >= weights.whole.rows) continue;
        const int8_t *values = weights.whole.values + row * weights.whole.columns;
        const int32_t sum = std::accumulate(values, values + weights.whole.columns - 1, 0);
        packed.bias[place] = values[weights.whole.columns - 1] * INT8_MAX - sum * kernel_.offset;
        packed.scale[place] = weights.scales[row];
        for (int i = 0; i < input_count; i++) {
            const int in_group = block * packed.groups + i / group;
            packed.packed[(in_group * block_rows + in_block) * group + i % group] = values[first_input + i];
        }
    }
    return packed;
}

void Network::convolve(const int8_t *pixels, int width, uint64_t &random, uint8_t *output) const {
    // Columns one after another, so that three pixels of a column lie side by side.
    const int height = height_;
    std::vector<int8_t> columns(static_cast<size_t>(width) * height + group);
    for (int y = 0; y < height; y++)
        for (int x = 0; x < width; x++) columns[x * height + y] = pixels[y * width + x];

    // Pixels at an edge see noise, drawn in the order of rows.
    struct Surroundings {
        int8_t columns[3][4];
    };
    std::vector<Surroundings> top(width), bottom(width), left(height), right(height);
    const auto surroundings = [&](int x, int y) -> Surroundings & {
        return y == 0 ? top[x] : y == height - 1 ? bottom[x] : x == 0 ? left[y] : right[y];
    };
    for (int y = 0; y < height; y++) {
        const bool is_edge = y == 0 || y == height - 1;
        for (int x = 0; x < width; x += is_edge ? 1 : width - 1) {
            Surroundings &seen = surroundings(x, y);
            for (int dx = -1; dx <= 1; dx++) {
                for (int dy = -1; dy <= 1; dy++) {
                    const bool is_inside = x + dx >= 0 && x + dx < width && y + dy >= 0 && y + dy < height;
                    seen.columns[dx + 1][dy + 1] =
                        is_inside ? columns[(x + dx) * height + y + dy] : noise(random);
                }
            }
        }
    }

    const Matrix matrix = convolution_.matrix();
    const size_t row_size = kernel_.row_size(16);
    for (int x = 0; x + 3 <= width; x += 3) {
        for (int y = 0; y < height; y += 3, output += row_size) {
            const int8_t *taps[9][3];
            for (int place = 0; place < 9; place++) {
                const int px = x + place / 3, py = y + place % 3;
                const bool is_edge = px == 0 || px == width - 1 || py == 0 || py == height - 1;
                for (int column = 0; column < 3; column++)
                    taps[place][column] = is_edge ? surroundings(px, py).columns[column]
                                                  : &columns[(px + column - 1) * height + py - 1];
            }
            kernel_.convolve(matrix, curves_, taps, output);
        }
    }
}

void Network::run(const int8_t *pixels, int width, uint64_t &random, float *output) const {
    const int steps = Network::steps(width), rows = height_ / 3;
    const size_t feature_size = kernel_.row_size(16);
    std::vector<uint8_t> features(steps * rows * feature_size);
    convolve(pixels, width, random, features.data());

    int widest = upright_.states;
    for (const Recurrence &recurrence : along_) widest = std::max(widest, recurrence.states);
    const std::vector<uint8_t> nothing(kernel_.row_size(widest), kernel_.offset);
    std::vector<int32_t> sums(static_cast<size_t>(std::max(rows, steps_at_once)) * 4 * widest);
    std::vector<float> cells(2 * 2 * widest);

    // Each column is a sequence of its own; only what remains at its end counts.
    size_t input_size = kernel_.row_size(upright_.states);
    std::vector<uint8_t> input(steps * input_size), next;
    std::vector<uint8_t> column_outputs(2 * rows * input_size);
    const Memory upright = upright_.memory();
    for (int x = 0; x < steps; x += 2) {
        const int count = std::min(2, steps - x);
        Sequence sequences[2];
        std::fill(cells.begin(), cells.end(), 0.0f);
        for (int n = 0; n < count; n++)
            sequences[n] = {&features[(x + n) * rows * feature_size], static_cast<ptrdiff_t>(feature_size),
                &column_outputs[n * rows * input_size], static_cast<ptrdiff_t>(input_size), nothing.data(),
                &cells[n * 2 * upright_.states]};
        kernel_.remember(upright, curves_, sequences, count, rows, sums.data());
        for (int n = 0; n < count; n++)
            std::memcpy(&input[(x + n) * input_size], &column_outputs[(n * rows + rows - 1) * input_size], input_size);
    }

    for (const Recurrence &recurrence : along_) {
        const size_t output_size = kernel_.row_size(recurrence.states);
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
    std::vector<float> scores(static_cast<size_t>(steps_at_once) * padded);
    for (int step = 0; step < steps; step += steps_at_once) {
        const int count = std::min(steps_at_once, steps - step);
        kernel_.multiply(matrix, &input[step * input_size], count, scores.data(), padded);
        for (int n = 0; n < count; n++, output += classes_) {
            const float *row = &scores[n * padded];
            const float greatest = *std::max_element(row, row + classes_);
            float total = 0;
            for (int c = 0; c < classes_; c++) {
                output[c] = std::exp(std::max(row[c] - greatest, -86.0f));
                total += output[c];
            }
            for (int c = 0; c < classes_; c++) output[c] /= total;
        }
    }
}

}  // namespace fast
