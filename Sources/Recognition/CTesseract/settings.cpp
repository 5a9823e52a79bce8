#include "settings.h"

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <stdexcept>

#include "CTesseract.h"
#include "images/guarded.h"

namespace {

// Names of files that are nowhere, and what they stand for on this thread.
const char *const list_paths[] = {"/nonexistent/user-words", "/nonexistent/user-patterns"};
thread_local const char *list_texts[] = {nullptr, nullptr};

// The value of a variable as SetVariable takes it, without loss.
std::optional<std::string> value_of(tesseract::TessBaseAPI &api, const char *name) {
    double number = 0;
    if (api.GetDoubleVariable(name, &number)) {
        char text[40];
        std::snprintf(text, sizeof text, "%.17g", number);
        return text;
    }
    std::string text;
    if (api.GetVariableAsString(name, &text)) return text;
    return std::nullopt;
}

}  // namespace

ocr::Variables::Variables(tesseract::TessBaseAPI &api, const char *lines) : api(api) {
    const std::string text = lines != nullptr ? lines : "";
    for (size_t place = 0, end; place < text.size(); place = end + 1) {
        end = std::min(text.find('\n', place), text.size());
        const size_t equals = std::min(text.find('=', place), end);
        const std::string name = text.substr(place, equals - place);
        const std::optional<std::string> value = value_of(api, name.c_str());
        if (!value || equals == end) {
            restore();
            throw std::runtime_error("this version of Tesseract has no variable " + name);
        }
        before.emplace_back(name, *value);
        api.SetVariable(name.c_str(), text.substr(equals + 1, end - equals - 1).c_str());
    }
}

void ocr::Variables::restore() {
    for (; !before.empty(); before.pop_back()) api.SetVariable(before.back().first.c_str(), before.back().second.c_str());
}

ocr::WordLists::WordLists(
    const char *words, const char *patterns, std::vector<std::string> &names, std::vector<std::string> &values) {
    const char *const texts[] = {words, patterns}, *const variables[] = {"user_words_file", "user_patterns_file"};
    for (int index = 0; index < 2; index++) {
        if (*texts[index] == 0) continue;
        list_texts[index] = texts[index];
        names.emplace_back(variables[index]);
        values.emplace_back(list_paths[index]);
    }
}

ocr::WordLists::~WordLists() { list_texts[0] = list_texts[1] = nullptr; }

// Takes the place of the C library's function (the program's own symbols come before those of shared libraries). Tesseract
// reads word lists only from files, by this call, and the sandbox lets a worker write none. Every other name goes to the
// same function of the C library under its second name.
extern "C" FILE *fopen(const char *path, const char *mode) {
    for (int index = 0; index < 2; index++) {
        const char *text = list_texts[index];
        if (text != nullptr && std::strcmp(path, list_paths[index]) == 0) {
            return fmemopen(const_cast<char *>(text), std::strlen(text), "r");
        }
    }
    return fopen64(path, mode);
}

bool ocr_is_variable(const char *name, const char *value) {
    return ocr::guarded([&] {
        tesseract::TessBaseAPI api;
        // Creates the object that has the variables, and loads nothing.
        api.SetPageSegMode(tesseract::PSM_AUTO);
        int integer = 0;
        bool flag = false;
        double number = 0;
        char *end = nullptr;
        if (api.GetIntVariable(name, &integer)) return std::strtol(value, &end, 10), end != value && *end == 0;
        if (api.GetDoubleVariable(name, &number)) return std::strtod(value, &end), end != value && *end == 0;
        // Tesseract reads only the first character, and would ignore a second assignment behind it.
        if (api.GetBoolVariable(name, &flag)) return *value != 0 && std::strchr("01TtFfYyNn", *value) != nullptr && std::strchr(value, '=') == nullptr;
        return api.GetStringVariable(name) != nullptr;
    });
}
