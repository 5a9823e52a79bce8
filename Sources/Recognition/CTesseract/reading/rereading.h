// `--quality best`: the line model reads Tesseract's doubtful words again.

#pragma once

#include "../engine.h"
#include "lines/line_reading.h"

namespace ocr {

// Replaces, confirms or drops doubtful words of level lines. `grey` is the page; `api` lends its dictionary. `keeps_accents` is for
// languages whose Tesseract model knows its accents better. Throws Timeout, std::runtime_error and std::bad_alloc.
void reread(
    PageText &text, Pix *grey, LineNetwork &network, tesseract::TessBaseAPI &api, const ProcessorMonitor &monitor, bool keeps_accents);

}  // namespace ocr
