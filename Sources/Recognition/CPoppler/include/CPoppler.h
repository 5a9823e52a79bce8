// A narrow C interface over poppler: pages of a PDF in memory as grey pixels, with no C++ type or exception in sight.
//
// Nothing here opens a file; poppler itself opens fonts, fontconfig's configuration and character maps for reading where a
// document does not embed them.
#ifndef C_POPPLER_H
#define C_POPPLER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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
};

/// Opens a document of at most 2 GiB; null with `*status` set if it cannot be read.
pdf_document *pdf_open(const uint8_t *bytes, size_t byte_count, int *status);
void pdf_close(pdf_document *document);

/// As the document says; may be anything, negative numbers included.
int pdf_page_count(const pdf_document *document);

/// Size of a page as it is shown (crop box, turned), in points; false if there is no such page. `index` counts from 0.
bool pdf_page_size(pdf_document *document, int index, double *width, double *height);

/// Renders a page at a resolution into 8-bit grey rows, white behind it. `width` and `height` must be those of the page at
/// that resolution, rounded up. Returns false, with the pixels undefined, if the page cannot be rendered.
bool pdf_render_grey(
    pdf_document *document, int index, double dpi, int width, int height, uint8_t *pixels, size_t row_byte_count);

/// The first complaint of poppler since the last call of `pdf_open` or `pdf_render_grey` began, "" if there was none.
void pdf_message(char *buffer, size_t capacity);

// MARK: Contents

/// What a document's pages are made of, by qpdf; its bytes belong to the caller and must outlive it.
typedef struct pdf_contents pdf_contents;

/// Null if qpdf cannot read the document.
pdf_contents *pdf_contents_open(const uint8_t *bytes, size_t byte_count);
void pdf_contents_close(pdf_contents *contents);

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
    /// Whether there is anything to see that is no image.
    bool has_other;
    /// Whether the page is one image and nothing else to see, whose pixels can be taken as they are once it was turned
    /// clockwise by `quarter_turns`.
    bool is_one_image;
    int quarter_turns;
    /// Of that image, pixels per inch along its rows and its columns.
    double row_dpi;
    double column_dpi;
} pdf_look;

/// Looks at a page, from 0, without drawing it. False where that cannot be told; the user unit is right all the same.
bool pdf_contents_look(pdf_contents *contents, int index, pdf_look *look);

/// The part of a page that an image covers, 0 to 1, whether it is damaged in a way that poppler does not tell, and whether it is a
/// JPEG. False if there is no such image.
bool pdf_contents_image(
    pdf_contents *contents, int page_index, int image_index, double *share, bool *is_doubtful, bool *is_jpeg);

/// An image of a page as a file of its own, which lives until the next call; null where it has no such form, or more than
/// `pixel_limit` pixels. `words` says what of it cannot be unpacked.
const uint8_t *pdf_contents_picture(
    pdf_contents *contents, int page_index, int image_index, size_t pixel_limit, size_t *byte_count, char *words,
    size_t capacity);

/// "22.12.0".
const char *pdf_library_version(void);

#ifdef __cplusplus
}
#endif

#endif
