// Text that the reading of a page has missed. Functions throw Timeout, std::runtime_error and std::bad_alloc.

#pragma once

#include "lines/line_reading.h"
#include "survey.h"

namespace ocr {

// Reads lines that lie differently from the page, such as the running head beside a sideways table. Tells whether `text` changed.
bool add_turned_lines(PageText &text, ocr_survey &survey, StripReader &reader);

// Reads rows of letters outside all words: with `network`, or with Tesseract where that is null. Tells whether `text` changed.
bool add_unread_lines(PageText &text, ocr_survey &survey, StripReader &reader, LineNetwork *network, const ProcessorMonitor &monitor);

}  // namespace ocr
