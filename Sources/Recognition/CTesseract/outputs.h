// What a recognised page gives besides its text. For engine.cpp; throws std::runtime_error and std::bad_alloc.

#ifndef OCR_OUTPUTS_H
#define OCR_OUTPUTS_H

#include <tesseract/baseapi.h>

#include <string>

#include "CTesseract.h"
#include "text/frame.h"

namespace ocr {

// What is to be changed in the outputs of a page.
struct Corrections {
    Frame frame;
    // `<` and `>` at letters are `ch` and `ck`.
    bool mends_fraktur = false;
};

// Of the page that `api` has recognised last, as page `number` of its file, from 1. An empty page gives an empty page.
std::string hocr(tesseract::TessBaseAPI &api, int number, const Corrections &corrections);
std::string alto(tesseract::TessBaseAPI &api, int number, const Corrections &corrections);
std::string tsv(tesseract::TessBaseAPI &api, int number, const Corrections &corrections);

}  // namespace ocr

#endif
