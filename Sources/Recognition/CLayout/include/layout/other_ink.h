// What a page without its text still shows that may be text. Throws std::bad_alloc.

#pragma once

#include <vector>

#include "images/pix.h"
#include "text/geometry.h"

namespace ocr {

// At most `limit` marks of `grey`, which has 8 bits and a resolution. Only plain rules, frames, fills and bullets are known to be
// no text. `small_marks` gets the dots, dashes and bullets among those, and `shapes` the others.
std::vector<Rectangle> possible_text(Pix *grey, size_t limit, std::vector<Rectangle> &small_marks, std::vector<Rectangle> &shapes);

}  // namespace ocr
