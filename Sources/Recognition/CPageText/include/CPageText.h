// The words of a page as Swift reads them, once, into its page model. text/ has the C++ interface.

#ifndef CPAGETEXT_H
#define CPAGETEXT_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

// In pixels, without the right and the lower edge.
typedef struct ocr_box {
    int left, top, right, bottom;
} ocr_box;

// The fields of these five types are those of the same name in Sources/Recognition/PageModel. Kinds and roles are the
// raw values of its enumerations.

typedef struct ocr_detail {
    int kind;
    const char *text;
    ocr_box box;
    float confidence;
} ocr_detail;

typedef struct ocr_word {
    const char *text;
    // Empty where it is that of the paragraph.
    const char *language;
    ocr_box box;
    float confidence;
    int spaces_before;
    // -1 unless `hocr_font_info` is set.
    int point_size;
    bool is_left_to_right, is_right_to_left, is_from_line_model;
    size_t detail_count;
} ocr_word;

typedef struct ocr_line {
    ocr_box box;
    double start_x, start_y, end_x, end_y, height, descent, ascent;
    int quarter_turns, indent;
    bool is_vertical_script;
    size_t word_count;
} ocr_line;

typedef struct ocr_paragraph {
    const char *language;
    // Of a cell, from 1; else 0.
    int row, column;
    // Whether the next two are known.
    bool is_verbatim;
    bool is_right_to_left;
    ocr_box box;
    size_t line_count;
} ocr_paragraph;

typedef struct ocr_region {
    int kind, role;
    ocr_box box;
    int column_count;
    // Of a picture or a separator, these are its placeholders.
    size_t paragraph_count;
} ocr_region;

// All elements of each level in reading order. Each element owns the next so many of the level below.
typedef struct ocr_elements {
    const ocr_region *regions;
    const ocr_paragraph *paragraphs;
    const ocr_line *lines;
    const ocr_word *words;
    const ocr_detail *details;
    size_t region_count;
    bool is_verbatim, ends_with_blank_line;
} ocr_elements;

#ifdef __cplusplus
}
#endif

#endif
