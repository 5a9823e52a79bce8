// A survey's ink for the layout decisions of `PageLayout`, and their results applied to the survey and to a reading.

#ifndef CTESSERACT_REGIONS_H
#define CTESSERACT_REGIONS_H

#include "CTesseract.h"

#ifdef __cplusplus
extern "C" {
#endif

// In level coordinates: pixels after the page's skew has been removed.
typedef struct ocr_area {
    double left, top, right, bottom;
} ocr_area;

// A line in level coordinates from `begin` to `end` along its axis, with its position on the other axis at both ends.
typedef struct ocr_rule {
    double begin, end, at_begin, at_end;
} ocr_rule;

// Copies up to `capacity` boxes of the page's dots and dashes, or of its other pieces. Returns how many there are.
size_t ocr_survey_pieces(const ocr_survey *survey, bool are_marks, ocr_area *pieces, size_t capacity);
// The same for what may be rules between its columns.
size_t ocr_survey_strokes(const ocr_survey *survey, bool are_vertical, ocr_rule *strokes, size_t capacity);

// The region of each cell of a grid in level coordinates, row by row. Those at the edge extend over the margins.
typedef struct ocr_region_grid {
    double left, top, cell;
    const uint8_t *labels;
    size_t width, count;
} ocr_region_grid;

// Tables are then sought within each region. False if out of memory.
bool ocr_survey_set_regions(ocr_survey *survey, ocr_region_grid grid);
// Adds column rules that a table has although they are not seen. False if out of memory.
bool ocr_survey_add_rules(ocr_survey *survey, const ocr_rule *rules, size_t count);

// In one column of pixels, what belongs at the height `y` lies at `offset + factor * y` on the page.
typedef struct ocr_curl {
    double offset, factor;
} ocr_curl;

// The survey of the same page with straight lines. `columns` has an entry for each column of pixels. Null if out of memory.
ocr_survey *ocr_survey_dewarped(const ocr_survey *survey, const ocr_curl *columns);

typedef struct ocr_column {
    int region;
    // The box around its lines.
    ocr_area body;
    bool is_fraktur;
} ocr_column;

// Reads a column again line by line, and keeps that unless it is less confident. After any
// status but DONE the engine is to be freed.
ocr_status ocr_page_reread_column(ocr_page *page, ocr_engine *engine, const ocr_request *request, ocr_survey *survey, ocr_column column);

#ifdef __cplusplus
}
#endif

#endif
