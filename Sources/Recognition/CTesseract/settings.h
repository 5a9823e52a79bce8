// What users of the tesseract command give it besides the models: variables, words and patterns.

#pragma once

#include <tesseract/baseapi.h>

#include <string>
#include <utility>
#include <vector>

namespace ocr {

// Sets variables for its own lifetime. Many of them are global, and would otherwise reach the next job.
class Variables {
  public:
    // `lines` are NAME=VALUE, or null. Throws std::runtime_error for a variable that Tesseract does not have.
    Variables(tesseract::TessBaseAPI &api, const char *lines);
    ~Variables() { restore(); }
    Variables(const Variables &) = delete;
    Variables &operator=(const Variables &) = delete;

  private:
    void restore();

    tesseract::TessBaseAPI &api;
    std::vector<std::pair<std::string, std::string>> before;
};

// Lets Tesseract read user words and patterns from memory while this thread loads models.
class WordLists {
  public:
    // Adds the variables that name the lists to those for Init. An empty list is left out.
    WordLists(const char *words, const char *patterns, std::vector<std::string> &names, std::vector<std::string> &values);
    ~WordLists();
    WordLists(const WordLists &) = delete;
    WordLists &operator=(const WordLists &) = delete;
};

}  // namespace ocr
