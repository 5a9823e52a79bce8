// A reading that is kept with its layout, so that it can be compared with others and completed. Functions throw std::bad_alloc.

#pragma once

#include "CTesseract.h"
#include "text/elements.h"

// Everything is in the pixels of the page, whatever copy of it was read.
struct ocr_layout {
    ocr::PageText text;
    // `text` is no longer what the page's `has_ink` was judged by.
    bool has_changed = false;
    // What `ocr_page_elements` has given out.
    ocr::Elements elements = {};
};

namespace ocr {

// Adds the tables of the look to the layout of `page`, and the figures by which readings are compared.
void measure_layout(const ocr_look &look, ocr_page &page);

}  // namespace ocr
