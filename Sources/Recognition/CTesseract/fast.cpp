// The fast engine, for those who know no C++. No exception leaves this file.

#include <cstring>
#include <sstream>
#include <string>
#include <vector>

#include "CTesseract.h"
#include "engine.h"
#include "fast_engine.h"
#include "self_test.h"

using ocr::guarded;

namespace {

// Empty: all is well.
template <typename Body>
bool is_done(Body body, char *reason, size_t capacity) {
    return guarded([&] {
        if (const std::string text = body(); !text.empty()) throw std::runtime_error(text);
        return true;
    }, reason, capacity);
}

fast::SelfTest self_test(const char *directory, const char *languages) {
    std::istringstream specification(languages);
    std::vector<std::string> names;
    for (std::string name; std::getline(specification, name, '+');) names.push_back(name);
    return {directory, names};
}

}  // namespace

bool ocr_fast_engine_prepare(char *reason, size_t capacity) { return is_done(fast::prepare, reason, capacity); }

bool ocr_fast_engine_start(ocr_engine *engine, char *reason, size_t capacity) {
    return is_done([&] { return fast::start(engine->api); }, reason, capacity);
}

char *ocr_fast_engine_record(const char *directory, const char *languages) {
    return guarded([&] { return strdup(self_test(directory, languages).record().c_str()); });
}

bool ocr_fast_engine_resume(const char *directory, const char *languages, const char *records) {
    return guarded([&] { return self_test(directory, languages).resume(records); });
}

char *ocr_fast_engine_cached_self_tests(void) {
    return guarded([] { return strdup(fast::cached_self_tests().c_str()); });
}

void ocr_fast_engine_cache_self_test(const char *record) {
    guarded([&] { return fast::cache_self_test(record); });
}

bool ocr_fast_engine_is_verified(const char *name, const char *value) {
    return guarded([&] {
        tesseract::TessBaseAPI api;
        // Creates the object that has the variables, and loads nothing.
        api.SetPageSegMode(tesseract::PSM_AUTO);
        return fast::is_verified(api, name, value);
    });
}

void ocr_fast_engine_use(bool is_fast) { fast::use(is_fast); }

const char *ocr_fast_engine_instructions(void) {
    return fast::has_refused_network() ? nullptr : fast::instructions();
}
