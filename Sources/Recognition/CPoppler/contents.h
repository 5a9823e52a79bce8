// What qpdf knows of a document. For the other files of this target.

#pragma once

// qpdf asks whether its old pointers are known to be old; none is used here.
#define POINTERHOLDER_TRANSITION 4
#include <qpdf/Pipeline.hh>
#include <qpdf/QPDF.hh>
#include <qpdf/QPDFMatrix.hh>
#include <qpdf/QPDFObjectHandle.hh>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "CPoppler.h"

namespace pdf {

struct Box {
    double left = 0, bottom = 0, right = 0, top = 0;

    double width() const { return right - left; }
    double height() const { return top - bottom; }
    double area() const { return std::max(width(), 0.0) * std::max(height(), 0.0); }
    Box common(const Box &other) const {
        return {std::max(left, other.left), std::max(bottom, other.bottom), std::min(right, other.right),
                std::min(top, other.top)};
    }
    // Apart from what rounding makes of it.
    bool contains(const Box &other) const { return common(other).area() >= 0.99 * other.area(); }
};

// An image where it is drawn.
struct Image {
    QPDFObjectHandle object;
    QPDFMatrix place;
    Box box;
};

// An operator that shows text: the how-manieth, from 0, of the page's own contents or of a form.
struct Text {
    int index = 0;
    // One bit of PDF_TEXT_*.
    unsigned kind = 0;
    // Null for the page's own contents.
    QPDFObjectHandle form;
};

// What the operators of a page draw.
struct Findings {
    Box sheet;
    std::vector<Image> images;
    // Of the images that are inline, or too many to be listed.
    double unlisted_area = 0;
    std::vector<Text> texts;
    std::set<QPDFObjGen> icons;
    // The images and forms that are drawn.
    std::set<QPDFObjGen> drawn;
    int missing_count = 0;
    // Area where they would be.
    double missing_area = 0;
    // Text, lines and whatever else is seen beside or over images.
    bool has_other = false;
    int choice_count = 0;
    // Of the form fields and text boxes, each on its own line.
    std::string values;
    bool needs_substitutes = false;
    // The stored appearance of a field has text.
    bool has_stored_values = false;
    // An image that is drawn in a way of its own.
    bool is_special = false;
    // A form or an annotation was beyond the limits.
    bool is_partial = false;
    int form_count = 0;
    // Something is filled with a tiling pattern.
    bool has_pattern = false;
    size_t operator_bytes = 0;

    // Notes that an image is drawn over the text so far. A cover is opaque, and fills the sheet.
    void overlay_text(bool is_cover) {
        for (auto text = texts.rbegin(); text != texts.rend(); ++text) {
            if (!is_cover && (text->kind & PDF_TEXT_BEHIND) != 0) break;
            if (is_cover) text->kind = PDF_TEXT_HIDDEN;
            if (text->kind == PDF_TEXT_IN_FRONT) text->kind = PDF_TEXT_BEHIND;
        }
    }
};

// Whether an entry stands for nothing out of the ordinary: it is missing, or has the value that it would have then.
inline bool is_unset(QPDFObjectHandle dictionary, const char *key) { return dictionary.getKey(key).isNull(); }

inline bool is_true(QPDFObjectHandle value) { return value.isBool() && value.getBoolValue(); }

inline bool is_opaque(QPDFObjectHandle image) {
    auto dictionary = image.getDict();
    return is_unset(dictionary, "/SMask") && is_unset(dictionary, "/Mask")
           && !is_true(dictionary.getKey("/ImageMask")) && is_unset(dictionary, "/SMaskInData");
}

// The result of `body`, or `fallback` if it throws, as qpdf does at damage.
template <typename Result, typename Body> Result answer_or(Result fallback, const Body &body) {
    try {
        return body();
    } catch (...) {
        return fallback;
    }
}

// Follows a page, from 0, into `contents.findings`, or remembers what was found; false where it has too many operators.
// Throws what qpdf throws.
bool follow(pdf_contents &contents, int index, bool follows_contents = true);

// Clockwise quarter turns of a page, 0...3.
int page_turns(QPDFObjectHandle page);

// Adds the value that an annotation shows. One that cannot be read makes the findings partial.
void note_value(Findings &findings, QPDFObjectHandle annotation);

// A value or the options in the dictionary `owner`, with ASCII for each space, control character and hyphen. poppler skips
// what a field's font lacks.
QPDFObjectHandle drawable_value(const QPDFObjectHandle &value, const QPDFObjectHandle &owner);

// Whether a widget has a stored appearance, but no value from which poppler could draw it.
bool cannot_be_redrawn(QPDFObjectHandle widget);

// Whether a widget needs no stored appearance to show its text.
bool is_drawn_from_value(const QPDFObjectHandle &widget);

// Whether a viewer is to draw all fields of an /AcroForm from their values.
bool needs_appearances(QPDFObjectHandle form);

// What is shown of a page: its crop box within its media box.
Box shown_box(QPDFObjectHandle page);

// From the square of `PDF_LAYER_SIDE` to the coordinates of a page.
QPDFMatrix layer_matrix(QPDFObjectHandle page);

// Not finite where there is none.
inline QPDFMatrix inverse(const QPDFMatrix &m) {
    const double area = m.a * m.d - m.b * m.c;
    return {m.d / area, -m.b / area, -m.c / area, m.a / area, (m.c * m.f - m.d * m.e) / area, (m.b * m.e - m.a * m.f) / area};
}

inline bool is_painting(const std::string &name) {
    static const std::set<std::string> names = {"f", "F", "f*", "B", "B*", "b", "b*", "s", "S", "sh"};
    return names.count(name) != 0;
}

inline bool shows_text(const std::string &name) { return name == "Tj" || name == "TJ" || name == "'" || name == "\""; }

// Keeps the first bytes of a stream, and what was unpacked before an error: qpdf's own buffer gives all or nothing.
class Collector : public Pipeline {
  public:
    Collector(std::string &bytes, size_t limit) : Pipeline("image", nullptr), bytes(bytes), limit(limit) {}
    void write(unsigned char const *data, size_t count) override {
        const size_t room = limit - bytes.size();
        is_full = is_full || count > room;
        bytes.append(reinterpret_cast<const char *>(data), std::min(count, room));
    }
    void finish() override {}

    // Whether there was more than the limit.
    bool is_full = false;

  private:
    std::string &bytes;
    const size_t limit;
};

} // namespace pdf

struct pdf_contents {
    QPDF document;
    std::vector<QPDFObjectHandle> pages;
    // Of the page that was looked at last with its contents, or -1.
    int page_index = -1;
    pdf::Findings findings;
    // The image file that was asked for last.
    std::string file;
    // Whether qpdf had to repair the file's structure.
    bool is_damaged = false;
    // The objects that layers have changed or added, and the font among them.
    std::map<QPDFObjGen, QPDFObjectHandle> changes;
    QPDFObjectHandle font;
};
