// A `PageText` as the arrays that Swift reads.

#pragma once

#include "CPageText.h"
#include "text/page_text.h"

namespace ocr {

// Points into the strings of its page, and so is valid until that changes.
class Elements {
public:
    // Throws std::bad_alloc.
    ocr_elements list(const PageText &text);

private:
    void add(const Paragraph &paragraph, bool is_verbatim);
    void add(const Word &word);

    std::vector<ocr_region> regions;
    std::vector<ocr_paragraph> paragraphs;
    std::vector<ocr_line> lines;
    std::vector<ocr_word> words;
    std::vector<ocr_detail> details;
};

} // namespace ocr
