// Reads a page's words out of Tesseract. Functions throw std::bad_alloc.

#pragma once

#include <tesseract/baseapi.h>

#include "text/page_text.h"

namespace ocr {

// Of the page that `api` has recognised last. With `mends_fraktur`, `<` and `>` at letters become `ch` and `ck`.
PageText page_text(tesseract::TessBaseAPI &api, bool mends_fraktur);

}  // namespace ocr
