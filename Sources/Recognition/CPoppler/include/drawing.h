// What a page of a PDF draws: glyphs with their positions and state, and all other marks. Lengths are in pixels of the
// page as it is shown, from its upper left corner.

#ifndef C_POPPLER_DRAWING_H
#define C_POPPLER_DRAWING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Pixels in the em of a shape.
enum { PDF_SHAPE_EM = 40 };

typedef struct pdf_box {
    double left, top, right, bottom;
} pdf_box;

/// Unicode characters, which may be invalid.
typedef struct pdf_text {
    const uint32_t *characters;
    size_t count;
} pdf_text;

/// One code of a font.
typedef struct pdf_shape {
    /// From 0.
    int font;
    /// What the font says that it means.
    pdf_text text;
    /// In ems.
    double advance;
    /// `height` rows of `width` pixels, 255 where the ink is full. A shape that the page never paints has none.
    const uint8_t *ink;
    /// In those pixels, from the glyph's origin, with y counting downward.
    int left, top, width, height;
    bool is_vertical;
    /// Of its font. For one that has neither, a viewer draws whatever `text` says.
    bool is_embedded, has_character_map;
} pdf_shape;

typedef enum pdf_paint {
    /// In its colour, wherever the box of its clip allows.
    PDF_PAINT_DIRECT,
    /// Translucent, masked, or clipped by more than a box.
    PDF_PAINT_BLENDED,
    /// As a clip or a mask, through which something else is painted.
    PDF_PAINT_STENCIL,
    PDF_PAINT_NONE,
} pdf_paint;

/// One use of a shape.
typedef struct pdf_glyph {
    int shape;
    /// Its origin, and the vectors of one em along its baseline and upward.
    double x, y, along_x, along_y, up_x, up_y;
    /// The character spacing, in ems.
    double spacing;
    pdf_paint paint;
    /// 0xRRGGBB.
    uint32_t colour;
    pdf_box clip;
    /// The number of marks that are drawn before it.
    int mark_count;
    /// The index of the /ActualText that it belongs to, or -1.
    int actual_text;
    bool is_in_field;
} pdf_glyph;

typedef enum pdf_mark_kind {
    /// An upright rectangle or a side of one, filled or stroked.
    PDF_MARK_RECTANGLE,
    /// Any other subpath.
    PDF_MARK_OUTLINE,
    PDF_MARK_IMAGE,
    /// A gradient or a repeated pattern.
    PDF_MARK_SHADING,
} pdf_mark_kind;

typedef struct pdf_mark {
    pdf_mark_kind kind;
    /// Around its part within the clip.
    pdf_box box;
    /// 0xRRGGBB, of a rectangle or an outline.
    uint32_t colour;
    /// It hides everything in its box.
    bool is_solid;
    /// Of a stroke. That of any other mark is very large.
    double line_width;
    /// Of an image: its pixels in one of the page.
    double density;
} pdf_mark;

/// Glyphs and marks are each in the order of drawing.
typedef struct pdf_drawing {
    const pdf_glyph *glyphs;
    size_t glyph_count;
    const pdf_shape *shapes;
    size_t shape_count;
    const pdf_mark *marks;
    size_t mark_count;
    const pdf_text *actual_texts;
    size_t actual_text_count;
    /// False beyond the limits of one page.
    bool has_all_glyphs, has_all_marks;
} pdf_drawing;

#endif
