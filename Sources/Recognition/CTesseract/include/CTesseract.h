// A narrow C interface over Tesseract, leptonica and libtiff: what OCR needs, with no C++ type, exception or stdio
// stream in sight. Everything takes bytes in memory; no function here opens a file except `ocr_engine_create`, which
// reads models.

#ifndef CTESSERACT_H
#define CTESSERACT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// MARK: Memory

// Exit code of a process whose C++ allocation failed after `ocr_exit_when_out_of_memory`.
enum { OCR_EXIT_OUT_OF_MEMORY = 77 };

// From now on a failed `operator new` ends the process with OCR_EXIT_OUT_OF_MEMORY. Meant for worker processes:
// Tesseract does not survive a bad_alloc in a usable state.
void ocr_exit_when_out_of_memory(void);

// From now on memory that is freed is kept for the next page. Meant for worker processes.
void ocr_keep_freed_memory(void);
// Gives kept memory back to the system if it is more than an ordinary page needs.
void ocr_release_spare_memory(void);

// Whether `byte_count` bytes can be allocated now. Allocates and frees them; touches none.
bool ocr_can_allocate(size_t byte_count);

// MARK: Library versions

const char *ocr_tesseract_version(void);
// Copies at most capacity - 1 bytes and a NUL.
void ocr_leptonica_version(char *buffer, size_t capacity);

// The instruction set whose code Tesseract has chosen on this processor: "AVX512", "AVX2", "AVX", "SSE4.1", "NEON" or
// "generic"; null where this version of Tesseract does not tell.
const char *ocr_instruction_set(void);

// MARK: Messages of the decoders

// The decoders (libpng, libjpeg, libtiff, leptonica) print to standard error. Between these two calls, on this thread,
// what they print is kept back instead, and `ocr_messages_end` gives the first error, or a warning where there is no
// error. Not reentrant; holds a lock.
void ocr_messages_begin(void);
void ocr_messages_end(char *buffer, size_t capacity);

// MARK: Images

// A decoded image (leptonica's PIX).
typedef struct ocr_image ocr_image;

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
// A sound PNG with the pixels of a damaged one, white where there are none; for `ocr_png_free`. Null if its header is damaged or
// there is no memory.
uint8_t *ocr_png_mended(const uint8_t *bytes, size_t byte_count, size_t *mended_count, ocr_damage *damage);
void ocr_png_free(uint8_t *mended);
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

// An 8-bit grey image without pixels set, of a resolution in pixels per inch; null if out of memory. Its rows are written
// by `ocr_image_grey_rows`' caller and then brought into leptonica's order by `ocr_image_grey_filled`.
ocr_image *ocr_image_grey(int width, int height, int resolution);
// The rows of such an image, one after the other, each of `*row_byte_count` bytes.
uint8_t *ocr_image_grey_rows(ocr_image *image, size_t *row_byte_count);
void ocr_image_grey_filled(ocr_image *image);

// `image` turned clockwise by `quarter_turns` (0...3), then mirrored left to right. Consumes `image`; null if out of
// memory.
ocr_image *ocr_image_turned(ocr_image *image, int quarter_turns, bool mirrored);
void ocr_image_free(ocr_image *image);
int ocr_image_width(const ocr_image *image);
int ocr_image_height(const ocr_image *image);
// Vertical pixels per inch, 0 if the image does not say.
int ocr_image_resolution(const ocr_image *image);
// Pixels per inch along a row and down a column; 0: they are not known.
void ocr_image_set_resolution(ocr_image *image, int across, int down);
// By how much an image is to be scaled for its pixels to be square; 1 and 1 where they are, nearly or as far as is known.
void ocr_image_squaring(const ocr_image *image, float *x, float *y);
// `image` scaled, its resolution too. Consumes `image`; null if out of memory.
ocr_image *ocr_image_scaled(ocr_image *image, float x, float y);
// 0xRRGGBB of one pixel of an image of any depth; for tests.
uint32_t ocr_image_pixel(const ocr_image *image, int x, int y);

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

// MARK: How a page lies

// The lines of text of a page, along both axes.
typedef struct ocr_body ocr_body;

// Null if out of memory.
ocr_body *ocr_body_create(const ocr_image *image);
void ocr_body_free(ocr_body *body);
// The length, in line heights, of all lines that are level when the page is turned clockwise by `quarter_turns` (0...3).
int ocr_body_text_length(const ocr_body *body, int quarter_turns);
// One of those lines, cut out of the page and turned, to be freed; null after the last. The first few are spread over the page.
ocr_image *ocr_body_line(const ocr_body *body, const ocr_image *image, int quarter_turns, int index);
// The first `line_count` of them below each other, in black and white, to be freed; null if there is none.
ocr_image *ocr_body_excerpt(const ocr_body *body, const ocr_image *image, int quarter_turns, int line_count);

// A small copy of a page in black and white, from which its skew is found.
typedef struct ocr_sketch ocr_sketch;

// Null if out of memory.
ocr_sketch *ocr_sketch_create(const ocr_image *image);
void ocr_sketch_free(ocr_sketch *sketch);
// By how many degrees the page is to be turned clockwise for its lines to be level, at most 7 either way, and how much
// clearer they are then than at other angles. False where nothing can be told.
bool ocr_sketch_skew(const ocr_sketch *sketch, float *degrees, float *confidence);

// The column of the page that lies between two facing pages, or between two columns of text; 0 if there is none.
int ocr_sketch_gutter(const ocr_sketch *sketch);
// The columns `left` to `right`, without the latter; null if out of memory.
ocr_image *ocr_image_columns(const ocr_image *image, int left, int right);
// Two images of one depth side by side, on white and level with each other's middle; null if out of memory.
ocr_image *ocr_image_side_by_side(const ocr_image *left, const ocr_image *right);

// `image` in grey, halved until its longer side has at most `side` pixels. Null if out of memory.
ocr_image *ocr_image_reduced(const ocr_image *image, int side);
// `image` turned clockwise by a few degrees, on white, large enough to lose no corner. Consumes `image`; null if out of
// memory.
ocr_image *ocr_image_straightened(ocr_image *image, float degrees);

// MARK: Preparation for a better reading

// Pixels from the foot to the head of most small letters of a page: the median height of its pieces that may be letters, each
// weighed by its height. 0 where there are too few.
int ocr_image_letter_height(const ocr_image *image);
// Whether Tesseract reads the image's own greys: of colours it takes as black what is dark in any one of the three.
bool ocr_image_is_plain(const ocr_image *image);
bool ocr_image_is_two_valued(const ocr_image *image);
// A copy of `image` in grey, scaled; null if out of memory.
ocr_image *ocr_image_prepared(const ocr_image *image, float scale);
// The same pixels once more, to be freed on their own.
ocr_image *ocr_image_shared(ocr_image *image);

// Tesseract's detector of orientation and script, with the model osd.
typedef struct ocr_detector ocr_detector;

// What a page looks like to the detector.
typedef struct ocr_orientation {
    // Whether there is enough text to tell.
    bool is_known;
    // Clockwise, 0...3, until the page is upright.
    int quarter_turns;
    // How much better this orientation fits than the next one; about 10 and more is certain.
    float confidence;
    // "Latin", "Fraktur", "Han", …, and how much better it fits than the next one.
    char script[40];
    float script_confidence;
} ocr_orientation;

// Loads osd from `directory`. Null, and a text in `error`, on failure.
ocr_detector *ocr_detector_create(const char *directory, char *error, size_t capacity);
void ocr_detector_free(ocr_detector *detector);
// Looks at up to `letter_limit` letters of a page, and needs a tenth as many. False when Tesseract failed; then the detector is
// to be freed.
bool ocr_detector_look(ocr_detector *detector, const ocr_image *image, int letter_limit, ocr_orientation *orientation);

// MARK: The line model

// A PP-OCR recognition network; line_model.h has its C++ interface.
typedef struct ocr_line_model ocr_line_model;

// Loads ONNX Runtime from `path`, once, with telemetry off. Call it before the sandbox closes. False, and a text in `error`,
// on failure.
bool ocr_line_runtime_load(const char *path, char *error, size_t capacity);
// "1.32.0"; null until the runtime is loaded.
const char *ocr_line_runtime_version(void);
// Loads a model from the bytes of an ONNX file, which are not kept. `characters` has one character per line, without the blank
// and the space; null takes them from the model's `character` metadata. Null, and a text in `error`, on failure.
ocr_line_model *ocr_line_model_create(
    const uint8_t *bytes, size_t byte_count, const char *characters, char *error, size_t capacity);
void ocr_line_model_free(ocr_line_model *model);
// Writes the likeliest text of 48 rows of `width` grey pixels to `text`. False, and why in `text`, on failure.
bool ocr_line_model_read(ocr_line_model *model, const uint8_t *grey, int width, char *text, size_t capacity);

// MARK: Recognition

// A Tesseract handle with its models.
typedef struct ocr_engine ocr_engine;

/// Lets Tesseract open its debug output (/dev/null), which it does at its first message and keeps for good.
void ocr_open_debug_output(void);

// Loads the models of `languages` ("deu+eng") from `directory`, LSTM only. Null, and a text in `error`, on failure. `words`
// and `patterns` are the contents of the files of --user-words and --user-patterns, or "".
ocr_engine *ocr_engine_create(
    const char *directory, const char *languages, const char *words, const char *patterns, char *error, size_t capacity);
// Whether Tesseract has a variable of this name, and the value is of its type.
bool ocr_is_variable(const char *name, const char *value);
void ocr_engine_free(ocr_engine *engine);
// The page segmentation mode that the models ask for (vertical scripts do); 6 if they do not.
int ocr_engine_model_mode(const ocr_engine *engine);
// Names of the models that are loaded, joined by "+".
void ocr_engine_languages(const ocr_engine *engine, char *buffer, size_t capacity);

typedef enum ocr_status {
    OCR_STATUS_DONE = 0,
    OCR_STATUS_TIMEOUT = 1,
    OCR_STATUS_FAILED = 2,
    OCR_STATUS_OUT_OF_MEMORY = 3,
} ocr_status;

// What a page gives besides its text; a sum of these.
enum {
    OCR_OUTPUT_HOCR = 1,
    OCR_OUTPUT_ALTO = 2,
    OCR_OUTPUT_TSV = 4,
    OCR_OUTPUT_WORDS = 8,
    OCR_OUTPUT_LAYER = 16,
};

// An affine map: (u, v) goes to (a u + c v + x, b u + d v + y).
typedef struct ocr_map {
    double a, b, c, d, x, y;
} ocr_map;

// Where the pixels of a page that was prepared for recognition are in another picture of it.
typedef struct ocr_placement {
    // Of that picture.
    int width, height;
    // Facing pages are straightened separately: `right` holds where `side` maps a point to an x of 0 or more.
    ocr_map left, right, side;
    // Degrees by which the text of each side is turned counterclockwise in the file.
    double left_degrees, right_degrees;
} ocr_placement;

// How the samples of an image become a picture for people, where they are no ordinary grey.
typedef struct ocr_picture {
    // Black is the greatest sample.
    bool is_negative;
    // Of samples of 16 bits; 0 where the image does not say.
    int greatest_sample;
} ocr_picture;

// `image` for people: a PNG where it is black and white, else a JPEG, whose longer side has at most `side` pixels. For
// `ocr_picture_free`; null if out of memory.
uint8_t *ocr_picture_encoded(const ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count);
// `image` as a file that a PDF can hold. With a `quality` of 0 it loses nothing: Group 4 TIFF or PNG. Otherwise it is a JPEG,
// unless it is bitonal and keeps its size. For `ocr_picture_free`; null if out of memory.
uint8_t *ocr_picture_for_document(const ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count);
// An image as PNG of at most `byte_limit` bytes, for `ocr_picture_free`; in grey and smaller where it would have more. Null
// if out of memory.
uint8_t *ocr_image_png(ocr_image *image, size_t byte_limit, size_t *byte_count);
void ocr_picture_free(uint8_t *bytes);

// A page with its background flattened and its ink analysed.
typedef struct ocr_survey ocr_survey;
// The words of a reading with their layout.
typedef struct ocr_layout ocr_layout;

// How a page is read that may be read several times.
typedef struct ocr_look {
    // The page as it was scanned, of which `image` is a copy in grey, of any size; null where it is the page itself. The
    // placements and the resolution are those of the page. Not consumed.
    const ocr_image *page;
    // Black is what is darker than its surroundings (Sauvola), not what is darker than one threshold.
    bool has_local_thresholds;
    // The model frk reads: it takes `ch` for `<` and `ck` for `>`, which are mended.
    bool is_fraktur;
    // Below this confidence of its characters, 0...100, a page is doubtful: lines of dirt are left out. 0: no page is.
    float certain_confidence;
    // The survey whose tables are missing in `image`, and become part of the reading; or null.
    const ocr_survey *tables;
} ocr_look;

typedef struct ocr_page {
    ocr_status status;
    // NUL-terminated UTF-8, to be freed by ocr_page_free; null unless done.
    char *text;
    // The same, where they were asked for: an element div class="ocr_page"; an element Page of ALTO, whose ids are
    // unique in the file; lines of TSV without the heading; a JSON array of the words, in one line.
    char *hocr;
    char *alto;
    char *tsv;
    char *words;
    // PDF operators in one line that place the words in the pixels of the file, in the font /OCRLayer.
    char *layer;
    // Over words that are not only white space.
    int word_count;
    double confidence_sum;
    // Pixels per inch that recognition assumed.
    int resolution;
    // Something is on a page without words, or much that looks like letters gave none.
    bool has_ink;
    // Only with a look. Whether it was read with doubt, and how many lines of dirt were left out for that; then, without these,
    // the mean confidence of the characters, 0...100, and sure characters less unsure ones.
    bool is_doubtful;
    int dropped_line_count;
    double character_confidence;
    double score;
    // Characters of table cells that were separated from their rows.
    int torn_character_count;
    ocr_layout *layout;
    // What went wrong, if something did.
    char error[200];
} ocr_page;

// How a page is to be recognised.
typedef struct ocr_request {
    int mode;
    // 0 takes the image's own.
    int resolution;
    int deadline_milliseconds;
    // Of the page in its file, from 1.
    int number;
    // A sum of OCR_OUTPUT_*.
    unsigned outputs;
    // The pictures in which boxes are given, and the text layer.
    ocr_placement boxes, file;
    // Lines of NAME=VALUE, which hold for this page only; may be null.
    const char *variables;
} ocr_request;

// Recognises `image`, which is consumed. After any status but DONE the engine is to be freed. A page full of specks of which
// no word was read is read once more without them. `look` may be null: then Tesseract's own result counts as it is.
void ocr_engine_recognise(
    ocr_engine *engine, ocr_image *image, const ocr_request *request, const ocr_look *look, ocr_page *page);
void ocr_page_free(ocr_page *page);

// Null if out of memory.
ocr_survey *ocr_survey_create(const ocr_image *page);
void ocr_survey_free(ocr_survey *survey);
// The flattened page, which belongs to the survey; perhaps with white in the place of the tables that were read.
const ocr_image *ocr_survey_image(const ocr_survey *survey, bool without_tables);

typedef struct ocr_survey_facts {
    // The lines of the page's body run up or down.
    bool is_sideways;
    // The scan seems to have light letters on a dark ground, which flattening damages.
    bool has_light_letters;
    // Of the tables that were read: their share of the page's letters, 0...1, and the mean confidence of their characters, 0...100.
    int table_count;
    double table_share, table_confidence;
} ocr_survey_facts;

ocr_survey_facts ocr_survey_facts_of(const ocr_survey *survey);
// Finds tables in whichever way they lie, and reads them row by row. The survey may turn clockwise by `*quarter_turns`, and the
// caller must then turn its page. After any status but DONE the engine is to be freed.
ocr_status ocr_survey_read_tables(
    ocr_survey *survey, ocr_engine *engine, const ocr_request *request, bool is_fraktur, int *quarter_turns);

// What is added to the reading that counts.
typedef struct ocr_completion {
    // Of the page as it was read.
    ocr_survey *survey;
    // Reads doubtful words again; or null.
    struct ocr_line_model *line_model;
    // Whether lines are sought that Tesseract's layout analysis has missed.
    bool seeks_lines;
    bool is_fraktur;
    // Tesseract's accents are kept where the line model reads the same letters.
    bool keeps_accents;
} ocr_completion;

// Completes a page that was read with a look, and writes its outputs again if its words have changed. After any status but DONE
// the engine is to be freed; the page then has the steps that were finished, unless its own status has changed.
ocr_status ocr_page_complete(ocr_page *page, ocr_engine *engine, const ocr_request *request, const ocr_completion *wish);

// What an engine makes of a line of text, to be compared with other engines and other ways to hold the page.
typedef struct ocr_reading {
    // NUL-terminated UTF-8, words parted by spaces, to be freed by the caller; null unless done.
    char *text;
    // Letters of words that were read with some confidence, each counted with that of its word (0...1).
    double letters;
    // The same of words that the model's dictionary has.
    double known_letters;
} ocr_reading;

// Reads an image of one line. After any status but DONE the engine is to be freed.
ocr_status ocr_engine_read_line(
    ocr_engine *engine, const ocr_image *line, int deadline_milliseconds, ocr_reading *reading);

// MARK: The fast engine

// Functions that do the work of Tesseract's slow ones, with the same results to the byte.

// Redirects Tesseract's functions, which still do their own work. Once, while the process has one thread and may make memory
// executable. False, and why in `reason`, if it cannot be done here; then nothing is changed, and the functions below are
// not to be called.
bool ocr_fast_engine_prepare(char *reason, size_t capacity);
// Compares both on a small drawn page, which takes about 50 ms, and uses the fast functions from then on if the results are
// the same bytes. False, and why in `reason`, if not.
bool ocr_fast_engine_start(ocr_engine *engine, char *reason, size_t capacity);
// Uses the fast functions, or Tesseract's own, from the next page on.
void ocr_fast_engine_use(bool is_fast);
// The instructions that networks are computed with: "AVX2"; null where they stay with Tesseract, because the processor has none
// that are used or a network was not as expected.
const char *ocr_fast_engine_instructions(void);

#ifdef __cplusplus
}
#endif

#endif
