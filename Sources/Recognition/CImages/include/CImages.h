// Decodes, changes and encodes images in memory, with Leptonica and the libraries of the formats.

#ifndef CIMAGES_H
#define CIMAGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// Copies at most capacity - 1 bytes and a NUL.
void ocr_leptonica_version(char *buffer, size_t capacity);

// MARK: Messages of the decoders

// The decoders (libpng, libjpeg, libtiff, leptonica) print to standard error. Between these two calls, on this thread,
// what they print is kept back instead, and `ocr_messages_end` gives the first error, or a warning where there is no
// error. Not reentrant; holds a lock.
void ocr_messages_begin(void);
void ocr_messages_end(char *buffer, size_t capacity);

// MARK: Images

// A decoded image (leptonica's PIX).
typedef struct Pix ocr_image;

// Damage that cannot be counted in rows.
typedef enum ocr_doubt {
    OCR_DOUBT_NONE,
    // Later scans, which refine or colour the image, are missing.
    OCR_DOUBT_DETAIL,
    // The decoder went astray somewhere before it noticed.
    OCR_DOUBT_PLACE,
} ocr_doubt;

// What a decoder cannot read of a page.
typedef struct ocr_damage {
    // A byte for each row as it is stored, from the top: not 0 where the row is lost. The caller's.
    uint8_t *lost_rows;
    int row_count;
    ocr_doubt doubt;
    // What the decoder said first; "" if it had nothing to say.
    char words[200];
} ocr_damage;

// Any format but TIFF; null if leptonica cannot decode it.
ocr_image *ocr_image_decode(const uint8_t *bytes, size_t byte_count);
// The stripped page of a TIFF whose directory is at `directory_offset`, as leptonica decodes it. What libtiff says of
// pixels is among the messages of the decoders.
ocr_image *ocr_image_decode_tiff(const uint8_t *bytes, size_t byte_count, uint64_t directory_offset);
// The same for grey or RGB samples whose depth is no power of two, reduced to 8 bits. Null at the first damage.
ocr_image *ocr_image_decode_tiff_packed(const uint8_t *bytes, size_t byte_count, uint64_t directory_offset);
// The same by libtiff's RGBA reader, which also knows tiles, separate planes and the old way of JPEG. The orientation tag
// must be 1. With `has_alpha` the page lies on white. Null at the first damage with `stops_at_damage`.
ocr_image *ocr_image_decode_tiff_rgba(
    const uint8_t *bytes, size_t byte_count, uint64_t directory_offset, bool has_alpha, bool stops_at_damage);

// Whether libtiff can unpack this value of the tag Compression.
bool ocr_tiff_has_codec(uint16_t compression);

// Finds out which rows of such a page libtiff cannot decode.
void ocr_tiff_examine(const uint8_t *bytes, size_t byte_count, uint64_t directory_offset, ocr_damage *damage);
// Finds out which rows of a JPEG cannot be decoded.
void ocr_jpeg_examine(const uint8_t *bytes, size_t byte_count, ocr_damage *damage);
// The same for a strip or tile of a TIFF, whose `tables` (or null) stand apart. One of more than `pixel_limit` pixels is skipped.
void ocr_jpeg_examine_part(
    const uint8_t *tables, size_t table_byte_count, const uint8_t *bytes, size_t byte_count, uint64_t pixel_limit,
    ocr_damage *damage);
// A JPEG of which something is missing, as far as it goes.
ocr_image *ocr_image_decode_damaged_jpeg(const uint8_t *bytes, size_t byte_count);
// A sound PNG with the pixels of a damaged one, white where there are none; to be freed. Null if its header is damaged or
// there is no memory.
uint8_t *ocr_png_mended(const uint8_t *bytes, size_t byte_count, size_t *mended_count, ocr_damage *damage);
// A WebP of which the end is missing, as far as it goes.
ocr_image *ocr_image_decode_damaged_webp(const uint8_t *bytes, size_t byte_count, ocr_damage *damage);

// Says of an image of 32 bits that its last 8 are an alpha channel.
void ocr_image_note_alpha(ocr_image *image);
// Puts an image with an alpha channel on white; leaves one that is opaque everywhere as it is. `is_multiplied`: its colours
// were multiplied by that channel. Gives `image`.
ocr_image *ocr_image_on_white(ocr_image *image, bool is_multiplied);
// Makes the pixels of one grey value, or of one colour 0xRRGGBB, white, unless that would leave an empty page.
void ocr_image_whiten_colour(ocr_image *image, uint32_t colour);
// Makes lost rows white.
void ocr_image_whiten(ocr_image *image, const ocr_damage *damage);

// An 8-bit grey image without pixels set, of a resolution in pixels per inch; null if out of memory.
ocr_image *ocr_image_grey(int width, int height, int resolution);
// The rows of such an image, one after the other, each of `*row_byte_count` bytes. The first of four pixels is the
// highest byte of a word.
uint8_t *ocr_image_grey_rows(ocr_image *image, size_t *row_byte_count);

// `image` turned clockwise by `quarter_turns` (0...3), then mirrored left to right. Consumes `image`; null if out of
// memory.
ocr_image *ocr_image_turned(ocr_image *image, int quarter_turns, bool mirrored);
void ocr_image_free(ocr_image *image);
int ocr_image_width(ocr_image *image);
int ocr_image_height(ocr_image *image);
// Vertical pixels per inch, 0 if the image does not say.
int ocr_image_resolution(ocr_image *image);
// Pixels per inch along a row and down a column; 0: they are not known.
void ocr_image_set_resolution(ocr_image *image, int across, int down);
// By how much an image is to be scaled for its pixels to be square; 1 and 1 where they are, nearly or as far as is known.
void ocr_image_squaring(ocr_image *image, float *x, float *y);
// `image` scaled, its resolution too. Consumes `image`; null if out of memory.
ocr_image *ocr_image_scaled(ocr_image *image, float x, float y);
// 0xRRGGBB of one pixel of an image of any depth.
uint32_t ocr_image_pixel(ocr_image *image, int x, int y);

// An image of 32 bits without pixels set; null if out of memory. A pixel is 0xRRGGBBAA, and rows have no gaps.
ocr_image *ocr_image_colour(int width, int height, uint32_t **pixels);

// MARK: Formats whose libraries are optional

typedef enum ocr_codec { OCR_CODEC_JPEG_XL, OCR_CODEC_HEIF, OCR_CODEC_DJVU } ocr_codec;

// Loads the library of a codec, once; false if it is not installed. Inside the sandbox nothing can be loaded any more.
bool ocr_codec_load(ocr_codec codec);

// An opened file of such a format; its bytes belong to the caller and must outlive it.
typedef struct ocr_coded ocr_coded;

// Null, and a text in `error`, if it cannot be read. The codec must be loaded.
ocr_coded *ocr_coded_open(ocr_codec codec, const uint8_t *bytes, size_t byte_count, char *error, size_t capacity);
void ocr_coded_close(ocr_coded *file);
int ocr_coded_page_count(const ocr_coded *file);
// Whether it is an animation, of which only the first frame is a page.
bool ocr_coded_has_more_frames(const ocr_coded *file);
// The pixels of a page, from 0, without decoding it; false if it is damaged.
bool ocr_coded_size(ocr_coded *file, int index, int *width, int *height);
// A page, upright and on white. Null, and a text in `error`, on failure.
ocr_image *ocr_coded_decode(ocr_coded *file, int index, char *error, size_t capacity);

// MARK: Parts of a page

// A rectangle without its right and bottom edges, as far as it lies in the image; null if it is empty, or if out of memory.
ocr_image *ocr_image_part(ocr_image *image, int left, int top, int right, int bottom);
// Two images of one depth side by side, on white and level with each other's middle; null if out of memory.
ocr_image *ocr_image_side_by_side(ocr_image *left, ocr_image *right);

// MARK: Preparation for a better reading

// Pixels from the foot to the head of most small letters of a page: the median height of its pieces that may be letters, each
// weighed by its height. 0 where there are too few.
int ocr_image_letter_height(ocr_image *image);
bool ocr_image_is_two_valued(ocr_image *image);
// A copy of `image` in grey, scaled; null if out of memory. A bitonal one stays bitonal at scale 1.
ocr_image *ocr_image_prepared(ocr_image *image, float scale);
// A copy with one byte for each pixel, as `ocr_image_grey` makes it; null if out of memory.
ocr_image *ocr_image_grey_copy(ocr_image *image);
// Writes `width` times `height` grey samples, row by row, scaling the image to that size. False if out of memory.
bool ocr_image_grey_samples(ocr_image *image, int width, int height, uint8_t *samples);
// The same pixels once more, to be freed on their own.
ocr_image *ocr_image_shared(ocr_image *image);

// MARK: Encoding

// How the samples of an image become a picture for people, where they are no ordinary grey.
typedef struct ocr_picture {
    // Black is the greatest sample.
    bool is_negative;
    // Of samples of 16 bits; 0 where the image does not say.
    int greatest_sample;
} ocr_picture;

// `image` for people: a PNG where it is black and white, else a JPEG, whose longer side has at most `side` pixels. For
// `ocr_picture_free`; null if out of memory.
uint8_t *ocr_picture_encoded(ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count);
// `image` as a file that a PDF can hold. With a `quality` of 0 it loses nothing: Group 4 TIFF or PNG. Otherwise it is a JPEG,
// unless it is bitonal and keeps its size. For `ocr_picture_free`; null if out of memory.
uint8_t *ocr_picture_for_document(ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count);
// An image as PNG of at most `byte_limit` bytes, for `ocr_picture_free`; in grey and smaller where it would have more. Null
// if out of memory.
uint8_t *ocr_image_png(ocr_image *image, size_t byte_limit, size_t *byte_count);
void ocr_picture_free(uint8_t *bytes);

#ifdef __cplusplus
}
#endif

#endif
