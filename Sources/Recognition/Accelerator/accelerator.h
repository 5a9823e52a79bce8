// What preload.so needs of engine.so.

#pragma once

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Takes the outcome for the log: "fast" or "unmodified", and the details.
typedef void ocr_report(const char *outcome, const char *details);

/// Watches the `tesseract` command that is about to run, and uses the fast engine where its results are known to be the same.
/// False if it cannot; then nothing is changed.
bool ocr_accelerate(char **argv, ocr_report *report);

#ifdef __cplusplus
}
#endif
