// A narrow C interface over poppler and qpdf, with no C++ type or exception in sight: the pixels and the text of a PDF in
// memory, and PDFs with a text layer.
//
// Nothing here opens a file; poppler itself opens fonts, fontconfig's configuration and character maps for reading where a
// document does not embed them.
#ifndef C_POPPLER_H
#define C_POPPLER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "drawing.h"

#ifdef __cplusplus
extern "C" {
#endif

/// An opened document; its bytes belong to the caller and must outlive it. Not for concurrent use.
typedef struct pdf_document pdf_document;

enum pdf_status {
    PDF_OPENED = 0,
    /// No document could be made of the bytes.
    PDF_DAMAGED = 1,
    /// A password is needed to read it.
    PDF_LOCKED = 2,
    PDF_OUT_OF_MEMORY = 3,
    /// poppler takes less than 2 GiB.
    PDF_TOO_LARGE = 4,
};

/// Opens a document of at most 2 GiB; null with `*status` set if it cannot be read.
pdf_document *pdf_open(const uint8_t *bytes, size_t byte_count, int *status);
void pdf_close(pdf_document *document);

/// As the document says; may be anything, negative numbers included.
int pdf_page_count(const pdf_document *document);

/// Size of a page as it is shown (crop box, turned), in points; false if there is no such page. `index` counts from 0.
bool pdf_page_size(pdf_document *document, int index, double *width, double *height);

/// A part of a page, in pixels at a resolution.
typedef struct pdf_region {
    double dpi;
    int left, top, width, height;
    /// For each glyph of the last `pdf_page_drawing`, whether it is left out; or null.
    const bool *is_omitted;
    /// Paths are not smoothed, so that adjacent ones have no seam.
    bool has_hard_edges;
} pdf_region;

/// Renders a part of a page into 8-bit grey rows, white behind it. As in Leptonica, the first of four pixels is the highest
/// byte of a word. Returns false, with the pixels undefined, if the page cannot be rendered.
bool pdf_render_grey(pdf_document *document, int index, pdf_region region, uint32_t *pixels, size_t row_word_count);
/// The same into rows without gaps of pixels 0xRRGGBB00.
bool pdf_render_colour(pdf_document *document, int index, pdf_region region, uint32_t *pixels);

/// Tells poppler where its character maps are, before the first document is opened; null for those of the system.
void pdf_prepare(const char *data_directory);

/// Follows the operators of a page at a resolution, without rendering it. The result lives until the next call.
bool pdf_page_drawing(pdf_document *document, int index, double dpi, pdf_drawing *drawing);

/// The first complaint of poppler since it last began to open, follow or render, "" if there was none.
void pdf_message(char *buffer, size_t capacity);

// MARK: Contents

/// What a document's pages are made of, by qpdf; its bytes belong to the caller and must outlive it.
typedef struct pdf_contents pdf_contents;

/// Null if qpdf cannot read the document.
pdf_contents *pdf_contents_open(const uint8_t *bytes, size_t byte_count);
void pdf_contents_close(pdf_contents *contents);

/// Kinds of operators that show text, as bits. They choose what to try without; only a rendering tells what is seen.
enum {
    /// Painted text lies in front, before an image that may cover it, or in an annotation or a layer.
    PDF_TEXT_IN_FRONT = 1,
    PDF_TEXT_BEHIND = 2,
    PDF_TEXT_OPTIONAL = 4,
    /// Not painted, or under an opaque image of the whole sheet: mostly an earlier OCR layer.
    PDF_TEXT_HIDDEN = 8,
};

/// The values of the form fields and text boxes that the last page of `pdf_contents_look` shows, as UTF-8 that lives until
/// another page is looked at.
const char *pdf_contents_field_values(const pdf_contents *contents);

/// Whether a page, from 0, has a font, a form or an annotation. A plain scan has none.
bool pdf_contents_may_have_text(pdf_contents *contents, int index);

/// Whether an entry of the page tree, from 0, is a page. poppler skips those that are not.
bool pdf_contents_is_page(pdf_contents *contents, int index);
int pdf_contents_page_count(pdf_contents *contents);

typedef struct pdf_look {
    /// Of how many points a unit of the page is; poppler takes it for 1.
    double user_unit;
    /// Greatest resolution of the images that take up a part of the page, in pixels per inch; 0 if there is none.
    double dpi;
    /// Part of the page that images cover, 0 to 1.
    double image_share;
    int image_count;
    /// Images that are drawn and are not in the file.
    int missing_count;
    /// Part of the page where they would be, 0 to 1.
    double missing_share;
    /// List boxes of a form, and its check boxes and radio buttons that are on.
    int choice_count;
    /// Whether poppler draws the page's annotations rightly only from `pdf_contents_write_excerpt`.
    bool needs_excerpt;
    /// Whether all drawing operators were followed.
    bool is_complete;
    /// A sum of PDF_TEXT_*.
    unsigned text_kinds;
    /// Whether the page is one image and nothing else to see, whose pixels can be taken as they are once it was turned
    /// clockwise by `quarter_turns`.
    bool is_one_image;
    int quarter_turns;
    /// Of that image, pixels per inch along its rows and its columns.
    double row_dpi;
    double column_dpi;
    /// Where that image is on the page as it is shown, in shares of its sides from the upper left corner.
    double image_left, image_top, image_right, image_bottom;
} pdf_look;

/// Looks at a page, from 0, without drawing it. False where that cannot be told; the user unit is right all the same.
/// Without `follows_contents` it looks only at the annotations, which is quick.
bool pdf_contents_look(pdf_contents *contents, int index, bool follows_contents, pdf_look *look);

/// The part of a page that an image covers, 0 to 1, whether it is damaged in a way that poppler does not tell, and whether it is a
/// JPEG. False if there is no such image.
bool pdf_contents_image(
    pdf_contents *contents, int page_index, int image_index, double *share, bool *is_doubtful, bool *is_jpeg);

/// An image of a page as a file of its own, which lives until the next call; null where it has no such form, or more than
/// `pixel_limit` pixels. `words` says what of it cannot be unpacked.
const uint8_t *pdf_contents_picture(
    pdf_contents *contents, int page_index, int image_index, size_t pixel_limit, size_t *byte_count, char *words,
    size_t capacity);

/// The number of files that are embedded in the document or attached to its pages. `names` gets theirs, separated by commas.
int pdf_contents_attachments(pdf_contents *contents, char *names, size_t capacity);
/// Whether its pages are only the cover of those files.
bool pdf_contents_is_portfolio(pdf_contents *contents);
/// Whether its outline has an entry.
bool pdf_contents_has_bookmarks(pdf_contents *contents);

/// A static XFA form has its contents on its pages too. The pages of a dynamic one are a placeholder.
typedef enum pdf_xfa { PDF_XFA_NONE, PDF_XFA_STATIC, PDF_XFA_DYNAMIC } pdf_xfa;
pdf_xfa pdf_contents_xfa(pdf_contents *contents);

/// Whether the document has a digital signature, and whether it declares to be PDF/A.
bool pdf_contents_is_signed(pdf_contents *contents);
bool pdf_contents_is_archival(pdf_contents *contents);

// MARK: Writing

// A function that returns false leaves the reason for `pdf_writing_error`, and its writer or contents are to be freed.

/// Takes the bytes of a file in order.
typedef struct pdf_sink {
    void (*take)(void *context, const uint8_t *bytes, size_t byte_count);
    void *context;
} pdf_sink;

/// The side of the square in which a layer's operators see the page as it is shown; y counts downward.
enum { PDF_LAYER_SIDE = 10000 };

/// What is to be done to a page.
typedef struct pdf_layer {
    /// Operators for invisible text in the font /OCRLayer; "" for none.
    const char *operators;
    /// The text that is removed: a sum of PDF_TEXT_*.
    unsigned removed_text;
    /// Clockwise: by /Rotate, and by turning what is on the page.
    int quarter_turns;
    double skew_degrees;
} pdf_layer;

/// Changes a page, from 0, of the document in memory. `page_count` is what poppler counts: both must mean the same page.
bool pdf_contents_add_layer(pdf_contents *contents, int index, int page_count, pdf_layer layer);

/// Writes the document with its layers. Its own bytes, which are given again, come first and unchanged, unless it is damaged
/// or encrypted.
bool pdf_contents_write(pdf_contents *contents, const uint8_t *bytes, size_t byte_count, pdf_sink sink);

/// Writes one page, from 0, as a document of its own: without the text of some kinds and the icons of comments, and with form
/// values that poppler can draw. Changes nothing.
bool pdf_contents_write_excerpt(pdf_contents *contents, int index, unsigned removed_text, pdf_sink sink);

/// A new document. Each page goes to the sink when it is added.
typedef struct pdf_writer pdf_writer;

/// Null if out of memory. The document claims PDF/A if all its pages allow the same claim.
pdf_writer *pdf_writer_create(pdf_sink sink);
/// Whether it makes no claim, although some page was PDF/A or asked for it.
bool pdf_writer_lacks_conformance(const pdf_writer *writer);
void pdf_writer_free(pdf_writer *writer);
// Documents whose form fields were copied. All those without a form count as one.
int pdf_writer_form_count(const pdf_writer *writer);

/// A page that is one image.
typedef struct pdf_image {
    /// In points.
    double page_width, page_height;
    /// From the image's unit square to that of the page.
    double matrix[6];
    /// The keys of its stream's dictionary; null for an empty page.
    const char *keys;
    const uint8_t *bytes;
    size_t byte_count;
    /// An ICC profile of so many components in place of its colour space; 0 components for none.
    const uint8_t *profile;
    size_t profile_byte_count;
    int profile_component_count;
    /// Asks for PDF/A. The image must be one that PDF/A-2 allows under an RGB output intent.
    bool is_archival;
} pdf_image;

bool pdf_writer_add_image(pdf_writer *writer, const pdf_image *image, pdf_layer layer);
/// Copies a page, from 0, with the layer that was added to it. References to other pages are dropped.
bool pdf_writer_copy_page(pdf_writer *writer, pdf_contents *contents, int index);
bool pdf_writer_finish(pdf_writer *writer);

const char *pdf_writing_error(void);

#ifdef __cplusplus
}
#endif

#endif
