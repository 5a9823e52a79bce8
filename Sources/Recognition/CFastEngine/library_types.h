// What this engine assumes of libtesseract's private memory.
//
// The library exports its functions but not the members of its classes. The types below repeat only the *order and
// types* of members up to the last one that is read; the library owns all but a few copies. They hold for the known
// versions, with a second form where `is_revised`, built with single-precision networks (the default, and what Debian and
// Ubuntu ship). `fast_engine.cpp` refuses any other version, and compares results bit by bit before the engine is used.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "library_version.h"

struct Pix;

namespace fast::library {

// Passed by value, as the one pointer that it is.
struct Image {
    Pix *pixels;
};

// A table of `rows` × `columns` values, row after row.
template <typename Value>
struct Table {
    const void *methods;
    Value *values;
    Value empty;
    int rows, columns, capacity;
};

template <typename Value>
struct RevisedTable : Table<Value> {
    int padding;
};

// The weights of one layer: a row for each output, its last column the bias. A network of integers has `whole` and
// `scales`, one of floats has `real`.
template <template <typename> class TableOf>
struct WeightsOf {
    TableOf<float> real;
    TableOf<int8_t> whole;
    TableOf<float> transposed;
    bool is_whole;
    std::vector<float> scales;
    TableOf<float> deltas, updates, squares;
    std::vector<int8_t> shaped;
};

using EarlierWeights = WeightsOf<Table>;
struct RevisedWeights : WeightsOf<RevisedTable> {
    const void *shaped_for;
};

// Where the values of a plane of `height` × `width` positions lie, for each image of a batch.
struct Shape {
    int size[3];  // batch, height, width
    int step[3];
    std::vector<int> heights, widths;
};

struct Layer {
    const void *methods;  // tells the class
    int type;
    int training;
    bool needs_deltas;
    int flags;
    int inputs;
    int outputs;
    int weight_count;
    std::string name;
    void *windows[2];
    uint64_t *random;  // the state of its generator of noise
};

struct Group : Layer {
    std::vector<Layer *> layers;
};

struct Convolution : Layer {
    int half_width, half_height;
};

struct Pool : Layer {
    Shape input;
    int width, height;
};

template <typename Weights>
struct Dense : Layer {
    Weights weights;
};

struct Memory : Layer {
    int padded_inputs;
    int states;
    int feedback;
    bool two_dimensional;
};

// Gates in the library's order: cell input, input gate, forget gate, output gate; a fifth for 2-D networks only.
template <typename Weights>
struct MemoryOf : Memory {
    Weights gates[5];
    Layer *softmax;
};

// What flows between layers: a row of features for each position.
struct Activations {
    template <template <typename> class TableOf>
    struct Of;

    // Calls `body` with the form that the library has.
    template <typename Body>
    decltype(auto) visit(Body body) const;

    const Table<float> &real() const;
    const Table<int8_t> &whole() const;
    bool is_whole() const;
    const Shape &shape() const;
};

template <template <typename> class TableOf>
struct Activations::Of : Activations {
    TableOf<float> floats;
    TableOf<int8_t> integers;
    bool has_integers;
    Shape positions;
};

template <typename Body>
decltype(auto) Activations::visit(Body body) const {
    return is_revised() ? body(static_cast<const Of<RevisedTable> &>(*this)) : body(static_cast<const Of<Table> &>(*this));
}

inline const Table<float> &Activations::real() const {
    return *visit([](const auto &own) -> const Table<float> * { return &own.floats; });
}
inline const Table<int8_t> &Activations::whole() const {
    return *visit([](const auto &own) -> const Table<int8_t> * { return &own.integers; });
}
inline bool Activations::is_whole() const {
    return visit([](const auto &own) { return own.has_integers; });
}
inline const Shape &Activations::shape() const {
    return *visit([](const auto &own) { return &own.positions; });
}

static_assert(sizeof(void *) == 8, "the offsets are those of 64-bit machines");
static_assert(sizeof(Table<float>) == 32 && sizeof(Table<int8_t>) == 32);
static_assert(sizeof(EarlierWeights) == 248 && offsetof(EarlierWeights, scales) == 104 && sizeof(RevisedWeights) == 304);
static_assert(sizeof(Activations::Of<Table>) == 144 && sizeof(Activations::Of<RevisedTable>) == 160);

// A setting, behind what describes it.
template <typename Value>
struct Parameter {
    const char *name, *description;
    bool is_initial, is_debugging;
    Value value;
};

// The settings of one language.
struct Parameters {
    std::vector<const Parameter<int32_t> *> integers;
};

// A box on a page, counted upwards.
struct Bounds {
    int16_t left, bottom, right, top;
};

// The edge of a black or white area: two bits for each step, which are left, down, right and up from 0 to 3.
struct Outline {
    Outline *next;
    Bounds bounds;
    int16_t x, y;  // where it begins
    int16_t step_count;
    uint64_t flags;
    std::vector<uint8_t> steps;
    void *offsets;
    Outline *last_child;  // of a ring
};

// The outlines of a connected component: a ring, known by its end.
struct OutlinedBlob {
    OutlinedBlob *next;
    Outline *last_outline;
};

struct Point {
    int16_t x, y;
};

// A reduced image of the page, whose upper left corner is at `left` and `top`.
struct Projection {
    int scale, left, top;
    Pix *pixels;
};

// A connected component in layout analysis.
struct Blob {
    Blob *next;
    void *outlines;
    Bounds bounds, reduced_bounds;
    int32_t area, repeated_set;
    int left_tab, right_tab, region, flow, special;
    bool is_joined, is_reduced;
    int16_t left_rule, right_rule, left_crossing_rule, right_crossing_rule;
    int16_t base_top, base_bottom, baseline;
    int32_t line_crossings;
    Blob *base;
    void *owner;
    Blob *neighbours[4];  // left, below, right, above
    float horizontal_stroke, vertical_stroke, area_stroke;
    bool has_good_neighbour[4];
    bool may_be_horizontal, may_be_vertical;
    bool has_leader_on_left, has_leader_on_right;
    bool owns_outlines;
};

// Blobs that belong together.
struct Partition {
    Partition *previous, *next;
    int left_margin, right_margin;
    Bounds bounds;
    int median_bottom, median_top, median_height, median_left, median_right, median_width;
    int region, flow, score;
    bool has_good_width, has_good_column, has_left_tab, has_right_tab;
    int left_key, right_key;
    int type;  // a tesseract::PolyBlockType
};

// A ring of pointers, known by its end.
struct Link {
    Link *next;
    void *data;
};
struct List {
    Link *last;
};

// Lists of what lies in each cell of a page. Cells count from the lower left, row after row.
struct Grid {
    const void *methods;
    int cell_size, columns, rows, cells;
    int16_t left, bottom, right, top;
    List *lists;
};

// A corner of a region, in a ring that is known by its end.
struct Corner {
    Corner *next;
    int16_t x, y;
};

// A part of the page that is searched for text: the space between two lines of corners, from the bottom up.
struct Region {
    void *polygon;
    Corner *last_on_left, *last_on_right;
    Bounds bounds;
};

static_assert(offsetof(Partition, type) == 80 && offsetof(Grid, lists) == 32);
static_assert(offsetof(Outline, steps) == 32);
static_assert(sizeof(Blob) == 152 && offsetof(Blob, neighbours) == 96 && offsetof(Blob, horizontal_stroke) == 128);

}  // namespace fast::library
