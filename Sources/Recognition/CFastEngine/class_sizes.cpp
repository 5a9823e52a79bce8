// How well a blob's size and position fit each class of the legacy classifier.
//
// The library follows a linked list of prototypes for each of some thousand classes, for every blob. Here they are copied once
// into rows of four. Versions and processors round the result differently, but only its integer part is used: where that could
// depend on the rounding, the library is asked.

#include "class_sizes.h"

#include <algorithm>
#include <cfloat>
#include <cstdint>
#include <cstring>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

struct Prototype {
    uint32_t flags;
    const void *cluster;
    std::vector<int> distributions;
    std::vector<float> means;
    float total_magnitude, log_magnitude;
    const float *variances, *magnitudes, *weights;
};

struct Cell {
    const Prototype *prototype;
    const Cell *next;
};

struct Prototypes {
    int parameter_count, class_count;
    const void *descriptions;
    std::vector<const Cell *> of_class;
};

struct Feature {
    const void *type;
    std::vector<float> values;
};

struct Templates {
    unsigned class_count;
};

const Borrowed<float(void *, int, const Feature &, bool)> rate_class(
    "_ZN9tesseract8Classify16ComputeNormMatchEiRKNS_14FEATURE_STRUCTEb", Presence::depends_on_build);
const Borrowed<library::Parameter<double>> midpoint(
    "_ZN9tesseract26classify_norm_adj_midpointE", Presence::depends_on_build);
const Borrowed<library::Parameter<double>> curl("_ZN9tesseract22classify_norm_adj_curlE", Presence::depends_on_build);

constexpr int width = 4;
typedef float Lanes __attribute__((vector_size(width * sizeof(float))));

// Of a feature: the height of its middle, and its extent both ways.
constexpr int compared[] = {0, 2, 3};
constexpr float importance[] = {1, 1, 0.125};

// One prototype of each class of a group.
struct Row {
    Lanes means[3], weights[3];
};

struct Group {
    int classes[width];
    int row_count;
};

// Classes with as many prototypes share a group; a class with fewer repeats its last one.
struct Table {
    explicit Table(const Prototypes &prototypes) : class_count(prototypes.class_count) {
        std::vector<std::pair<int, int>> sizes;
        for (int id = 0; id < class_count; id++) {
            int count = 0;
            for (const Cell *cell = prototypes.of_class[id]; cell != nullptr; cell = cell->next) count++;
            if (count > 0) sizes.emplace_back(count, id);
        }
        std::sort(sizes.begin(), sizes.end());
        while (sizes.size() % width != 0) sizes.push_back(sizes.back());
        for (size_t first = 0; first < sizes.size(); first += width) {
            Group group = {{}, sizes[first + width - 1].first};
            rows.resize(rows.size() + group.row_count);
            for (int lane = 0; lane < width; lane++) {
                group.classes[lane] = sizes[first + lane].second;
                const Cell *cell = prototypes.of_class[group.classes[lane]];
                for (auto row = rows.end() - group.row_count; row != rows.end(); ++row) {
                    for (int i = 0; i < 3; i++) {
                        row->means[i][lane] = cell->prototype->means[compared[i]];
                        row->weights[i][lane] = cell->prototype->weights[compared[i]] * importance[i];
                    }
                    if (cell->next != nullptr) cell = cell->next;
                }
            }
            groups.push_back(group);
        }
    }

    int class_count;
    std::vector<Group> groups;
    std::vector<Row> rows;
};

// By classifier. Never destroyed: a handle may outlive this file's statics.
struct Tables {
    std::mutex mutex;
    std::map<const void *, std::shared_ptr<const Table>> all;
} &tables = *new Tables;

Prototypes *read_prototypes(void *classifier, void *file) {
    Prototypes *const prototypes = original<read_prototypes>(classifier, file);
    const auto table = prototypes->parameter_count == 4 ? std::make_shared<const Table>(*prototypes) : nullptr;
    const std::lock_guard<std::mutex> lock(tables.mutex);
    tables.all[classifier] = table;
    return prototypes;
}

void free_prototypes(void *classifier) {
    original<free_prototypes>(classifier);
    const std::lock_guard<std::mutex> lock(tables.mutex);
    tables.all.erase(classifier);
}

std::shared_ptr<const Table> table_of(const void *classifier) {
    const std::lock_guard<std::mutex> lock(tables.mutex);
    const auto found = tables.all.find(classifier);
    return found != tables.all.end() ? found->second : nullptr;
}

// Of the blob that this thread classifies. Classes beyond them have the greatest penalty.
thread_local const Templates *current_templates = nullptr;

void rate_for_templates(
    void *classifier, Feature *feature, const Templates *templates, uint8_t *penalties, uint8_t *pruner_penalties) {
    current_templates = templates;
    original<rate_for_templates>(classifier, feature, templates, penalties, pruner_penalties);
    current_templates = nullptr;
}

void rate_classes(void *classifier, const Feature &feature, uint8_t *penalties) {
    // Ten times what all roundings together can amount to.
    constexpr float doubt = 0.002f;
    const auto table = current_templates != nullptr ? table_of(classifier) : nullptr;
    if (table == nullptr || !rate_class.is_there() || !midpoint.is_there() || !curl.is_there() || curl->value != 2)
        return original<rate_classes>(classifier, feature, penalties);
    std::memset(penalties, UINT8_MAX, table->class_count);
    const auto scale = static_cast<float>(1 / midpoint->value);
    const float values[] = {feature.values[compared[0]], feature.values[compared[1]], feature.values[compared[2]]};
    const unsigned rated_count = current_templates->class_count;
    const Row *row = table->rows.data();
    for (const Group &group : table->groups) {
        Lanes least = Lanes{} + FLT_MAX;
        for (const Row *end = row + group.row_count; row != end; row++) {
            Lanes distance = {};
            for (int i = 0; i < 3; i++) {
                const Lanes difference = values[i] - row->means[i];
                distance += difference * difference * row->weights[i];
            }
            least = distance < least ? distance : least;
        }
        least *= scale;
        Lanes penalty = 256.0f - 256.0f / (1.0f + least * least);
        penalty = penalty < 255.5f ? penalty : Lanes{} + 255.5f;
        for (int lane = 0; lane < width; lane++) {
            const int id = group.classes[lane];
            int whole = static_cast<int>(penalty[lane] - doubt);
            if (static_cast<unsigned>(id) >= rated_count) continue;
            if (whole != static_cast<int>(penalty[lane] + doubt))
                whole = std::clamp(static_cast<int>(256 * rate_class(classifier, id, feature, false)), 0, UINT8_MAX);
            penalties[id] = static_cast<uint8_t>(whole);
        }
    }
}

ReplacedUntilRevised<read_prototypes> replaced_read_prototypes(
    "_ZN9tesseract8Classify14ReadNormProtosEPNS_5TFileE", Presence::depends_on_build);
ReplacedUntilRevised<free_prototypes> replaced_free_prototypes(
    "_ZN9tesseract8Classify14FreeNormProtosEv", Presence::depends_on_build);
const ReplacedUntilRevised<rate_for_templates> replaced_rate_for_templates(
    "_ZN9tesseract8Classify21ComputeCharNormArraysEPNS_14FEATURE_STRUCTEPNS_20INT_TEMPLATES_STRUCTEPhS5_",
    Presence::depends_on_build);
const ReplacedUntilRevised<rate_classes> replaced_rate_classes(
    "_ZN9tesseract8Classify23ComputeIntCharNormArrayERKNS_14FEATURE_STRUCTEPh", Presence::depends_on_build);

}  // namespace

void watch_prototypes() {
    replaced_read_prototypes.keep();
    replaced_free_prototypes.keep();
}

}  // namespace fast
