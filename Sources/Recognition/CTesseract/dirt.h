// How sure Tesseract is of a page, and which of its lines are none. Throws std::bad_alloc.

#ifndef OCR_DIRT_H
#define OCR_DIRT_H

#include <tesseract/baseapi.h>

namespace ocr {

struct Sureness {
    // Mean confidence of the characters, 0...100; 0 where there is none.
    double confidence = 0;
    // Sure characters less unsure ones, each by how much it is either: more is better read, also where pages differ in how many
    // words were found.
    double score = 0;
};

// Of the page that `api` has recognised last.
Sureness sureness(tesseract::TessBaseAPI &api);

// Takes lines out of that page which are dirt, borders or what shows through: of odd height, and without a word to be sure of.
// They are missing in all that is asked of it from then on. Gives their number.
int drop_dirt(tesseract::TessBaseAPI &api);

}  // namespace ocr

#endif
