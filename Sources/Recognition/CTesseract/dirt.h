// Which of the lines that Tesseract has read are none. Throws std::bad_alloc.

#pragma once

#include <tesseract/baseapi.h>

namespace ocr {

// Takes lines out of the page that `api` has recognised last which are dirt, borders or what shows through: of odd height, and without a word to be sure of.
// They are missing in all that is asked of it from then on. Gives their number.
int drop_dirt(tesseract::TessBaseAPI &api);

}  // namespace ocr
