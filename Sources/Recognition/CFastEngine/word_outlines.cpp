// Words for a network, without their outlines as polygons.
//
// Before the library reads any word, it approximates the outlines of all, once for each language, and brings them to
// one size. Only the old character classifier looks at them; a network sees the image of the line.

#include <vector>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

// tesseract::TWERD
struct Outlines {
    std::vector<void *> letters;
    bool is_latin;
};

constexpr int network_only = 1;

thread_local bool is_for_network = false;

bool set_up_word(void *word, const void *characters, void *engine, library::Image image, int mode, const void *box,
    bool is_numeric, bool uses_body_size, bool is_detailed, void *row, const void *block) {
    is_for_network = mode == network_only;
    const bool is_set_up = original<set_up_word>(
        word, characters, engine, image, mode, box, is_numeric, uses_body_size, is_detailed, row, block);
    is_for_network = false;
    return is_set_up;
}

// The library makes the same of a word without letters.
Outlines *copy_outlines(bool is_detailed, void *word) {
    return is_for_network ? new Outlines{{}, false} : original<copy_outlines>(is_detailed, word);
}

const Replaced<set_up_word> replaced_set_up_word(
    "_ZN9tesseract8WERD_RES19SetupForRecognitionERKNS_10UNICHARSETEPNS_9TesseractENS_5ImageEiPKNS_4TBOXEbbbPNS_"
    "3ROWEPKNS_5BLOCKE");
const Replaced<copy_outlines> replaced_copy_outlines("_ZN9tesseract5TWERD13PolygonalCopyEbPNS_4WERDE");

}  // namespace

}  // namespace fast
