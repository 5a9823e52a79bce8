// What belongs to a word, in UTF-8. Throws std::bad_alloc.

#pragma once

#include <string>

namespace ocr {

// Whether a text is only white space: such a word is none.
bool is_blank(const char *text);

// The code points of a text, and the text of code points.
std::u32string decoded(const std::string &text);
std::string encoded(const std::u32string &text);
// Whether a code point is a letter, a digit or the underscore, as `letter_count` counts them.
bool is_letter(char32_t character);

// Characters of a text.
int character_count(const std::string &text);
// Letters, digits and underscores of a text, roughly: beyond ASCII whatever is no sign or punctuation of Latin print.
int letter_count(const std::string &text);
// Whether one stands just before, or at, a place in a text.
bool is_letter_before(const std::string &text, size_t end);
bool is_letter_at(const std::string &text, size_t begin);

// A text with `ch` and `ck` where the model frk gives `<` and `>` at letters.
std::string mended_fraktur(const std::string &text);

}  // namespace ocr
