// What belongs to a word, and what the Fraktur model makes of it.

#include "text/letters.h"

#include <algorithm>
#include <cstring>

namespace {

bool continues(char byte) { return (static_cast<unsigned char>(byte) & 0xC0) == 0x80; }

// The character that begins at a place; broken UTF-8 gives some other one.
unsigned character_at(const std::string &text, size_t place) {
    const auto first = static_cast<unsigned char>(text[place]);
    if (first < 0xC0) return first;
    unsigned character = first < 0xE0 ? first & 0x1F : first < 0xF0 ? first & 0x0F : first & 0x07;
    const size_t count = first < 0xE0 ? 1 : first < 0xF0 ? 2 : 3;
    for (size_t next = place + 1; next <= place + count && next < text.size() && continues(text[next]); next++) {
        character = character << 6 | (static_cast<unsigned char>(text[next]) & 0x3F);
    }
    return character;
}

// Puts `c` and `tail` in the place of `mark`, which has swallowed one or the other here and there.
std::string with_letters(const std::string &text, const std::string &mark, char tail, bool may_begin_word) {
    std::string result;
    size_t position = 0;
    for (size_t found; (found = text.find(mark, position)) != std::string::npos;) {
        size_t end = found + mark.size();
        result.append(text, position, found - position);
        const bool follows = ocr::is_letter_before(result, result.size());
        if (follows || (may_begin_word && ocr::is_letter_at(text, end))) {
            if (found > position && result.back() == 'c') result.pop_back();
            result += 'c';
            result += tail;
            if (end < text.size() && text[end] == tail) end += 1;
        } else {
            result += mark;
        }
        position = end;
    }
    return result.append(text, position, std::string::npos);
}

}  // namespace

bool ocr::is_blank(const char *text) { return text[std::strspn(text, " \n\t\r\f")] == 0; }

std::u32string ocr::decoded(const std::string &text) {
    std::u32string result;
    for (size_t place = 0; place < text.size(); place++) {
        if (place == 0 || !continues(text[place])) result += static_cast<char32_t>(character_at(text, place));
    }
    return result;
}

std::string ocr::encoded(const std::u32string &text) {
    std::string result;
    for (const char32_t code : text) {
        const int more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
        result += static_cast<char>(more == 0 ? code : (0xFF80u >> more & 0xFF) | code >> 6 * more);
        for (int shift = 6 * (more - 1); shift >= 0; shift -= 6) result += static_cast<char>(0x80 | (code >> shift & 0x3F));
    }
    return result;
}

bool ocr::is_letter(char32_t character) {
    if (character < 0x80) {
        return (character >= '0' && character <= '9') || character == '_'
            || ((character | 0x20) >= 'a' && (character | 0x20) <= 'z');
    }
    // Signs of Latin-1, punctuation, arrows and drawings, punctuation of East Asia.
    if (character < 0xC0) return character == 0xAA || character == 0xB5 || character == 0xBA;
    return character != 0xD7 && character != 0xF7 && !(character >= 0x2000 && character < 0x2C00)
        && !(character >= 0x3000 && character < 0x3005);
}

int ocr::character_count(const std::string &text) {
    return static_cast<int>(text.size() - std::count_if(text.begin(), text.end(), continues));
}

int ocr::letter_count(const std::string &text) {
    int count = 0;
    for (size_t place = 0; place < text.size(); place++) {
        if (!continues(text[place]) && is_letter(character_at(text, place))) count += 1;
    }
    return count;
}

bool ocr::is_letter_before(const std::string &text, size_t end) {
    if (end == 0) return false;
    size_t begin = end - 1;
    while (begin > 0 && end - begin < 4 && continues(text[begin])) begin -= 1;
    return is_letter(character_at(text, begin));
}

bool ocr::is_letter_at(const std::string &text, size_t begin) {
    return begin < text.size() && is_letter(character_at(text, begin));
}

std::string ocr::mended_fraktur(const std::string &text) {
    return with_letters(with_letters(text, "<", 'h', true), ">", 'k', false);
}
