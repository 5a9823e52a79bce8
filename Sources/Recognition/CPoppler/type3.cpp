#include "type3.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>

using Object = QPDFObjectHandle;

namespace {

constexpr size_t code_count = 256;
constexpr int matrix_digits = 12;
// In ems: what poppler assumes of an "m" and of any other glyph.
constexpr double m_width = 0.6, usual_width = 0.5;
// In units of text space. Where the widest glyph is between these, that unit is the em, as in all other fonts.
constexpr double least_widest = 0.2, greatest_widest = 2;

struct Glyph {
    std::string name;
    double width = 0;
};

// The named glyphs that advance, by their codes.
std::vector<Glyph> glyphs_of(Object font, double scale) {
    Object encoding = font.getKey("/Encoding"), widths = font.getKey("/Widths"), first = font.getKey("/FirstChar");
    if (!encoding.isDictionary() || !encoding.getKey("/Differences").isArray() || !widths.isArray()) return {};
    std::array<Glyph, code_count> glyphs;
    size_t code = 0;
    for (Object entry : encoding.getKey("/Differences").aitems()) {
        if (entry.isInteger()) code = static_cast<size_t>(entry.getIntValue());
        if (entry.isName() && code < code_count) glyphs.at(code++).name = entry.getName().substr(1);
    }
    code = first.isInteger() ? static_cast<size_t>(first.getIntValue()) : 0;
    for (Object width : widths.aitems()) {
        if (code < code_count) glyphs.at(code++).width = width.isNumber() ? width.getNumericValue() * scale : 0;
    }
    std::vector<Glyph> advancing;
    std::copy_if(glyphs.begin(), glyphs.end(), std::back_inserter(advancing),
                 [](const Glyph &glyph) { return !glyph.name.empty() && glyph.width > 0; });
    return advancing;
}

// As in poppler's TextPage::updateFont.
double guessed_em(const std::vector<Glyph> &glyphs) {
    const auto m = std::find_if(glyphs.rbegin(), glyphs.rend(), [](const Glyph &glyph) { return glyph.name == "m"; });
    if (m != glyphs.rend()) return m->width / m_width;
    const auto letter = std::find_if(glyphs.begin(), glyphs.end(), [](const Glyph &glyph) {
        return glyph.name.size() == 1 && std::isalpha(static_cast<unsigned char>(glyph.name[0])) != 0;
    });
    return (letter == glyphs.end() ? glyphs.front() : *letter).width / usual_width;
}

double em_of(std::vector<Glyph> glyphs) {
    std::sort(glyphs.begin(), glyphs.end(),
              [](const Glyph &one, const Glyph &other) { return one.width < other.width; });
    const double widest = glyphs.back().width;
    return widest >= least_widest && widest <= greatest_widest ? 1 : glyphs[glyphs.size() / 2].width / usual_width;
}

} // namespace

Object pdf::text_matrix_of(Object font, bool is_upright) {
    Object changed = font.getKey("/FontMatrix").shallowCopy();
    const Object::Matrix matrix = changed.getArrayAsMatrix();
    const std::vector<Glyph> glyphs = glyphs_of(font, matrix.a);
    // poppler multiplies its guess by the ratio of the two scales.
    const double factor = glyphs.empty() ? 1 : em_of(glyphs) / guessed_em(glyphs);
    const double height = factor * (is_upright && matrix.a > 0 ? std::abs(matrix.d) : matrix.d);
    if (std::isfinite(height)) changed.setArrayItem(3, Object::newReal(height, matrix_digits));
    return changed;
}
