// A narrow C interface over Tesseract, with no C++ type, exception or stdio stream in sight. No function here opens a file
// except those that load models.

#ifndef CTESSERACT_H
#define CTESSERACT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "CImages.h"
#include "CLayout.h"
#include "CLineModel.h"
#include "CPageText.h"

#ifdef __cplusplus
extern "C" {
#endif

// MARK: Memory

// From now on memory that is freed is kept for the next page. Meant for worker processes.
void ocr_keep_freed_memory(void);
// Gives kept memory back to the system if it is more than an ordinary page needs.
void ocr_release_spare_memory(void);

// Whether `byte_count` bytes can be allocated now. Allocates and frees them; touches none.
bool ocr_can_allocate(size_t byte_count);

// MARK: Library versions

const char *ocr_tesseract_version(void);

// The instruction set whose code Tesseract has chosen on this processor: "AVX512", "AVX2", "AVX", "SSE4.1", "NEON" or
// "generic"; null where this version of Tesseract does not tell.
const char *ocr_instruction_set(void);

// MARK: Orientation and script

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
bool ocr_detector_look(ocr_detector *detector, ocr_image *image, int letter_limit, ocr_orientation *orientation);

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
// Whether the dictionary of the first model has a word, in UTF-8.
bool ocr_engine_has_word(const ocr_engine *engine, const char *word);
// Whether the first model can read a character, in UTF-8.
bool ocr_engine_has_character(const ocr_engine *engine, const char *character);
// Names of the models that are loaded, joined by "+".
void ocr_engine_languages(const ocr_engine *engine, char *buffer, size_t capacity);

typedef enum ocr_status {
    OCR_STATUS_DONE = 0,
    OCR_STATUS_TIMEOUT = 1,
    OCR_STATUS_FAILED = 2,
    OCR_STATUS_OUT_OF_MEMORY = 3,
} ocr_status;

// A page with its background flattened and its ink analysed.
typedef struct ocr_survey ocr_survey;
// The words of a reading with their layout.
typedef struct ocr_layout ocr_layout;

// How a page is read that may be read several times.
typedef struct ocr_look {
    // The page as it was scanned, of which `image` is a copy in grey, of any size; null where it is the page itself. The
    // boxes and the resolution are those of the page. Not consumed.
    ocr_image *page;
    // Black is what is darker than its surroundings (Sauvola), not what is darker than one threshold.
    bool has_local_thresholds;
    // The model frk reads: it takes `ch` for `<` and `ck` for `>`, which are mended.
    bool is_fraktur;
    // Below this confidence of its characters, 0...100, a page is doubtful: lines of dirt are left out. 0: the page is read only once,
    // and Tesseract's words count as they are.
    float certain_confidence;
    // The survey whose tables are missing in `image`, and become part of the reading; or null.
    const ocr_survey *tables;
} ocr_look;

typedef struct ocr_page {
    ocr_status status;
    // Of the page, in pixels, and the pixels per inch that recognition assumed.
    int width, height, resolution;
    // Something is on a page without words, or much that looks like letters gave none.
    bool has_ink;
    // Of a page with words: the share of its strokes, 0...1, that are too pale for Tesseract to have seen them.
    double pale_share;
    // Only with a look. Whether it was read with doubt, and how many lines of dirt were left out for that; then, without these,
    // the mean confidence of the characters, 0...100, and sure characters less unsure ones.
    bool is_doubtful;
    int dropped_line_count;
    double character_confidence;
    double score;
    // Characters of table cells that were separated from their rows.
    int torn_character_count;
    // Null unless done.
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
    // Lines of NAME=VALUE, which hold for this page only; may be null.
    const char *variables;
    // The image is a picture on a page, which seldom has words. It is not read again without specks.
    bool is_picture;
} ocr_request;

// Recognises `image`, which is consumed. After any status but DONE the engine is to be freed. A page full of specks of which
// no word was read is read once more without them. `look` may be null: then Tesseract's own result counts as it is.
void ocr_engine_recognise(
    ocr_engine *engine, ocr_image *image, const ocr_request *request, const ocr_look *look, ocr_page *page);
void ocr_page_free(ocr_page *page);
// Lists the words of a page that is done. They are valid until the page changes. False if out of memory.
bool ocr_page_elements(const ocr_page *page, ocr_elements *elements);

// Null if out of memory.
ocr_survey *ocr_survey_create(ocr_image *page);
// That of the same page after clockwise quarter turns; null if out of memory.
ocr_survey *ocr_survey_turned(const ocr_survey *survey, int quarter_turns);
void ocr_survey_free(ocr_survey *survey);
// The flattened page, which belongs to the survey; perhaps with white in the place of the tables that were read.
ocr_image *ocr_survey_image(const ocr_survey *survey, bool without_tables);

// An affine map: (u, v) goes to (a u + c v + x, b u + d v + y).
typedef struct ocr_map {
    double a, b, c, d, x, y;
} ocr_map;

typedef struct ocr_survey_facts {
    // The lines of the page's body run up or down.
    bool is_sideways;
    // The scan seems to have light letters on a dark ground, which flattening damages.
    bool has_light_letters;
    // Of the tables that were read: their share of the page's letters, 0...1, and the mean confidence of their characters, 0...100.
    int table_count;
    double table_share, table_confidence;
    // Its narrow columns have shown a table, however badly that reads.
    bool has_dense_table;
    // The height of capitals in pixels, or 0; and the map that removes the page's skew.
    double letter_size;
    ocr_map to_level;
} ocr_survey_facts;

ocr_survey_facts ocr_survey_facts_of(const ocr_survey *survey);
// Whether the ink of a page lies like a table. Only reading its cells tells that it is one.
bool ocr_survey_proposes_tables(ocr_survey *survey);
// Reads a few cells of what may be tables. `*quarter_turns` is 0, 2 where they are upside down, or -1 where there is nothing legible.
// After any status but DONE the engine is to be freed.
ocr_status ocr_survey_sample_tables(
    ocr_survey *survey, ocr_engine *engine, const ocr_request *request, bool is_fraktur, int *quarter_turns);
// Reads them row by row, and keeps those that are tables. After any status but DONE the engine is to be freed.
ocr_status ocr_survey_read_tables(ocr_survey *survey, ocr_engine *engine, const ocr_request *request, bool is_fraktur);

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

// Completes a page that was read with a look. After any status but DONE the engine is to be freed; the page then has the
// steps that were finished.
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
    ocr_engine *engine, ocr_image *line, int deadline_milliseconds, ocr_reading *reading);

// MARK: The fast engine

// Functions that do the work of Tesseract's slow ones, with the same results to the byte.

// Redirects Tesseract's functions, which still do their own work. Once, while the process has one thread and may make memory
// executable. False, and why in `reason`, if it cannot be done here; then nothing is changed, and the functions below are
// not to be called.
bool ocr_fast_engine_prepare(char *reason, size_t capacity);
// Compares both on a small drawn page, which takes about 50 ms, and uses the fast functions from then on if the results are
// the same bytes. False, and why in `reason`, if not.
bool ocr_fast_engine_start(ocr_engine *engine, char *reason, size_t capacity);
// The record of a self-test that has just passed with `languages` ("deu+eng") of `directory`; to be freed. Null without memory.
char *ocr_fast_engine_record(const char *directory, const char *languages);
// Uses the fast functions without a self-test if `records` has that of these models. Loads no model.
bool ocr_fast_engine_resume(const char *directory, const char *languages, const char *records);
// The records in this user's cache; to be freed. Null without memory. Needs no `ocr_fast_engine_prepare`, nor does the next.
char *ocr_fast_engine_cached_self_tests(void);
// Adds a record to that cache, if it is well-formed and the cache can be written.
void ocr_fast_engine_cache_self_test(const char *record);
// Whether the fast functions are known to give Tesseract's results with a variable set so.
bool ocr_fast_engine_is_verified(const char *name, const char *value);
// Uses the fast functions, or Tesseract's own, from the next page on.
void ocr_fast_engine_use(bool is_fast);
// The instructions that networks are computed with: "AVX2"; null where they stay with Tesseract, because the processor has none
// that are used or a network was not as expected.
const char *ocr_fast_engine_instructions(void);

#ifdef __cplusplus
}
#endif

#endif
