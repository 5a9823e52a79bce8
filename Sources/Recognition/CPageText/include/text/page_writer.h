// The outputs of a `PageText`. Functions throw std::bad_alloc.

#pragma once

#include <string>

#include "text/page_text.h"

namespace ocr {

// What the outputs say of a page itself.
struct Sheet {
    // In its file, from 1.
    int number = 1;
    int width = 0, height = 0, resolution = 0;
};

// Paragraphs are separated by a blank line. A row of a table is one line, with a tab between its cells.
std::string plain_text(const PageText &text);

// In the form in which Tesseract's renderers write a page, which `Frame` and the exports expect.
std::string hocr(const PageText &text, const Sheet &sheet);
std::string alto(const PageText &text, const Sheet &sheet);
std::string tsv(const PageText &text, const Sheet &sheet);

// A JSON array in one line, with boxes in the pixels that the frame leads to.
std::string words(const PageText &text, const Frame &frame);
// PDF operators for invisible text, in the pixels that the frame leads to.
std::string layer(const PageText &text, const Frame &frame);

}  // namespace ocr
