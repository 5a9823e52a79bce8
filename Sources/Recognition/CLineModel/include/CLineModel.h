// The networks that find and read lines.

#ifndef CLINEMODEL_H
#define CLINEMODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// A CTC line recogniser or a line detector; lines/line_model.h has its C++ interface.
typedef struct ocr_line_model ocr_line_model;

// Loads ONNX Runtime from `path`, once, with telemetry off. Call it before the sandbox closes. False, and a text in `error`,
// on failure.
bool ocr_line_runtime_load(const char *path, char *error, size_t capacity);
// "1.32.0"; null until the runtime is loaded.
const char *ocr_line_runtime_version(void);
// Loads a model from the bytes of an ONNX file, which are not kept. `characters` has one character per line, without the blank
// and the space; null takes them from the model's `character` metadata. Null, and a text in `error`, on failure.
ocr_line_model *ocr_line_model_create(
    const uint8_t *bytes, size_t byte_count, const char *characters, bool is_detector, char *error, size_t capacity);
void ocr_line_model_free(ocr_line_model *model);
// The rows of a recogniser's input.
int ocr_line_model_height(const ocr_line_model *model);
// The text of a recogniser's class, which is empty for the blank; null after the last.
const char *ocr_line_model_character(const ocr_line_model *model, size_t index);

// Probabilities, row by row: a recogniser's classes for each frame, or a detector's map. Null, with an `error`, on failure.
typedef struct ocr_network_output {
    const float *values;
    int row_count, column_count;
    const char *error;
} ocr_network_output;

// Runs a model on grey pixels. The output is valid until its next run.
ocr_network_output ocr_line_model_run(ocr_line_model *model, const uint8_t *grey, int width, int height);

#ifdef __cplusplus
}
#endif

#endif
