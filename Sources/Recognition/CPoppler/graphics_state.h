// The state that drawing operators change. The position along a baseline is not followed: it needs the widths of
// glyphs.

#ifndef C_POPPLER_GRAPHICS_STATE_H
#define C_POPPLER_GRAPHICS_STATE_H

#include <cmath>
#include <optional>

#include "contents.h"

namespace pdf {

struct State {
    QPDFMatrix place;
    Box clip;
    // Anything but a rectangle, transparency or a blend: what is drawn is not what is seen.
    bool is_special = false;
    int text_mode = 0;
    bool is_fill_transparent = false;
    int font = 0;
    double font_size = 1, scaling_sign = 1, leading = 0, line_width = 1;
    // A Type 3 font often has its glyphs upside down, for a mirrored text matrix.
    std::optional<QPDFObjGen> type3_font;
    int drawing = 0;
    // The marked contents that are open around the form.
    size_t mark_count = 0;
    // The last operators that have set the fill colour, the other parameters of graphics, and the clip.
    std::string colour, graphics, clip_path;
    // In a form that can be switched off, or in an annotation.
    bool is_optional = false;
    bool is_annotation = false;
};

// Applies an operator to the text line matrix and the leading (ISO 32000-1 §9.4.2). `number` gives an operand by its
// index.
template <typename Number>
void move_baseline(QPDFMatrix &line, double &leading, const std::string &name, const Number &number) {
    if (name == "BT") {
        line = QPDFMatrix();
    } else if (name == "Tm") {
        line = QPDFMatrix(number(0), number(1), number(2), number(3), number(4), number(5));
    } else if (name == "TL") {
        leading = number(0);
    } else if (name == "Td" || name == "TD") {
        line.translate(number(0), number(1));
        leading = name == "TD" ? -number(1) : leading;
    } else if (name == "T*" || name == "'" || name == "\"") {
        line.translate(0, -leading);
    }
}

// Whether text continues on a lower line or in another column. Both matrices have the font's size as their unit.
inline bool is_wrapped(const QPDFMatrix &first, const QPDFMatrix &last) {
    // Subscripts and marks lie less deep, and a word in Nastaliq rises less.
    constexpr double least_drop = 0.85;
    constexpr double least_rise = 3;
    QPDFMatrix offset = inverse(first);
    offset.concat(last);
    return std::isfinite(offset.f) && (offset.f < -least_drop || offset.f > least_rise);
}

} // namespace pdf

#endif
