// A reading that is kept with its layout, so that it can be compared with others and completed. Functions throw std::bad_alloc.

#pragma once

#include "../text/page_writer.h"
#include "CTesseract.h"

// Everything is in the pixels of the page, whatever copy of it was read.
struct ocr_layout {
    ocr::PageText text;
    ocr::Sheet sheet;
    // The outputs of the page do not have all of `text` yet.
    bool has_changed = false;
};

namespace ocr {

// A copy for `ocr_page_free`.
char *copied(const std::string &text);

// Gives `page` its layout, with the tables of the look, and the figures by which readings are compared.
void keep_layout(PageText text, const Sheet &sheet, const ocr_look &look, ocr_page &page);

}  // namespace ocr
