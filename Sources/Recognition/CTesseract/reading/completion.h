// A reading that is kept with its layout, so that it can be compared with others and completed. Functions throw std::bad_alloc.

#pragma once

#include "text/page_writer.h"
#include "typeset.h"

// Everything is in the pixels of the page, whatever copy of it was read.
struct ocr_layout {
    ocr::PageText text;
    ocr::Sheet sheet;
    // The outputs of the page do not have all of `text` yet.
    bool has_changed = false;
    // What `ocr_page_lines` has given out.
    std::vector<ocr_line> lines;
    std::vector<std::vector<ocr_word>> words;
};

namespace ocr {

// A copy for `ocr_page_free`.
char *copied(const std::string &text);

// Writes the outputs and figures of `page` from its layout.
void write_outputs(const ocr_request &request, ocr_page &page);

// Gives `page` its layout, with the tables of the look, and the figures by which readings are compared.
void keep_layout(PageText text, const Sheet &sheet, const ocr_look &look, ocr_page &page);

}  // namespace ocr
