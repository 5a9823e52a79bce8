// Groups pieces of ink into runs, rows and phrases by their geometry alone. Functions throw std::bad_alloc.

#pragma once

#include "layout/ink.h"

namespace ocr {

// Pieces that follow each other on one line, from left to right.
struct Phrase : Area {
    std::vector<Piece> pieces;
    // Dot leaders lead up to it from the phrase before it.
    bool follows_leader = false;

    void add(const Piece &piece);
    size_t letter_count() const;
    // Where most of its letters stand.
    double baseline() const;
    // The height of its capitals, as far as its letters tell.
    double letter_height() const;
};

// The phrases that share a baseline, across the whole page.
struct Row {
    std::vector<Phrase> phrases;
    // Leaders and specks between them.
    std::vector<Piece> fillers;
    // The vertical middle of its letters.
    double middle = 0;
};

// Chains letters that are at most `gap` of their heights apart. Marks are left out. `size` is that of `Ink`.
std::vector<Phrase> chained(std::vector<Piece> pieces, double size, double gap);

// Removes lines that run up or down the page from `pieces`, and gives their areas.
std::vector<Area> take_cross_lines(std::vector<Piece> &pieces, double size);

// Moves a lone dash between `left` and a cell from the fillers of its row to the cell, however far apart they are.
void attach_sign(Phrase &cell, double left, std::vector<Piece> &fillers, const Ink &ink);

// The same for a dash a few spaces after a cell, where bank statements have it.
void attach_trailing_sign(Phrase &cell, std::vector<Piece> &fillers, const Ink &ink);

// The rows of a page from top to bottom. Phrases end at wide gaps, leaders and vertical rules.
std::vector<Row> rows_of(const std::vector<Piece> &pieces, const Ink &ink);

}  // namespace ocr
