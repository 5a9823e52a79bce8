#include "type3.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <locale>

using Object = QPDFObjectHandle;

namespace {

constexpr size_t code_count = 256;
constexpr int matrix_digits = 12;
// In ems: what poppler assumes of an "m" and of any other glyph.
constexpr double m_width = 0.6, usual_width = 0.5;
// In units of text space. Where the median width is within a range, that unit is the em, as in all other fonts.
// Emoji are a quarter wider than their em.
constexpr double least_median = 0.35, greatest_median = 1.3;

struct Glyph {
    std::string name;
    double width = 0;
};

using Glyphs = std::array<Glyph, code_count>;

// By their codes. Only the names of letters matter, in which all base encodings agree.
Glyphs glyphs_of(Object font, double scale) {
    Glyphs glyphs;
    for (size_t code = ' '; code < code_count; code++) glyphs.at(code).name = std::string(1, static_cast<char>(code));
    Object encoding = font.getKey("/Encoding"), widths = font.getKey("/Widths"), first = font.getKey("/FirstChar");
    size_t code = 0;
    if (encoding.isDictionary() && encoding.getKey("/Differences").isArray()) {
        for (Object entry : encoding.getKey("/Differences").getArrayAsVector()) {
            if (entry.isInteger()) code = static_cast<size_t>(entry.getIntValue());
            if (entry.isName() && code < code_count) glyphs.at(code++).name = entry.getName().substr(1);
        }
    }
    code = first.isInteger() ? static_cast<size_t>(first.getIntValue()) : 0;
    for (Object width : widths.isArray() ? widths.getArrayAsVector() : std::vector<Object>()) {
        if (code < code_count) glyphs.at(code++).width = width.isNumber() ? width.getNumericValue() * scale : 0;
    }
    return glyphs;
}

// As in poppler's TextPage::updateFont.
double guessed_em(const Glyphs &glyphs) {
    const auto m = std::find_if(glyphs.rbegin(), glyphs.rend(), [](const Glyph &glyph) { return glyph.name == "m"; });
    if (m != glyphs.rend() && m->width > 0) return m->width / m_width;
    const auto *letter = std::find_if(glyphs.begin(), glyphs.end(), [](const Glyph &glyph) {
        return glyph.name.size() == 1 && std::isalpha(glyph.name[0], std::locale::classic());
    });
    if (letter != glyphs.end() && letter->width > 0) return letter->width / usual_width;
    const auto *any = std::find_if(glyphs.begin(), glyphs.end(),
                                   [](const Glyph &glyph) { return !glyph.name.empty() && glyph.width > 0; });
    return any == glyphs.end() ? 1 : any->width / usual_width;
}

double em_of(const Glyphs &glyphs) {
    std::vector<double> widths;
    for (const Glyph &glyph : glyphs) {
        if (glyph.width > 0) widths.push_back(glyph.width);
    }
    if (widths.empty()) return 1;
    std::sort(widths.begin(), widths.end());
    const double median = widths[widths.size() / 2];
    return median >= least_median && median <= greatest_median ? 1 : median / usual_width;
}

} // namespace

Object pdf::text_matrix_of(Object font, bool is_upright) {
    Object changed = font.getKey("/FontMatrix").shallowCopy();
    const Object::Matrix matrix = changed.getArrayAsMatrix();
    const Glyphs glyphs = glyphs_of(font, matrix.a);
    // poppler multiplies its guess by the ratio of the two scales.
    const double factor = em_of(glyphs) / guessed_em(glyphs);
    const double height = factor * (is_upright && matrix.a > 0 ? std::abs(matrix.d) : matrix.d);
    if (std::isfinite(height)) changed.setArrayItem(3, Object::newReal(height, matrix_digits));
    return changed;
}
