// The text that a page of a PDF has already: its ink in the rendering, and its place in the layout of the page.

#ifndef CTESSERACT_TYPESET_H
#define CTESSERACT_TYPESET_H

#include "CTesseract.h"

#ifdef __cplusplus
extern "C" {
#endif

// In pixels, without the right and the lower edge.
typedef struct ocr_box {
    int left, top, right, bottom;
} ocr_box;

// MARK: Ink

// The difference between the renderings of a page with its text and without.
typedef struct ocr_text_ink ocr_text_ink;

// Text and ground up to this level are the same black. CMYK black is rendered as 32, and #333 as 51.
#define OCR_LIGHTEST_BLACK 55

// Of two grey images of one size, which are not consumed. Null if out of memory.
ocr_text_ink *ocr_text_ink_create(const ocr_image *with_text, const ocr_image *without_text);
void ocr_text_ink_free(ocr_text_ink *ink);

// The grey levels by which the text differs from its ground in a box, counted up to about `enough`.
int ocr_text_ink_contrast(const ocr_text_ink *ink, ocr_box box, int enough);
// Whether the text has a square of four pixels in a box.
bool ocr_text_ink_has_stroke(const ocr_text_ink *ink, ocr_box box);
// Whether the text fills a box with one shade.
bool ocr_text_ink_is_solid(const ocr_text_ink *ink, ocr_box box);
// Whether the page has other marks in a box, such as the letters of a scan.
bool ocr_text_ink_is_over_marks(const ocr_text_ink *ink, ocr_box box);
// Finds the marks of the page without text that may be text too: rules, frames and bullets are none. Returns their number,
// at most `capacity`, which it also returns if out of memory. `small_marks` has the same capacity, and gets the dots, dashes and bullets.
// `shapes` gets the rules, frames and fills likewise.
size_t ocr_text_ink_other_marks(
    const ocr_text_ink *ink, ocr_box *marks, size_t capacity, ocr_box *small_marks, size_t *small_count, ocr_box *shapes, size_t *shape_count);
// Finds the marks of the text that lie outside the boxes of its words, and returns their number likewise.
size_t ocr_text_ink_unclaimed(const ocr_text_ink *ink, const ocr_box *words, size_t count, ocr_box *marks, size_t capacity);
// Gives a box of the rendering with text the pixels that it has without.
void ocr_text_ink_erase(const ocr_text_ink *ink, ocr_image *page, ocr_box box);

// Some glyphs, and what an engine makes of their ink.
typedef struct ocr_sample {
    // The upper left corner as they are read, and the unit vector along their line.
    double x, y, along_x, along_y;
    // Of their box, and of the font, in pixels.
    double length, height, size;
    // Set by `ocr_text_ink_read`: UTF-8, the least confidence of its words, and whether they are numbers or in the dictionary.
    char text[256];
    float confidence;
    bool is_known;
} ocr_sample;

// `is_raw` bypasses Tesseract's line finding. After any status but DONE the engine is to be freed.
ocr_status ocr_text_ink_read(
    ocr_text_ink *ink, ocr_engine *engine, ocr_sample *samples, size_t count, bool is_raw, int deadline_milliseconds);

// MARK: Layout

// Finds the blocks, paragraphs and lines of `image` as recognition does, and reads none of them: `page` gets a layout without
// words, or without lines if `engine` is null. The image is not consumed. After any status but DONE the engine is to be freed.
void ocr_engine_analyse(ocr_engine *engine, const ocr_image *image, const ocr_request *request, ocr_page *page);
// Whether the ink of a page lies like a table. Only reading its cells tells that it is one.
bool ocr_survey_proposes_tables(ocr_survey *survey);

typedef struct ocr_word {
    const char *text;
    ocr_box box;
    float confidence;
    // Before it.
    int spaces;
    bool is_right_to_left;
    // The PDF has it already, so it is left out of the text layer.
    bool is_typeset;
} ocr_word;

typedef struct ocr_line {
    ocr_box box;
    // Clockwise, 0...3. Vertical script counts as 1.
    int quarter_turns;
    // The baseline of a level line at x is `baseline + slope * x`.
    double baseline, slope, height;
    // Of a line that is added: whether it may join a block in which it lies, and else whether it begins one.
    bool may_join, begins_block;
    // Blocks are sorted by the least rank of their lines; -1 for none.
    int rank;
    // The same number, from 1, for all lines of a table; else 0.
    int table;
    const ocr_word *words;
    size_t word_count;
    // In that table, from 1.
    int row, column;
    // The same number for all lines of a paragraph.
    int paragraph;
} ocr_line;

// The lines of a page that has a layout, in reading order. They live until the page changes. Null if out of memory.
const ocr_line *ocr_page_lines(ocr_page *page, size_t *count);
// Gives those lines other words, adds any further ones, and writes the outputs again.
//
// With `image`, the page as it was read, `has_ink` is judged again. With `is_layer_only` nothing changes but the text layer.
ocr_status ocr_page_replace_lines(
    ocr_page *page, const ocr_request *request, const ocr_line *lines, size_t count, const ocr_image *image, bool is_layer_only);

#ifdef __cplusplus
}
#endif

#endif
