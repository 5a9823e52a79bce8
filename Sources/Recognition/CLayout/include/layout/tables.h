// Finds tables and lists among the rows of a page, by geometry alone. Functions throw std::bad_alloc.

#pragma once

#include "layout/rows.h"

namespace ocr {

struct Table {
    // The lines of a cell from top to bottom; none where it is empty.
    using Cell = std::vector<Phrase>;

    // All rows have the same number of cells.
    std::vector<std::vector<Cell>> rows;
    // It has column rules or leaders.
    bool is_marked = false;
    // Leaders and specks.
    std::vector<Piece> fillers;
};

// In reading order. Prose and lists that are set in columns are no tables.
std::vector<Table> tables_in(const std::vector<Row> &rows, const Ink &ink);

}  // namespace ocr
