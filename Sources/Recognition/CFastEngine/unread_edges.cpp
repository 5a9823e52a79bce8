// What only the older recogniser reads.
//
// Layout analysis finds out where between two pixels each step of each outline lies, from the page in grey and its
// threshold. Networks read the page as it came and never ask for that.

#include <leptonica/allheaders.h>
#include <tesseract/baseapi.h>

#include <string>
#include <vector>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Image;

const Borrowed<void(const void *, int *, int *, int *, int *, int *, int *)> get_sizes(
    "_ZN9tesseract16ImageThresholder13GetImageSizesEPiS1_S1_S1_S1_S1_");

// How wide the page is that networks alone will read. 0: the older recogniser may read it, or no lines are being found.
thread_local int width_for_networks = 0;

// Whether the threshold was left out. It is made before the grey page is kept, and from it.
thread_local bool has_no_thresholds = false;

int find_lines(tesseract::TessBaseAPI *api) {
    const auto is_set = [&](const char *name, int expected) {
        int value;
        return api->GetIntVariable(name, &value) && value == expected;
    };
    // The mode is that of the first language; another one without a network would be read by the older recogniser. Ways
    // to find the threshold other than the usual one start from the grey page.
    std::vector<std::string> languages;
    api->GetLoadedLanguagesAsVector(&languages);
    if (languages.size() == 1 && is_set("tessedit_ocr_engine_mode", tesseract::OEM_LSTM_ONLY) &&
        is_set("thresholding_method", 0) && api->GetInputImage() != nullptr)
        width_for_networks = pixGetWidth(api->GetInputImage());
    has_no_thresholds = false;
    const int result = original<find_lines>(api);
    width_for_networks = 0;
    return result;
}

Image make_grey(void *thresholder) {
    if (width_for_networks == 0 || !has_no_thresholds) return original<make_grey>(thresholder);
    int left, top, width, height, image_width, image_height;
    get_sizes(thresholder, &left, &top, &width, &height, &image_width, &image_height);
    // Of a part of a page, networks read this image.
    return width == width_for_networks ? Image{nullptr} : original<make_grey>(thresholder);
}

Image make_thresholds(void *thresholder) {
    if (width_for_networks == 0) return original<make_thresholds>(thresholder);
    has_no_thresholds = true;
    return {nullptr};
}

void place_edges(void *block, Image thresholds, Image grey) {
    if (width_for_networks == 0) original<place_edges>(block, thresholds, grey);
}

const Replaced<find_lines> replaced_find_lines("_ZN9tesseract11TessBaseAPI9FindLinesEv");
const Replaced<make_grey> replaced_make_grey("_ZN9tesseract16ImageThresholder14GetPixRectGreyEv");
const Replaced<make_thresholds> replaced_make_thresholds("_ZN9tesseract16ImageThresholder20GetPixRectThresholdsEv");
const Replaced<place_edges> replaced_place_edges("_ZN9tesseract8TO_BLOCK18ComputeEdgeOffsetsENS_5ImageES1_");

}  // namespace

}  // namespace fast
