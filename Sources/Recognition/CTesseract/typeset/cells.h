// Puts the typeset words of a table into their own columns.

#pragma once

#include "text/page_text.h"

namespace ocr {

// Recognition finds no cell for a lone dash or sign, so the PDF's word arrives in a neighbouring one. This moves each
// such word to the empty cell in whose column it stands. `recognised` is the same table before it got the typeset
// words.
void fill_empty_cells(Block &table, const Block &recognised);

} // namespace ocr
