// One Tesseract handle. No exception leaves this file.

#include <leptonica/allheaders.h>
#include <tesseract/baseapi.h>
#include <tesseract/ocrclass.h>
#include <tesseract/resultiterator.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <new>
#include <stdexcept>
#include <string>
#include <vector>

#include "CTesseract.h"
#include "dirt.h"
#include "engine.h"
#include "images/pix.h"
#include "layout/unread_ink.h"
#include "reading/completion.h"
#include "recognised_text.h"
#include "settings.h"
#include "text/letters.h"

using ocr::PixOwner;
using ocr::ProcessorMonitor;

namespace {

// The name of a file that is nowhere, to make Tesseract say so.
const char *const no_such_file = "/nonexistent/config";

bool has_words(const ocr::PageText &text) { return ocr::sureness(text).characters > 0; }

// Whether a page has words, and their mean confidence is at least this.
bool is_credible(const ocr::PageText &text, double least_confidence) {
    double surplus = 0;
    text.each_line([&](const ocr::Line &line, const ocr::Block &) {
        for (const ocr::Word &word : line.words) surplus += word.confidence - least_confidence;
    });
    return has_words(text) && surplus >= 0;
}

// Pixels of an 8-bit image that differ from its most frequent grey, as one of so many; the margins, where scanners leave
// shadows, do not count.
double ink_share(Pix *grey) {
    const int width = pixGetWidth(grey), height = pixGetHeight(grey);
    Box *box = boxCreate(width / 20, height / 20, width - width / 10, height - height / 10);
    Numa *counts = pixGetGrayHistogramInRect(grey, box, 2);
    boxDestroy(&box);
    if (counts == nullptr) return 0;
    float paper = 0, most = 0, sum = 0, ink = 0;
    numaGetMax(counts, &most, nullptr);
    for (int value = 0; value < numaGetCount(counts); value++) {
        float count = 0;
        numaGetFValue(counts, value, &count);
        if (count == most) paper = static_cast<float>(value);
    }
    for (int value = 0; value < numaGetCount(counts); value++) {
        float count = 0;
        numaGetFValue(counts, value, &count);
        sum += count;
        if (std::abs(static_cast<float>(value) - paper) > 64) ink += count;
    }
    numaDestroy(&counts);
    return sum > 0 ? ink / sum : 0;
}

// Of the strokes that some rows of a page cross, those in stretches that thresholding has left white.
double pale_share(Pix *page, Pix *black) {
    constexpr int row_step = 8, stretch = 32, stroke_contrast = 30, stroke_reach = 3;
    const int depth = pixGetDepth(page);
    if (black == nullptr || (depth != 8 && depth != 32) || pixGetColormap(page) != nullptr) return 0;
    const int width = std::min(pixGetWidth(page), pixGetWidth(black)), height = std::min(pixGetHeight(page), pixGetHeight(black));
    double pale = 0, all = 0;
    for (int y = 0; y < height; y += row_step) {
        const l_uint32 *row = ocr::row_of(page, y);
        const l_uint32 *bits = ocr::row_of(black, y);
        const auto grey = [&](int x) { return static_cast<int>(depth == 8 ? GET_DATA_BYTE(row, x) : row[x] >> L_GREEN_SHIFT & 0xFF); };
        for (int x = stroke_reach; x + stroke_reach < width; x++) {
            if (std::min(grey(x - stroke_reach), grey(x + stroke_reach)) - grey(x) < stroke_contrast) continue;
            all += 1;
            pale += bits[x / stretch] == 0 ? 1 : 0;
            x += stroke_reach;
        }
    }
    return pale / std::max(all, 1.0);
}

// A page of which no word was read, without specks; null where it has few of them.
PixOwner without_specks(Pix *grey) {
    // Of all pixels so many are specks on a page that hides its text behind them.
    const double speckled = 0.004;
    PixOwner cleaned(pixMedianFilter(grey, 3, 3));
    if (cleaned == nullptr) return nullptr;
    const PixOwner removed(pixAbsDifference(grey, cleaned.get()));
    if (removed == nullptr || ink_share(removed.get()) < speckled) return nullptr;
    pixCopyResolution(cleaned.get(), grey);
    return cleaned;
}

// Recognises a page of which no word was read once more, cleaned, where that may help. What a second try finds in a photograph
// is read without confidence.
void read_cleaned(tesseract::TessBaseAPI &api, ProcessorMonitor &monitor, bool mends_fraktur, ocr::PageText &text, ocr_page &page) {
    const double credible = 60;
    const PixOwner grey(pixConvertTo8(api.GetInputImage(), 0));
    if (grey == nullptr) return;
    page.has_ink = ink_share(grey.get()) > 0.001;
    if (!page.has_ink || pixGetWidth(grey.get()) < 100 || pixGetHeight(grey.get()) < 100) return;
    const PixOwner cleaned = without_specks(grey.get());
    if (cleaned == nullptr) return;
    api.SetImage(cleaned.get());
    if (api.Recognize(&monitor) != 0) return;
    ocr::PageText second = ocr::page_text(api, mends_fraktur);
    if (!is_credible(second, credible)) return;
    text = std::move(second);
    page.has_ink = page.is_doubtful = false;
    page.resolution = api.GetSourceYResolution();
}

// Leaves out of a doubtful page what is no line. That does not make the rest of it certain.
void judge(tesseract::TessBaseAPI &api, const ocr_look &look, ocr_page &page) {
    page.is_doubtful = ocr::sureness(ocr::page_text(api, false)).confidence() < static_cast<double>(look.certain_confidence);
    if (page.is_doubtful) page.dropped_line_count = ocr::drop_dirt(api);
}

void recognise(tesseract::TessBaseAPI &api, PixOwner pix, const ocr_request &request, const ocr_look *look, ocr_page &page) {
    ocr::prepare(api, request.resolution, static_cast<tesseract::PageSegMode>(request.mode), look != nullptr && look->has_local_thresholds);
    const ocr::Variables variables(api, request.variables);
    Pix *original = look != nullptr && look->page != nullptr ? look->page : pix.get();
    page.width = pixGetWidth(original);
    page.height = pixGetHeight(original);
    const double scale_x = static_cast<double>(page.width) / pixGetWidth(pix.get());
    const double scale_y = static_cast<double>(page.height) / pixGetHeight(pix.get());
    const bool mends_fraktur = look != nullptr && look->is_fraktur;
    const bool is_compared = look != nullptr && look->certain_confidence > 0;
    // The library has a copy or a reference of its own.
    api.SetImage(pix.get());
    pix.reset();
    ProcessorMonitor monitor(request.deadline_milliseconds);
    monitor.recognise(api);
    if (is_compared) judge(api, *look, page);
    ocr::PageText text = ocr::page_text(api, mends_fraktur);
    page.resolution = api.GetSourceYResolution();
    if (has_words(text)) {
        const PixOwner black(api.GetThresholdedImage());
        page.has_ink = ocr::has_unread_letters(black.get(), text);
        page.pale_share = pale_share(api.GetInputImage(), black.get());
        page.torn_character_count = ocr::torn_character_count(text);
    } else if (page.dropped_line_count > 0) {
        page.has_ink = true;
    } else if (!request.is_picture && (look == nullptr || look->tables == nullptr)) {
        read_cleaned(api, monitor, mends_fraktur, text, page);
        // That a blank page has no text is certain.
        if (!page.has_ink) page.is_doubtful = false;
    }
    api.Clear();
    page.resolution = static_cast<int>(std::lround(scale_y * page.resolution));
    text.scale(scale_x, scale_y);
    page.layout = new ocr_layout{std::move(text)};
    if (is_compared) ocr::measure_layout(*look, page);
}

// Letters of a word, roughly: ASCII letters, and whatever begins a character beyond ASCII.
int letter_count(const char *text) {
    int count = 0;
    for (; *text != 0; text++) {
        const auto byte = static_cast<unsigned char>(*text);
        count += (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z' && byte < 0x80 ? 1 : byte >= 0xC3 ? 1 : 0;
    }
    return count;
}

// Words of a line that was recognised.
void read(tesseract::TessBaseAPI &api, ocr_reading &reading) {
    std::string text;
    const std::unique_ptr<tesseract::ResultIterator> words(api.GetIterator());
    if (words != nullptr) {
        do {
            if (words->Empty(tesseract::RIL_WORD)) continue;
            const std::unique_ptr<const char[]> word(words->GetUTF8Text(tesseract::RIL_WORD));
            if (word == nullptr || ocr::is_blank(word.get())) continue;
            text += (text.empty() ? "" : " ") + std::string(word.get());
            const double confidence = words->Confidence(tesseract::RIL_WORD) / 100;
            const int letters = letter_count(word.get());
            // Noise is read as single letters, and with little confidence.
            if (confidence < 0.5 || letters < 2) continue;
            reading.letters += letters * confidence;
            if (letters > 2 && words->WordIsFromDictionary()) reading.known_letters += letters * confidence;
        } while (words->Next(tesseract::RIL_WORD));
    }
    reading.text = strdup(text.c_str());
    if (reading.text == nullptr) throw std::bad_alloc();
}

// Only the legacy classifier learns from what it reads. It takes over for a model without a network, and Tesseract tells
// that only of the first model.
bool may_learn(const tesseract::TessBaseAPI &api) {
    std::vector<std::string> languages;
    api.GetLoadedLanguagesAsVector(&languages);
    int mode = 0;
    return languages.size() > 1 || !api.GetIntVariable("tessedit_ocr_engine_mode", &mode) || mode != tesseract::OEM_LSTM_ONLY;
}

}  // namespace

void ocr::prepare(tesseract::TessBaseAPI &api, int resolution, tesseract::PageSegMode mode, bool has_local_thresholds) {
    if (may_learn(api)) api.ClearAdaptiveClassifier();
    api.SetVariable("debug_file", "/dev/null");
    api.SetVariable("user_defined_dpi", std::to_string(resolution).c_str());
    api.SetVariable("thresholding_method", has_local_thresholds ? "2" : "0");
    api.SetPageSegMode(mode);
}

const char *ocr_tesseract_version(void) { return tesseract::TessBaseAPI::Version(); }

ocr_engine *ocr_engine_create(
    const char *directory, const char *languages, const char *words, const char *patterns, char *error, size_t capacity) {
    return ocr::guarded([&] {
        auto engine = std::make_unique<ocr_engine>();
        // Given as a variable of Init, or the messages of loading would still be printed.
        std::vector<std::string> names = {"debug_file"};
        std::vector<std::string> values = {"/dev/null"};
        const ocr::WordLists lists(words, patterns, names, values);
        engine->api.SetVariable("debug_file", "/dev/null");
        if (engine->api.Init(directory, languages, tesseract::OEM_LSTM_ONLY, nullptr, 0, &names, &values, false) != 0) {
            throw std::runtime_error("Tesseract cannot load the models");
        }
        engine->api.SetVariable("debug_file", "/dev/null");
        // Opens the debug file now, while the process may still open one; Tesseract keeps it.
        engine->api.ReadConfigFile(no_such_file);
        engine->model_mode = engine->api.GetPageSegMode();
        setMsgSeverity(L_SEVERITY_NONE);
        return engine.release();
    }, error, capacity);
}

void ocr_open_debug_output(void) {
    // After a failure the first engine opens it, if it may.
    ocr::guarded([] {
        tesseract::TessBaseAPI api;
        api.SetVariable("debug_file", "/dev/null");
        // The complaint about the missing file is the first message.
        api.ReadConfigFile(no_such_file);
    });
}

void ocr_engine_free(ocr_engine *engine) { delete engine; }

int ocr_engine_model_mode(const ocr_engine *engine) { return engine->model_mode; }

bool ocr_engine_has_word(const ocr_engine *engine, const char *word) { return engine->api.IsValidWord(word) != 0; }

bool ocr_engine_has_character(const ocr_engine *engine, const char *character) { return engine->api.IsValidCharacter(character); }

void ocr_engine_languages(const ocr_engine *engine, char *buffer, size_t capacity) {
    if (capacity > 0) buffer[0] = 0;
    // Left empty after a failure.
    ocr::guarded([&] {
        std::vector<std::string> names;
        engine->api.GetLoadedLanguagesAsVector(&names);
        std::string joined;
        for (const auto &name : names) joined += (joined.empty() ? "" : "+") + name;
        std::snprintf(buffer, capacity, "%s", joined.c_str());
    });
}

void ocr_engine_recognise(
    ocr_engine *engine, ocr_image *image, const ocr_request *request, const ocr_look *look, ocr_page *page) {
    *page = ocr_page{};
    PixOwner pix(image);
    page->status = ocr::status_of([&] { recognise(engine->api, std::move(pix), *request, look, *page); }, page->error, sizeof page->error);
    if (page->status != OCR_STATUS_DONE) ocr_page_free(page);
}

ocr_status ocr_engine_read_line(
    ocr_engine *engine, ocr_image *line, int deadline_milliseconds, ocr_reading *reading) {
    *reading = ocr_reading{};
    return ocr::status_of([&] {
        tesseract::TessBaseAPI &api = engine->api;
        ocr::prepare(api, 0, tesseract::PSM_SINGLE_LINE);
        // Changes no pixel.
        api.SetImage(line);
        ProcessorMonitor(deadline_milliseconds).recognise(api);
        read(api, *reading);
        api.Clear();
    });
}

void ocr_page_free(ocr_page *page) {
    delete page->layout;
    page->layout = nullptr;
}

bool ocr_page_elements(const ocr_page *page, ocr_elements *elements) {
    return ocr::status_of([&] { *elements = page->layout->elements.list(page->layout->text); }) == OCR_STATUS_DONE;
}
