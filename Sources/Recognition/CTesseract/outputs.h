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

// How a page looks in a document, found out from its image before Tesseract takes it.
class Sheet {
  public:
    // `image` may be null: then there is no document. `resolution` is the profile's, 0 if it has none. `is_copied`: Tesseract reads
    // a copy of another size or in other colours.
    Sheet(Pix *image, const ocr_picture &picture, int resolution, bool is_copied);
    ~Sheet();
    Sheet(const Sheet &) = delete;
    Sheet &operator=(const Sheet &) = delete;

    // In place of the pixels that Tesseract reads; null where those can be shown.
    Pix *image = nullptr;
    // Pixels per inch that give the page the size of a sheet; 0 where Tesseract's own do.
    int resolution = 0;
    // Whether `image` is shown in the place of the copy that Tesseract reads, whatever the size of that.
    bool is_copied = false;
};

// Appends the page to a document.
void add_page(tesseract::TessBaseAPI &api, ocr_document &document, Sheet &sheet, const Frame &frame);

}  // namespace ocr

#endif
