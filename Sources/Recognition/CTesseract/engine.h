// What is behind the handle of an engine.

#pragma once

#include <tesseract/baseapi.h>

struct ocr_engine {
    tesseract::TessBaseAPI api;
    int model_mode = tesseract::PSM_SINGLE_BLOCK;
};
