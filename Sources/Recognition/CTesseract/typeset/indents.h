// What the indents of typeset lines say about their paragraphs.

#pragma once

#include <utility>
#include <vector>

#include "text/page_text.h"

namespace ocr {

// Where a line begins and ends, in the direction in which it is read.
std::pair<int, int> span_of(const Line &line);

// Each line has words, and says whether it begins a paragraph. Decides that again, and returns true, if indented lines
// may continue paragraphs instead of beginning them, as in a list or a bibliography.
bool follow_hanging_indents(std::vector<std::pair<Line, bool>> &lines);

} // namespace ocr
