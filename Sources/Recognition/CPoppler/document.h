// What poppler knows of a document. For the other files of this target.

#pragma once

#include <deque>
#include <vector>

#include "CPoppler.h"
#include "poppler_versions.h"

namespace pdf {

// Tells a glyph from the others of its page in every pass over that page, at any resolution.
using GlyphKey = std::tuple<CharCode, float, float>;

inline GlyphKey key_of(CharCode code, double x, double y) {
    return {code, static_cast<float>(x), static_cast<float>(y)};
}

// Owns what a `pdf_drawing` points to.
struct PageDrawing {
    std::vector<pdf_glyph> glyphs;
    std::vector<GlyphKey> keys;
    std::vector<pdf_shape> shapes;
    std::vector<pdf_mark> marks;
    std::vector<pdf_text> actual_texts;
    std::deque<std::vector<uint32_t>> texts;
    std::deque<std::vector<uint8_t>> pixels;
    bool has_all_glyphs = true, has_all_marks = true;

    pdf_text keep(std::vector<uint32_t> text) {
        const std::vector<uint32_t> &kept = texts.emplace_back(std::move(text));
        return {kept.data(), kept.size()};
    }
};

// Forgets the last complaint.
void begin_pass();

} // namespace pdf

struct pdf_document {
    std::unique_ptr<PDFDoc> document;
    // Of the page whose drawing was asked for last.
    pdf::PageDrawing drawing;
};
