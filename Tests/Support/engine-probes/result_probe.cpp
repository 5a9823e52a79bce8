#include <leptonica/allheaders.h>
#include <tesseract/baseapi.h>
#include <tesseract/ocrclass.h>
#include <tesseract/resultiterator.h>

#include <array>
#include <memory>
#include <sstream>
#include <string>

#include "fast_engine.h"
#include "probes.h"

namespace {

using tesseract::PageIteratorLevel;

constexpr int level_count = tesseract::RIL_SYMBOL + 1;

PageIteratorLevel level_of(int number) { return static_cast<PageIteratorLevel>(number); }

// What can be asked at one place about a block, paragraph, line, word or symbol.
void describe(const tesseract::ResultIterator &place, PageIteratorLevel level, std::ostream &answers) {
    answers << place.Empty(level) << place.IsAtBeginningOf(level);
    for (int part = level + 1; part < level_count; part++) answers << place.IsAtFinalElement(level, level_of(part));
    std::array<int, 4> box = {}, line = {};
    answers << place.BoundingBox(level, &box[0], &box[1], &box[2], &box[3]);
    answers << place.Baseline(level, &line[0], &line[1], &line[2], &line[3]);
    for (const int number : box) answers << ' ' << number;
    for (const int number : line) answers << ' ' << number;
    if (place.Empty(tesseract::RIL_WORD)) return;
    const std::unique_ptr<const char[]> text(place.GetUTF8Text(level));
    answers << ' ' << (text != nullptr ? text.get() : "none") << ' ' << place.Confidence(level);
}

void describe_word(const tesseract::ResultIterator &place, std::ostream &answers) {
    auto alignment = tesseract::JUSTIFICATION_UNKNOWN;
    bool is_list = false, is_crown = false;
    int indent = 0;
    place.ParagraphInfo(&alignment, &is_list, &is_crown, &indent);
    answers << alignment << is_list << is_crown << indent << ' ' << place.ParagraphIsLtr() << place.WordDirection()
            << place.WordIsFromDictionary() << place.WordIsNumeric() << place.BlanksBeforeWord() << ' '
            << place.WordRecognitionLanguage() << '\n';
}

// All answers at every place, in steps of a level, and the library's outputs at the end.
std::array<std::string, level_count + 1> read(tesseract::TessBaseAPI &api, Pix *page) {
    std::array<std::string, level_count + 1> results;
    api.SetImage(page);
    tesseract::ETEXT_DESC monitor;
    monitor.set_deadline_msecs(300'000);
    if (api.Recognize(&monitor) != 0) return results;
    for (int step = 0; step < level_count; step++) {
        std::ostringstream answers;
        const std::unique_ptr<tesseract::ResultIterator> place(api.GetIterator());
        do {
            for (int level = 0; level < level_count; level++) describe(*place, level_of(level), answers);
            if (!place->Empty(tesseract::RIL_WORD)) describe_word(*place, answers);
        } while (place->Next(level_of(step)));
        results[static_cast<size_t>(step)] = answers.str();
    }
    for (const char *output : {api.GetUTF8Text(), api.GetTSVText(0), api.GetHOCRText(0), api.GetAltoText(0)}) {
        results.back() += output != nullptr ? output : "none";
        delete[] output;
    }
    api.Clear();
    return results;
}

}  // namespace

int compare_results(const char *image, const char *languages) {
    tesseract::TessBaseAPI api;
    Pix *page = pixRead(image);
    if (page == nullptr || api.Init(nullptr, languages, tesseract::OEM_LSTM_ONLY) != 0) {
        pixDestroy(&page);
        return -1;
    }
    api.SetVariable("debug_file", "/dev/null");
    api.SetPageSegMode(tesseract::PSM_AUTO);
    fast::use(false);
    const auto expected = read(api, page);
    fast::use(true);
    const auto found = read(api, page);
    fast::use(false);
    pixDestroy(&page);
    int differences = 0;
    for (size_t i = 0; i < expected.size(); i++) differences += expected[i].empty() || expected[i] != found[i];
    return differences;
}
