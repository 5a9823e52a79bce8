// What the ink of a page shows without recognition. layout/ has the C++ interface.

#ifndef CLAYOUT_H
#define CLAYOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "CImages.h"

#ifdef __cplusplus
extern "C" {
#endif

// MARK: How a page lies

// The lines of text of a page, along both axes.
typedef struct ocr_body ocr_body;

// Null if out of memory.
ocr_body *ocr_body_create(ocr_image *image);
void ocr_body_free(ocr_body *body);
// The length, in line heights, of all lines that are level when the page is turned clockwise by `quarter_turns` (0...3).
int ocr_body_text_length(const ocr_body *body, int quarter_turns);
// One of those lines, cut out of the page and turned, to be freed; null after the last. The first few are spread over the page.
ocr_image *ocr_body_line(const ocr_body *body, ocr_image *image, int quarter_turns, int index);
// The first `line_count` of them below each other, in black and white, to be freed; null if there is none.
ocr_image *ocr_body_excerpt(const ocr_body *body, ocr_image *image, int quarter_turns, int line_count);

// A small copy of a page in black and white, from which its skew is found.
typedef struct ocr_sketch ocr_sketch;

// Null if out of memory.
ocr_sketch *ocr_sketch_create(ocr_image *image);
void ocr_sketch_free(ocr_sketch *sketch);
// By how many degrees the page is to be turned clockwise for its lines to be level, at most 7 either way, and how much
// clearer they are then than at other angles. False where nothing can be told.
bool ocr_sketch_skew(const ocr_sketch *sketch, float *degrees, float *confidence);

// The column of the page that lies between two facing pages, or between two columns of text; 0 if there is none.
int ocr_sketch_gutter(const ocr_sketch *sketch);
// `image` in grey, halved until its longer side has at most `side` pixels. Null if out of memory.
ocr_image *ocr_image_reduced(ocr_image *image, int side);
// `image` turned clockwise by a few degrees, on white, large enough to lose no corner. Consumes `image`; null if out of
// memory.
ocr_image *ocr_image_straightened(ocr_image *image, float degrees);

#ifdef __cplusplus
}
#endif

#endif
