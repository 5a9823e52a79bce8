// The variables of the library with which the engine may run.

#include <tesseract/baseapi.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <iterator>

#include "fast_engine.h"

namespace fast {

namespace {

// Tests/API/test_accelerate_system_outputs.py compares the results with each of them, and this list with the manual's.
constexpr const char *verified_variables[] = {
    // What is written, and where.
    "debug_file", "hocr_char_boxes", "hocr_font_info", "jpg_quality", "page_separator", "preserve_interword_spaces",
    "tessedit_create_alto", "tessedit_create_boxfile", "tessedit_create_hocr", "tessedit_create_lstmbox",
    "tessedit_create_page_xml", "tessedit_create_pdf", "tessedit_create_tsv", "tessedit_create_txt",
    "tessedit_create_wordstrbox", "tessedit_write_images", "tessedit_write_unlv", "textonly_pdf", "unlv_tilde_crunching",
    // Only the legacy engine reads these. pytesseract sets them for boxes.
    "chop_enable", "wordrec_enable_assoc",
    // These change the result. The engine obeys them, or the library does in code that is not replaced.
    "invert_threshold", "min_characters_to_try", "tessedit_char_blacklist", "tessedit_char_unblacklist",
    "tessedit_char_whitelist", "tessedit_do_invert", "tessedit_page_number", "tessedit_pageseg_mode",
    "thresholding_method", "user_defined_dpi",
};

bool changes_nothing(const tesseract::TessBaseAPI &api, const char *name, const char *value) {
    int integer = 0;
    double number = 0;
    bool flag = false;
    char *end = nullptr;
    if (api.GetIntVariable(name, &integer)) return std::strtol(value, &end, 10) == integer && *end == 0;
    if (api.GetDoubleVariable(name, &number)) return std::strtod(value, &end) == number && *end == 0;
    if (api.GetBoolVariable(name, &flag)) return std::strchr(flag ? "1TtYy" : "0FfNn", *value) != nullptr;
    // The library ignores a name that it does not have.
    const char *const text = api.GetStringVariable(name);
    return text == nullptr || std::strcmp(text, value) == 0;
}

}  // namespace

bool is_verified(const tesseract::TessBaseAPI &api, const char *name, const char *value) {
    const auto is_name = [&](const char *verified) { return std::strcmp(verified, name) == 0; };
    return std::any_of(std::begin(verified_variables), std::end(verified_variables), is_name) ||
           changes_nothing(api, name, value);
}

}  // namespace fast
