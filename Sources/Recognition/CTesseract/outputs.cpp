// hOCR, ALTO and TSV of a page as Tesseract renders them.

#include "outputs.h"

#include <memory>
#include <stdexcept>

#include "text/letters.h"

namespace {

// The text that Tesseract gave, which is a new[] of char.
std::string taken(char *text, const char *what) {
    const std::unique_ptr<char[]> owned(text);
    if (owned == nullptr) throw std::runtime_error(std::string("Tesseract gave no ") + what);
    return owned.get();
}

// Tesseract counts the ids of blocks, lines and words of each page from 0, but in a file every id must be unique.
std::string with_ids_of_page(const std::string &alto, int number) {
    // In content a quotation mark is written as an entity, so that this stands nowhere but at an attribute.
    const std::string mark = " ID=\"";
    const std::string page = "page_";
    const std::string prefix = "p" + std::to_string(number) + "_";
    std::string result;
    result.reserve(alto.size() + alto.size() / 16);
    size_t position = 0;
    for (size_t found; (found = alto.find(mark, position)) != std::string::npos;) {
        found += mark.size();
        result.append(alto, position, found - position);
        if (alto.compare(found, page.size(), page) != 0) result += prefix;
        position = found;
    }
    return result.append(alto, position, std::string::npos);
}

}  // namespace

std::string ocr::hocr(tesseract::TessBaseAPI &api, int number, const Corrections &corrections) {
    // Counts from 0, and writes from 1.
    std::string text = taken(api.GetHOCRText(number - 1), "hOCR");
    if (corrections.mends_fraktur) text = mended_fraktur(text, "&lt;", "&gt;");
    return corrections.frame.hocr(text);
}

std::string ocr::alto(tesseract::TessBaseAPI &api, int number, const Corrections &corrections) {
    // Writes the number as it is given.
    std::string text = with_ids_of_page(taken(api.GetAltoText(number), "ALTO"), number);
    if (corrections.mends_fraktur) text = mended_fraktur(text, "&lt;", "&gt;");
    return corrections.frame.alto(text);
}

std::string ocr::tsv(tesseract::TessBaseAPI &api, int number, const Corrections &corrections) {
    std::string text = taken(api.GetTSVText(number - 1), "TSV");
    if (corrections.mends_fraktur) text = mended_fraktur(text, "<", ">");
    return corrections.frame.tsv(text);
}
