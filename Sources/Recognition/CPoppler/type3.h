// A Type 3 font states no size, so poppler guesses one from the width of a single glyph. Its lines, spaces and boxes
// all follow from that guess, which is half the true size where the glyph is a space or a comma.

#ifndef C_POPPLER_TYPE3_H
#define C_POPPLER_TYPE3_H

// It configures qpdf's headers.
#include "contents.h"

namespace pdf {

// The /FontMatrix with which poppler finds the true size of a Type 3 font. Its glyphs are no longer fit to be rendered.
//
// poppler also takes the direction of turned text from that matrix. `is_upright` says that it flips only the outlines.
QPDFObjectHandle text_matrix_of(QPDFObjectHandle font, bool is_upright);

} // namespace pdf

#endif
