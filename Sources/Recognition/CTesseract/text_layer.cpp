// The invisible text of a page in a PDF. Each word fills its box on the baseline of its line, and spaces stand where the text
// output has them. The font is that of CPoppler/font.cpp: every glyph is half as wide as high, and codes are UTF-16.

#include <tesseract/resultiterator.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <vector>

#include "letters.h"
#include "outputs.h"

using ocr::Point;
using ocr::written;

namespace {

// Words without a space between them, along their line.
struct Run {
    std::u32string text;
    double begin = 0, end = 0;
};

struct Line {
    // A point on the baseline, and the direction of writing.
    Point origin, along;
    double size = 0;
    std::vector<Run> runs;
};

std::u32string characters(const std::string &text) {
    std::u32string result;
    for (const char signed_byte : text) {
        const auto byte = static_cast<unsigned char>(signed_byte);
        if ((byte & 0xC0) == 0x80 && !result.empty()) {
            result.back() = result.back() << 6 | (byte & 0x3Fu);
        } else {
            result += byte & (byte < 0x80 ? 0x7Fu : byte < 0xE0 ? 0x1Fu : byte < 0xF0 ? 0x0Fu : 0x07u);
        }
    }
    return result;
}

// A PDF has right-to-left words as they are seen. Numbers and Latin letters in them keep their order.
void reverse_for_display(std::u32string &word) {
    const auto keeps_order = [](char32_t code) {
        return (code >= '0' && code <= '9') || ((code | 0x20) >= 'a' && (code | 0x20) <= 'z')
               || (code >= 0x660 && code <= 0x669) || (code >= 0x6F0 && code <= 0x6F9);
    };
    std::reverse(word.begin(), word.end());
    for (auto place = word.begin(); (place = std::find_if(place, word.end(), keeps_order)) != word.end();) {
        const auto end = std::find_if_not(place, word.end(), keeps_order);
        std::reverse(place, end);
        place = end;
    }
}

// Four hexadecimal digits for each unit of UTF-16.
std::string codes(const std::u32string &text) {
    std::string digits;
    const auto add = [&](char32_t unit) {
        for (int shift = 12; shift >= 0; shift -= 4) digits += "0123456789ABCDEF"[unit >> shift & 15];
    };
    for (const char32_t code : text) {
        if (code >= 0x10000) add(0xD800 + ((code - 0x10000) >> 10 & 0x3FF));
        add(code >= 0x10000 ? 0xDC00 + (code & 0x3FF) : code);
    }
    return digits;
}

Line line_at(const tesseract::ResultIterator &place) {
    ocr::Rectangle box;
    place.BoundingBox(tesseract::RIL_TEXTLINE, &box.left, &box.top, &box.right, &box.bottom);
    tesseract::Orientation orientation{};
    tesseract::WritingDirection direction{};
    tesseract::TextlineOrder order{};
    float skew = 0, height = 0, descenders = 0, ascenders = 0;
    place.Orientation(&orientation, &direction, &order, &skew);
    Line line;
    if (direction == tesseract::WRITING_DIRECTION_TOP_TO_BOTTOM && box.bottom - box.top > box.right - box.left) {
        // Characters stand one below the other: the glyphs, which reach a fifth below the baseline, cover the column.
        line.size = box.right - box.left;
        line.origin = {box.left + line.size / 5, static_cast<double>(box.top)};
        line.along = {0, 1};
        return line;
    }
    int x0 = box.left, y0 = box.bottom, x1 = box.right, y1 = box.bottom;
    place.Baseline(tesseract::RIL_TEXTLINE, &x0, &y0, &x1, &y1);
    place.RowAttributes(&height, &descenders, &ascenders);
    const double length = std::hypot(x1 - x0, y1 - y0);
    line.origin = {static_cast<double>(x0), static_cast<double>(y0)};
    line.along = length > 0 ? Point{(x1 - x0) / length, (y1 - y0) / length} : Point{1, 0};
    const int thickness = std::min(box.bottom - box.top, box.right - box.left);
    line.size = std::max(1.0, height > 0 && height < 2 * thickness ? static_cast<double>(height) : thickness);
    return line;
}

void add_word(Line &line, const std::u32string &text, const ocr::Rectangle &box, bool follows_space) {
    const Point middle = box.middle();
    const double at = (middle.x - line.origin.x) * line.along.x + (middle.y - line.origin.y) * line.along.y;
    const bool is_level = std::fabs(line.along.x) >= std::fabs(line.along.y);
    const double half = (is_level ? box.right - box.left : box.bottom - box.top) / 2.0;
    if (follows_space || line.runs.empty()) return line.runs.push_back({text, at - half, at + half});
    Run &run = line.runs.back();
    run = {run.text + text, std::min(run.begin, at - half), std::max(run.end, at + half)};
}

void write(Line &line, const ocr::Frame &frame, std::string &operators) {
    if (line.runs.empty()) return;
    std::stable_sort(line.runs.begin(), line.runs.end(), [](const Run &a, const Run &b) { return a.begin < b.begin; });
    const double middle = (line.runs.front().begin + line.runs.back().end) / 2;
    const ocr_map map = frame.map_at({line.origin.x + middle * line.along.x, line.origin.y + middle * line.along.y});
    // The rows of an image count downward, and glyphs stand upward.
    const Point u = line.along, v = {u.y, -u.x};
    for (const double value : {
             map.a * u.x + map.c * u.y, map.b * u.x + map.d * u.y, map.a * v.x + map.c * v.y, map.b * v.x + map.d * v.y,
             map.a * line.origin.x + map.c * line.origin.y + map.x, map.b * line.origin.x + map.d * line.origin.y + map.y}) {
        operators += written(value) + " ";
    }
    const double size = std::round(line.size);
    operators += "Tm /OCRLayer " + written(size) + " Tf ";
    double position = 0;
    const auto show = [&](const std::string &digits, double begin, double end) {
        const double natural = size / 2 * static_cast<double>(digits.size() / 4);
        begin = std::round(begin);
        operators += written(begin - position) + " 0 Td "
                     + written(std::round(1000 * std::max(end - begin, 1.0) / natural) / 10) + " Tz<" + digits + ">Tj ";
        position = begin;
    };
    for (size_t index = 0; index < line.runs.size(); index++) {
        const Run &run = line.runs[index];
        const bool is_last = index + 1 == line.runs.size();
        // Extractors join words whose boxes touch.
        const double room = is_last ? run.end : line.runs[index + 1].begin - size / 8;
        const double end = std::max(std::min(run.end, room), run.begin + 1);
        show(codes(run.text), run.begin, end);
        if (!is_last) show("0020", end, line.runs[index + 1].begin);
    }
}

}  // namespace

std::string ocr::layer(tesseract::TessBaseAPI &api, const Corrections &corrections) {
    std::string operators;
    const std::unique_ptr<tesseract::ResultIterator> place(api.GetIterator());
    if (place == nullptr) return operators;
    bool keeps_spaces = false;
    api.GetBoolVariable("preserve_interword_spaces", &keeps_spaces);
    Line line;
    do {
        if (place->Empty(tesseract::RIL_WORD)) continue;
        if (line.size == 0 || place->IsAtBeginningOf(tesseract::RIL_TEXTLINE)) {
            write(line, corrections.frame, operators);
            line = line_at(*place);
        }
        const std::unique_ptr<const char[]> word(place->GetUTF8Text(tesseract::RIL_WORD));
        Rectangle box;
        if (word == nullptr || is_blank(word.get())
            || !place->BoundingBox(tesseract::RIL_WORD, &box.left, &box.top, &box.right, &box.bottom)) {
            continue;
        }
        std::u32string text = characters(corrections.mends_fraktur ? mended_fraktur(word.get(), "<", ">") : word.get());
        // Marks of direction have no place in text that stands as it is seen.
        const auto is_mark = [](char32_t code) { return code == 0x200E || code == 0x200F; };
        text.erase(std::remove_if(text.begin(), text.end(), is_mark), text.end());
        if (place->WordDirection() == tesseract::DIR_RIGHT_TO_LEFT) reverse_for_display(text);
        if (!text.empty()) add_word(line, text, box, !keeps_spaces || place->BlanksBeforeWord() > 0);
    } while (place->Next(tesseract::RIL_WORD));
    write(line, corrections.frame, operators);
    return operators.empty() ? operators : "BT 3 Tr " + operators + "ET";
}
