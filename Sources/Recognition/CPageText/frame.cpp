// Boxes in hOCR, ALTO and TSV. Each is written by Tesseract in one way only, so that no parser is needed: numbers behind known
// words, inside of tags or in known columns. What a page says cannot look like one, since its `<`, `>` and `"` are entities.

#include "text/frame.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <vector>

using ocr::Point;
using ocr::Rectangle;

namespace {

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

// The numbers from a place on, separated by one byte each.
std::vector<double> numbers_at(const std::string &text, size_t place) {
    std::vector<double> values;
    for (Number number; (number = number_at(text, place)).is_known; place = number.end + 1) values.push_back(number.value);
    return values;
}

bool begins(const std::string &text, const char *word) { return text.rfind(word, 0) == 0; }

Point mapped(const ocr_map &map, Point point) {
    return {map.a * point.x + map.c * point.y + map.x, map.b * point.x + map.d * point.y + map.y};
}

Rectangle rectangle(const std::vector<double> &sides) {
    return {static_cast<int>(sides[0]), static_cast<int>(sides[1]), static_cast<int>(sides[2]), static_cast<int>(sides[3])};
}

// From 0 up to 360.
double normalised(double degrees) { return degrees - 360 * std::floor(degrees / 360); }

// A text with each of its tags replaced.
template <typename Change> std::string with_tags(const std::string &text, const Change &change) {
    std::string result;
    result.reserve(text.size() + text.size() / 16);
    size_t place = 0;
    for (size_t begin, end; (begin = text.find('<', place)) != std::string::npos
                            && (end = text.find('>', begin)) != std::string::npos; place = end + 1) {
        result.append(text, place, begin - place);
        result += change(text.substr(begin, end + 1 - begin));
    }
    return result.append(text, place, std::string::npos);
}

// Where the value of an attribute of ALTO begins; npos if the tag lacks it.
size_t value_of(const std::string &tag, const std::string &name) {
    const size_t found = tag.find(" " + name + "=\"");
    return found == std::string::npos ? found : found + name.size() + 3;
}

void set_value(std::string &tag, const std::string &name, int value) {
    const size_t place = value_of(tag, name);
    if (place != std::string::npos) tag.replace(place, number_at(tag, place).end - place, std::to_string(value));
}

}  // namespace

std::string ocr::written(double value) {
    const long long thousandths = std::llround(std::fabs(value) * 1000);
    std::string text = (value < 0 && thousandths > 0 ? "-" : "") + std::to_string(thousandths / 1000);
    if (thousandths % 1000 == 0) return text;
    std::string decimals = std::to_string(1000 + thousandths % 1000).substr(1);
    while (decimals.back() == '0') decimals.pop_back();
    return text + "." + decimals;
}

bool ocr::Frame::is_right(Point point) const {
    return mapped(placement.side, {point.x * scale_x, point.y * scale_y}).x >= 0;
}

double ocr::Frame::degrees_at(Point point) const {
    return is_right(point) ? placement.right_degrees : placement.left_degrees;
}

bool ocr::Frame::is_turned() const {
    const auto turns = [](const ocr_map &map) { return map.b != 0 || map.c != 0 || map.a < 0 || map.d < 0; };
    return turns(placement.left) || turns(placement.right);
}

bool ocr::Frame::changes_nothing() const {
    const ocr_map map = map_at({});
    return !is_turned() && map.a == 1 && map.d == 1 && placement.left_degrees == 0 && placement.right_degrees == 0;
}

ocr_map ocr::Frame::map_at(Point point) const {
    const ocr_map &map = is_right(point) ? placement.right : placement.left;
    return {map.a * scale_x, map.b * scale_x, map.c * scale_y, map.d * scale_y, map.x, map.y};
}

Rectangle ocr::Frame::box(const Rectangle &found) const {
    const ocr_map map = map_at(found.middle());
    Point least{1e30, 1e30}, most{-1e30, -1e30};
    for (const int x : {found.left, found.right}) {
        for (const int y : {found.top, found.bottom}) {
            const Point corner = mapped(map, {static_cast<double>(x), static_cast<double>(y)});
            least = {std::min(least.x, corner.x), std::min(least.y, corner.y)};
            most = {std::max(most.x, corner.x), std::max(most.y, corner.y)};
        }
    }
    const auto within = [](double pixels, int side) {
        return static_cast<int>(std::clamp<double>(std::floor(pixels + 0.5), 0, side));
    };
    return {within(least.x, placement.width), within(least.y, placement.height), within(most.x, placement.width),
            within(most.y, placement.height)};
}

std::string ocr::Frame::hocr_title(const std::string &title, bool is_page, bool is_line) const {
    const ocr_map map = map_at({});
    const double across = std::hypot(map.a, map.b), down = std::hypot(map.c, map.d);
    const auto rounded = [](double value) { return written(std::round(value * 100) / 100); };
    std::string result;
    double degrees = is_page ? placement.left_degrees : 0;
    for (size_t place = 0, end; place < title.size(); place = end + 2) {
        end = std::min(title.find("; ", place), title.size());
        std::string property = title.substr(place, end - place);
        const std::string name = property.substr(0, property.find(' '));
        const std::vector<double> values = numbers_at(property, name.size() + 1);
        if ((name == "bbox" || name == "x_bboxes") && values.size() == 4) {
            const Rectangle found = rectangle(values);
            const Rectangle at = is_page ? Rectangle{0, 0, placement.width, placement.height} : box(found);
            if (is_line && is_turned()) degrees += degrees_at(found.middle());
            property = name;
            for (const int side : {at.left, at.top, at.right, at.bottom}) property += " " + std::to_string(side);
        } else if (name == "baseline" && values.size() == 2) {
            // It counts from the lower edge of an upright line's box. Tesseract, too, writes the angle in its place.
            if (is_turned()) continue;
            property = name + " " + written(values[0] * down / across) + " " + rounded(values[1] * down);
        } else if (name == "textangle" && values.size() == 1) {
            degrees += values[0];
            continue;
        } else if (name == "scan_res" && values.size() == 2) {
            const bool is_sideways = std::fabs(map.b) > std::fabs(map.a);
            property = name + " " + std::to_string(std::lround(values[0] * (is_sideways ? down : across))) + " "
                       + std::to_string(std::lround(values[1] * (is_sideways ? across : down)));
        } else if ((name == "x_size" || name == "x_descenders" || name == "x_ascenders") && values.size() == 1) {
            property = name + " " + rounded(values[0] * down);
        }
        result += (result.empty() ? "" : "; ") + property;
    }
    return normalised(degrees) == 0 ? result : result + "; textangle " + rounded(normalised(degrees));
}

std::string ocr::Frame::hocr(const std::string &text) const {
    if (changes_nothing()) return text;
    return with_tags(text, [&](std::string tag) {
        const size_t mark = tag.find(" title=");
        if (mark == std::string::npos) return tag;
        const size_t begin = mark + std::strlen(" title='"), end = tag.find(tag[begin - 1], begin);
        if (end == std::string::npos) return tag;
        const bool is_page = tag.find("'ocr_page'") != std::string::npos;
        const bool is_line = tag.find(" id='line_") != std::string::npos;
        return tag.replace(begin, end - begin, hocr_title(tag.substr(begin, end - begin), is_page, is_line));
    });
}

std::string ocr::Frame::alto_tag(std::string tag) const {
    double degrees = begins(tag, "<Page ") ? placement.left_degrees : 0;
    Rectangle at{0, 0, placement.width, placement.height};
    if (!begins(tag, "<Page ") && !begins(tag, "<PrintSpace ")) {
        std::vector<double> values;
        for (const char *name : {"HPOS", "VPOS", "WIDTH", "HEIGHT"}) {
            const size_t place = value_of(tag, name);
            // Spaces have no height. They follow from their neighbours later.
            if (place == std::string::npos) return tag;
            values.push_back(number_at(tag, place).value);
        }
        const Rectangle found = rectangle({values[0], values[1], values[0] + values[2], values[1] + values[3]});
        at = box(found);
        if (begins(tag, "<TextBlock ") && is_turned()) degrees = degrees_at(found.middle());
    }
    set_value(tag, "HPOS", at.left);
    set_value(tag, "VPOS", at.top);
    set_value(tag, "WIDTH", at.right - at.left);
    set_value(tag, "HEIGHT", at.bottom - at.top);
    if (const size_t place = value_of(tag, "ROTATION"); place != std::string::npos) {
        const Number own = number_at(tag, place);
        return tag.replace(place, own.end - place, written(normalised(degrees + own.value)));
    }
    if (normalised(degrees) != 0) tag.insert(tag.size() - 1, " ROTATION=\"" + written(normalised(degrees)) + "\"");
    return tag;
}

std::string ocr::Frame::alto(const std::string &text) const {
    return changes_nothing() ? text : with_tags(text, [&](const std::string &tag) { return alto_tag(tag); });
}

std::string ocr::Frame::tsv(const std::string &text) const {
    if (changes_nothing()) return text;
    // level, page_num, block_num, par_num, line_num, word_num; left, top, width, height; conf, text.
    const size_t first_column = 6, column_count = 10;
    std::string result;
    result.reserve(text.size());
    for (size_t place = 0, end; place < text.size(); place = end) {
        end = std::min(text.find('\n', place), text.size() - 1) + 1;
        std::vector<double> values;
        for (Number number; values.size() < column_count && (number = number_at(text, place)).is_known;) {
            values.push_back(number.value);
            place = number.end + 1;
        }
        if (values.size() == column_count) {
            const double *found = &values[first_column];
            const Rectangle at = values[0] == 1
                ? Rectangle{0, 0, placement.width, placement.height}
                : box(rectangle({found[0], found[1], found[0] + found[2], found[1] + found[3]}));
            values.resize(first_column);
            for (const int value : {at.left, at.top, at.right - at.left, at.bottom - at.top}) values.push_back(value);
        }
        for (const double value : values) result += written(value) + "\t";
        if (place < end) result.append(text, place, end - place);
    }
    return result;
}
