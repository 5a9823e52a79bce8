// Reads one column of a page line by line, where Tesseract's lines have run on across its gutter.

#pragma once

#include "survey.h"

namespace ocr {

// Puts the lines that lie in both a region and a level area in the place of the words that `text` has there, unless they are
// less confident. Tells whether `text` changed. Throws as `StripReader::read`.
bool reread_column(PageText &text, ocr_survey &survey, int region, const Area &body, StripReader &reader);

}  // namespace ocr
