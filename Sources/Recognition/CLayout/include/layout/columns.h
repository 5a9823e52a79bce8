// The columns that consecutive rows share. Functions throw std::bad_alloc.

#pragma once

#include "layout/rows.h"

namespace ocr {

// What separates two columns: a vertical rule, or white space.
struct Separator {
    Rule line;
    bool is_drawn = false;
};

// The separators of `rows` from left to right.
std::vector<Separator> separators_of(const std::vector<Row> &rows, const Ink &ink);

// The number of empty columns that rules mark to the left and to the right of a table whose text fills `text`.
std::pair<int, int> empty_columns_beside(const Area &text, const Ink &ink);

// Whether a phrase of the row runs across a separator, as a heading does.
bool spans(const Row &row, const std::vector<Separator> &separators, double size);

// The text of a row in each column; a phrase without pieces where it has none.
std::vector<Phrase> cells_of(const Row &row, const std::vector<Separator> &separators, double size);

}  // namespace ocr
