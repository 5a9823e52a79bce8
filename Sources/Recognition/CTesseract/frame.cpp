// Boxes in hOCR, ALTO and TSV. Each is written by Tesseract in one way only, so that no parser is needed: numbers behind known
// words, inside of tags or in known columns. What a page says cannot look like one, since its `<`, `>` and `"` are entities.

#include "frame.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>

namespace {

int placed(int pixels, int whole, int copy) {
    if (copy <= 0) return pixels;
    const long long result = (2LL * pixels * whole + copy) / (2LL * copy);
    return static_cast<int>(std::clamp<long long>(result, 0, whole));
}

// A number as it stands in a text, whatever the locale: sign, digits and decimals.
struct Number {
    double value = 0;
    size_t end = 0;
    bool is_known = false;
};

Number number_at(const std::string &text, size_t place) {
    Number number{.end = place};
    const bool is_negative = place < text.size() && text[place] == '-';
    size_t next = is_negative ? place + 1 : place;
    double unit = 0;
    for (; next < text.size(); next++) {
        const char byte = text[next];
        if (byte == '.' && unit == 0 && number.is_known) {
            unit = 1;
        } else if (byte >= '0' && byte <= '9') {
            number.is_known = true;
            if (unit == 0) {
                number.value = number.value * 10 + (byte - '0');
            } else {
                unit /= 10;
                number.value += unit * (byte - '0');
            }
        } else {
            break;
        }
    }
    if (is_negative) number.value = -number.value;
    if (number.is_known) number.end = next;
    return number;
}

// With at most three decimals.
std::string written(double value) {
    const long long thousandths = std::llround(std::fabs(value) * 1000);
    std::string text = (value < 0 && thousandths > 0 ? "-" : "") + std::to_string(thousandths / 1000);
    if (thousandths % 1000 == 0) return text;
    std::string decimals = std::to_string(1000 + thousandths % 1000).substr(1);
    while (decimals.back() == '0') decimals.pop_back();
    return text + "." + decimals;
}

bool begins(const std::string &text, size_t place, const char *word) {
    return text.compare(place, std::char_traits<char>::length(word), word) == 0;
}

}  // namespace

int ocr::Frame::x(int pixels) const { return placed(pixels, width, copy_width); }
int ocr::Frame::y(int pixels) const { return placed(pixels, height, copy_height); }

std::string ocr::Frame::hocr(const std::string &text) const {
    // How many numbers follow a word, and what each is.
    enum class Kind { x, y, length, ratio };
    struct Property {
        const char *word;
        std::array<Kind, 4> kinds;
        int count;
    };
    static const Property properties[] = {
        {"bbox ", {Kind::x, Kind::y, Kind::x, Kind::y}, 4},
        // A slope, and how far the line lies above the lower edge of its box.
        {"baseline ", {Kind::ratio, Kind::length}, 2},
        {"x_size ", {Kind::length}, 1},
        {"x_descenders ", {Kind::length}, 1},
        {"x_ascenders ", {Kind::length}, 1},
        {"scan_res ", {Kind::length, Kind::length}, 2},
    };
    std::string result;
    result.reserve(text.size());
    bool is_in_tag = false;
    for (size_t place = 0; place < text.size();) {
        const char byte = text[place];
        if (byte == '<') is_in_tag = true;
        if (byte == '>') is_in_tag = false;
        const bool may_begin = is_in_tag && place > 0 && (text[place - 1] == ' ' || text[place - 1] == '"' || text[place - 1] == '\'');
        const auto *property = may_begin ? std::find_if(
            std::begin(properties), std::end(properties),
            [&](const Property &property) { return begins(text, place, property.word); }) : std::end(properties);
        if (property == std::end(properties)) {
            result += byte;
            place += 1;
            continue;
        }
        result += property->word;
        place += std::char_traits<char>::length(property->word);
        for (int index = 0; index < property->count; index++) {
            const Number number = number_at(text, place);
            if (!number.is_known) break;
            switch (property->kinds[static_cast<size_t>(index)]) {
            case Kind::x: result += std::to_string(x(static_cast<int>(number.value))); break;
            case Kind::y: result += std::to_string(y(static_cast<int>(number.value))); break;
            case Kind::length: result += written(std::round(length(number.value) * 100) / 100); break;
            case Kind::ratio: result.append(text, place, number.end - place); break;
            }
            place = number.end;
            if (index + 1 < property->count && place < text.size() && text[place] == ' ') {
                result += ' ';
                place += 1;
            }
        }
    }
    return result;
}

std::string ocr::Frame::alto(const std::string &text) const {
    std::string result;
    result.reserve(text.size());
    // Of the element that is being read: sizes are what lies between edges that were each rounded.
    int left = 0, top = 0;
    for (size_t place = 0; place < text.size();) {
        if (text[place] == '<') left = top = 0;
        // In content a quotation mark is an entity, so that these stand nowhere but at attributes.
        static const char *const attributes[] = {" HPOS=\"", " VPOS=\"", " WIDTH=\"", " HEIGHT=\""};
        const auto *attribute = text[place] != ' ' ? std::end(attributes) : std::find_if(
            std::begin(attributes), std::end(attributes), [&](const char *word) { return begins(text, place, word); });
        const size_t begin = attribute == std::end(attributes)
            ? place : place + std::char_traits<char>::length(*attribute);
        const Number number = attribute == std::end(attributes) ? Number{} : number_at(text, begin);
        if (!number.is_known) {
            result += text[place];
            place += 1;
            continue;
        }
        result += *attribute;
        const int value = static_cast<int>(number.value);
        switch (attribute - std::begin(attributes)) {
        case 0: left = value; result += std::to_string(x(value)); break;
        case 1: top = value; result += std::to_string(y(value)); break;
        case 2: result += std::to_string(x(left + value) - x(left)); break;
        default: result += std::to_string(y(top + value) - y(top)); break;
        }
        place = number.end;
    }
    return result;
}

std::string ocr::Frame::tsv(const std::string &text) const {
    // level, page_num, block_num, par_num, line_num, word_num; left, top, width, height; conf, text.
    const int first_column = 6, last_column = 9;
    std::string result;
    result.reserve(text.size());
    int column = 0, left = 0, top = 0;
    for (size_t place = 0; place < text.size();) {
        const Number number = column >= first_column && column <= last_column ? number_at(text, place) : Number{};
        if (number.is_known) {
            const int value = static_cast<int>(number.value);
            switch (column - first_column) {
            case 0: left = value; result += std::to_string(x(value)); break;
            case 1: top = value; result += std::to_string(y(value)); break;
            case 2: result += std::to_string(x(left + value) - x(left)); break;
            default: result += std::to_string(y(top + value) - y(top)); break;
            }
            place = number.end;
        }
        // Up to the next column or line.
        while (place < text.size()) {
            const char byte = text[place];
            result += byte;
            place += 1;
            if (byte == '\t') column += 1;
            if (byte == '\n') column = 0;
            if (byte == '\t' || byte == '\n') break;
        }
    }
    return result;
}
