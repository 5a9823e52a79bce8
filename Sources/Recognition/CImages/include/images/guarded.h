// Keeps exceptions from leaving a function of a C interface.

#pragma once

#include <cstdio>
#include <exception>

namespace ocr {

// The result of `body`. If it throws, the result is false or null, and `error` says why. `unknown` is the text for an
// exception that has none.
template <typename Body>
auto guarded(const Body &body, char *error = nullptr, size_t capacity = 0, const char *unknown = "unknown exception") {
    try {
        return body();
    } catch (const std::exception &exception) {
        std::snprintf(error, capacity, "%s", exception.what());
    } catch (...) {
        std::snprintf(error, capacity, "%s", unknown);
    }
    return decltype(body())();
}

} // namespace ocr
