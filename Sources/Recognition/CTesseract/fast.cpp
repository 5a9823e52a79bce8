// The fast engine, for those who know no C++. No exception leaves this file.

#include <cstdio>
#include <exception>
#include <string>

#include "CTesseract.h"
#include "engine.h"
#include "fast_engine.h"

namespace {

// Empty: all is well.
template <typename Body>
bool is_done(Body body, char *reason, size_t capacity) {
    std::string text;
    try {
        text = body();
    } catch (const std::exception &exception) {
        text = exception.what();
    } catch (...) {
        text = "unknown exception";
    }
    if (capacity > 0) std::snprintf(reason, capacity, "%s", text.c_str());
    return text.empty();
}

}  // namespace

extern "C" {

bool ocr_fast_engine_prepare(char *reason, size_t capacity) { return is_done(fast::prepare, reason, capacity); }

bool ocr_fast_engine_start(ocr_engine *engine, char *reason, size_t capacity) {
    return is_done([&] { return fast::start(engine->api); }, reason, capacity);
}

void ocr_fast_engine_use(bool is_fast) { fast::use(is_fast); }

const char *ocr_fast_engine_instructions(void) {
    return fast::has_refused_network() ? nullptr : fast::instructions();
}

}  // extern "C"
