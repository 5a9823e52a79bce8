// Tesseract's detector of orientation and script. No exception leaves this file.

#include <leptonica/allheaders.h>
#include <tesseract/baseapi.h>

#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "engine.h"
#include "images/pix.h"

// A handle of its own: the detector belongs to Tesseract's older engine, which handles for recognition do not load.
struct ocr_detector {
    tesseract::TessBaseAPI api;
};

namespace {

// Pages of more than that each way are looked at in a smaller copy: they take longer and tell no more.
const int greatest_side = 5000;

}  // namespace

ocr_detector *ocr_detector_create(const char *directory, char *error, size_t capacity) {
    return ocr::guarded([&] {
        auto detector = std::make_unique<ocr_detector>();
        const std::vector<std::string> names = {"debug_file"};
        const std::vector<std::string> values = {"/dev/null"};
        detector->api.SetVariable("debug_file", "/dev/null");
        if (detector->api.Init(
                directory, "osd", tesseract::OEM_TESSERACT_ONLY, nullptr, 0, &names, &values, false) != 0) {
            throw std::runtime_error("Tesseract cannot load the model osd");
        }
        detector->api.SetVariable("debug_file", "/dev/null");
        setMsgSeverity(L_SEVERITY_NONE);
        return detector.release();
    }, error, capacity);
}

void ocr_detector_free(ocr_detector *detector) { delete detector; }

bool ocr_detector_look(ocr_detector *detector, ocr_image *image, int letter_limit, ocr_orientation *orientation) {
    *orientation = ocr_orientation{};
    // In grey: of some palettes the detector sees nothing.
    const ocr::PixOwner grey(ocr_image_reduced(image, greatest_side));
    return grey != nullptr && ocr::guarded([&] {
        tesseract::TessBaseAPI &api = detector->api;
        api.SetPageSegMode(tesseract::PSM_AUTO_OSD);
        // It stops at five times this number.
        api.SetVariable("min_characters_to_try", std::to_string(letter_limit / 5).c_str());
        api.SetImage(grey.get());
        int degrees = 0;
        const char *script = nullptr;
        // False for a page with too few letters, which is no error.
        if (api.DetectOrientationScript(
                &degrees, &orientation->confidence, &script, &orientation->script_confidence)) {
            orientation->is_known = true;
            // What it names is how far the page was turned, clockwise.
            orientation->quarter_turns = (4 - degrees / 90 % 4) % 4;
            std::snprintf(orientation->script, sizeof orientation->script, "%s", script != nullptr ? script : "");
        }
        api.Clear();
        return true;
    });
}
