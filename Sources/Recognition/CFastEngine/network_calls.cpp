// The library's call for a network, answered by ours.

#include <algorithm>
#include <cstring>
#include <list>
#include <memory>
#include <mutex>
#include <tuple>
#include <utility>
#include <vector>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"
#include "network.h"
#include "network_calls.h"
#include "one_thread.h"
#include "fast_engine.h"

namespace fast {

namespace {

using library::Activations;
using library::Layer;
using library::Shape;

const Borrowed<void(Activations *, bool, const void *, int)> resize(
    "_ZN9tesseract9NetworkIO11ResizeToMapEbRKNS_9StrideMapEi");
const Borrowed<float[Curve::last + 1]> tanh_table("_ZN9tesseract9TanhTableE");
const Borrowed<float[Curve::last + 1]> logistic_table("_ZN9tesseract13LogisticTableE");

Curve read_curve(const float (&values)[Curve::last + 1]) {
    Curve curve;
    std::copy(std::begin(values), std::end(values), curve.values);
    std::fill_n(curve.values + Curve::last + 1, 2, 1.0f);
    return curve;
}

const Curves &curves() {
    static const Curves curves = {read_curve(*tanh_table), read_curve(*logistic_table)};
    return curves;
}

// Networks read so far, the latest first.
class Networks {
public:
    struct Entry {
        const library::Layer *layer;
        std::shared_ptr<const Network> network;  // none for one that is the library's
        bool is_trusted;
    };

    Entry find(const library::Layer &layer) {
        const std::lock_guard<std::mutex> lock(mutex_);
        const auto known = position(layer);
        if (known != entries_.end() && (known->network == nullptr || known->network->is_copy_of(layer))) {
            entries_.splice(entries_.begin(), entries_, known);
        } else {
            if (known != entries_.end()) entries_.erase(known);
            entries_.push_front({&layer, Network::read(layer, curves(), *best_kernel()), false});
            if (entries_.size() > limit) entries_.pop_back();
        }
        return entries_.front();
    }

    // After a trial that went through both.
    void judge(const library::Layer &layer, bool is_equal) {
        const std::lock_guard<std::mutex> lock(mutex_);
        const auto known = position(layer);
        if (known == entries_.end()) return;
        known->is_trusted = is_equal;
        if (!is_equal) known->network = nullptr;
    }

    bool has_refused() {
        const std::lock_guard<std::mutex> lock(mutex_);
        return std::any_of(
            entries_.begin(), entries_.end(), [](const Entry &entry) { return entry.network == nullptr; });
    }

private:
    std::list<Entry>::iterator position(const library::Layer &layer) {
        return std::find_if(
            entries_.begin(), entries_.end(), [&](const Entry &entry) { return entry.layer == &layer; });
    }

    static constexpr size_t limit = 16;
    std::mutex mutex_;
    std::list<Entry> entries_;
};

Networks networks;
bool was_refused_earlier = false;

// Enough for every loop of a kernel to run several times and leave a remainder. The library takes ten times as long as they do.
constexpr int trial_width = 3 * 39 + 1;

// A row of steps, as the library describes the output of such a network.
library::Shape row_of(int steps) { return {{1, 1, steps}, {steps, steps, 1}, {1}, {steps}}; }

bool is_same(const library::Shape &a, const library::Shape &b) {
    return std::equal(a.size, a.size + 3, b.size) && std::equal(a.step, a.step + 3, b.step) &&
           a.heights == b.heights && a.widths == b.widths;
}

// Runs a line through a network of ours. Gives false if the network has turned out to differ from the library's.
template <typename Pixel, typename RunLibrary>
bool run(Layer *layer, const Networks::Entry &known, const Activations &input, const Pixel *line, Activations *output,
    RunLibrary run_library) {
    const Network &network = *known.network;
    const int *size = input.shape().size;
    uint64_t &random = Network::random(*layer);
    if (!known.is_trusted) {
        // The beginning of the first line of every network goes through both.
        const OneThread one_thread;
        const int height = size[1], width = std::min(size[2], trial_width), steps = Network::steps(width);
        std::vector<Pixel> pixels(static_cast<size_t>(height) * width);
        for (int y = 0; y < height; y++) std::copy_n(line + y * size[2], width, &pixels[y * width]);

        const uint64_t first_random = random;
        uint64_t own_random = random;
        std::vector<float> own(static_cast<size_t>(steps) * network.classes());
        network.run(pixels.data(), width, own_random, own.data());
        input.visit([&](auto part) {
            auto &table = std::get<library::Table<Pixel> &>(
                std::tuple<library::Table<float> &, library::Table<int8_t> &>(part.floats, part.integers));
            table.values = pixels.data();
            table.rows = table.capacity = height * width;
            part.positions = {{1, height, width}, {height * width, width, 1}, {height}, {width}};
            run_library(part);
        });
        const bool is_equal = own_random == random && !output->is_whole() && is_same(output->shape(), row_of(steps)) &&
                              output->real().columns == network.classes() &&
                              std::memcmp(own.data(), output->real().values, own.size() * sizeof(float)) == 0;
        networks.judge(*layer, is_equal);
        random = first_random;
        if (!is_equal) return false;
    }
    const Shape shape = row_of(Network::steps(size[2]));
    resize(output, false, &shape, network.classes());
    network.run(line, size[2], random, output->real().values);
    return true;
}

// `transposed` is the input for training.
void forward(
    Layer *layer, bool debug, const Activations &input, const void *transposed, void *scratch, Activations *output) {
    // A network the library runs comes here again for each group of layers inside it.
    static thread_local bool is_inside = false;
    const auto run_library = [&](const Activations &line) {
        const bool was_inside = std::exchange(is_inside, true);
        original<forward>(layer, debug, line, transposed, scratch, output);
        is_inside = was_inside;
    };
    const auto run_ours = [&](const auto &table) {
        const int *size = input.shape().size;
        if (best_kernel() == nullptr || is_inside || debug || size[0] != 1 || size[2] < 3) return false;
        const Networks::Entry known = networks.find(*layer);
        return known.network != nullptr && table.columns == 1 && size[1] == known.network->height() &&
               (input.is_whole() || Network::takes_floats()) && run(layer, known, input, table.values, output, run_library);
    };
    if (!(input.is_whole() ? run_ours(input.whole()) : run_ours(input.real()))) run_library(input);
}

const Replaced<forward> replaced_forward(
    "_ZN9tesseract6Series7ForwardEbRKNS_9NetworkIOEPKNS_15TransposedArrayEPNS_14NetworkScratchEPS1_");

}  // namespace

const char *instructions() {
    const Kernel *const kernel = best_kernel();
    return kernel != nullptr ? kernel->name : nullptr;
}

bool has_refused_network() { return was_refused_earlier || networks.has_refused(); }

void note_refused_network() { was_refused_earlier = true; }

}  // namespace fast
