// Which glyphs of a font do not advance, as combining marks do not. poppler takes the box and the baseline of an
// /ActualText from its first and last glyph, so a mark there cuts off the rest of its letter.

#ifndef C_POPPLER_ADVANCES_H
#define C_POPPLER_ADVANCES_H

#include <map>
#include <string>

class QPDFObjectHandle;

namespace pdf {

class Advances {
public:
    // Of a font whose widths are unknown, every glyph advances.
    explicit Advances(QPDFObjectHandle font);

    // Whether a string shows glyphs, none of which advances.
    [[nodiscard]] bool has_only_marks(const std::string &codes) const;

private:
    struct Range {
        long long last = 0;
        bool is_mark = false;
    };

    void add_list(long long first, QPDFObjectHandle widths);

    // By their first codes.
    std::map<long long, Range> ranges;
    bool are_others_marks = false;
    size_t code_bytes = 1;
};

} // namespace pdf

#endif
