// What a recognised page gives besides its text. For engine.cpp; throws std::runtime_error and std::bad_alloc.

#ifndef OCR_OUTPUTS_H
#define OCR_OUTPUTS_H

#include <tesseract/baseapi.h>

#include <string>

#include "CTesseract.h"
#include "frame.h"

namespace ocr {

// What is to be changed in the outputs of a page.
struct Corrections {
    Frame frame;
    // `<` and `>` at letters are `ch` and `ck`.
    bool mends_fraktur = false;
};

// Whether a text is only white space: such a word is none.
bool is_blank(const char *text);

// Of the page that `api` has recognised last, as page `number` of its file, from 1. An empty page gives an empty page.
std::string hocr(tesseract::TessBaseAPI &api, int number, const Corrections &corrections);
std::string alto(tesseract::TessBaseAPI &api, int number, const Corrections &corrections);
std::string tsv(tesseract::TessBaseAPI &api, int number, const Corrections &corrections);
std::string words(tesseract::TessBaseAPI &api, const Corrections &corrections);

// The words as PDF operators for invisible text, in the pixels that the frame leads to.
std::string layer(tesseract::TessBaseAPI &api, const Corrections &corrections);

// Whether much on the page that looks like letters lies outside of its words.
bool has_unread_letters(tesseract::TessBaseAPI &api);

}  // namespace ocr

#endif
