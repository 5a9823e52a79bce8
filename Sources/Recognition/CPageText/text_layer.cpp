// The invisible text of a page in a PDF. Each word fills its box on the baseline of its line, and spaces stand where the text
// output has them. The font is that of CPoppler/font.cpp: every glyph is half as wide as high, and codes are UTF-16.

#include <algorithm>
#include <cmath>
#include <vector>

#include "text/letters.h"
#include "text/page_writer.h"

using ocr::Point;
using ocr::written;

namespace {

// Of the font's size: the middle of a glyph above its baseline.
constexpr double middle_rise = 0.3;

// Words without a space between them, along their line.
struct Run {
    std::u32string text;
    double begin = 0, end = 0;
    // Of its first word.
    Point middle;
};

struct Line {
    // A point on the baseline, and the direction of writing.
    Point origin, along;
    double size = 0;
    std::vector<Run> runs;
};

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

Line line_of(const ocr::Line &source) {
    const ocr::Rectangle &box = source.box;
    Line line;
    if (source.is_vertical_script) {
        // The glyphs, which reach a fifth below the baseline, cover the column.
        line.size = box.width();
        line.origin = {box.left + line.size / 5, static_cast<double>(box.top)};
        line.along = {0, 1};
        return line;
    }
    const Point step = {source.to.x - source.from.x, source.to.y - source.from.y};
    const double length = std::hypot(step.x, step.y);
    line.origin = source.from;
    line.along = length > 0 ? Point{step.x / length, step.y / length} : Point{1, 0};
    const int thickness = std::min(box.height(), box.width());
    line.size = std::max(1.0, source.height > 0 && source.height < 2 * thickness ? source.height : thickness);
    return line;
}

void add_word(Line &line, const std::u32string &text, const ocr::Rectangle &box, bool follows_space) {
    const Point middle = box.middle();
    const double at = (middle.x - line.origin.x) * line.along.x + (middle.y - line.origin.y) * line.along.y;
    const bool is_level = std::fabs(line.along.x) >= std::fabs(line.along.y);
    const double half = (is_level ? box.right - box.left : box.bottom - box.top) / 2.0;
    if (follows_space || line.runs.empty()) return line.runs.push_back({text, at - half, at + half, middle});
    Run &run = line.runs.back();
    run = {run.text + text, std::min(run.begin, at - half), std::max(run.end, at + half), run.middle};
}

// With its words in order. Of two that lie one above the other, the first would be squeezed to nothing, so each of those
// gets a line of its own.
std::vector<Line> unstacked(Line line) {
    std::vector<Run> runs = std::move(line.runs);
    std::stable_sort(runs.begin(), runs.end(), [](const Run &a, const Run &b) { return a.begin < b.begin; });
    const Point down = {-line.along.y, line.along.x};
    const auto depth = [&](const Run &run) { return (run.middle.x - line.origin.x) * down.x + (run.middle.y - line.origin.y) * down.y; };
    const auto is_under_next = [&](size_t index) {
        return index + 1 < runs.size() && runs[index + 1].begin < runs[index].end
               && 2 * std::fabs(depth(runs[index]) - depth(runs[index + 1])) > line.size;
    };
    std::vector<Line> lines = {{line.origin, line.along, line.size, {}}};
    for (size_t index = 0; index < runs.size(); index++) {
        if (is_under_next(index) || (index > 0 && is_under_next(index - 1))) {
            const double drop = depth(runs[index]) + middle_rise * line.size;
            lines.push_back({{line.origin.x + drop * down.x, line.origin.y + drop * down.y}, line.along, line.size, {runs[index]}});
        } else {
            lines[0].runs.push_back(runs[index]);
        }
    }
    return lines;
}

void write(const Line &line, const ocr::Frame &frame, std::string &operators) {
    if (line.runs.empty()) return;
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
        // Extractors join words that are closer than about a sixth of their size.
        const double room = is_last ? run.end : line.runs[index + 1].begin - size / 5;
        const double end = std::max(std::min(run.end, room), run.begin + 1);
        show(codes(run.text), run.begin, end);
        if (!is_last) show("0020", end, line.runs[index + 1].begin);
    }
}

}  // namespace

std::string ocr::layer(const PageText &page, const Frame &frame) {
    std::string operators;
    page.each_line([&](const ocr::Line &source, const Block &) {
        ::Line line = line_of(source);
        for (const Word &word : source.words) {
            if (word.is_typeset) continue;
            std::u32string text = decoded(word.text);
            // Marks of direction have no place in text that stands as it is seen.
            const auto is_mark = [](char32_t code) { return code == 0x200E || code == 0x200F; };
            text.erase(std::remove_if(text.begin(), text.end(), is_mark), text.end());
            if (word.is_right_to_left) reverse_for_display(text);
            if (!text.empty()) add_word(line, text, word.box, word.spaces > 0);
        }
        for (const ::Line &part : unstacked(std::move(line))) write(part, frame, operators);
    });
    return operators.empty() ? operators : "BT 3 Tr " + operators + "ET";
}
