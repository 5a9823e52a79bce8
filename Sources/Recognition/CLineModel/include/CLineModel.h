// The network that rereads lines at `--quality best`.

#ifndef CLINEMODEL_H
#define CLINEMODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// A PP-OCR recognition network; lines/line_model.h has its C++ interface.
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

#ifdef __cplusplus
}
#endif

#endif
